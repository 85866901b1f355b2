package rollcall.mirror;

import java.util.HashMap;
import java.util.Map;

/** The customer's details for {@link Mirror#connect}. Each method returns a changed copy. */
public final class Setup {
  final String provider;
  final Map<String, Object> directoryFields;
  final Map<String, Object> linkFields;
  final boolean imported;

  private Setup(
      String provider,
      Map<String, Object> directoryFields,
      Map<String, Object> linkFields,
      boolean imported) {
    this.provider = provider;
    this.directoryFields = directoryFields;
    this.linkFields = linkFields;
    this.imported = imported;
  }

  /** Begins with the identity provider, such as "okta", "entra", "google", "file" or "other". */
  public static Setup provider(String provider) {
    return new Setup(provider, Map.of(), Map.of(), false);
  }

  /** Sets the customer's name, for a new directory. */
  public Setup name(String name) {
    return setting("display_name", name);
  }

  /** Sets a further field of a new directory, such as "default_role". */
  public Setup setting(String field, Object value) {
    return new Setup(provider, with(directoryFields, field, value), linkFields, imported);
  }

  /** Sets the URL to which the set-up page links back. */
  public Setup returnUrl(String url) {
    return new Setup(provider, directoryFields, with(linkFields, "return_url", url), imported);
  }

  /** Sets where the set-up page sends people for help. */
  public Setup contact(String contact) {
    return new Setup(provider, directoryFields, with(linkFields, "contact", contact), imported);
  }

  /**
   * If true, an imported directory is accepted that has leavers and has never been live. The first
   * run then removes the members who have a leaver's email.
   */
  public Setup imported(boolean imported) {
    return new Setup(provider, directoryFields, linkFields, imported);
  }

  private static Map<String, Object> with(Map<String, Object> fields, String field, Object value) {
    var copy = new HashMap<>(fields);
    if (!"".equals(value)) {
      copy.put(field, value);
    }
    return copy;
  }
}
