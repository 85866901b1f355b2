/* Compiles a PatchOp message (RFC 7644 §3.5.2) to the operations of program.h. */
#include "app/shared/scim/compile_private.h"
#include "app/shared/scim/quirks.h"
#include "app/shared/scim/urn.h"
#include "raft/directory/protocol/fold.h"

#include <stdlib.h>
#include <string.h>

/* The verb and the schema that apply to each field of an operation's value. */
struct patch_scope {
    enum patch_verb verb;
    struct bytes extension;
};

/* A placeholder for an unknown attribute, which makes put_operation set PATCH_COMPLEX. */
static const struct attribute any_object = {.name = "", .type = ATTRIBUTE_COMPLEX};

/* --- the element that a filter describes ------------------------------------------------------ */

/* Turns each `eq` comparison in the filters into a JSON field: `type eq "work"` becomes
 * "type":"work". Returns false if the filters use anything but `eq` and `and`. Sets `*creates` if
 * one of the comparisons allows a `replace` to create a missing element (see quirk_creates). */
static bool put_equalities(struct writer *out, struct bytes filters, bool *creates)
{
    for (struct reader in = reader_of(filters); reader_left(&in) > 0;) {
        struct filter_node node = get_filter_node(&in);
        assert(!in.bad);
        if (node.kind == FILTER_AND) {
            if (!put_equalities(out, node.operand, creates))
                return false;
            continue;
        }
        if (node.kind != FILTER_EQ || node.sub.len > 0)
            return false;
        *creates |= quirk_creates(&node);
        put_text(out, writer_len(out) > 1 ? "," : "");
        json_put_string(out, node.name);
        put_u8(out, ':');
        if (node.type == FILTER_CASELESS || node.type == FILTER_EXACT)
            json_put_string(out, node.operand);
        else
            put_raw(out, node.operand);
    }
    return true;
}

/* Writes the template: the element to create if the path's filter matches none. For `emails[type eq
 * "work"]` it is {"type":"work"}. Writes nothing if no element may be created. */
static void put_template(const struct compiler *c, enum patch_verb verb,
                         const struct scim_path *path, struct writer *out)
{
    uint8_t json[2 * FILTER_TEXT_BYTES_MAX], texts[sizeof(json)];
    struct writer element = writer_of(json, sizeof(json));
    put_u8(&element, '{');
    bool creates = verb == PATCH_ADD;
    if (!put_equalities(&element, path->spelled, &creates) || !creates)
        return;
    put_u8(&element, '}');
    /* A valid filter can describe an invalid element: `type eq "a" and type eq "b"` gives a
     * duplicate key. That must not fail the request, so the element is compiled with a temporary
     * compiler whose error is discarded. The template then stays empty. */
    struct compiler trial = {
        .type = c->type, .texts = writer_of(texts, sizeof(texts)), .scratch = c->scratch};
    struct scim_path whole = {.attribute = path->attribute, .filter = path->filter};
    struct json_error error;
    if (!element.bad && json_check(writer_bytes(&element), &error) == 0)
        compile_value(&trial, PATCH_ADD, &whole, writer_bytes(&element), out);
}

/* --- one path --------------------------------------------------------------------------------- */

static void put_operation(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                          struct bytes value, struct bytes template)
{
    bool is_complex = path->attribute != nullptr && path->attribute->type == ATTRIBUTE_COMPLEX;
    struct patch_operation operation = {
        .verb = (uint8_t)verb,
        .shape = (compile_has(path->attribute, ATTRIBUTE_PLURAL) ? PATCH_PLURAL : 0) |
                 (is_complex ? PATCH_COMPLEX : 0),
        .position = c->position,
        .extension = path->extension,
        .name = path->name,
        .filter = path->filter,
        .sub = path->sub,
        .value = value,
        .template = template,
    };
    put_patch_operation(&c->change, operation);
    if (c->change.bad)
        compile_exceed(c, "the patch, without members,", COMPILE_OPERATIONS_BYTES_MAX, "bytes");
}

/* An extension with the URN `A:B` belongs under the key "A:B", but release 0.3.0 may have stored it
 * as {"A":{"B":{…}}}. This function writes an operation that removes the path's attribute from that
 * misplaced object. `any_object` gives the operation the flag PATCH_COMPLEX, without which the node
 * would join `A` and `B` into the key "A:B" again. */
