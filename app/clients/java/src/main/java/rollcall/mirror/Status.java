package rollcall.mirror;

import java.util.List;
import java.util.Map;

/**
 * The result of reconciling one customer's members with its directory.
 *
 * @param state how far the customer has come
 * @param warnings messages for the customer's administrator
 * @param waiting people whom the mirror does not add, each with a {@link Person#reason}
 * @param pending people whom the next run tries to add
 * @param unmanaged the logins of members whom the provider has not assigned
 * @param failing the logins of members whose removal or update is unfinished
 * @param differing maps a login to the provider's email, if the two emails differ
 * @param overtaken true if another run took over, so that it may have finished what is pending or
 *     failing here
 */
public record Status(
    State state,
    List<String> warnings,
    List<Person> waiting,
    List<Person> pending,
    List<String> unmanaged,
    List<String> failing,
    Map<String, String> differing,
    boolean overtaken) {

  /** The stages of a customer's connection. */
  public enum State {
    /** The customer is not connected. */
    OFF,
    /**
     * The customer is connected, but not yet live. Leavers are removed, and nobody new is added.
     */
    REHEARSAL,
    /** Members and their roles follow the provider. */
    LIVE
  }

  static final Status OFF =
      new Status(State.OFF, List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), false);

  Status withWaiting(List<Person> other) {
    return new Status(state, warnings, other, pending, unmanaged, failing, differing, overtaken);
  }
}
