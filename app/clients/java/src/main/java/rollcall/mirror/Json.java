package rollcall.mirror;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonNull;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A part of an answer. Asking for the wrong type throws, so that a damaged answer never looks like
 * an empty one (rule 2). Gson's own getters would convert between types.
 */
record Json(JsonElement element) {
  static final Json NULL = new Json(JsonNull.INSTANCE);

  private static final Gson GSON = new Gson();

  /**
   * Returns {@link #NULL} if the text is not JSON. Unlike {@code Gson.fromJson}, an adapter is not
   * lenient.
   */
  static Json parse(String text) {
    try (var reader = new JsonReader(new StringReader(text))) {
      JsonElement element = GSON.getAdapter(JsonElement.class).read(reader);
      return reader.peek() == JsonToken.END_DOCUMENT ? new Json(element) : NULL;
    } catch (IOException malformed) {
      return NULL;
    }
  }

  static String write(Map<String, Object> fields) {
    return GSON.toJson(fields);
  }

  /** Returns the field, or {@link #NULL} if there is none. */
  Json get(String field) {
    JsonElement value = element instanceof JsonObject fields ? fields.get(field) : null;
    return value == null ? NULL : new Json(value);
  }

  /** Returns a field that must be present, although it may be null. */
  Json required(String field) {
    require(names().contains(field));
    return get(field);
  }

  Set<String> names() {
    require(element.isJsonObject());
    return element.getAsJsonObject().keySet();
  }

  List<Json> items() {
    require(element.isJsonArray());
    var items = new ArrayList<Json>();
    element.getAsJsonArray().forEach(item -> items.add(new Json(item)));
    return items;
  }

  boolean isNull() {
    return element.isJsonNull();
  }

  boolean isText() {
    return element instanceof JsonPrimitive value && value.isString();
  }

  boolean isNumber() {
    return element instanceof JsonPrimitive value && value.isNumber();
  }

  boolean is(Object value) {
    return element.equals(GSON.toJsonTree(value));
  }

  boolean flag() {
    require(element instanceof JsonPrimitive value && value.isBoolean());
    return element.getAsBoolean();
  }

  boolean flagOrFalse() {
    return !isNull() && flag();
  }

  int count() {
    require(isNumber());
    return element.getAsInt();
  }

  /** Returns a string that is not empty. */
  String text() {
    String text = textOrEmpty();
    require(!text.isEmpty());
    return text;
  }

  String textOrEmpty() {
    require(isNull() || isText());
    return isNull() ? "" : element.getAsString();
  }

  List<String> texts() {
    return items().stream().map(Json::text).toList();
  }

  /** Returns a user's id from a route that may give it as a number. */
  String id() {
    return isNumber() ? element.getAsString() : text();
  }

  private static void require(boolean condition) {
    if (!condition) {
      throw RollcallException.incomplete();
    }
  }
}