static void remove_misplaced(struct compiler *c, const struct scim_path *path, struct bytes listed)
{
    struct bytes shortened = urn_of(path->extension);
    if (shortened.len == 0 || shortened.len == path->extension.len || path->filter.len > 0 ||
        path->sub.len > 0)
        return;
    struct scim_path misplaced = {.extension = shortened,
                                  .name = bytes_from(path->extension, shortened.len + 1),
                                  .sub = path->name,
                                  .attribute = &any_object};
    if (misplaced.name.len > 0)
        put_operation(c, PATCH_REMOVE, &misplaced, listed, (struct bytes){0});
}

/* Writes the operations that remove the attribute at `path`, in every form in which it may be
 * stored. If `listed` is not empty, only those elements are removed. */
static void put_removal(struct compiler *c, const struct scim_path *path, struct bytes listed)
{
    put_operation(c, PATCH_REMOVE, path, listed, (struct bytes){0});
    if (path->attribute != nullptr || path->extension.len == 0)
        return;
    /* A document may have both {"URN:name":…} and {"URN":{"name":…}}. The first removal then
     * deletes only the former, so the operation is written twice. */
    put_operation(c, PATCH_REMOVE, path, listed, (struct bytes){0});
    remove_misplaced(c, path, listed);
}

static void remove_target(struct compiler *c, const struct scim_path *path)
{
    if (compile_has(path->attribute, ATTRIBUTE_REQUIRED)) {
        bool is_first = !c->failed;
        // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): only an attribute can be required.
        const char *name = path->attribute->name;
        compile_refuse(c, "mutability", "`%s` is required, and cannot be removed", name);
        c->fault.lacks_name |= is_first;
        return;
    }
    if (!quirk_stays(path->attribute))
        put_removal(c, path, (struct bytes){0});
}

/* Called when a PATCH sets `manager.value` to the JSON value `id`. If the stored id differs, the
 * old manager's `$ref` and `displayName` are removed. Sub-attributes that the same PATCH has set
 * are kept, so the order of its operations does not matter. */
static void forget_manager(struct compiler *c, const struct scim_path *manager, struct bytes id)
{
    uint8_t memory[RESOURCE_DOCUMENT_BYTES_MAX + 256], both[sizeof(memory)];
    struct writer text = writer_of(c->scratch, RESOURCE_DOCUMENT_BYTES_MAX);
    struct writer tests = writer_of(memory, sizeof(memory)), filter = writer_of(both, sizeof(both));
    struct reader in = reader_of(id);
    if (id.at[0] == '"')
        json_get_string(&in, &text);
    struct filter_node test = {
        .kind = FILTER_PR, .type = FILTER_EXACT, .name = bytes_of_text("value")};
    put_filter_node(&tests, test);
    test.kind = FILTER_NE;
    test.operand = writer_bytes(&text);
    put_filter_node(&tests, test);
    put_filter_node(&filter,
                    (struct filter_node){.kind = FILTER_AND, .operand = writer_bytes(&tests)});
    struct scim_path path = *manager;
    path.filter = writer_bytes(&filter);
    for (const struct attribute *all = path.attribute->sub, *at = all; at->name != nullptr; at++) {
        path.sub = bytes_of_text(at->name);
        if (at != quirk_compared(path.attribute) && !(c->manager_parts >> (at - all) & 1))
            put_removal(c, &path, (struct bytes){0});
    }
}

/* Records that the PATCH sets one sub-attribute of `manager` to a compiled value. */
static void change_part(struct compiler *c, const struct scim_path *path, struct bytes name,
                        struct bytes value)
{
    const struct attribute *part = attribute_find(path->attribute->sub, name);
    if (part == quirk_compared(path->attribute))
        forget_manager(c, path, value);
    else if (part != nullptr)
        c->manager_parts |= 1u << (part - path->attribute->sub);
}

static void change_reference(struct compiler *c, const struct scim_path *path, struct bytes value)
{
    struct reader in = reader_of(value);
    struct json_member member;
    if (path->sub.len > 0)
        change_part(c, path, path->sub, value);
    else
        for (bool open = json_open_object(&in); open && json_next_member(&in, &member);)
            change_part(c, path, bytes_of(member.key.at + 1, member.key.len - 2), member.value);
}

static bool has_assigned(const struct compiler *c, const struct attribute *attribute)
{
    for (size_t i = 0; i < c->assigned_count; i++)
        if (c->assigned[i] == attribute)
            return true;
    return false;
}

static void note_assigned(struct compiler *c, const struct attribute *attribute)
{
    if (attribute != nullptr && !has_assigned(c, attribute) &&
        c->assigned_count < ARRAY_LEN(c->assigned))
        c->assigned[c->assigned_count++] = attribute;
}

