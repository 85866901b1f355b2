package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One customer's directory in Rollcall. */
record Directory(Http http, String org) {
  private static final String FROZEN =
      "The directory is frozen, so your identity provider cannot remove leavers now.";

  record State(
      String created,
      boolean live,
      boolean wasLive,
      boolean closed,
      boolean restored,
      List<String> warnings) {}

  Directory impatient() {
    return new Directory(http.impatient(), org);
  }

  /** Creates the directory, unless it exists. The set-up's fields override the defaults. */
  void create(Map<String, Object> defaults, Setup setup) {
    var body = new HashMap<>(defaults);
    body.putAll(setup.directoryFields);
    body.put("name", org);
    body.put("match", "externalId");
    body.put("live", false);
    body.put("checks_sign_ins", false);
    http.request("POST", "/directories", body, 409);
  }

  /** Returns a new link to the set-up page, with the step that verifies domains. */
  String createSetupLink(Setup setup) {
    var body = new HashMap<>(setup.linkFields);
    body.put("name", "set-up");
    body.put("role", "setup");
    body.put("directory", org);
    body.put("may_map", true);
    String link = http.request("POST", "/tokens", body).body().get("url").text();
    return link.replaceFirst("#", "?domains#");
  }

  State state() {
    Json found = get("").body();
    List<Json> warnings = found.get("warnings").items();
    List<String> kinds = warnings.stream().map(one -> one.get("kind").text()).toList();
    var messages = new ArrayList<String>();
    warnings.forEach(one -> messages.add(one.get("message").textOrEmpty()));
    if (found.get("frozen").flagOrFalse()) {
      messages.add(FROZEN);
    }
    return new State(
        found.get("created").text(),
        found.get("live").flag(),
        found.get("was_live").flag(),
        found.get("closed").flagOrFalse(),
        kinds.contains("restored"),
        List.copyOf(messages));
  }

  /**
   * Rule 1: also checks the creation time, because a wrong URL could lead to another cluster's
   * directory of the same name.
   */
  State requireConnectedTo(Customer customer) {
    State found = state();
    if (!found.created().equals(customer.directory())) {
      throw RollcallException.foreign();
    }
    return found;
  }

  /**
   * Rule 14: returns each spelling of the verified domains. A failure is only logged, because most
   * steps need no domains.
   */
  Domains domains() {
    try {
      return readDomains();
    } catch (RollcallException failure) {
      Log.error(failure);
      return Domains.UNKNOWN;
    }
  }

  private Domains readDomains() {
    var names = new ArrayList<String>();
    for (Json claim : get("/domains").body().items()) {
      String name = claim.get("name").text();
      if (claim.get("verified").flag()) {
        names.add(name);
        names.add(claim.get("unicode_name").textOrEmpty());
      }
    }
    names.removeIf(String::isEmpty);
    return Domains.of(names);
  }

  /**
   * Reads a whole list. Even an empty page may be followed by more, so only {@code "more": false}
   * ends it.
   */
  <T> List<T> readPages(String route, String field, Function<Json, T> convert) {
    var all = new ArrayList<T>();
    var cursors = new HashSet<String>();
    String since = "";
    while (cursors.add(since)) {
      Json page = get(route + since).body();
      page.get(field).items().forEach(item -> all.add(convert.apply(item)));
      if (!page.get("more").flag()) {
        return all;
      }
      since = "&since=" + escape(page.get("next").text());
    }
    throw RollcallException.incomplete();
  }

  Http.Answer get(String route, int... tolerated) {
    return request("GET", route, null, tolerated);
  }

  Http.Answer request(
      String method, String route, @Nullable Map<String, Object> body, int... tolerated) {
    return http.request(method, path() + route, body, tolerated);
  }

  String path() {
    return "/directories/" + escape(org);
  }

  static String escape(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
