package rollcall.mirror;

import static java.util.Objects.requireNonNullElse;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The rules that keep a stranger or a former employee out of a login. Rollcall's
 * docs/reference/logins.md lists them.
 */
record LoginRules(Database database, LoginStore store, Roles roles) implements Callbacks {
  @Override
  public Map<String, Member> list(String org) {
    var members = new HashMap<String, Member>();
    for (LoginRow login :
        database.limited("read the members", db -> store.members(new Scope(org, db)))) {
      members.put(login.id(), asMember(org, login));
    }
    return members;
  }

  /**
   * Declines an email outside the verified domains, because a provider can send any email. Also
   * declines an unverified login, which a stranger may have made.
   */
  @Override
  public Optional<String> create(Scope scope, Domains domains, Person person) throws Exception {
    if (!domains.owns(person.email()) || !store.hasSeat(scope)) {
      return Optional.empty();
    }
    List<String> holders = store.holders(scope, person.email());
    if (holders.isEmpty()) {
      return Optional.of(addLogin(scope, person.email(), person.name()));
    }
    return usableHolder(scope, holders, person.email())
        .filter(LoginRow::verified)
        .map(LoginRow::id);
  }

  /** Removes a leaver, also an owner. Adds or updates anybody else. */
  @Override
  public void changed(Scope scope, Domains domains, String id, @Nullable Person person)
      throws Exception {
    LoginRow login = person == null ? null : store.login(scope, id).orElse(null);
    if (person == null || login == null) {
      store.removeMember(scope, id);
      store.synced(scope, id, null);
      return;
    }
    if (login.isMemberOf(scope.org())) {
      updateRoles(scope, login, person);
    } else if (login.staff()) {
      return;
    } else if (!store.hasSeat(scope)) {
      throw new Database.Rollback(); // The link stays closed, so the next run tries again.
    } else {
      addMember(scope, domains, login, person);
    }
    if (mayRename(scope.org(), domains, login, person)) {
      rename(scope, login, person);
    }
    store.synced(scope, id, person);
  }

  @Override
  public boolean isRetired(Scope scope, String id) throws Exception {
    return store.login(scope, id).isEmpty();
  }

  @Override
  public String emailOf(Scope scope, String id) throws Exception {
    return verifiedMember(scope, id).map(login -> Emails.lower(login.emailOrEmpty())).orElse("");
  }

  /** Roles that were set by hand stay. */
  @Override
  public boolean repeatRename(Scope scope, Domains domains, String id, Person person)
      throws Exception {
    LoginRow login = verifiedMember(scope, id).orElse(null);
    if (login == null
        || !mayRename(scope.org(), domains, login, person)
        || !isFree(scope, login, person.email())) {
      return false;
    }
    store.setEmail(scope, id, person.email());
    return true;
  }

  String addLogin(Scope scope, String email, String name) throws Exception {
    String id = store.addLogin(scope, email, name);
    if (id == null || id.isEmpty()) {
      throw new IllegalStateException("`addLogin` must return the new login's id");
    }
    return id;
  }

  /** Returns the only login with this email, if a customer may have it. */
  Optional<LoginRow> usableHolder(Scope scope, List<String> holders, String email)
      throws Exception {
    return onlyLogin(scope, holders).filter(login -> login.isUsableFor(email));
  }

  Optional<LoginRow> onlyLogin(Scope scope, List<String> ids) throws Exception {
    return Set.copyOf(ids).size() == 1 ? store.login(scope, ids.getFirst()) : Optional.empty();
  }

  private Member asMember(String org, LoginRow login) {
    // Without its roles, an owner would look like any member, and could lose access.
    if (!login.isMemberOf(org)) {
      throw new RollcallException(
          "`members` must give login '%s' the key '%s' in `roles`, even without a role"
              .formatted(login.id(), org));
    }
    // Anybody can sign up with a colleague's email, and must not be matched by it.
    String address = Emails.lower(login.emailOrEmpty());
    String email = login.verified() ? address : "";
    String unverifiedEmail = login.verified() ? "" : address;
    boolean keep = login.isOwnerOf(org) || login.rolesAt(org).contains(roles.guest());
    return new Member(email, unverifiedEmail, requireNonNullElse(login.name(), ""), keep);
  }

  /**
   * A former holder of the email may know the password, or still have a session. But a customer may
   * end credentials only within its own domains.
   */
  private void addMember(Scope scope, Domains domains, LoginRow login, Person person)
      throws Exception {
    if (domains.owns(login.emailOrEmpty())) {
      store.endCredentials(scope, login.id());
    }
    store.addMember(scope, login.id(), roles.wantedFor(person));
  }

  /** Until the customer goes live, a person's roles are null and change nothing. */
  private void updateRoles(Scope scope, LoginRow login, Person person) throws Exception {
    String org = scope.org();
    List<String> wanted = roles.wantedFor(person);
    if (person.roles() != null && !login.isOwnerOf(org) && !login.hasExactly(org, wanted)) {
      store.setRoles(scope, login.id(), login.rolesAt(org), wanted);
    }
  }

  /**
   * Whoever sets a login's email can reset its password. So a provider renames only within its
   * customer's domains, and never a login that has rights beyond that provider's reach.
   */
  private static boolean mayRename(String org, Domains domains, LoginRow login, Person person) {
    if (login.staff() || login.isOwnerOf(org) || login.isMemberElsewhere(org)) {
      return false;
    }
    return domains.owns(login.emailOrEmpty()) && domains.owns(person.email());
  }

  private Optional<LoginRow> verifiedMember(Scope scope, String id) throws Exception {
    return store
        .login(scope, id)
        .filter(login -> login.verified() && login.isMemberOf(scope.org()));
  }

  private boolean isFree(Scope scope, LoginRow login, String email) throws Exception {
    return store.holders(scope, email).stream().allMatch(login.id()::equals);
  }

  private void rename(Scope scope, LoginRow login, Person person) throws Exception {
    String email = person.email();
    if (!email.equals(login.email()) && isFree(scope, login, email)) {
      store.setEmail(scope, login.id(), email);
    }
    if (!person.name().isEmpty() && !person.name().equals(login.name())) {
      store.setName(scope, login.id(), person.name());
    }
  }
}
