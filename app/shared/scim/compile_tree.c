/*
 * Validates attributes against the attribute table, and builds their tree with json-c.
 *
 * The tree is built value by value, because json-c's own parser hides duplicate keys, cuts a key at
 * a NUL, clamps large integers and corrupts some surrogate pairs. nullptr stands for an absent
 * value, and is also returned after a failure.
 */
#include "app/shared/scim/compile_private.h"
#include "app/shared/scim/quirks.h"
#include "app/shared/scim/urn.h"

#include <errno.h>
#include <json-c/json.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The position of a value within the resource's JSON document. */
struct tree_position {
    const struct attribute *attribute; /* nullptr if unknown */
    const struct attribute *parent;    /* for error messages; nullptr at the top level */
    unsigned depth;                    /* the number of objects and arrays around it */
    enum patch_verb verb;              /* PATCH_ADD for the body of a POST or PUT */
};

/* A JSON object under construction. `position` applies to the fields that are added to it. */
struct tree_object {
    struct json_object *object;
    const struct attribute *attributes;
    struct tree_position position;
};

/* The keys seen in an object, to detect duplicates in any ASCII case. The first 16 are kept in an
 * array, so that most objects need no hash table. */
struct tree_names {
    struct bytes first[16]; /* These point into the compiler's `texts`. */
    size_t count;
    struct json_object *others; /* a hash table of any further keys, in lower case, or nullptr */
};

static bool charge(struct compiler *c, struct bytes name, struct bytes value)
{
    return compile_charge(c, COMPILE_VALUE_COST + name.len + value.len);
}

static bool grow(struct compiler *c, size_t bytes)
{
    c->tree_bytes += bytes;
    if (c->tree_bytes > RESOURCE_DOCUMENT_BYTES_MAX)
        compile_exceed(c, "the resource", RESOURCE_DOCUMENT_BYTES_MAX, "bytes");
    return !c->failed;
}

static struct json_object *made(struct compiler *c, struct json_object *value)
{
    if (value == nullptr)
        compile_lack_memory(c);
    return value;
}

static struct json_object *string_of(struct compiler *c, struct bytes text)
{
    return made(c, json_object_new_string_len((const char *)text.at, (int)text.len));
}

/* --- names ------------------------------------------------------------------------------------ */

/* The second name is that of ConnId's framework. */
static bool names_password(struct bytes name)
{
    return attribute_name_is(name, "password") || attribute_name_is(name, "__PASSWORD__");
}

bool compile_is_password(struct bytes path)
{
    if (path.len < strlen("password") ||
        (memchr(path.at, 'w', path.len) == nullptr && memchr(path.at, 'W', path.len) == nullptr))
        return false;
    bool found = false, in_filter = false;
    for (size_t start = 0, i = 0; path.len > 0 && i <= path.len; i++) {
        uint8_t byte = i < path.len ? path.at[i] : '.';
        if (byte != '.' && byte != ':' && byte != '[' && byte != ']')
            continue;
        if (!in_filter) /* A "password" before a colon is part of a URN, so it does not count. */
            found = byte != ':' && (found || names_password(bytes_of(path.at + start, i - start)));
        in_filter = byte == '[' || (in_filter && byte != ']');
        start = i + 1;
    }
    return found;
}

/* Adds a name to the set. Returns false if it is a duplicate, or if memory runs out. */
static bool add_name(struct compiler *c, struct tree_names *names, struct bytes name)
{
    for (size_t i = 0; i < names->count; i++)
        if (names->first[i].len == name.len &&
            attribute_name_is(name, (const char *)names->first[i].at))
            return false;
    if (names->count < ARRAY_LEN(names->first)) {
        names->first[names->count++] = name;
        return true;
    }
    char *lower = c->scratch;
    for (size_t i = 0; i <= name.len; i++)
        lower[i] = (char)(name.at[i] >= 'A' && name.at[i] <= 'Z' ? name.at[i] | 0x20 : name.at[i]);
    if (names->others == nullptr)
        names->others = made(c, json_object_new_object());
    return !c->failed && !json_object_object_get_ex(names->others, lower, nullptr) &&
           (json_object_object_add(names->others, lower, nullptr) == 0 || compile_lack_memory(c));
}

