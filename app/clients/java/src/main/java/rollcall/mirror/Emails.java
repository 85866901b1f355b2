package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

/** Compares emails as the mirrors in other languages do. */
final class Emails {
  private Emails() {}

  /**
   * Lowers each letter by itself, because {@link String#toLowerCase()} treats a final sigma
   * differently. The Turkish dotted capital stays distinct from i, so that two people's emails stay
   * different.
   */
  static String lower(String email) {
    var lower = new StringBuilder(email.length());
    email
        .replace("\u0130", "i\u0307")
        .codePoints()
        .forEach(letter -> lower.appendCodePoint(Character.toLowerCase(letter)));
    return lower.toString();
  }

  /**
   * Lowers only ASCII letters, so that a look-alike such as the Kelvin sign does not become a k.
   */
  static String lowerAscii(String text) {
    char[] letters = text.toCharArray();
    for (int i = 0; i < letters.length; i++) {
      if (letters[i] >= 'A' && letters[i] <= 'Z') {
        letters[i] = Character.toLowerCase(letters[i]);
      }
    }
    return new String(letters);
  }

  /** Drops only ASCII blanks around the email. Others may be part of a mailbox's name. */
  static String withoutBlanks(String email) {
    String blanks = " \t\n\u000b\f\r";
    int start = 0;
    int end = email.length();
    while (start < end && blanks.indexOf(email.charAt(start)) >= 0) {
      start++;
    }
    while (start < end && blanks.indexOf(email.charAt(end - 1)) >= 0) {
      end--;
    }
    return email.substring(start, end);
  }

  /** Returns true if the email names the same mailbox after it is lowered and stored as UTF-8. */
  static boolean isSafelySpelled(String email) {
    return !email.isEmpty()
        && UTF_8.newEncoder().canEncode(email)
        && lower(email).equals(lowerAscii(email));
  }
}
