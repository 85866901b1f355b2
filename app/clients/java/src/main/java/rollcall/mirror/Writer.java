package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Rule 10: commits each step together with its link, so that a crash cannot separate the two. A
 * failure is only logged, so that the other steps still run.
 */
final class Writer {
  enum Outcome {
    COMMITTED,
    /** The person gets no login or seat, or a rule forbids a rename. */
    DECLINED,
    /** The store no longer returns the login of a returning person. */
    RETIRED,
    /** The step is left to the next run. */
    UNFINISHED
  }

  private static final class Retired extends Database.Rollback {
    private static final long serialVersionUID = 1;
  }

  private final Database database;
  private final Callbacks callbacks;
  private final Set<String> members;
  private final Map<String, Link> links;
  private Customer customer;
  private Duration patience = LockLimit.PATIENCE;
  private boolean isOvertaken;

  Writer(Database database, Callbacks callbacks, Customer customer, Facts facts) {
    this.database = database;
    this.callbacks = callbacks;
    this.customer = customer;
    this.members = facts.members().keySet();
    this.links = new HashMap<>(facts.links());
  }

  /** Returns the customer's row as this run has left it. */
  Customer customer() {
    return customer;
  }

  /** Returns the links as this run has left them, by login. */
  Map<String, Link> links() {
    return links;
  }

  boolean isOvertaken() {
    return isOvertaken;
  }

  Outcome attempt(Step step, Domains domains) {
    if (isOvertaken) {
      return Outcome.UNFINISHED;
    }
    String task = customer.org() + ": " + step.describe();
    long startNanos = System.nanoTime();
    try {
      Map.Entry<String, Link> saved =
          database.limited(task, patience, db -> write(db, step, domains));
      links.put(saved.getKey(), saved.getValue());
      customer = customer.withNextRevision();
      return Outcome.COMMITTED;
    } catch (Retired intended) {
      return Outcome.RETIRED;
    } catch (Database.Rollback intended) {
      return isOvertaken ? Outcome.UNFINISHED : Outcome.DECLINED;
    } catch (RollcallException failure) {
      if (LockLimit.wasReached(failure)) {
        patience = patience.minusNanos(System.nanoTime() - startNanos);
      }
      Log.error(failure);
      return Outcome.UNFINISHED;
    }
  }

  /** Returns the login and the link that it has saved. */
  private Map.Entry<String, Link> write(Connection db, Step step, Domains domains)
      throws Exception {
    if (!customer.lockIfUnchanged(db)) {
      isOvertaken = true;
      throw new Database.Rollback();
    }
    var scope = new Scope(customer.org(), db);
    String login = step.login();
    if (isReturn(step) && callbacks.isRetired(scope, login)) {
      throw new Retired();
    }
    if (step.action() == Step.Action.CREATE) {
      login =
          callbacks
              .create(scope, domains, requireNonNull(step.person()))
              .filter(this::isUnused)
              .orElseThrow(Database.Rollback::new);
    }
    if (step.action() == Step.Action.RENAME) {
      if (!callbacks.repeatRename(scope, domains, login, requireNonNull(step.person()))) {
        throw new Database.Rollback();
      }
    } else if (step.action() != Step.Action.LINK) {
      callbacks.changed(scope, domains, login, step.person());
    }
    Link link = mayRename(step) ? linkAfterRename(scope, step, domains) : step.link();
    if (links.containsKey(login)) {
      Links.update(scope, login, link);
    } else {
      Links.insert(scope, login, link);
    }
    return Map.entry(login, link);
  }

  private boolean isReturn(Step step) {
    return step.action() == Step.Action.CHANGE && !members.contains(step.login());
  }

  private boolean mayRename(Step step) {
    return (step.action() == Step.Action.CHANGE || step.action() == Step.Action.RENAME)
        && (step.link().isContested() || !members.contains(step.login()));
  }

  /**
   * Rule 19: the plan cannot know whether a rename succeeds. A mark that outlasted a successful one
   * would undo an email that the member then changes by hand.
   */
  private Link linkAfterRename(Scope scope, Step step, Domains domains) throws Exception {
    Person person = requireNonNull(step.person());
    String email = callbacks.emailOf(scope, step.login());
    String doubts = Link.DOUBT.repeat(domains.doubts(email, person.email()));
    boolean isSkipped = !email.isEmpty() && !person.hasAddress(email);
    return person.link(person.version() + doubts + (isSkipped ? Link.CONTESTED : ""));
  }

  /** Rule 8: the login of a current or former member belongs to another person. */
  private boolean isUnused(String login) {
    return !links.containsKey(login) && !members.contains(login);
  }
}