static bool is_new_name(struct compiler *c, struct tree_names *names, struct bytes name)
{
    if (name.len > RESOURCE_DOCUMENT_BYTES_MAX)
        return compile_exceed(c, "a name", RESOURCE_DOCUMENT_BYTES_MAX, "bytes");
    if (memchr(name.at, 0, name.len) != nullptr)
        return compile_refuse(c, "invalidSyntax", "a name has a NUL after `%.*s`", QUOTED(name));
    return add_name(c, names, name) ||
           compile_refuse(c, "invalidSyntax", "`%.*s` is given twice; names ignore case",
                          QUOTED(name));
}

static void visit_members(struct compiler *c, struct tree_names *names, struct bytes object,
                          compile_visitor *visit, void *context)
{
    struct reader in = reader_of(object);
    struct json_member member;
    for (bool open = json_open_object(&in); open && !c->failed && json_next_member(&in, &member);) {
        struct bytes name = compile_text(c, member.key);
        struct bytes outer = c->attribute;
        c->attribute = outer.len > 0 ? outer : name;
        /* A top-level value may be a huge list of members, so its length does not count against
         * COMPILE_COST_MAX. */
        if (charge(c, name, outer.len > 0 ? member.value : (struct bytes){0}) &&
            !compile_is_password(name) && is_new_name(c, names, name))
            visit(c, name, member.value, context);
        c->attribute = outer;
    }
}

void compile_each(struct compiler *c, struct bytes object, compile_visitor *visit, void *context)
{
    struct tree_names names = {.count = 0};
    visit_members(c, &names, object, visit, context);
    json_object_put(names.others);
}

bool compile_has_attributes(struct compiler *c, struct bytes value)
{
    if (value.at[0] != '{' && !compile_is_empty(value))
        compile_refuse(c, "invalidValue", "`%.*s` must be an object, not %s", QUOTED(c->attribute),
                       json_kind(value));
    return value.at[0] == '{';
}

/* --- values ----------------------------------------------------------------------------------- */

static struct json_object *value_of(struct compiler *c, struct tree_position position,
                                    struct bytes value);

static struct json_object *refuse_value(struct compiler *c, const struct tree_position *position,
                                        const char *wanted, const char *found)
{
    compile_refuse(c, "invalidValue", "`%s%s%s` must %s, not %s",
                   position->parent != nullptr ? position->parent->name : "",
                   position->parent != nullptr ? "." : "", position->attribute->name, wanted,
                   found);
    return nullptr;
}

static bool may_nest(struct compiler *c, const struct tree_position *position)
{
    return position->depth < RESOURCE_DEPTH_MAX ||
           compile_refuse(c, "invalidValue", "`%.*s` is nested deeper than %u levels",
                          QUOTED(c->attribute), RESOURCE_DEPTH_MAX);
}

/* Adds a field to the object, and takes ownership of `value`. nullptr is stored as JSON null. */
static void put_member(struct compiler *c, struct json_object *object, const char *name,
                       struct json_object *value)
{
    if (json_object_object_add(object, name, value) == 0)
        return;
    compile_lack_memory(c);
    json_object_put(value);
}

static void add_member(struct compiler *c, struct bytes name, struct bytes value, void *context)
{
    struct tree_object *into = context;
    struct tree_position position = into->position;
    position.attribute = attribute_find(into->attributes, name);
    if (compile_has(position.attribute, ATTRIBUTE_READ_ONLY) ||
        quirk_is_ignored(position.parent, position.attribute, value))
        return;
    struct json_object *member = value_of(c, position, value);
    if (member == nullptr && (position.verb != PATCH_REPLACE || value.at[0] == '{'))
        return;
    grow(c, name.len + 4);
    if (position.attribute == nullptr) {
        put_member(c, into->object, (const char *)name.at, member);
    } else if (json_object_object_add_ex(into->object, position.attribute->name, member,
                                         JSON_C_OBJECT_KEY_IS_CONSTANT) != 0) {
        compile_lack_memory(c);
        json_object_put(member);
    }
}

