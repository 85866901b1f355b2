package rollcall.mirror;

import static rollcall.mirror.Expectations.compare;
import static rollcall.mirror.Expectations.describeEmail;
import static rollcall.mirror.Expectations.describeRoles;
import static rollcall.mirror.Expectations.emailIn;
import static rollcall.mirror.Expectations.expect;
import static rollcall.mirror.Expectations.expectSignIn;
import static rollcall.mirror.Expectations.idIn;
import static rollcall.mirror.Expectations.require;
import static rollcall.mirror.Expectations.rolesIn;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@code Mirror.checkLogins}. Ann and Bob sign up, and Cy is added. Each step builds on
 * the rows of the earlier ones.
 */
final class StoreCheck {
  private static final Pattern ROLE_NAME =
      Pattern.compile("[a-z0-9][a-z0-9_.:-]{0,62}|_[a-z0-9_.:-]{1,62}");

  /** This keeps the emails distinct from those of an earlier check. */
  private final String suffix = UUID.randomUUID().toString().substring(0, 8);

  private final StoreUnderTest store;
  private final StoreUnderTest elsewhere;
  private final CheckOptions options;
  private final String org;
  private final Roles roles;
  private final List<String> low;
  private List<String> high;
  private boolean isPerTenant;

  StoreCheck(StoreUnderTest store, StoreUnderTest elsewhere, CheckOptions options) {
    this.store = store;
    this.elsewhere = elsewhere;
    this.options = options;
    org = store.org();
    roles = store.rules().roles();
    high = List.of(roles.assignable().get(0));
    low = List.of(roles.defaultRole());
  }

  void run() {
    checkRoles();
    String ann = store.signUp(email("Ann"));
    String bob = store.signUp(email("bob"));
    checkSignUps(ann, bob);
    checkTenancy(ann);
    if (options.owner != null) {
      checkOwner("login", options.owner, store.login(options.owner));
      checkOwner("members", options.owner, store.findMember(options.owner));
    }
    // Outside the mirror's transaction, JPA commits an insert but silently drops a changed entity.
    // The insert comes first, because its message names that cause.
    checkMemberships(ann, bob);
    checkEndCredentials(ann, bob);
    String cy = checkAddLogin();
    checkGuests(ann, cy);
    checkSetRoles(ann, bob);
    checkSetEmail(ann, bob);
    checkRemoveMember(bob);
    checkMissingRoles(bob);
    checkMissingEmail(ann);
  }

  private void checkRoles() {
    for (String role : roles.assignable()) {
      require(
          ROLE_NAME.matcher(role).matches(),
          "`roles` must have names that a role in Rollcall can have",
          "at most 63 lower-case letters, digits and inner marks (-_.:)",
          '"' + role + '"');
    }
  }

  private void checkSignUps(String ann, String bob) {
    for (String id : List.of(ann, bob)) {
      expectSignIn("`signsIn` must accept a new sign-up", true, store.signsIn(id));
    }
    LoginRow login = store.login(ann);
    expect(
        "`login` must call a sign-up verified exactly if `signUpVerifies` is set",
        describeEmail(login.emailOrEmpty(), options.signUpVerifies),
        emailIn(login));
    expectHolder("`holders` must find the sign-up of Ann@ for ann@", "ann", ann, true);
    expectHolder("`holders` must not find other emails", "ann", bob, false);
    LoginRow unknown = unknownIdLike(ann).map(store::findLogin).orElse(null);
    expect("`login` must return nothing for an unknown id", idIn(null), idIn(unknown));
  }

  /**
   * With logins per tenant, the second customer does not know Ann, and a sign-up may be a member of
   * the first one at once.
   */
  private void checkTenancy(String ann) {
    isPerTenant =
        elsewhere.findLogin(ann) == null || !elsewhere.holders(email("ann")).contains(ann);
    if (!isPerTenant) {
      expect(
          "`login` must not call a mere sign-up a member",
          rolesIn(null, org),
          rolesIn(store.login(ann), org));
    }
  }

