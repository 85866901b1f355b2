/* Compares patch_apply with a naive model on json-c trees, for seeded random operations. */
#include "tests/unit/raft/directory/scim/programs.h"

#include <ctype.h>
#include <json-c/json.h>

static struct chance chance;
static json_object *pool;    /* owns every value of one step */
static bool merges, is_core; /* Elements have an identity; the attribute is `emails` itself. */
static json_object *chosen;  /* the element that has become primary */

#define PICK(...)      \
    ((const char *[]){ \
        __VA_ARGS__})[chance_below(&chance, ARRAY_LEN(((const char *[]){__VA_ARGS__})))]

static json_object *pooled(json_object *value)
{
    json_object_array_add(pool, value);
    return value;
}

/* The model does not know case: it sees every text in lower case. */
static const char *lowered(struct bytes text)
{
    struct writer out = room(text.len + 1);
    for (size_t i = 0; i < text.len; i++)
        put_u8(&out, tolower(text.at[i]));
    put_u8(&out, 0);
    return (const char *)out.start;
}

static json_object *parsed(struct bytes json)
{
    return pooled(json_tokener_parse(lowered(json)));
}

static bool is_array(json_object *value)
{
    return json_object_is_type(value, json_type_array);
}

static bool is_object(json_object *value)
{
    return json_object_is_type(value, json_type_object);
}

static size_t count_of(json_object *array)
{
    return is_array(array) ? json_object_array_length(array) : 0;
}

static bool is_empty(json_object *value)
{
    return is_object(value) ? json_object_object_length(value) == 0
                            : value == nullptr || (is_array(value) && count_of(value) == 0);
}

static json_object *member(json_object *object, const char *name)
{
    return is_object(object) ? json_object_object_get(object, name) : nullptr;
}

static json_object *with(json_object *object, const char *name, json_object *value)
{
    object = is_object(object) ? object : pooled(json_object_new_object());
    if (is_empty(value))
        json_object_object_del(object, name);
    else
        json_object_object_add(object, name, json_object_get(value));
    return object;
}

static bool push(json_object *array, json_object *value)
{
    return !is_empty(value) && json_object_array_add(array, json_object_get(value)) == 0;
}

static bool is_primary(json_object *element)
{
    return json_object_equal(member(element, "primary"), parsed(quoted("true")));
}

static const char *text_of(json_object *value)
{
    bool is_text =
        json_object_is_type(value, json_type_string) || json_object_is_type(value, json_type_int);
    return is_text ? json_object_get_string(value) : nullptr;
}

/* Returns the `value` that identifies an element, or nullptr. "" is the only unusual name here. */
static const char *id_of(json_object *element)
{
    if (!merges ||
        (is_object(element) && !is_core && json_object_object_get_ex(element, "", nullptr)))
        return nullptr;
    return text_of(is_object(element) ? member(element, "value") : element);
}

static bool is_same(json_object *a, json_object *b)
{
    const char *types[] = {text_of(member(a, "type")), text_of(member(b, "type"))};
    return id_of(a) != nullptr && id_of(b) != nullptr && strcmp(id_of(a), id_of(b)) == 0 &&
           (types[0] == nullptr || types[1] == nullptr || strcmp(types[0], types[1]) == 0);
}

static json_object *merged(json_object *old, json_object *given, uint8_t verb, bool top)
{
    bool extends = verb == PATCH_ADD && is_array(old) && given != nullptr;
    if (extends || is_array(given)) {
        json_object *array = extends ? old : pooled(json_object_new_array());
        for (size_t i = 0; i < (is_array(given) ? count_of(given) : 1); i++) {
            json_object *element = is_array(given) ? json_object_array_get_idx(given, i) : given;
            element = merged(nullptr, element, PATCH_REPLACE, false);
            bool merges_later = top && is_object(element) && id_of(element) != nullptr;
            for (size_t k = 0; verb == PATCH_ADD && !merges_later && k < count_of(array); k++)
                element = json_object_equal(json_object_array_get_idx(array, k), element) ? nullptr
                                                                                          : element;
            if (push(array, element) && top && is_primary(element))
                chosen = element;
        }
        return array;
    }
    if (!is_object(given))
        return given;
    old = is_object(old) ? old : nullptr;
    json_object_object_foreach(given, name, value) old =
        with(old, name, merged(member(old, name), value, verb, false));
    return old;
}