/* Writes an `add` or `replace` of a compiled value. */
static void put_assignment(struct compiler *c, enum patch_verb verb, struct scim_path path,
                           struct bytes value)
{
    uint8_t element[2 * FILTER_TEXT_BYTES_MAX];
    struct writer template = writer_of(element, sizeof(element));
    note_assigned(c, path.sub.len > 0 ? path.sub_attribute : path.attribute);
    if (path.spelled.len > 0)
        put_template(c, verb, &path, &template);
    /* Release 0.3.0 may have stored an old value of this attribute in the wrong place (see
     * remove_misplaced), so that copy is removed. An `add` overwrites a single value, but must not
     * drop an array's elements. It therefore passes `[]` as the elements to remove, which deletes a
     * single value and leaves an array intact. */
    if (value.at[0] != '{' && (value.at[0] != '[' || verb == PATCH_REPLACE))
        remove_misplaced(c, &path, bytes_of_text(verb == PATCH_ADD ? "[]" : ""));
    if (quirk_is_reference(path.attribute))
        change_reference(c, &path, value);
    if (path.sub_attribute != nullptr && value.at[0] == '{') {
        /* The client assigned a string to a path such as `roles[…].value`, and the string held a
         * role as JSON (see quirk_role). compile_value has decoded it into an object, whose fields
         * are added to the element itself instead of its `value`. */
        path.sub = (struct bytes){0};
        verb = PATCH_ADD;
    }
    put_operation(c, verb, &path, value, writer_bytes(&template));
}

/* Returns true if a `replace` merges this value into the stored object field by field. An empty
 * object then changes nothing, instead of removing the attribute. */
static bool merges(const struct scim_path *path, struct bytes value)
{
    const struct attribute *attribute = path->attribute;
    if (!quirk_is_reference(attribute))
        value = quirk_unwrapped(attribute, value);
    return value.at[0] == '{' && path->sub.len == 0 &&
           (attribute == nullptr || path->filter.len > 0 ||
            (attribute->type == ATTRIBUTE_COMPLEX && !compile_has(attribute, ATTRIBUTE_PLURAL)));
}

/* Release 0.3.0 stored a role that was sent as JSON inside a string without decoding it. This
 * function writes an operation that removes those undecoded elements. `list` holds
 * `,{"value":TEXT}` for each role, and is turned into a JSON array in place. */
static void remove_role_texts(struct compiler *c, const struct scim_path *path, struct writer *list)
{
    put_u8(list, ']');
    list->start[0] = '[';
    if (list->bad)
        compile_exceed(c, "the resource", RESOURCE_DOCUMENT_BYTES_MAX, "bytes");
    else
        put_removal(c, path, writer_bytes(list));
}

/* Writes an operation that removes a single-valued attribute if it equals `value`. */
static void remove_value(struct compiler *c, struct scim_path path, struct bytes value,
                         bool is_exact)
{
    uint8_t folded[FILTER_TEXT_BYTES_MAX * 4], compiled[sizeof(folded) + 128];
    struct writer operand = writer_of(folded, sizeof(folded));
    struct writer filter = writer_of(compiled, sizeof(compiled));
    (is_exact ? put_raw : fold_put)(&operand, value);
    put_filter_node(
        &filter, (struct filter_node){.kind = FILTER_EQ,
                                      .type = is_exact ? FILTER_EXACT : FILTER_CASELESS,
                                      .name = path.sub.len > 0 ? path.sub : bytes_of_text("value"),
                                      .operand = writer_bytes(&operand)});
    path.filter = writer_bytes(&filter);
    if (quirk_is_reference(path.attribute) && path.sub_attribute == quirk_compared(path.attribute))
        path.sub = (struct bytes){0}; /* Removing the id removes the whole manager. */
    if (operand.bad || filter.bad)
        compile_exceed(c, "the value in the path", sizeof(folded), "bytes");
    else if (compile_charge(c, path.filter.len))
        put_removal(c, &path, (struct bytes){0});
}

/* Removes the manager if it has the id in `value`. Returns false if `value` has no id. */
static bool remove_named(struct compiler *c, const struct scim_path *path, struct bytes value)
{
    uint8_t decoded[FILTER_TEXT_BYTES_MAX];
    struct writer texts = writer_of(decoded, sizeof(decoded));
    struct bytes id = quirk_removed_id(value, &texts);
    if (id.len == 0 || texts.bad)
        return false;
    remove_value(c, *path, id,
                 has_assigned(c, path->attribute) ||
                     has_assigned(c, quirk_compared(path->attribute)));
    return true;
}

