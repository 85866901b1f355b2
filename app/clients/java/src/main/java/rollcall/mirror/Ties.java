package rollcall.mirror;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Rule 20: finds the user with whom an unmatched member leaves. Anybody can sign up with another
 * person's email, so an unverified email gives a member nothing. But the member may well be that
 * person, and must not outlast them.
 */
final class Ties {
  /** Ids are numbers as text, so a shorter one is lower. */
  private static final BinaryOperator<Tie> LOWEST_ID =
      BinaryOperator.minBy(
          Comparator.comparingInt((Tie tie) -> tie.id().length()).thenComparing(Tie::id));

  private final boolean isRestored;
  private final Map<String, Leaver> leaverById = new HashMap<>();
  private final Map<String, Tie> activeById = new HashMap<>();
  private final Map<String, Tie> activeByKey = new HashMap<>();
  private final Map<String, Tie> activeByAddress = new HashMap<>();
  private final Map<String, Tie> leaverByEmail = new HashMap<>();

  Ties(Facts facts) {
    isRestored = facts.restored();
    var activeByEmail = new HashMap<String, Tie>();
    for (Person person : facts.people()) {
      var tie = new Tie(person.id(), person.key());
      activeById.put(tie.id(), tie);
      if (tie.isAssigned()) {
        activeByKey.put(tie.key(), tie);
        keepLowest(activeByAddress, person.userName(), tie);
        keepLowest(activeByEmail, person.email(), tie);
      }
    }
    activeByAddress.putAll(activeByEmail); // An email is preferred to a userName.
    for (Leaver leaver : facts.leavers()) {
      leaverById.put(leaver.id(), leaver);
      if (!leaver.key().isEmpty()) {
        keepLowest(leaverByEmail, leaver.email(), new Tie(leaver.id(), leaver.key()));
      }
    }
  }

  /** Returns the stored or new tie, with its user's present id and external ID. */
  @Nullable Tie of(Link link, Member member) {
    Tie found = Tie.storedIn(link);
    if (found == null) {
      String email = member.unverifiedEmail();
      found = activeByAddress.getOrDefault(email, leaverByEmail.get(email));
    }
    if (found == null) {
      return null;
    }
    Tie tie = follow(found);
    // A new provider that knows the person by another email creates a second user, and never
    // assigns the first.
    return tie.isAssigned() ? tie : activeByAddress.getOrDefault(member.address(), tie);
  }

  /** Owners and guests stay if a new provider has merely skipped the user. */
  boolean removes(Tie tie, Member member) {
    return hasLeft(tie) && (tie.isAssigned() || !member.keep());
  }

  /** Returns true if the link has a tie to a user whom the provider has deactivated or deleted. */
  boolean isDeprovisioned(Link link) {
    Tie stored = Tie.storedIn(link);
    if (stored == null) {
      return false;
    }
    Tie tie = follow(stored);
    return tie.isAssigned() && hasLeft(tie);
  }

  /** After a restore, a user who is missing has joined since the backup, and has not left. */
  private boolean hasLeft(Tie tie) {
    return !activeById.containsKey(tie.id()) && (leaverById.containsKey(tie.id()) || !isRestored);
  }

  /**
   * The id outlasts a change of provider, and the external ID outlasts a user that is deleted and
   * created again.
   */
  private Tie follow(Tie tie) {
    String key = keyOf(tie);
    return activeById.getOrDefault(tie.id(), activeByKey.getOrDefault(key, new Tie(tie.id(), key)));
  }

  /** The event of an erased user has no external ID, so there the stored one counts. */
  private String keyOf(Tie tie) {
    Leaver leaver = leaverById.get(tie.id());
    return leaver == null || (leaver.key().isEmpty() && !leaver.inactive())
        ? tie.key()
        : leaver.key();
  }

  private static void keepLowest(Map<String, Tie> ties, String address, Tie tie) {
    if (!address.isEmpty()) {
      ties.merge(address, tie, LOWEST_ID);
    }
  }
}