  private void checkOwner(String method, String id, @Nullable LoginRow found) {
    require(
        found != null && found.isOwnerOf(org),
        "`" + method + "` must report the owner, wherever you store the ownership",
        "the role \"owner\" for the login " + id,
        rolesIn(found, org));
  }

  private void checkEndCredentials(String ann, String bob) {
    store.endCredentials(ann);
    expectSignIn("`endCredentials` must end the credentials", false, store.signsIn(ann));
    expectSignIn("`endCredentials` must leave other logins alone", true, store.signsIn(bob));
    expectRoles("endCredentials", "keep the membership", store, ann, low);
  }

  private void checkMemberships(String ann, String bob) {
    for (String id : List.of(ann, bob)) {
      LoginRow login = store.login(id);
      if (login.isMemberOf(org)) {
        setRoles(id, login.rolesAt(org), low);
      } else {
        addMember(store, id, low);
      }
      expectEmail("addMember", "leave the email alone", id, emailIn(login));
    }
    expectRoles("addMember", "leave other customers alone", elsewhere, ann, null);
    if (!isPerTenant) {
      addMember(elsewhere, ann, low);
      addMember(elsewhere, bob, low);
    }
  }

  /** Returns the id of the new login, which is a member afterwards. */
  private String checkAddLogin() {
    String cy = store.addLogin(email("cy"), "Cy");
    expect(
        "`addLogin` must add a verified login, and return its id",
        describeEmail(email("cy"), true),
        emailIn(store.findLogin(cy)));
    expectHolder("`holders` must find a verified email", "cy", cy, true);
    expectSignIn("`addLogin` must add a login without credentials", false, trySignIn(cy));
    if (!isPerTenant) {
      expectRoles("addLogin", "add no membership", store, cy, null);
    }
    addMember(store, cy, high);
    return cy;
  }

  /** An application without guests may refuse their role, unless it has named that role. */
  private void checkGuests(String ann, String cy) {
    List<String> guest = List.of(roles.guest());
    removeMember(cy);
    expectRoles("removeMember", "leave other members alone", store, ann, low);
    if (!roles.guest().equals("guest")) {
      store.addMember(cy, guest);
    } else if (!succeeds(() -> store.addMember(cy, guest))) {
      return;
    }
    expectRoles("addMember", "store the guests' role", store, cy, guest);
    if (high.equals(low)) {
      high = guest; // A change of roles needs a second role.
    }
  }

  private void checkSetRoles(String ann, String bob) {
    store.setRoles(ann, high, high);
    expectRoles("setRoles", "write only where the roles still are oldRoles", store, ann, low);
    setRoles(ann, low, high);
    expectRoles("setRoles", "leave other members alone", store, bob, low);
    expectOtherCustomer("setRoles", ann);
  }

  private void checkSetEmail(String ann, String bob) {
    String verified = describeEmail(email("anna"), true);
    String bobsEmail = emailIn(store.login(bob));
    store.setEmail(ann, email("anna"));
    expectEmail("setEmail", "store the email as verified", ann, verified);
    expectEmail("setEmail", "leave other logins alone", bob, bobsEmail);
    expectHolder("`holders` must find a verified email", "anna", ann, true);
    expectHolder("`setEmail` must give up the old one", "ann", ann, false);
    // An invitation ends the credentials after it has verified the email, also for a member.
    store.endCredentials(ann);
    expectRoles("endCredentials", "keep the membership", store, ann, high);
    expectEmail("endCredentials", "keep the email", ann, verified);
  }

  /** Bob is removed, because his credentials still work. */
  private void checkRemoveMember(String bob) {
    expectAccess("`hasAccess` must admit a member", bob, "access");
    removeMember(bob);
    expectAccess("`removeMember` must end the access", bob, "no access");
    removeMember(bob); // The membership may already be gone.
    expectOtherCustomer("removeMember", bob);
    expectHolder("`holders` must find a removed member", "bob", bob, true);
    addMember(store, bob, high);
  }

