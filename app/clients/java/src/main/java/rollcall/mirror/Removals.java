package rollcall.mirror;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Rules 11 and 12: removes a run's leavers. */
record Removals(Facts facts, Users users, Callbacks callbacks, Writer writer) {
  /** Returns the logins whose removal is unfinished. */
  List<String> carryOut(List<Step> removals) {
    var failing = new ArrayList<String>();
    var removed = new ArrayList<Step>();
    for (Step removal : removals) {
      lookUp(removal);
      if (remove(removal)) {
        removed.add(removal);
      } else {
        failing.add(removal.login());
      }
    }
    if (removed.isEmpty()) {
      return failing;
    }
    // The store may silently have done nothing, so only a new list finishes a removal.
    Set<String> members = callbacks.list(writer.customer().org()).keySet();
    for (Step removal : removed) {
      if (members.contains(removal.login())) {
        failing.add(removal.login());
      } else {
        commit(Step.link(removal.login(), removal.link()));
      }
    }
    return failing;
  }

  /**
   * The mark is committed first, so that no new person is matched to the login if the removal
   * fails.
   */
  private boolean remove(Step removal) {
    String login = removal.login();
    Link mark = removal.link().withState(Link.LEAVING);
    boolean isMarked = mark.equals(facts.linkOf(login)) || commit(Step.link(login, mark));
    return isMarked && commit(Step.remove(login, mark));
  }

  private boolean commit(Step step) {
    return writer.attempt(step, Domains.UNREAD) == Writer.Outcome.COMMITTED;
  }

  /** Asks Rollcall for the leaver, because the list of people may be incomplete. */
  private void lookUp(Step removal) {
    Link link = removal.link();
    Tie tie = removal.tie();
    requireListedIfActive("id", tie == null ? link.id() : tie.id());
    requireListedIfActive("externalId", tie == null ? link.key() : tie.key());
    if (link.key().isEmpty()) {
      String email = facts.member(removal.login()).address();
      requireListedIfActive("email", email);
      requireListedIfActive("userName", email);
    }
  }

  /** An active user who was not listed ends the run, because the whole plan relies on that list. */
  private void requireListedIfActive(String field, String value) {
    if (value.isEmpty()) {
      return;
    }
    Identity active = users.findActive(field, value).orElse(null);
    if (active != null && facts.people().stream().map(Person::identity).noneMatch(active::equals)) {
      throw RollcallException.incomplete();
    }
  }
}
