package rollcall.mirror;

import java.util.List;
import java.util.Map;

/**
 * What a run should do. Rule 10: the removals come first, and the other steps end with the
 * creations.
 */
record Plan(
    List<Step> removals,
    List<Step> changes,
    List<Person> waiting,
    List<String> announce,
    List<String> unmanaged,
    Map<String, String> differing) {

  boolean needsDomains() {
    return !changes.isEmpty() || !differing.isEmpty();
  }
}
