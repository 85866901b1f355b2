package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Rule 10: carries out the steps other than removals, and records those that do not commit. */
final class Changes {
  private final Facts facts;
  private final Writer writer;
  private final Budget budget;
  private final List<Person> declined = new ArrayList<>();
  private final List<Person> pending = new ArrayList<>();
  private final List<String> failing = new ArrayList<>();

  Changes(Facts facts, Writer writer, Budget budget) {
    this.facts = facts;
    this.writer = writer;
    this.budget = budget;
  }

  void carryOut(List<Step> steps) {
    long wastedNanos = 0;
    for (int i = 0; i < steps.size(); i++) {
      if (wastedNanos > budget.length().toNanos() / 10) {
        carryOutShuffled(steps.subList(i, steps.size()));
        return;
      }
      long startNanos = System.nanoTime();
      if (budget.isSpent()) {
        noteUnfinished(steps.get(i));
      } else if (!apply(steps.get(i))) {
        wastedNanos += System.nanoTime() - startNanos;
      }
    }
  }

  /**
   * Rule 19: tries the skipped renames again, and returns the members who still differ. The order
   * is random, so that declined renames cannot always use up the budget before the same member.
   */
  Map<String, String> repeatRenames(Map<String, String> differing) {
    var people = new HashMap<Identity, Person>();
    facts.people().forEach(person -> people.put(person.identity(), person));
    var logins = new ArrayList<>(differing.keySet());
    Collections.shuffle(logins);
    var remaining = new HashMap<>(differing);
    for (String login : logins) {
      Link link = facts.linkOf(login);
      Person person = people.get(new Identity(link.id(), link.key()));
      if (person == null || !link.isContested() || budget.isSpent()) {
        continue;
      }
      var step = Step.rename(login, link, person);
      if (facts.domains().doubts(facts.member(login).email(), person.email()) == 0
          && writer.attempt(step, facts.domains()) == Writer.Outcome.COMMITTED) {
        remaining.remove(login);
      }
    }
    return Map.copyOf(remaining);
  }

  List<Person> declined() {
    return List.copyOf(declined);
  }

  List<Person> pending() {
    return List.copyOf(pending);
  }

  List<String> failing() {
    return List.copyOf(failing);
  }

  /**
   * Declined and failed steps recur in each run, and in a fixed order they could always use up the
   * budget before the same people. So this method takes a random order, with members before
   * joiners, and tries at least one step.
   */
  private void carryOutShuffled(List<Step> steps) {
    var shuffled = new ArrayList<>(steps);
    Collections.shuffle(shuffled);
    shuffled.sort(Comparator.comparing(this::isJoining));
    apply(shuffled.remove(0));
    for (Step step : shuffled) {
      if (budget.isSpent()) {
        noteUnfinished(step);
      } else {
        apply(step);
      }
    }
  }

  /** Returns true if the step has committed. */
  private boolean apply(Step step) {
    // Rule 14: without the domains, a joiner's old password could not be ended.
    boolean mustWait = isJoining(step) && facts.domains().areUnknown();
    Writer.Outcome outcome =
        mustWait ? Writer.Outcome.UNFINISHED : writer.attempt(step, facts.domains());
    if (outcome == Writer.Outcome.RETIRED) {
      return replaceLogin(step);
    }
    if (outcome == Writer.Outcome.DECLINED) {
      declined.add(requireNonNull(step.person()));
    } else if (outcome == Writer.Outcome.UNFINISHED) {
      noteUnfinished(step);
    }
    return outcome == Writer.Outcome.COMMITTED;
  }

  /**
   * Rule 7: the application has deleted or anonymised a returning person's login, or has replaced
   * its email. So the person starts again, as a new one does.
   */
  private boolean replaceLogin(Step step) {
    if (!apply(Step.link(step.login(), Link.EMPTY))) {
      noteUnfinished(step);
      return false;
    }
    Person person = requireNonNull(step.person());
    boolean getsLogin = facts.live() && person.isAssigned();
    return !getsLogin || apply(Step.create(person));
  }

  private void noteUnfinished(Step step) {
    if (isJoining(step)) {
      pending.add(requireNonNull(step.person()));
    } else if (step.action() != Step.Action.LINK) {
      failing.add(step.login());
    }
  }

  private boolean isJoining(Step step) {
    return step.person() != null && !facts.members().containsKey(step.login());
  }
}