static json_object *without_repeats(json_object *old, uint8_t verb)
{
    json_object *array = pooled(json_object_new_array());
    for (size_t i = 0; i < count_of(old); i++) {
        json_object *element = json_object_array_get_idx(old, i), *first = nullptr;
        for (size_t k = count_of(array); k-- > 0;) {
            json_object *other = json_object_array_get_idx(array, k);
            first =
                is_object(element) && is_object(other) && is_same(other, element) ? other : first;
        }
        if (first == nullptr) {
            (void)push(array, element);
            continue;
        }
        json_object_object_foreach(element, name, value)
        {
            bool demotes =
                strcmp(name, "primary") == 0 && json_object_equal(value, parsed(quoted("false")));
            if (strcmp(name, "value") == 0 || strcmp(name, "type") == 0
                    ? member(first, name) == nullptr
                    : !demotes || (verb == PATCH_ADD && is_primary(first)))
                (void)with(first, name, merged(member(first, name), value, PATCH_REPLACE, false));
        }
    }
    return array;
}

static bool describes(json_object *given, json_object *element)
{
    if (!is_object(given))
        return given != nullptr &&
               json_object_equal(given, is_object(element) ? member(element, "value") : element);
    size_t asked = 0, same = 0;
    json_object_object_foreach(given, name, value)
    {
        asked += value != nullptr;
        same += value != nullptr && json_object_equal(value, member(element, name));
    }
    return asked > 0 && asked == same;
}

static json_object *changed(json_object *old, json_object *given, uint8_t verb, bool top)
{
    if (verb != PATCH_REMOVE)
        return merged(old, given, verb, top);
    json_object *kept = pooled(json_object_new_array());
    for (size_t i = 0; given != nullptr && i < count_of(old); i++) {
        json_object *element = json_object_array_get_idx(old, i);
        bool listed =
            !is_array(given) && (describes(given, element) || (top && is_same(given, element)));
        for (size_t k = 0; k < count_of(given); k++)
            listed |= describes(json_object_array_get_idx(given, k), element) ||
                      (top && is_same(json_object_array_get_idx(given, k), element));
        (void)push(kept, listed ? nullptr : element);
    }
    return kept;
}

static json_object *changed_element(json_object *old, const struct edit *edit, const char *sub)
{
    json_object *given = parsed(quoted(edit->value));
    if (*sub != 0)
        return with(old, sub, changed(member(old, sub), given, edit->verb, false));
    old = edit->verb == PATCH_REPLACE ? parsed(quoted(edit->template)) : old;
    return edit->verb == PATCH_REMOVE ? nullptr : merged(old, given, edit->verb, false);
}

/* Returns false if there is no target. The only filter is `type eq "work"`. */
static bool change_elements(json_object **array, const struct edit *edit, const char *sub)
{
    json_object *old = *array, *work = parsed(quoted("{'type':'work'}"));
    bool found = false;
    *array = pooled(json_object_new_array());
    for (size_t i = 0; i < count_of(old); i++) {
        json_object *element = json_object_array_get_idx(old, i);
        if (edit->filter.len == 0 || describes(work, element)) {
            bool was_primary = is_primary(element);
            element = changed_element(element, edit, sub);
            chosen = !was_primary && is_primary(element) ? element : chosen;
            found = true;
        }
        (void)push(*array, element);
    }
    if (found || edit->verb == PATCH_REMOVE)
        return true;
    json_object *element = changed_element(parsed(quoted(edit->template)), edit, sub);
    chosen = push(*array, element) && is_primary(element) ? element : nullptr;
    return edit->filter.len == 0 || edit->template != nullptr;
}

static bool model_apply(json_object *document, struct edit edit)
{
    struct filter_node path = path_of(edit.path);
    const char *extension = lowered(path.extension), *name = lowered(path.name),
               *sub = lowered(path.sub);
    json_object *schema = *extension != 0 ? member(document, extension) : document;
    json_object *value = member(schema, name), *given = parsed(quoted(edit.value));
    edit.verb = given == nullptr ? PATCH_REMOVE : edit.verb;
    chosen = nullptr;
    is_core = *extension == 0 && strcmp(name, "emails") == 0;
    if (*sub == 0 && edit.filter.len == 0)
        value = changed(value, given, edit.verb, true);
    else if (edit.shape == PATCH_COMPLEX)
        value = changed_element(value, &edit, sub);
    else if (!change_elements(&value, &edit, sub))
        return false;
    for (size_t i = 0; chosen != nullptr && i < count_of(value); i++) {
        json_object *element = json_object_array_get_idx(value, i);
        if (element != chosen && is_primary(element))
            (void)with(element, "primary", parsed(quoted("false")));
    }
    schema = with(schema, name, is_array(value) ? without_repeats(value, edit.verb) : value);
    if (*extension != 0)
        (void)with(document, extension, schema);
    return true;
}

