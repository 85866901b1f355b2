package rollcall.mirror;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import rollcall.mirror.Acceptance.Refusal;

/** One call of {@link Mirror#accept}. */
final class Admission {
  /** Ends the call, and rolls its transaction back. */
  private static final class Refused extends Database.Rollback {
    private static final long serialVersionUID = 1;

    private final Refusal refusal;

    Refused(Refusal refusal) {
      this.refusal = refusal;
    }
  }

  private final LoginRules rules;
  private final LoginStore store;
  private final String org;
  private final Invitation invitation;
  private final String email;
  private final Supplier<Status> catchUp;
  private final Users users;

  Admission(
      LoginRules rules, String org, Invitation invitation, Supplier<Status> catchUp, Users users) {
    this.rules = rules;
    this.store = rules.store();
    this.org = org;
    this.invitation = invitation;
    this.email = Emails.lower(Emails.withoutBlanks(invitation.email()));
    this.catchUp = catchUp;
    this.users = users;
  }

  Acceptance call() {
    try {
      require(Instant.now().isBefore(invitation.expires()), Refusal.EXPIRED);
      require(Emails.isSafelySpelled(Emails.withoutBlanks(invitation.email())), Refusal.SPELLING);
      Status status = tryToCatchUp().orElseThrow(() -> new Refused(Refusal.UNAVAILABLE));
      require(status.state() != Status.State.OFF, Refusal.OFF);
      List<Person> outsiders = possibleOutsiders(status);
      String id =
          rules
              .database()
              .limited("accept the invitation", db -> admit(new Scope(org, db), status, outsiders));
      // This run links the new member to a person, or removes a leaver again.
      tryToCatchUp();
      require(isStillMember(id), Refusal.UNASSIGNED);
      return new Acceptance(id, null);
    } catch (Refused refused) {
      return new Acceptance(null, refused.refusal);
    }
  }

  /**
   * Returns the active people who may be no members. A rehearsal's status names none, so then it
   * asks for everybody.
   */
  private List<Person> possibleOutsiders(Status status) {
    if (status.state() == Status.State.LIVE) {
      return Stream.concat(status.waiting().stream(), status.pending().stream()).toList();
    }
    try {
      return users.people();
    } catch (RollcallException failure) {
      Log.error(failure);
      throw new Refused(Refusal.UNAVAILABLE);
    }
  }

  /**
   * The next run follows the login's link, whoever has read the mail. It would remove a leaver
   * again, or give the login a removed person's roles.
   */
  private String admit(Scope scope, Status status, List<Person> outsiders) throws Exception {
    require(Customer.lockIfConnected(scope), Refusal.OFF);
    boolean isLive = status.state() == Status.State.LIVE;
    // The run has not decided about a pending person, who may be a leaver's successor.
    require(!isLive || invitedAmong(status.pending()).isEmpty(), Refusal.UNAVAILABLE);
    List<Person> waiting = isLive ? invitedAmong(status.waiting()) : List.of();
    List<String> holders = store.holders(scope, email);
    LoginRow login = rules.usableHolder(scope, holders, email).orElse(null);
    Link link = login == null ? Link.EMPTY : Links.of(scope, login.id());
    if (login != null && login.isMemberOf(org)) {
      return verify(scope, login, link, waiting);
    }
    Person removed = outsiders.stream().filter(link::names).findFirst().orElse(null);
    if (isLive) {
      requireAssignedOrGuest(link, removed, waiting);
      for (Person person : waiting) {
        require(invitation.confirmed() || !isDoubtful(scope, person, holders), Refusal.UNCONFIRMED);
      }
    } else {
      require(removed == null || removed.hasAddress(email), Refusal.CONFLICT);
    }
    require(login != null || holders.isEmpty(), Refusal.CONFLICT);
    require(store.hasSeat(scope), Refusal.FULL);
    String id = login == null ? rules.addLogin(scope, email, "") : login.id();
    handOver(scope, id);
    String role = invitation.guest() ? rules.roles().guest() : rules.roles().defaultRole();
    store.addMember(scope, id, List.of(role));
    return id;
  }

  /** An unverified member is matched to nobody, but the invitation proves the mailbox. */
  private String verify(Scope scope, LoginRow login, Link link, List<Person> waiting)
      throws Exception {
    require(!waiting.isEmpty(), Refusal.MEMBER);
    require(!link.isClaimed(), Refusal.CONFLICT);
    require(!login.verified() && !invitation.guest(), Refusal.MEMBER);
    require(invitation.confirmed(), Refusal.UNCONFIRMED);
    handOver(scope, login.id());
    return login.id();
  }

  private void requireAssignedOrGuest(Link link, @Nullable Person removed, List<Person> waiting) {
    if (waiting.isEmpty()) {
      require(invitation.guest() && !link.isClaimed(), Refusal.UNASSIGNED);
    } else if (removed != null || !link.hasLeft()) {
      require(waiting.stream().allMatch(link::names), Refusal.CONFLICT);
    }
  }

  /**
   * Returns true if only an administrator can tell whether a waiting person should join. A login
   * with a link may be a leaver's. A person with a link may have been removed by the application.
   * After a restore, a person whom the provider has not sent again may have left.
   */
  private static boolean isDoubtful(Scope scope, Person person, List<String> holders)
      throws SQLException {
    return !person.confirmed() || Links.existFor(scope, person.id(), holders);
  }

  /**
   * Gives the login to whoever received the invitation. The email is written again, because the
   * login's user may have changed it meanwhile. A stranger may have signed up with that email, so
   * the old credentials end.
   */
  private void handOver(Scope scope, String id) throws Exception {
    store.setEmail(scope, id, email);
    store.endCredentials(scope, id);
  }

  private Optional<Status> tryToCatchUp() {
    try {
      return Optional.of(catchUp.get());
    } catch (RuntimeException failure) {
      Log.error(org + ": catch up for an acceptance", failure);
      return Optional.empty();
    }
  }

  /** The membership is already committed, so a failure of this read is only logged. */
  private boolean isStillMember(String id) {
    try {
      Optional<LoginRow> login =
          rules
              .database()
              .limited("read the accepted login", db -> store.login(new Scope(org, db), id));
      return login.isPresent() && login.get().isMemberOf(org);
    } catch (RollcallException failure) {
      Log.error(failure);
      return true;
    }
  }

  private List<Person> invitedAmong(List<Person> people) {
    return people.stream().filter(person -> person.hasAddress(email)).toList();
  }

  private static void require(boolean condition, Refusal otherwise) {
    if (!condition) {
      throw new Refused(otherwise);
    }
  }
}