  /** A store may refuse a member without roles. Otherwise both reads must return it. */
  private void checkMissingRoles(String bob) {
    removeMember(bob);
    if (!succeeds(() -> store.addMember(bob, List.of()))) {
      return;
    }
    LoginRow login = store.login(bob);
    compare(
        "addMember",
        "keep a member without roles",
        "a membership",
        login.isMemberOf(org) ? "a membership" : "no membership",
        store.findMember(bob) != null ? "a membership" : "no membership");
    setRoles(bob, login.rolesAt(org), high);
  }

  /** If one login without an email made {@code members} fail, no leaver would be removed. */
  @SuppressWarnings("NullAway") // The rules never store null, so the store may refuse it.
  private void checkMissingEmail(String ann) {
    if (!succeeds(() -> store.setEmail(ann, null))) {
      return;
    }
    expect(
        "`members` must return a member without an email",
        "the login " + ann,
        idIn(store.findMember(ann)));
    if (store.findLogin(ann) != null) {
      store.setEmail(ann, email("anna"));
    }
  }

  private void addMember(StoreUnderTest at, String id, List<String> names) {
    at.addMember(id, names);
    expectRoles("addMember", "store the roles", at, id, names);
  }

  private void setRoles(String id, List<String> oldRoles, List<String> newRoles) {
    store.setRoles(id, oldRoles, newRoles);
    expectRoles("setRoles", "write the new roles", store, id, newRoles);
  }

  private void removeMember(String id) {
    store.removeMember(id);
    expectRoles("removeMember", "end the membership", store, id, null);
  }

  /** {@code login} gets the first customer, because it must return the roles at the second too. */
  private void expectRoles(
      String method, String duty, StoreUnderTest at, String id, @Nullable List<String> names) {
    String byLogin = rolesIn(store.login(id), at.org());
    String byMembers = rolesIn(at.findMember(id), at.org());
    compare(method, duty, describeRoles(names, at.org()), byLogin, byMembers);
  }

  private void expectOtherCustomer(String method, String id) {
    expectRoles(method, "leave other customers alone", elsewhere, id, isPerTenant ? null : low);
  }

  private void expectEmail(String method, String duty, String id, String expected) {
    compare(method, duty, expected, emailIn(store.login(id)), emailIn(store.findMember(id)));
  }

  private void expectHolder(String duty, String name, String id, boolean holds) {
    Set<String> found = store.holders(email(name));
    String expected = "ids %s %s for %s".formatted(holds ? "with" : "without", id, email(name));
    require(found.contains(id) == holds, duty, expected, found.toString());
  }

  private void expectAccess(String duty, String id, String expected) {
    if (options.hasAccess != null) {
      expect(duty, expected, store.hasAccess(options.hasAccess, id) ? "access" : "no access");
    }
  }

  /** Some libraries for passwords throw for a login that has none. */
  private boolean trySignIn(String id) {
    try {
      return store.signsIn(id);
    } catch (RollcallException refused) {
      return false;
    }
  }

  private static boolean succeeds(Runnable write) {
    try {
      write.run();
      return true;
    } catch (RollcallException refused) {
      return false;
    }
  }

  /** A store may reject an id of the wrong type, so the unknown id has the form of a known one. */
  private static Optional<String> unknownIdLike(String id) {
    if (id.matches("[0-9]+")) {
      return Optional.of(String.valueOf(Integer.MAX_VALUE));
    }
    boolean isUuid = id.matches("[-\\p{XDigit}]{23}-\\p{XDigit}{12}");
    return isUuid ? Optional.of(UUID.randomUUID().toString()) : Optional.empty();
  }

  private String email(String name) {
    return name + "." + suffix + "@check.example";
  }
}
