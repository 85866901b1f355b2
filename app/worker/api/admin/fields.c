#include "app/worker/api/admin/fields.h"

#include "app/worker/api/admin/admin.h"
#include "app/worker/api/writes.h"
#include "app/shared/public_url.h"
#include "app/shared/timestamp.h"
#include "app/worker/http/unknown_parameters.h"
#include "raft/sys/clock.h"

#include <stdio.h>
#include <string.h>

/* This field is shown beside a directory's `manager_by` while that is MANAGER_BY_RESET. */
#define RESET_LABEL "manager_by_reset"

static bool is_manager_by(const struct admin_field *field)
{
    return field == &admin_resource(ADMIN_DIRECTORY)->fields[ADMIN_DIRECTORY_manager_by];
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool read_types(struct bytes value, uint64_t *types)
{
    struct reader in = reader_of(value);
    struct bytes element;
    for (bool is_array = json_open_array(&in); is_array && json_next_element(&in, &element);) {
        uint8_t name[32];
        struct writer store = writer_of(name, sizeof(name));
        *types |= UINT64_C(1) << event_type_named(body_string(element, &store));
    }
    return *types != 0 && (*types & 1) == 0;
}

bool fields_read_roles(struct bytes value, struct writer *list)
{
    struct reader in = reader_of(value);
    struct bytes element;
    if (!body_has(value) || !json_open_array(&in))
        return false;
    for (unsigned count = 0; json_next_element(&in, &element); count++) {
        uint8_t buffer[ROLE_NAME_BYTES_MAX];
        struct writer store = writer_of(buffer, sizeof(buffer));
        struct bytes name = body_string(element, &store);
        if (count == ROLES_MAX || store.bad || !role_name_valid(name))
            return false;
        role_list_add(list, name);
    }
    return true;
}

bool fields_read_words(struct bytes value, struct writer *store, struct bytes *ret_list)
{
    const uint8_t *start = store->at;
    struct reader in = reader_of(value);
    if (body_has(value) && !json_open_array(&in))
        return false;
    for (struct bytes element; body_has(value) && json_next_element(&in, &element);) {
        put_text(store, store->at != start ? " " : "");
        struct bytes word = body_string(element, store);
        if (word.len == 0 || memchr(word.at, ' ', word.len) != nullptr)
            return false;
    }
    *ret_list = writer_since(store, start);
    return true;
}

static bool read_number(const struct admin_field *field, struct bytes value, struct writer store,
                        uint64_t *number)
{
    struct reader in = reader_of(value);
    struct bytes text = body_string(value, &store);
    enum admin_form form = field->form;
    if (form == AS_TIME)
        return timestamp_read(text, number);
    if (form == AS_MASS_REMOVAL)
        return false;
    if (form == AS_TYPES)
        return read_types(value, number);
    if (form == AS_FLAG || form == AS_NEGATION) {
        *number = bytes_begin(value, "true") == (form == AS_FLAG);
        return bytes_begin(value, "true") || bytes_begin(value, "false");
    }
    if (form == AS_CHOICE) {
        for (*number = 0; *number <= field->max; ++*number)
            if (bytes_equal(text, bytes_of_text(field->words[*number])))
                return true;
        return false;
    }
    if (form == AS_ROLE) {
        for (enum token_role role = TOKEN_READ; role <= TOKEN_SUPPORT; role++)
            *number = bytes_equal(text, bytes_of_text(token_role_text(role))) ? role : *number;
        return *number != TOKEN_NONE;
    }
    *number = json_get_u64(&in);
    return reader_done(&in) && (*number > 0 || form == AS_COUNT);
}

/* Parses one field's JSON value into the command. Returns an error message, or nullptr on success.
 */
static const char *read_field(struct fields_request *r, const struct admin_field *field,
                              struct bytes value, struct writer *store)
{
    struct admin_object *wanted = &r->command.admin.wanted;
    struct writer rest = writer_of(store->at, writer_room(store));
    bool is_read = !body_has(value) && (field->use & NOT_NULL) == 0;
    if ((field->use & IS_KEY) != 0 && r->command.admin.verb != ADMIN_CREATE) {
        snprintf(r->detail.what, sizeof(r->detail.what),
                 "%s: it must be the same as in the path; a %s cannot be renamed", field->label,
                 wanted->type == ADMIN_OWN_ROLE ? "role" : admin_resource(wanted->type)->noun);
        bool is_same = bytes_equal(body_string(value, &rest), ADMIN_BYTES(wanted, field));
        return is_same ? nullptr : r->detail.what;
    }
    if (field->form == AS_HEADERS) {
        is_read = webhooks_read_headers(value, &rest, &r->detail);
        ADMIN_BYTES(wanted, field) = writer_bytes(&rest);
        store->at = rest.at;
        return is_read ? nullptr : r->detail.what;
    }
    if (field->is_number) {
        ADMIN_NUMBER(wanted, field) = field->least;
        is_read = is_read || read_number(field, value, rest, &ADMIN_NUMBER(wanted, field));
    } else if (field->form == AS_WORDS) {
        is_read = fields_read_words(value, store, &ADMIN_BYTES(wanted, field));
    } else if (field->form == AS_ROLES) {
        is_read = fields_read_roles(value, &rest);
        ADMIN_BYTES(wanted, field) = writer_bytes(&rest);
        store->at = rest.at;
    } else {
        ADMIN_BYTES(wanted, field) = body_string(value, store);
        is_read = is_read || !admin_is_empty(wanted, field);
    }
    if (field->form == AS_URL)
        return webhooks_url_fault(ADMIN_BYTES(wanted, field));
    snprintf(r->detail.what, sizeof(r->detail.what), "%s: it must be %s", field->label,
             field->demand);
    return is_read && admin_field_valid(wanted, field) ? nullptr : r->detail.what;
}

/* Returns true if the value is null, or a valid string for the field. `scratch` is not advanced. */
static bool is_valid_text(enum admin_type type, const struct admin_field *field, struct bytes value,
                          struct writer scratch)
{
    struct admin_object object = admin_empty(type);
    ADMIN_BYTES(&object, field) = body_string(value, &scratch);
    return !body_has(value) ||
           (!admin_is_empty(&object, field) && admin_field_valid(&object, field));
}

struct admin_object fields_of_path(const struct exchange *x, enum admin_type type)
{
    const struct admin_field *key = admin_resource(type)->fields;
    struct admin_object object = admin_empty(type);
    if (key->is_number)
        ADMIN_NUMBER(&object, key) = x->request.route.user_id;
    else
        ADMIN_BYTES(&object, key) = x->request.route.item;
    return object;
}

static bool is_label(const struct admin_field *fields, struct bytes name)
{
    for (unsigned tag = 0; tag < ADMIN_TAGS; tag++)
        if (fields[tag].label != nullptr && bytes_equal(name, bytes_of_text(fields[tag].label)))
            return true;
    return false;
}

/* The body must be a valid JSON object. */
static struct reader body_reader(const struct exchange *x)
{
    struct bytes body = x->request.body;
    const uint8_t *brace = memchr(body.at, '{', body.len); /* after any byte order mark */
    return reader_of(bytes_from(body, (size_t)(brace - body.at)));
}

struct bytes fields_find(const struct exchange *x, const char *quoted_label)
{
    struct reader in = body_reader(x);
    struct json_member member;
    for (bool is_object = json_open_object(&in); is_object && json_next_member(&in, &member);)
        if (bytes_equal(member.key, bytes_of_text(quoted_label)))
            return member.value;
    return bytes_of_text("");
}

/* A client may GET a directory and send all of it back. Returns true if `value`, the body's
 * `manager_by`, only repeats what is shown after a reset, so that nobody has chosen it. */
static bool repeats_reset(const struct exchange *x, struct bytes value)
{
    return bytes_begin(value, "\"externalId\"") &&
           bytes_begin(fields_find(x, "\"" RESET_LABEL "\""), "true");
}

/* If a field of the body looks like a misspelling of a name in `form` that the body lacks, sends
 * an error and returns true. Read-only fields are accepted, because a client may send back what it
 * has read. The body must be a valid JSON object, and `values` holds its fields of `form`. */
static bool refuse_misspelling(struct exchange *x, const struct admin_field *fields,
                               const struct body_form *form, const struct bytes *values)
{
    struct reader in = body_reader(x);
    struct json_member member;
    for (bool is_object = json_open_object(&in); is_object && json_next_member(&in, &member);) {
        uint8_t text[REQUEST_NAME_BYTES_MAX];
        struct writer store = writer_of(text, sizeof(text));
        struct bytes name = body_string(member.key, &store);
        if (is_label(fields, name))
            continue;
        for (size_t i = 0; i < form->count; i++) {
            if (values[i].len > 0 || !unknown_parameters_misspell(name, form->names[i]))
                continue;
            char detail[BODY_FAULT_BYTES_MAX];
            snprintf(detail, sizeof(detail), "%.*s: this field is unknown; use `%s` instead",
                     (int)name.len, name.at, form->names[i]);
            respond_problem(x, PROBLEM_INVALID_BODY, detail);
            return true;
        }
    }
    return false;
}

bool fields_read(struct exchange *x, enum admin_type type, enum admin_verb verb,
                 struct fields_request *r)
{
    const struct admin_field *fields = admin_resource(type)->fields;
    struct body_form form = {.closed = admin_resource(type)->is_closed || verb == ADMIN_RELEASE};
    struct bytes values[ARRAY_LEN(form.names)];
    unsigned tags[ARRAY_LEN(form.names)];
    memset(r, 0, sizeof(*r));
    r->command.kind = USERS_ADMIN;
    r->command.admin = (struct users_admin){(uint8_t)verb, fields_of_path(x, type)};
    for (unsigned tag = 0; tag < ADMIN_TAGS; tag++) {
        if (fields[tag].label == nullptr || verb == ADMIN_DELETE ||
            (fields[tag].use >> verb & 1) == 0)
            continue;
        assert(form.count < ARRAY_LEN(form.names));
        tags[form.count] = tag;
        form.names[form.count++] = fields[tag].label;
    }
    bool is_optional = verb == ADMIN_SYNC || verb == ADMIN_RELEASE;
    if (form.count == 0 || (is_optional && x->request.body.len == 0 && !x->request.too_big))
        return (verb == ADMIN_DELETE || exchange_knows_query(x, "")) &&
               writes_read_fields(x, &r->command);
    if (!writes_read_object(x, &r->command, &form, values) ||
        refuse_misspelling(x, fields, &form, values))
        return false;
    struct writer store = writer_of(r->texts, sizeof(r->texts));
    for (size_t i = 0; i < form.count && r->fault == nullptr; i++) {
        const struct admin_field *field = &fields[tags[i]];
        bool is_needed = (field->use & IS_REQUIRED) != 0 && verb != ADMIN_CHANGE;
        r->values[tags[i]] = values[i];
        if (field->form == AS_CURSOR || field->form == AS_HOLD ||
            (values[i].len == 0 && !is_needed))
            /* Absent optional fields are skipped. So are two fields that the caller parses from
             * `r->values`: a webhook's `since` cursor (webhooks.c) and a source's `held`
             * (sources.c). */
            continue;
        if (field->form == AS_MASS_REMOVAL && bytes_begin(values[i], "{") && r->values[0].len > 0)
            /* A client may GET a directory and send all of it back, including its name (tag 0) and
             * the read-only object that reports a mass removal. That object is ignored instead of
             * refused. */
            continue;
        if (is_manager_by(field) && repeats_reset(x, values[i]))
            continue;
        if ((field->use & IF_VALID) != 0 && !is_valid_text(type, field, values[i], store))
            continue;
        r->command.admin.wanted.sets |= ADMIN_BIT(tags[i]);
        r->fault = read_field(r, field, values[i], &store);
    }
    if (verb == ADMIN_CREATE)
        admin_add_defaults(&r->command.admin.wanted);
    return true;
}

/* --- writing ---------------------------------------------------------------------------------- */

static void add_scim_url(struct writer *out, const char *label, const struct exchange *x,
                         struct bytes name)
{
    uint8_t store[OPTIONS_URL_BYTES_MAX + DIRECTORY_NAME_BYTES_MAX + 32];
    struct writer url = writer_of(store, sizeof(store));
    put_raw(&url, public_url().len > 0 ? public_url() : x->request.origin);
    if (!bytes_equal(name, bytes_of_text(DIRECTORY_DEFAULT))) {
        put_text(&url, "/directories/");
        put_raw(&url, name);
    }
    put_text(&url, "/scim/v2");
    json_add_string(out, label, writer_bytes(&url));
}

void fields_add_group(struct writer *out, const char *label, uint64_t id)
{
    uint8_t store[24];
    struct writer text = writer_of(store, sizeof(store));
    ref_put(&text, ref_of(ITEM_GROUP, id));
    json_add_string(out, label, writer_bytes(&text));
}

static void add_escaped(struct writer *out, const char *label, struct bytes text)
{
    json_add_raw(out, label, bytes_of_text("\""));
    put_raw(out, text);
    put_u8(out, '"');
}

static void add_mass_removal(struct writer *out, const char *label,
                             const struct admin_directory *directory)
{
    if (directory->mass_until_ms <= clock_wall_ms()) {
        json_add_null(out, label);
        return;
    }
    json_begin(out, label, '{');
    timestamp_add(out, "since", directory->mass_since_ms);
    json_add_u64(out, "users", directory->mass_users);
    json_end(out, '}');
}

static void add_hold(struct writer *out, const char *label, const struct admin_source *source)
{
    json_begin(out, label, '{');
    json_add_string(out, "id", source->held);
    json_add_u64(out, "users", source->held_users);
    json_add_u64(out, "groups", source->held_groups);
    json_add_u64(out, "memberships", source->held_memberships);
    if (source->is_itemized != 0) {
        json_add_u64(out, "returns", last_days_count_ids(source->returns));
        json_add_u64(out, "transfers", last_days_count_ids(source->transfers));
        json_add_u64(out, "questions", last_days_count_ids(source->questions));
        json_add_u64(out, "others", source->held_others);
    }
    json_end(out, '}');
}

static void add_words(struct writer *out, const char *label, struct bytes list)
{
    json_begin(out, label, '[');
    for (struct bytes word; source_next_word(&list, &word);)
        json_add_string(out, nullptr, word);
    json_end(out, ']');
}

static void add_types(struct writer *out, const char *label, uint64_t types)
{
    json_begin(out, label, '[');
    for (unsigned type = 1; event_type_name(type) != nullptr; type++)
        if ((types >> type & 1) != 0)
            json_add_string(out, nullptr, bytes_of_text(event_type_name(type)));
    json_end(out, ']');
}

static void add_choice(struct writer *out, const struct admin_field *field, uint64_t number)
{
    json_add_string(out, field->label, bytes_of_text(field->words[number % (field->max + 1)]));
    if (is_manager_by(field) && number == MANAGER_BY_RESET)
        json_add_bool(out, RESET_LABEL, true);
}

static void add_closed(struct writer *out, const char *label, uint64_t provider_state)
{
    if (provider_state == PROVIDER_CLOSED)
        json_add_bool(out, label, true);
}

static void add_header_names(struct writer *out, const char *label, struct bytes headers)
{
    json_begin(out, label, '[');
    for (struct webhook_header header; webhook_header_next(&headers, &header);)
        json_add_string(out, nullptr, header.name);
    json_end(out, ']');
}

static void add_field(struct writer *out, const struct exchange *x,
                      const struct admin_object *object, const struct admin_field *field)
{
    uint64_t number = field->is_number ? ADMIN_NUMBER(object, field) : 0;
    struct bytes text = field->is_number ? bytes_of_text("") : ADMIN_BYTES(object, field);
    switch (field->form) {
    case AS_PLAIN:
    case AS_URL:
    case AS_COUNT:
    case AS_CURSOR:
        if (field->is_number)
            json_add_u64(out, field->label, number);
        else
            json_add_string(out, field->label, text);
        return;
    case AS_MASS_REMOVAL:
        add_mass_removal(out, field->label, &object->directory);
        return;
    case AS_SIGN_INS:
        sign_ins_add(out, field->label, &object->directory);
        return;
    case AS_WARNINGS:
        warnings_add(out, field->label, &object->directory);
        return;
    case AS_FLAG:
    case AS_NEGATION:
        json_add_bool(out, field->label, (number != 0) == (field->form == AS_FLAG));
        return;
    case AS_CHOICE:
        add_choice(out, field, number);
        return;
    case AS_CLOSED:
        add_closed(out, field->label, number);
        return;
    case AS_TIME:
        timestamp_add(out, field->label, number);
        return;
    case AS_ROLE:
        number = number <= TOKEN_SUPPORT ? number : TOKEN_NONE;
        json_add_string(out, field->label, bytes_of_text(token_role_text((enum token_role)number)));
        return;
    case AS_TYPES:
        add_types(out, field->label, number);
        return;
    case AS_HEADERS:
        add_header_names(out, field->label, text);
        return;
    case AS_ROLES:
        role_list_json(out, field->label, text);
        return;
    case AS_WORDS:
        add_words(out, field->label, text);
        return;
    case AS_HOLD:
        add_hold(out, field->label, &object->source);
        return;
    case AS_GROUP:
        fields_add_group(out, field->label, number);
        return;
    case AS_ESCAPED:
        add_escaped(out, field->label, text);
        return;
    case AS_SCIM_URL:
        add_scim_url(out, field->label, x, object->directory.name);
        return;
    }
    UNREACHABLE();
}

void fields_add(struct writer *out, const struct exchange *x, const struct admin_object *object,
                uint64_t tags)
{
    const struct admin_resource *resource = admin_resource(object->type);
    for (const uint8_t *tag = resource->order; *tag < ADMIN_TAGS; tag++) {
        const struct admin_field *field = &resource->fields[*tag];
        if (field->label == nullptr || (tags & ADMIN_BIT(*tag)) == 0 ||
            ((field->use & IF_KNOWN) != 0 && !admin_has(object, *tag)))
            continue;
        if (!admin_is_empty(object, field) || (field->use & (OR_NULL | OR_ABSENT)) == 0)
            add_field(out, x, object, field);
        else if ((field->use & OR_NULL) != 0)
            json_add_null(out, field->label);
    }
}

void fields_put(struct writer *out, const struct exchange *x, const struct admin_object *object)
{
    json_begin(out, nullptr, '{');
    fields_add(out, x, object, ~admin_tags_for(object->type, IS_HIDDEN));
}
