package rollcall.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.gson.FieldNamingPolicy;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Runs cases.json, which the mirrors in all languages share. */
class CasesTest {
  private static final Gson GSON =
      new GsonBuilder()
          .setFieldNamingPolicy(FieldNamingPolicy.LOWER_CASE_WITH_UNDERSCORES)
          .create();

  @Test
  void eachCaseGivesItsPlan() throws IOException {
    List<Json> cases = Json.parse(Files.readString(Path.of("../mirror/cases.json"))).items();
    long agreeing = cases.stream().filter(CasesTest::agrees).count();
    System.out.println(agreeing + " of " + cases.size() + " cases agree");
    assertFalse(cases.isEmpty());
    assertEquals(cases.size(), agreeing);
  }

  @Test
  void loginsAreSortedLikeTheirUtf8() {
    List<String> sorted =
        List.of("1", "10", "9", Character.toString(0xff21), Character.toString(0x1f600));
    Map<String, Link> links =
        sorted.stream().collect(Collectors.toMap(login -> login, login -> Link.EMPTY));
    var facts =
        new Facts(
            true, true, false, links, Map.of(), List.of(), List.of(), Set.of(), Domains.UNREAD);
    assertEquals(sorted, facts.logins());
  }

  private static boolean agrees(Json one) {
    Facts facts = facts(one.get("facts"));
    Plan plan = Decision.decide(facts);
    List<String> outdated = Placeholders.outdated(facts, plan.unmanaged());
    List<String> lackingKeys = facts.idsLackingKeys();
    boolean agrees =
        one.get("expect").is(shorten(plan))
            && (one.get("outdated").isNull() || one.get("outdated").is(outdated))
            && (one.get("lacking_keys").isNull() || one.get("lacking_keys").is(lackingKeys));
    if (!agrees) {
      System.out.println(
          one.get("name").text()
              + ": got "
              + GSON.toJson(List.of(shorten(plan), outdated, lackingKeys)));
    }
    return agrees;
  }

  private static Facts facts(Json fields) {
    JsonObject others = fields.element().getAsJsonObject().deepCopy();
    others.remove("domains");
    if (!others.has("without_email")) {
      others.add("without_email", new JsonArray());
    }
    for (JsonElement member : others.getAsJsonObject("members").asMap().values()) {
      member.getAsJsonObject().asMap().putIfAbsent("unverified_email", new JsonPrimitive(""));
    }
    Facts facts = GSON.fromJson(others, Facts.class);
    if (fields.get("domains_unknown").flagOrFalse()) {
      return facts.with(Domains.UNKNOWN);
    }
    Json names = fields.get("domains");
    return facts.with(names.isNull() ? Domains.UNREAD : Domains.of(names.texts()));
  }

  private static Map<String, Object> shorten(Plan plan) {
    Stream<Step> steps = Stream.concat(plan.removals().stream(), plan.changes().stream());
    return Map.of(
        "steps", steps.map(CasesTest::shortenStep).toList(),
        "waiting", plan.waiting().stream().map(Person::id).toList(),
        "announce", plan.announce(),
        "unmanaged", plan.unmanaged(),
        "differing", plan.differing());
  }

  private static Map<String, Object> shortenStep(Step step) {
    var fields = new HashMap<String, Object>();
    fields.put("action", step.action().name().toLowerCase(Locale.ROOT));
    fields.put("login", step.login());
    fields.put("link", step.link());
    fields.put("email", step.person() == null ? "" : step.person().email());
    if (step.tie() != null) {
      fields.put("tie", step.tie());
    }
    return fields;
  }
}
