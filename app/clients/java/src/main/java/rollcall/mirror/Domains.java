package rollcall.mirror;

import java.util.List;

/** Rule 14: what a run knows of the customer's verified domains. */
record Domains(Knowledge knowledge, List<String> names) {
  enum Knowledge {
    /** The run has not asked yet. */
    UNREAD,
    /** The request has failed. */
    UNKNOWN,
    KNOWN
  }

  static final Domains UNREAD = new Domains(Knowledge.UNREAD, List.of());
  static final Domains UNKNOWN = new Domains(Knowledge.UNKNOWN, List.of());

  static Domains of(List<String> names) {
    return new Domains(Knowledge.KNOWN, names);
  }

  boolean areKnown() {
    return knowledge == Knowledge.KNOWN;
  }

  boolean areUnknown() {
    return knowledge == Knowledge.UNKNOWN;
  }

  boolean owns(String email) {
    int at = email.indexOf('@');
    return at >= 0 && names.contains(Emails.lowerAscii(email.substring(at + 1)));
  }

  /** Counts the emails of a rename that are outside the verified domains, and so prevent it. */
  int doubts(String oldEmail, String newEmail) {
    if (areUnknown()) {
      return Link.MAX_DOUBTS;
    }
    if (!areKnown() || oldEmail.equals(newEmail)) {
      return 0;
    }
    return (owns(oldEmail) ? 0 : 1) + (owns(newEmail) ? 0 : 1);
  }
}