/* Returns the object or array, or frees it if it is empty or the request has failed. */
static struct json_object *unless_empty(struct compiler *c, struct json_object *value)
{
    if (!c->failed &&
        (json_object_is_type(value, json_type_array) ? json_object_array_length(value) > 0
                                                     : json_object_object_length(value) > 0) &&
        grow(c, 1))
        return value;
    json_object_put(value);
    return nullptr;
}

/* Returns the field with this name, ignoring case, or nullptr. */
static struct lh_entry *find_member(struct compiler *c, struct json_object *object,
                                    const char *name)
{
    struct lh_table *members = json_object_get_object(object);
    struct lh_entry *at = members->head;
    while (at != nullptr && ((*(const char *)lh_entry_k(at) | 0x20) != (name[0] | 0x20) ||
                             strcasecmp(lh_entry_k(at), name) != 0))
        at = at->next;
    compile_charge(c, (size_t)members->count / 8);
    return at;
}

/* If the element's `value` is a role encoded as JSON, replaces it with the decoded fields. */
static void read_role(struct compiler *c, const struct tree_position *position,
                      struct json_object *element)
{
    struct json_object *value = json_object_object_get(element, "value");
    struct writer texts = writer_of(c->scratch, RESOURCE_DOCUMENT_BYTES_MAX);
    struct quirk_role role;
    if (c->failed || position->attribute == nullptr ||
        !json_object_is_type(value, json_type_string))
        return;
    struct bytes text =
        bytes_of(json_object_get_string(value), (size_t)json_object_get_string_len(value));
    if (!quirk_role(position->attribute, text, &texts, &role))
        return;
    if (c->role_texts != nullptr) {
        put_text(c->role_texts, ",{\"value\":");
        json_put_string(c->role_texts, text);
        put_u8(c->role_texts, '}');
    }
    put_member(c, element, "value", string_of(c, role.value));
    if (role.display.len > 0 && position->verb != PATCH_REMOVE &&
        json_object_object_get(element, "display") == nullptr)
        put_member(c, element, "display", string_of(c, role.display));
    for (const struct quirk_extra *at = role.extras; at < role.extras + role.count; at++) {
        const struct attribute *known = attribute_find(position->attribute->sub, at->name);
        const char *name = known != nullptr ? known->name : (const char *)at->name.at;
        if (!compile_is_password(at->name) && find_member(c, element, name) == nullptr)
            put_member(c, element, name,
                       at->type == FILTER_EXACT || known != nullptr
                           ? string_of(c, at->text)
                           : made(c, json_object_new_double_s(0, (const char *)at->text.at)));
    }
}

static struct json_object *object_of(struct compiler *c, struct tree_position position,
                                     const struct attribute *attributes, struct bytes value)
{
    if (!may_nest(c, &position))
        return nullptr;
    struct tree_object into = {made(c, json_object_new_object()), attributes, position};
    into.position.parent = position.attribute;
    into.position.depth++;
    const struct attribute *bare = quirk_bare_value(position.attribute, value);
    if (bare != nullptr && !c->failed && !bytes_equal(value, bytes_of_text("\"\"")))
        add_member(c, bytes_of_text(bare->name), value, &into);
    else if (bare == nullptr)
        compile_each(c, value, add_member, &into);
    read_role(c, &position, into.object);
    return unless_empty(c, into.object);
}

/* Returns true if the number is within a double's range. Rounding is allowed (RFC 8259 §6). */
static bool fits_double(const char *number, size_t len)
{
    if (len > COMPILE_NUMBER_BYTES_MAX)
        return false;
    errno = 0;
    double value = strtod(number, nullptr);
    return errno == 0 || fpclassify(value) == FP_SUBNORMAL;
}

