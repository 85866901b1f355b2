package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Calls a store for {@link StoreCheck}, at one customer. Each call gets a transaction of the kind
 * that a run uses, and a failure names the method.
 *
 * <p>Each write runs twice. The first transaction is rolled back and must leave no trace, which
 * finds a store that commits by itself, as JPA does beside {@link Transactions#jdbc}.
 */
record StoreUnderTest(
    LoginRules rules,
    String org,
    Mirror.Probe<String> signUpProbe,
    Mirror.Probe<Boolean> signInProbe) {

  private interface Call<T> {
    T run(LoginStore store, Scope scope) throws Exception;
  }

  private interface Update {
    void run(LoginStore store, Scope scope) throws Exception;
  }

  StoreUnderTest at(String otherOrg) {
    return new StoreUnderTest(rules, otherOrg, signUpProbe, signInProbe);
  }

  String signUp(String email) {
    return probe("signUp", signUpProbe, email);
  }

  boolean signsIn(String id) {
    return probe("signsIn", signInProbe, id);
  }

  boolean hasAccess(CheckOptions.AccessProbe accessProbe, String id) {
    return probe("hasAccess", login -> accessProbe.test(org, login), id);
  }

  @Nullable LoginRow findMember(String id) {
    LoginRow found = null;
    for (LoginRow login : commit("members", LoginStore::members)) {
      Expectations.require(
          login.isMemberOf(org),
          "`members` must return only the customer's members",
          "the key " + org + " in the roles of login " + login.id(),
          login.roles().toString());
      if (login.id().equals(id)) {
        found = login;
      }
    }
    return found;
  }

  @Nullable LoginRow findLogin(String id) {
    return commit("login", (store, scope) -> store.login(scope, id)).orElse(null);
  }

  LoginRow login(String id) {
    LoginRow login = findLogin(id);
    Expectations.expect(
        "`login` must return a login that exists", "the login " + id, Expectations.idIn(login));
    return requireNonNull(login);
  }

  Set<String> holders(String email) {
    return Set.copyOf(commit("holders", (store, scope) -> store.holders(scope, email)));
  }

  String addLogin(String email, String name) {
    return write(
        "addLogin", () -> holders(email), (store, scope) -> store.addLogin(scope, email, name));
  }

  void setEmail(String id, String email) {
    update(
        "setEmail",
        () -> login(id).emailOrEmpty(),
        (store, scope) -> store.setEmail(scope, id, email));
  }

  void endCredentials(String id) {
    update("endCredentials", () -> signsIn(id), (store, scope) -> store.endCredentials(scope, id));
  }

  void addMember(String id, List<String> roles) {
    update("addMember", () -> rolesOf(id), (store, scope) -> store.addMember(scope, id, roles));
  }

  void setRoles(String id, List<String> oldRoles, List<String> newRoles) {
    update(
        "setRoles",
        () -> rolesOf(id),
        (store, scope) -> store.setRoles(scope, id, oldRoles, newRoles));
  }

  void removeMember(String id) {
    update("removeMember", () -> rolesOf(id), (store, scope) -> store.removeMember(scope, id));
  }

  private Set<String> rolesOf(String id) {
    return Set.copyOf(login(id).rolesAt(org));
  }

  private void update(String method, Supplier<Object> affected, Update update) {
    write(
        method,
        affected,
        (store, scope) -> {
          update.run(store, scope);
          return true;
        });
  }

  private <T> T write(String method, Supplier<Object> affected, Call<T> call) {
    Object before = affected.get();
    try {
      commit(
          method,
          (store, scope) -> {
            call.run(store, scope);
            throw new Database.Rollback();
          });
    } catch (Database.Rollback intended) {
      Object after = affected.get();
      Expectations.require(
          after.equals(before),
          "`%s` must write in the mirror's transaction, but its write".formatted(method)
              + " outlasted a rollback; with Spring or JPA, pass SpringTransactions and avoid"
              + " REQUIRES_NEW, or else use Scope.connection()",
          before.toString(),
          after.toString());
    }
    return commit(method, call);
  }

  private <T> T commit(String method, Call<T> call) {
    Database.Work<T> work =
        db -> requireNonNull(call.run(rules.store(), new Scope(org, db)), "it returned null");
    return rules.database().limited("`" + method + "` has failed", work);
  }

  private static <T> T probe(String name, Mirror.Probe<T> probe, String argument) {
    try {
      return requireNonNull(probe.apply(argument), "it returned null");
    } catch (Exception failure) {
      throw RollcallException.during("`" + name + "` has failed", failure);
    }
  }
}
