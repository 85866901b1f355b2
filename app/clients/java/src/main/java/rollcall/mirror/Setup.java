package rollcall.mirror;

import java.util.HashMap;
import java.util.Map;

/** The customer's details for {@link Mirror#connect}. Each method returns a changed copy. */
public final class Setup {
  final Map<String, Object> directoryFields;
  final Map<String, Object> linkFields;
  final boolean imported;

  /** Begins without details. The set-up page then asks for the identity provider. */
  public Setup() {
    this(Map.of(), Map.of(), false);
  }

  private Setup(
      Map<String, Object> directoryFields, Map<String, Object> linkFields, boolean imported) {
    this.directoryFields = directoryFields;
    this.linkFields = linkFields;
    this.imported = imported;
  }

  /**
   * Begins with the identity provider of a new directory, such as "okta", "entra", "google", "file"
   * or "other".
   */
  public static Setup provider(String provider) {
    return new Setup().setting("provider", provider);
  }

  /** Sets the customer's name, for a new directory. */
  public Setup name(String name) {
    return setting("display_name", name);
  }

  /**
   * Sets a further field of a new directory. Its "default_role" is otherwise the last of the
   * mirror's roles, if Rollcall has that role.
   */
  public Setup setting(String field, Object value) {
    return new Setup(with(directoryFields, field, value), linkFields, imported);
  }

  /** Sets the URL to which the set-up page links back. */
  public Setup returnUrl(String url) {
    return new Setup(directoryFields, with(linkFields, "return_url", url), imported);
  }

  /** Sets where the set-up page sends people for help. */
  public Setup contact(String contact) {
    return new Setup(directoryFields, with(linkFields, "contact", contact), imported);
  }

  /**
   * If true, an imported directory is accepted that has leavers and has never been live. The first
   * run then removes the members who have a leaver's email.
   */
  public Setup imported(boolean imported) {
    return new Setup(directoryFields, linkFields, imported);
  }

  private static Map<String, Object> with(Map<String, Object> fields, String field, Object value) {
    var copy = new HashMap<>(fields);
    if (!"".equals(value)) {
      copy.put(field, value);
    }
    return copy;
  }
}