static struct json_object *scalar_of(struct compiler *c, const struct tree_position *position,
                                     struct bytes value)
{
    const struct attribute *attribute = position->attribute;
    bool is_string = value.at[0] == '"', flag = value.at[0] == 't';
    bool is_flag = flag || value.at[0] == 'f';
    struct bytes text = is_string ? compile_text(c, value) : value;
    if (attribute != nullptr && attribute->type == ATTRIBUTE_BOOLEAN) {
        if (!is_flag && !(is_string && quirk_boolean(text, &flag)))
            return refuse_value(c, position, "be true or false", json_kind(value));
        is_flag = true;
    } else if (attribute != nullptr && !quirk_is_text(value)) {
        return refuse_value(c, position, "be a string", json_kind(value));
    } else if (compile_has(attribute, ATTRIBUTE_REQUIRED) && is_string &&
               strspn((const char *)text.at, " \t\r\n") == text.len) {
        bool is_first = !c->failed;
        refuse_value(c, position, "have a value", "be blank");
        c->fault.lacks_name |= is_first;
        return nullptr;
    }
    if (!grow(c, text.len))
        return nullptr;
    if (is_flag)
        return made(c, json_object_new_boolean(flag));
    if (is_string || attribute != nullptr)
        return string_of(c, text);
    /* The number is passed to json-c as text, so that it is stored exactly as it was sent. */
    memcpy(c->scratch, text.at, text.len);
    c->scratch[text.len] = '\0';
    if (position->verb == PATCH_REMOVE || fits_double(c->scratch, text.len))
        return made(c, json_object_new_double_s(0, c->scratch));
    compile_refuse(c, "invalidValue", "`%.*s` has a number that a double cannot hold",
                   QUOTED(c->attribute));
    return nullptr;
}

/* Reads the value of a single-valued attribute, or one element of a multi-valued one. */
static struct json_object *single_of(struct compiler *c, struct tree_position position,
                                     struct bytes value)
{
    const struct attribute *attribute = position.attribute;
    if (quirk_clears(attribute == quirk_compared(position.parent) ? position.parent : attribute,
                     value))
        return nullptr;
    value = quirk_unwrapped(attribute, value);
    if (compile_is_empty(value))
        return nullptr;
    if (attribute == nullptr)
        return value.at[0] == '{' ? object_of(c, position, nullptr, value)
                                  : scalar_of(c, &position, value);
    if (attribute->type != ATTRIBUTE_COMPLEX)
        return scalar_of(c, &position, value);
    if (value.at[0] != '{' && quirk_bare_value(attribute, value) == nullptr)
        return refuse_value(c, &position,
                            attribute->flags & ATTRIBUTE_PLURAL ? "hold objects" : "be an object",
                            json_kind(value));
    return object_of(c, position, attribute->sub, value);
}

static void add_element(struct compiler *c, struct json_object *array,
                        struct tree_position position, struct bytes value, unsigned *primaries)
{
    position.depth++;
    if (!charge(c, (struct bytes){0}, value))
        return;
    struct json_object *element = position.attribute != nullptr ? single_of(c, position, value)
                                                                : value_of(c, position, value);
    if (element == nullptr)
        return;
    if (position.attribute != nullptr &&
        json_object_get_boolean(json_object_object_get(element, "primary")) && ++*primaries > 1)
        refuse_value(c, &position, "have at most one primary element", "two");
    grow(c, 1);
    if (json_object_array_add(array, element) != 0) {
        compile_lack_memory(c);
        json_object_put(element);
    }
}

static struct json_object *value_of(struct compiler *c, struct tree_position position,
                                    struct bytes value)
{
    bool is_plural = position.attribute != nullptr
                         ? (position.attribute->flags & ATTRIBUTE_PLURAL) != 0
                         : value.at[0] == '[';
    if (!is_plural || compile_is_empty(value))
        return single_of(c, position, value);
    struct reader in = reader_of(value);
    bool is_array = json_open_array(&in);
    if (!is_array && !quirk_lone_element(value))
        return refuse_value(c, &position, "be an array", json_kind(value));
    if (!may_nest(c, &position))
        return nullptr;
    struct json_object *array = made(c, json_object_new_array());
    unsigned primaries = 0;
    if (!is_array)
        add_element(c, array, position, value, &primaries);
    for (struct bytes element; is_array && !c->failed && json_next_element(&in, &element);)
        add_element(c, array, position, element, &primaries);
    return unless_empty(c, array);
}