/* Writes a value of the first type in `types`, whose items have the next type; '?' is any. */
static void put_value(struct writer *out, const char *types)
{
    char type = types[0] == '?' ? "[{.."[chance_below(&chance, 4)] : types[0];
    if (type == '.') {
        put_text(out, PICK("'a'", "'\\\\'", "'\\'}],'", "''", "17", "71", "true", "null"));
        return;
    }
    put_u8(out, type);
    const char *names[] = {PICK("'type':", "'TYPE':"), "'value':", "'primary':", "'':"};
    size_t first = chance_below(&chance, 4);
    for (size_t i = 0, count = chance_below(&chance, 4); i < count; i++) {
        size_t which = (first + 3 * i) % 4;
        put_text(out, i > 0 ? "," : "");
        put_text(out, type == '{' ? names[which] : "");
        if (type == '{' && which % 2 == 0)
            put_text(out, which == 0 ? PICK("'work'", "'home'") : PICK("true", "false", "null"));
        else
            put_value(out, types + 1);
    }
    put_u8(out, type + 2); /* the closing bracket */
}

static struct edit random_edit(void)
{
    const uint8_t list = PATCH_PLURAL | PATCH_COMPLEX;
    const struct edit kinds[] = {
        {.path = PICK("emails", "urn:e/EMAILS"), list, "[{."},
        {.path = PICK("Emails", "urn:e/emails"), list, "{.", equals("type", "work")},
        {.path = PICK("emails.value", "emails.primary"), list, ".", equals("type", "work")},
        {.path = PICK("emails.value", "emails.primary"), list, "."},
        {.path = PICK("name", "URN:e/manager"), PATCH_COMPLEX, "{?."},
        {.path = PICK("name.value", "urn:e/manager.Value"), PATCH_COMPLEX, "?."},
        {.path = PICK("x", "X", "urn:e/x"), 0, "???."},
    };
    struct edit edit = kinds[chance_below(&chance, ARRAY_LEN(kinds))];
    edit.verb = "\1\1\1\2\3"[chance_below(&chance, 5)];
    edit.template = edit.filter.len > 0 ? PICK("{'type':'work'}", nullptr) : nullptr;
    struct writer out = room(1024);
    put_value(&out, edit.value);
    put_u8(&out, 0);
    must(!out.bad);
    edit.value =
        edit.verb == PATCH_REMOVE && chance_below(&chance, 3) == 0 ? nullptr : (char *)out.start;
    return edit;
}

static void compare_random_operations(void)
{
    static uint8_t texts[2][RESOURCE_DOCUMENT_BYTES_MAX];
    struct bytes document = bytes_of_text("{}");
    unsigned changes = 0;
    for (chance.state = 1; changes < 10000;) {
        pool = json_object_new_array();
        json_object *model = parsed(document);
        struct writer program = room(4096),
                      out = writer_of(texts[document.at == texts[0]], sizeof(texts[0]));
        uint16_t failed = 0, position = 0;
        for (uint16_t i = 1, count = 1 + chance_below(&chance, 3); i <= count; i++) {
            struct edit edit = random_edit();
            put_edit(&program, i, &edit);
            failed = failed == 0 && !model_apply(model, edit) ? i : failed;
        }
        must(patch_valid(writer_bytes(&program)));
        enum patch_result result =
            patch_apply(document, writer_bytes(&program), merges ? PATCH_RULES_5 : PATCH_RULES_4,
                        &out, &position);
        must(result == (failed != 0 ? PATCH_NO_TARGET : PATCH_DONE) && position == failed);
        if (result == PATCH_DONE) {
            struct bytes patched = writer_bytes(&out);
            if (!document_valid(patched) || !json_object_equal(parsed(patched), model))
                cr_fatal("%s became %s, not %s", lowered(document), lowered(patched),
                         json_object_to_json_string_ext(model, JSON_C_TO_STRING_PLAIN));
            bool same = json_object_equal(parsed(document), model);
            must(same == bytes_equal(document, patched));
            changes += !same;
            document = patched;
        }
        json_object_put(pool);
    }
}

Test(patch_model, agrees_on_random_operations)
{
    merges = true;
    compare_random_operations();
}

Test(patch_model, agrees_on_random_operations_of_format_4, .description = "slow")
{
    compare_random_operations();
}
