package rollcall.mirror;

import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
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

  Admission(LoginRules rules, String org, Invitation invitation, Supplier<Status> catchUp) {
    this.rules = rules;
    this.store = rules.store();
    this.org = org;
    this.invitation = invitation;
    this.email = Emails.lower(invitation.email());
    this.catchUp = catchUp;
  }

  Acceptance call() {
    try {
      require(Instant.now().isBefore(invitation.expires()), Refusal.EXPIRED);
      require(Emails.isSafelySpelled(invitation.email()), Refusal.SPELLING);
      Status status = tryToCatchUp().orElseThrow(() -> new Refused(Refusal.UNAVAILABLE));
      require(status.state() != Status.State.OFF, Refusal.OFF);
      String id =
          rules
              .database()
              .limited("accept the invitation", db -> admit(new Scope(org, db), status));
      // This run links the new member to a person, or removes a leaver again.
      tryToCatchUp();
      require(isStillMember(id), Refusal.UNASSIGNED);
      return new Acceptance(id, null);
    } catch (Refused refused) {
      return new Acceptance(null, refused.refusal);
    }
  }

  private String admit(Scope scope, Status status) throws Exception {
    require(Customer.lockIfConnected(scope), Refusal.OFF);
    List<String> holders = store.holders(scope, email);
    if (status.state() == Status.State.LIVE) {
      requireAssignedOrGuest(scope, status, holders);
    }
    LoginRow login = rules.usableHolder(scope, holders, email).orElse(null);
    require(login != null || holders.isEmpty(), Refusal.CONFLICT);
    require(login == null || !login.isMemberOf(org), Refusal.MEMBER);
    require(store.hasSeat(scope), Refusal.FULL);
    String id = login == null ? rules.addLogin(scope, email, "") : login.id();
    handOver(scope, id);
    return id;
  }

  private void requireAssignedOrGuest(Scope scope, Status status, List<String> holders)
      throws SQLException {
    // The run has not decided about a pending person, who may be a leaver's successor.
    require(invitedAmong(status.pending()) == null, Refusal.UNAVAILABLE);
    Person person = invitedAmong(status.waiting());
    if (person == null) {
      require(invitation.guest(), Refusal.UNASSIGNED);
    } else if (isDoubtful(scope, person, holders)) {
      require(invitation.confirmed(), Refusal.UNCONFIRMED);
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
    String role = invitation.guest() ? rules.roles().guest() : rules.roles().defaultRole();
    store.setEmail(scope, id, email);
    store.endCredentials(scope, id);
    store.addMember(scope, id, List.of(role));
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

  private @Nullable Person invitedAmong(List<Person> people) {
    return people.stream().filter(person -> person.email().equals(email)).findFirst().orElse(null);
  }

  private static void require(boolean condition, Refusal otherwise) {
    if (!condition) {
      throw new Refused(otherwise);
    }
  }
}