/*
 * Handles a string that is assigned to a path such as `roles.value`, and takes ownership of it. An
 * ordinary string is returned as it is.
 *
 * The string may also hold a role as JSON (see quirk_role). The result is then the role's own
 * `value`. But if the path has a filter, and the role has further fields such as `display`, the
 * result is an object with all the fields.
 */
static struct json_object *role_or_string(struct compiler *c, const struct scim_path *path,
                                          struct json_object *string)
{
    struct json_object *element = made(c, json_object_new_object());
    if (element == nullptr)
        return string;
    put_member(c, element, "value", string);
    read_role(c, &(struct tree_position){.attribute = path->attribute, .verb = PATCH_ADD}, element);
    if (path->filter.len > 0 && json_object_object_length(element) > 1)
        return element;
    string = json_object_get(json_object_object_get(element, "value"));
    json_object_put(element);
    return string;
}

/* Validates the value that is assigned to `path`, and returns its tree. */
static struct json_object *target_of(struct compiler *c, const struct scim_path *path,
                                     struct bytes value, enum patch_verb verb)
{
    bool has_sub = path->sub.len > 0, has_filter = path->filter.len > 0;
    struct tree_position position = {.verb = verb};
    position.attribute = has_sub ? path->sub_attribute : path->attribute;
    position.parent = has_sub ? path->attribute : nullptr;
    position.depth = 1u + (path->extension.len > 0) + has_filter + has_sub;
    if (position.attribute != nullptr && position.attribute == quirk_compared(position.parent))
        return role_or_string(c, path, value_of(c, position, value));
    /* After a filter the value is normally one element, but an array is accepted too. */
    return has_filter && !has_sub && value.at[0] != '[' ? single_of(c, position, value)
                                                        : value_of(c, position, value);
}

/* Writes a tree, and frees it. */
static void put_tree(struct compiler *c, struct json_object *tree, struct writer *out)
{
    size_t len = 0;
    const char *text = "";
    if (tree != nullptr && !c->failed)
        text = json_object_to_json_string_length(
            tree, JSON_C_TO_STRING_PLAIN | JSON_C_TO_STRING_NOSLASHESCAPE, &len);
    if (text == nullptr)
        compile_lack_memory(c);
    else if (len > writer_room(out))
        compile_exceed(c, "the resource", RESOURCE_DOCUMENT_BYTES_MAX, "bytes");
    else
        put_raw(out, bytes_of(text, len));
    json_object_put(tree);
}

void compile_value(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                   struct bytes value, struct writer *out)
{
    c->tree_bytes = 0;
    if (charge(c, path->name, value))
        put_tree(c, target_of(c, path, value, verb), out);
}

/* --- resources -------------------------------------------------------------------------------- */

struct tree_resource {
    struct json_object *object;
    struct tree_names names;
};

/* Copies a name to `c->scratch`, and returns the copy as a NUL-terminated string. */
static const char *terminated(struct compiler *c, struct bytes name)
{
    memcpy(c->scratch, name.at, name.len);
    c->scratch[name.len] = '\0';
    return c->scratch;
}

/* Compares two values by their JSON text. json_object_equal cannot be used, because scalar_of
 * stores every number as 0 with its original text attached. */
static bool is_same(struct json_object *a, struct json_object *b)
{
    const char *first = json_object_to_json_string(a), *second = json_object_to_json_string(b);
    return first != nullptr && second != nullptr && strcmp(first, second) == 0;
}

/* Like put_member, but the key may exist already, in any letter case. Two objects are then merged,
 * and other values must be equal. */
static void merge_member(struct compiler *c, struct json_object *object, const char *name,
                         struct json_object *value)
{
    struct lh_entry *at = find_member(c, object, name);
    if (at == nullptr) {
        put_member(c, object, name, value);
        return;
    }
    struct json_object *old = lh_entry_v(at);
    if (json_object_is_type(old, json_type_object) && json_object_is_type(value, json_type_object))
        for (at = json_object_get_object(value)->head; at != nullptr && !c->failed; at = at->next)
            merge_member(c, old, lh_entry_k(at), json_object_get(lh_entry_v(at)));
    else if (!c->failed && !is_same(old, value))
        c->has_conflict = !compile_refuse(c, "invalidSyntax", "`%.160s` is given twice", name);
    json_object_put(value);
}

