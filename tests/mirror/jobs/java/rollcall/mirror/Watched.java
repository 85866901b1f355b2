package rollcall.mirror;

import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Asks the test for a verdict before each callback. The verdict "overflow" throws an Error. */
record Watched(Callbacks inner) implements Callbacks {
  @Override
  public Map<String, Member> list(String org) {
    try {
      return watch("list", "", "", Map.of(), () -> inner.list(org));
    } catch (Exception failure) {
      throw RollcallException.during("list", failure);
    }
  }

  @Override
  public Optional<String> create(Scope scope, Domains domains, Person person) throws Exception {
    return watch(
        "create", "", person.key(), Optional.empty(), () -> inner.create(scope, domains, person));
  }

  @Override
  public void changed(Scope scope, Domains domains, String id, @Nullable Person person)
      throws Exception {
    Callable<Boolean> call =
        () -> {
          inner.changed(scope, domains, id, person);
          return true;
        };
    watch("changed", id, person == null ? "" : person.key(), false, call);
  }

  @Override
  public boolean isRetired(Scope scope, String id) throws Exception {
    return inner.isRetired(scope, id);
  }

  @Override
  public String emailOf(Scope scope, String id) throws Exception {
    return inner.emailOf(scope, id);
  }

  /** A test that skips `changed` relies on the old email staying. */
  @Override
  public boolean repeatRename(Scope scope, Domains domains, String id, Person person) {
    return false;
  }

  private static <T> T watch(String callback, String login, String key, T empty, Callable<T> call)
      throws Exception {
    String verdict = Protocol.ask(Map.of("callback", callback, "login", login, "key", key)).text();
    T result;
    try {
      result = verdict.equals("skip") ? empty : call.call();
    } catch (SQLException failure) {
      throw switch (verdict) {
        case "wrap" -> new IllegalStateException("the shop has failed", failure);
        case "quote" -> new IllegalStateException("the shop has failed: " + failure.getMessage());
        default -> failure;
      };
    }
    switch (verdict) {
      case "crash" -> Runtime.getRuntime().halt(1);
      case "fail" -> throw new IllegalStateException("the test makes this callback fail");
      case "overflow" -> throw new StackOverflowError();
      default -> {}
    }
    return result;
  }
}
