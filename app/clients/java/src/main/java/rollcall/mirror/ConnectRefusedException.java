package rollcall.mirror;

/**
 * {@link Mirror#connect} has refused to connect the customer. Trying again does not help until
 * somebody has applied the remedy that the message names.
 */
public final class ConnectRefusedException extends RollcallException {
  private static final long serialVersionUID = 1;

  ConnectRefusedException(String message) {
    super(message);
  }
}
