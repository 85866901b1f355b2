package rollcall.mirror;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * One call of {@link Mirror#checkLogins}. It changes the login of Ann, and checks that Bob's stays
 * as it is.
 */
final class StoreCheck {
  /** This keeps the emails distinct from those of an earlier check. */
  private final String suffix = UUID.randomUUID().toString().substring(0, 8);

  private final StoreUnderTest store;
  private final StoreUnderTest elsewhere;
  private final String org;
  private final List<String> guest;
  private final List<String> high;
  private final List<String> low;

  StoreCheck(StoreUnderTest store, StoreUnderTest elsewhere) {
    this.store = store;
    this.elsewhere = elsewhere;
    org = store.org();
    Roles roles = store.rules().roles();
    guest = List.of(roles.guest());
    high = List.of(roles.assignable().get(0));
    low = roles.assignable().size() == 1 ? guest : List.of(roles.defaultRole());
  }

  void run() {
    String ann = store.signUp(email("Ann"));
    String bob = store.signUp(email("bob"));
    checkSignUps(ann, bob);
    checkMemberships(ann, bob);
    checkSetRoles(ann, bob);
    checkEndCredentials(ann, bob);
    checkSetEmail(ann, bob);
    checkRemoveMember(ann, bob);
    checkAddLogin();
    checkUnusualRoles(bob);
  }

  private void checkSignUps(String ann, String bob) {
    require(store.signsIn(ann) && store.signsIn(bob), "`signsIn` must accept a new sign-up");
    LoginRow login = store.login(ann);
    require(login.id().equals(ann), "`login` must return the login with the given id");
    require(!login.verified(), "`login` must not call a mere sign-up verified");
    require(!login.isMemberOf(org), "`login` must not call a mere sign-up a member");
    Set<String> holders = store.holders(email("ann"));
    require(holders.contains(ann), "`holders` must find the unverified sign-up of Ann@ for ann@");
    require(!holders.contains(bob), "`holders` must not find a login with another email");
    require(
        unknownIdLike(ann).flatMap(store::findLogin).isEmpty(),
        "`login` must return nothing for an unknown id");
  }

  private void checkMemberships(String ann, String bob) {
    store.addMember(ann, low);
    store.addMember(bob, low);
    elsewhere.addMember(ann, low);
    LoginRow login = store.login(ann);
    require(login.hasExactly(org, low), "`addMember` must store the roles that `login` reads");
    require(
        login.hasExactly(elsewhere.org(), low), "`login` must return the roles at all customers");
    require(store.findMember(bob).isPresent(), "`members` must return all members");
    LoginRow listed = store.member(ann);
    require(listed.hasExactly(org, low), "`members` must return each member's roles");
    require(
        Objects.equals(listed.email(), login.email()), "`members` must return each member's email");
    require(!listed.verified(), "`members` must not call a mere sign-up verified");
    require(
        elsewhere.findMember(bob).isEmpty(),
        "`members` must not return another customer's members");
  }

  private void checkSetRoles(String ann, String bob) {
    store.setRoles(ann, high, high);
    require(
        store.hasRoles(ann, low), "`setRoles` must write only where the roles still are oldRoles");
    store.setRoles(ann, low, high);
    require(store.hasRoles(ann, high), "`setRoles` must write the new roles");
    require(areOthersUnchanged(ann, bob), "`setRoles` must change only one membership");
  }

  private void checkEndCredentials(String ann, String bob) {
    store.endCredentials(ann);
    require(!store.signsIn(ann), "`endCredentials` must end the login's password");
    require(store.signsIn(bob), "`endCredentials` must leave other logins alone");
  }

  private void checkSetEmail(String ann, String bob) {
    String email = email("anna");
    store.setEmail(ann, email);
    LoginRow login = store.login(ann);
    require(email.equals(login.email()), "`setEmail` must store the email that `login` reads");
    require(login.verified(), "`setEmail` must mark the email as verified");
    require(store.member(ann).verified(), "`members` must call a verified email verified");
    require(store.holders(email).contains(ann), "`holders` must find a verified email");
    require(!store.holders(email("ann")).contains(ann), "`setEmail` must give up the old email");
    require(!store.login(bob).verified(), "`setEmail` must change only one login");
  }

  private void checkRemoveMember(String ann, String bob) {
    store.removeMember(ann);
    require(
        !store.login(ann).isMemberOf(org) && store.findMember(ann).isEmpty(),
        "`removeMember` must end the membership, so that `login` and `members` omit it");
    store.removeMember(ann); // The membership may already be gone.
    require(areOthersUnchanged(ann, bob), "`removeMember` must end only one membership");
    store.addMember(ann, low);
    require(
        store.hasRoles(ann, low) && store.findMember(ann).isPresent(),
        "`addMember` must bring a removed member back, with the new roles");
  }

  private void checkAddLogin() {
    String id = store.addLogin(email("cy"), "Cy");
    require(
        store.holders(email("cy")).contains(id), "`addLogin` must add a login, and return its id");
    LoginRow login = store.login(id);
    require(login.verified(), "`addLogin` must add a verified login");
    require(!login.isMemberOf(org), "`addLogin` must add no membership");
    store.addMember(id, high);
    require(store.hasRoles(id, high), "`addMember` must store the roles that it is given");
  }

  /** A store may refuse these roles, but a store that accepts them must read them back. */
  private void checkUnusualRoles(String bob) {
    if (rejoins(bob, guest)) {
      require(
          store.member(bob).hasExactly(org, guest),
          "`addMember` must store the guests' role, and `members` must return it");
    }
    if (rejoins(bob, List.of())) {
      LoginRow login = store.login(bob);
      require(login.isMemberOf(org), "`login` must return a membership without roles");
      store.setRoles(bob, login.rolesAt(org), high);
      require(store.hasRoles(bob, high), "`setRoles` must give roles to a member who has none");
    }
  }

  private boolean rejoins(String id, List<String> roles) {
    store.removeMember(id);
    try {
      store.addMember(id, roles);
    } catch (RollcallException refused) {
      return false;
    }
    require(
        store.findMember(id).filter(login -> login.isMemberOf(org)).isPresent(),
        "`members` must return a member with the roles " + roles);
    return true;
  }

  private boolean areOthersUnchanged(String ann, String bob) {
    return elsewhere.hasRoles(ann, low) && store.hasRoles(bob, low);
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

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new RollcallException(message);
    }
  }
}