/* Returns {name: value}, or the value itself if the name is empty. */
static struct json_object *wrap(struct compiler *c, struct bytes name, struct json_object *value)
{
    if (name.len == 0 || value == nullptr)
        return value;
    struct json_object *object = made(c, json_object_new_object());
    if (object != nullptr)
        put_member(c, object, terminated(c, name), value);
    else
        json_object_put(value);
    return object;
}

/* Returns true if a top-level key such as `name.givenName` is to be expanded as a path. Otherwise
 * the key is stored as it was sent. */
static bool is_path(const struct compiler *c, struct bytes name, const struct scim_path *path,
                    struct bytes value)
{
    struct bytes urn = urn_of(name);
    if (path->name.len == 0)
        return attributes_of(c->type, path->extension) != nullptr;
    if (path->attribute != nullptr)
        return path->sub.len == 0 ||
               (path->sub_attribute != nullptr && !(path->attribute->flags & ATTRIBUTE_PLURAL));
    return !c->keeps_flat && urn_is_whole(urn, false) && !compile_is_password(urn) &&
           !(value.at[0] == '{' && urn_is_whole(name, false));
}

static void add_attribute(struct compiler *c, struct bytes name, struct bytes value, void *context)
{
    struct tree_resource *resource = context;
    struct scim_path path;
    struct writer no_filter = writer_of(&path, 0);
    struct json_object *tree = nullptr;
    const struct attribute *known = attribute_find(attributes_of(c->type, (struct bytes){0}), name);
    if (known != nullptr) /* A core attribute's plain name needs no parsing. */
        path = (struct scim_path){.name = bytes_of(known->name, name.len), .attribute = known};
    else if (memchr(name.at, '[', name.len) != nullptr ||
             !scim_parse_path(c->type, name, &no_filter, &path, nullptr) ||
             !is_path(c, name, &path, value))
        path = (struct scim_path){.name = name};
    if (path.attribute != nullptr && attribute_name_is(path.name, "groups"))
        compile_groups(c, value);
    if (compile_has(path.attribute, ATTRIBUTE_READ_ONLY) ||
        compile_has(path.sub_attribute, ATTRIBUTE_READ_ONLY) || compile_is_reserved(&path) ||
        quirk_is_ignored(path.attribute, path.sub_attribute, value))
        return;
    if (compile_is_members(c, &path)) {
        compile_members(c, PATCH_ADD, &path, value);
    } else if (path.name.len > 0 || name.len == 0) {
        tree = wrap(c, path.sub, target_of(c, &path, value, PATCH_ADD));
        tree = path.extension.len > 0 ? wrap(c, path.name, tree) : tree;
    } else if (!compile_has_attributes(c, value)) {
        return;
    } else if (path.extension.len == 0) {
        visit_members(c, &resource->names, value, add_attribute, resource);
    } else {
        struct tree_position top = {.depth = 1, .verb = PATCH_ADD};
        tree = object_of(c, top, attributes_of(c->type, path.extension), value);
    }
    if (tree == nullptr)
        return;
    name = path.extension.len > 0 ? path.extension : path.name;
    grow(c, path.name.len);
    merge_member(c, resource->object, terminated(c, name), tree);
}

void compile_resource(struct compiler *c, struct bytes body)
{
    struct tree_resource resource = {.object = made(c, json_object_new_object())};
    visit_members(c, &resource.names, body, add_attribute, &resource);
    for (const struct attribute *at = attributes_of(c->type, (struct bytes){0});
         at->name != nullptr; at++)
        if (!c->failed && (at->flags & ATTRIBUTE_REQUIRED) &&
            !json_object_object_get_ex(resource.object, at->name, nullptr)) {
            compile_refuse(c, "invalidValue", "`%s` is required", at->name);
            c->fault.lacks_name = true;
        }
    json_object_put(resource.names.others);
    put_tree(c, resource.object, &c->change);
}