/* A change of the manager may come as an `add` of the new one, and then a removal whose value names
 * the former one. So only a removal that names nobody is unconditional. */
static void remove_reference(struct compiler *c, struct scim_path path, struct bytes value)
{
    struct reader in = reader_of(value);
    bool has_named = false;
    path.sub = (struct bytes){0};
    if (json_open_array(&in)) {
        for (struct bytes element; !c->failed && json_next_element(&in, &element);)
            has_named |= remove_named(c, &path, element);
    } else {
        has_named = remove_named(c, &path, value);
    }
    if (!has_named)
        remove_target(c, &path);
}

static void change_attribute(struct compiler *c, enum patch_verb verb, struct scim_path path,
                             struct bytes value)
{
    uint8_t json[RESOURCE_DOCUMENT_BYTES_MAX], roles[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(json, sizeof(json)), role_texts = writer_of(roles, sizeof(roles));
    bool is_whole = path.filter.len == 0 && path.sub.len == 0;
    bool is_id = quirk_is_reference(path.attribute) &&
                 (is_whole || path.sub_attribute == quirk_compared(path.attribute));
    if (is_id && verb == PATCH_REMOVE && path.filter.len == 0 && value.len > 0) {
        remove_reference(c, path, value);
        return;
    }
    if (is_id && (verb == PATCH_REMOVE || quirk_clears(path.attribute, value) ||
                  (verb == PATCH_REPLACE && value.at[0] == 'n'))) {
        path.sub = (struct bytes){0}; /* Removing the id removes the whole manager. */
        remove_target(c, &path);
        return;
    }
    if (verb == PATCH_REMOVE && !(is_whole && quirk_removes_listed(path.attribute, value))) {
        remove_target(c, &path);
        return;
    }
    c->role_texts = is_whole && verb != PATCH_REPLACE ? &role_texts : nullptr;
    compile_value(c, verb, &path, value, &out);
    c->role_texts = nullptr;
    if (writer_len(&out) == 0) {
        if (verb == PATCH_REPLACE && !merges(&path, value))
            remove_target(c, &path);
    } else if (verb == PATCH_REMOVE && writer_len(&role_texts) > 0) {
        /* A `remove` creates no element, so its template argument is free to serve as a flag. "{}"
         * tells the node that the listed roles were sent as JSON inside strings: see `clear` in
         * raft/directory/scim/patch.c. */
        put_operation(c, verb, &path, writer_bytes(&out), bytes_of_text("{}"));
    } else if (verb == PATCH_REMOVE) {
        put_removal(c, &path, writer_bytes(&out));
    } else {
        put_assignment(c, verb, path, writer_bytes(&out));
    }
    if (writer_len(&role_texts) > 0)
        remove_role_texts(c, &path, &role_texts);
}

static void change_member(struct compiler *c, struct bytes name, struct bytes value, void *context);

static void remove_extension(struct compiler *c, struct bytes urn)
{
    struct scim_path path = {.extension = urn_of(urn), .name = urn};
    /* Release 0.3.0 may have stored the extension `A:B` as {"A":{"B":{…}}}. The URN is therefore
     * passed as the attribute B of A, which removes that form as well as the key "A:B". */
    if (path.extension.len + 1 < urn.len)
        path.name = bytes_from(urn, path.extension.len + 1);
    else
        path.extension.len = 0;
    remove_target(c, &path);
}

/* Handles a path that is only the URN of a schema. */
static void change_schema(struct compiler *c, enum patch_verb verb, struct bytes extension,
                          struct bytes value)
{
    value = quirk_single(value);
    if (verb != PATCH_REMOVE && compile_has_attributes(c, value))
        compile_each(c, value, change_member, &(struct patch_scope){verb, extension});
    else if (verb != PATCH_ADD && extension.len == 0)
        compile_refuse(c, "mutability", "the core schema cannot be removed");
    else if (verb != PATCH_ADD)
        remove_extension(c, extension);
}

/* Compiles an operation on one parsed path. `is_member` is true if the path came from a key in the
 * operation's `value`, and false if it came from its `path`. */
static void change_target(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                          struct bytes text, struct bytes value, bool is_member)
{
    if (compile_is_password(path->name) || compile_is_password(path->sub) ||
        (is_member && quirk_is_ignored(path->attribute, path->sub_attribute, value)))
        return;
    if (compile_has(path->attribute, ATTRIBUTE_READ_ONLY) ||
        compile_has(path->sub_attribute, ATTRIBUTE_READ_ONLY)) {
        if (!quirk_echoes(verb, path->attribute, value, is_member, c->ref))
            compile_refuse(c, "mutability", "`%.*s%s%.*s` is read-only", QUOTED(path->name),
                           path->sub.len > 0 ? "." : "", QUOTED(path->sub));
        else if (attribute_name_is(path->name, "groups"))
            compile_groups(c, value);
    } else if (compile_is_reserved(path)) {
        compile_refuse(c, "invalidPath", "a %s has no `%.*s`",
                       c->type == ITEM_USER ? "user" : "group", QUOTED(path->name));
    } else if (compile_is_members(c, path)) {
        compile_members(c, verb, path, value);
    } else if (path->name.len == 0 && path->extension.len == 0 && text.at != c->attribute.at) {
        compile_refuse(c, "invalidPath", "the URN of the core schema cannot stand inside a schema");
    } else if (path->name.len == 0) {
        change_schema(c, verb, path->extension, value);
    } else {
        change_attribute(c, verb, *path, value);
    }
}

/* For a JSON key that is not a valid path, returns true if it is accepted as a literal attribute
 * name. A URL is such a key. */
static bool is_odd_name(const char *name)
{
    return strchr(name, '[') == nullptr &&
           (strchr(name, '.') == nullptr || strchr(name, '/') != nullptr);
}

static size_t path_cost(struct bytes text)
{
    size_t slow = 0;
    for (size_t i = 0; i < text.len; i++)
        slow += text.at[i] >= 0x80 || text.at[i] == '(';
    return text.len / 2 + slow * COMPILE_SLOW_COST;
}

static bool refuse_missing_value(struct compiler *c)
{
    return compile_refuse(c, "invalidValue", "add and replace need a `value`");
}

/*
 * Compiles the removal of a single-valued attribute if it has a given value (quirk_valued_path).
 * Returns false if the path has another form.
 *
 * A change of a value may come as an `add` of the new one, and then this removal of the old one.
 * If the two differ only in case, the new value must stay. So once the PATCH has assigned this
 * attribute, case counts.
 */
static bool remove_if_equal(struct compiler *c, struct bytes text)
{
    uint8_t decoded[FILTER_TEXT_BYTES_MAX];
    struct writer texts = writer_of(decoded, sizeof(decoded)), no_filter = writer_of(decoded, 0);
    struct quirk_valued split;
    struct scim_path path;
    if (text.len > FILTER_TEXT_BYTES_MAX || !quirk_valued_path(text, &texts, &split) ||
        !scim_parse_path(c->type, quirk_path(c->type, split.attribute), &no_filter, &path, nullptr))
        return false;
    const struct attribute *target = path.sub.len > 0 ? path.sub_attribute : path.attribute;
    if (target == nullptr || target->type == ATTRIBUTE_COMPLEX ||
        compile_has(path.attribute, ATTRIBUTE_PLURAL | ATTRIBUTE_READ_ONLY))
        return false;
    if (quirk_stays(target) || compile_has(target, ATTRIBUTE_WRITE_ONLY))
        return true;
    bool is_exact = has_assigned(c, target) || has_assigned(c, path.attribute) ||
                    compile_has(target, ATTRIBUTE_CASE_EXACT);
    remove_value(c, path, split.raw, is_exact);
    if (!bytes_equal(split.decoded, split.raw))
        remove_value(c, path, split.decoded, is_exact);
    return true;
}

static void change_path(struct compiler *c, enum patch_verb verb, struct bytes text,
                        struct bytes value, bool is_member)
{
    struct scim_path path;
    struct scim_fault fault;
    if (!compile_charge(c, path_cost(text)) || (verb == PATCH_REMOVE && remove_if_equal(c, text)))
        return;
    text = quirk_path(c->type, text);
    bool may_be_name = is_member && is_odd_name((const char *)text.at);
    bool may_fail = may_be_name || compile_is_password(text);
    uint8_t *memory = malloc(SCIM_PATH_BYTES(text.len));
    if (memory == nullptr) {
        compile_lack_memory(c);
        return;
    }
    struct writer filter = writer_of(memory, SCIM_PATH_BYTES(text.len));
    bool is_path = scim_parse_path(c->type, text, &filter, &path, may_fail ? nullptr : &fault);
    if (verb != PATCH_REMOVE && value.len == 0 &&
        !(is_path && compile_is_members(c, &path) &&
          quirk_adds_filtered(verb, path.filter, value))) {
        refuse_missing_value(c);
    } else if (is_path) {
        /* If an object is assigned to a name such as urn:acme:hr, the name may be an extension's
         * URN, or the attribute `hr` of urn:acme. Only the stored document can tell, so the name is
         * sent unsplit, and the node decides: see edit_undivided in raft/directory/scim/patch.c. */
        bool is_likely_urn = is_member && !urn_ends_with_type(path.extension);
        if (verb != PATCH_REMOVE && path.name.len > 0 && bytes_begin(value, "{") &&
            urn_is_whole(text, !is_member))
            path = (struct scim_path){.name = text,
                                      .attribute = is_likely_urn ? &any_object : nullptr};
        if (compile_charge(c, path.spelled.len))
            change_target(c, verb, &path, text, value, is_member);
    } else if (may_be_name) {
        change_target(c, verb, &(struct scim_path){.name = text}, text, value, is_member);
    } else if (!may_fail) {
        compile_refuse(c, fault.type, "%s", fault.detail);
    }
    free(memory);
}

static void change_member(struct compiler *c, struct bytes name, struct bytes value, void *context)
{
    const struct patch_scope *scope = context;
    struct scim_path path = {.extension = scope->extension, .name = name};
    if (name.len == 0) {
        compile_refuse(c, "invalidPath", "`value` has a member without a name");
    } else if (scope->extension.len == 0) {
        change_path(c, scope->verb, name, value, true);
    } else {
        path.attribute = attribute_find(attributes_of(c->type, scope->extension), name);
        path.name = path.attribute != nullptr ? bytes_of_text(path.attribute->name) : name;
        change_target(c, scope->verb, &path, name, value, true);
    }
}

/* --- the message ------------------------------------------------------------------------------ */

static bool read_operation(struct compiler *c, struct bytes operation)
{
    static const char *const names[] = {"op", "path", "value"};
    struct bytes found[ARRAY_LEN(names)];
    if (operation.at[0] != '{')
        return compile_refuse(c, "invalidSyntax", "it must be an object, not %s",
                              json_kind(operation));
    if (!compile_pick(c, operation, names, ARRAY_LEN(names), found))
        return false;
    struct bytes op = found[0], path = found[1], value = found[2];
    enum patch_verb verb = bytes_begin(op, "\"") ? quirk_verb(compile_word(c, op)) : 0;
    if (verb == 0)
        return compile_refuse(c, "invalidSyntax", "`op` must be add, replace or remove");
    if (path.len > 0 && path.at[0] != '"' && path.at[0] != 'n')
        return compile_refuse(c, "invalidPath", "`path` must be a string, not %s", json_kind(path));
    path = bytes_begin(path, "\"") ? compile_text(c, path) : (struct bytes){0};
    value = path.len == 0 ? quirk_single(value) : value;
    if (path.len == 0 && verb != PATCH_REMOVE && value.len == 0)
        return refuse_missing_value(c);
    if (path.len == 0 && verb == PATCH_REMOVE)
        return compile_refuse(c, "noTarget", "remove needs a `path`");
    if (path.len == 0 && value.at[0] != '{')
        return compile_refuse(c, "invalidValue",
                              "without a `path`, `value` must be an object, not %s",
                              json_kind(value));
    c->attribute = path;
    if (path.len == 0)
        compile_each(c, value, change_member, &(struct patch_scope){.verb = verb});
    else
        change_path(c, verb, path, value, false);
    c->attribute = (struct bytes){0};
    return !c->failed;
}

void compile_patch(struct compiler *c, struct bytes body)
{
    static const char *const names[] = {"Operations"};
    struct bytes operations, operation;
    if (!compile_pick(c, body, names, 1, &operations) ||
        (operations.len == 0 && quirk_is_empty_patch(body)))
        return;
    struct reader in = reader_of(operations);
    if (operations.len == 0 || !json_open_array(&in)) {
        compile_refuse(c, "invalidSyntax", "`Operations` must be an array of objects");
        return;
    }
    while (!c->failed && json_next_element(&in, &operation)) {
        c->texts.at = c->texts.start;
        if (++c->position > RESOURCE_OPERATIONS_MAX)
            compile_exceed(c, "`Operations`", RESOURCE_OPERATIONS_MAX, "elements");
        else
            read_operation(c, operation);
    }
}
