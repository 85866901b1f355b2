#include "raft/directory/scim/profiles.h"

#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"

/* --- values as text --------------------------------------------------------------------------- */

/* Returns true for a JSON string, number or boolean. */
static bool is_scalar(struct bytes json)
{
    return json.len > 0 && json.at[0] != '{' && json.at[0] != '[' && json.at[0] != 'n';
}

/* Adds a field whose value is a stored JSON value as a string, or null. */
static void add_as_text(struct writer *out, const char *name, struct bytes json)
{
    if (!is_scalar(json)) {
        json_add_string_or_null(out, name, bytes_of_text(""));
    } else if (json.at[0] == '"') {
        json_add_raw(out, name, json);
    } else {
        json_add_string(out, name, json);
    }
}

/* Some senders put every value into a list. Returns the only element of a list, or else `json`. */
static struct bytes unwrapped(struct bytes json)
{
    struct reader in = reader_of(json);
    struct bytes first, second;
    bool has_one = bytes_begin(json, "[") && document_next_element(&in, json, &first) &&
                   !document_next_element(&in, json, &second);
    return has_one ? first : json;
}

static void add_id(struct writer *out, uint64_t id)
{
    uint8_t buffer[24];
    struct writer digits = writer_of(buffer, sizeof(buffer));
    put_decimal(&digits, id);
    json_add_string(out, "id", writer_bytes(&digits));
}

/* Returns the manager's JSON value, or empty bytes if none was sent. */
static struct bytes sent_manager(struct bytes document)
{
    struct bytes enterprise = document_member(document, DECLARED_ENTERPRISE_URN);
    struct bytes value = document_member(document_member(enterprise, "manager"), "value");
    return is_scalar(value) && !bytes_equal(value, bytes_of_text("\"\"")) ? value
                                                                          : bytes_of_text("");
}

struct profiles_search profiles_begin(struct writer *out, const struct user_row *user,
                                      const struct declared *declared, enum admin_manager_by by)
{
    put_u8(out, '{');
    add_id(out, user->id);
    add_as_text(out, "externalId", person_key(user->document));
    json_begin(out, "attributes", '{');
    for (unsigned i = 0; i < declared->count; i++) {
        const struct declared_attribute *attribute = &declared->at[i];
        const char *urn = declared_extension(attribute);
        if (declared_is_manager(attribute))
            continue;
        struct bytes holder =
            urn != nullptr ? document_member(user->document, urn) : user->document;
        add_as_text(out, attribute->name, unwrapped(document_member(holder, attribute->field)));
    }
    json_end(out, '}');
    struct bytes sent = sent_manager(user->document);
    if (sent.len == 0) {
        put_text(out, ",\"manager\":null}");
        return (struct profiles_search){0};
    }
    json_begin(out, "manager", '{');
    add_as_text(out, "sent", sent);
    return (struct profiles_search){.user = user->id, .by = by};
}

/* --- the manager ------------------------------------------------------------------------------ */

static enum value_kind kind_of(enum admin_manager_by by)
{
    switch (by) {
    case MANAGER_BY_EXTERNAL_ID:
        return VALUE_USER_EXTERNAL_ID;
    case MANAGER_BY_USER_NAME:
        return VALUE_USER_NAME;
    case MANAGER_BY_EMPLOYEE_NUMBER:
        return VALUE_EMPLOYEE_NUMBER;
    case MANAGER_BY_ID:
    case MANAGER_BY_EMAIL:
    case MANAGER_BY_RESET:
        break;
    }
    UNREACHABLE();
}

/* Reads an active user. A user without a stored document gets one in `buffer`. */
static bool get_active(const struct state_view *view, uint64_t directory, uint64_t id,
                       uint8_t buffer[PERSON_PLAIN_BYTES_MAX], struct row *row)
{
    struct writer scratch = writer_of(buffer, PERSON_PLAIN_BYTES_MAX);
    *row = row_of_ref(directory, ref_of(ITEM_USER, id));
    if (!view_get(view, row) || (row->user.flags & PERSON_INACTIVE) != 0)
        return false;
    row->user.document = values_document(view, &row->user, &scratch);
    return true;
}

struct sought_buffer {
    uint8_t plain[RESOURCE_DOCUMENT_BYTES_MAX];
    uint8_t folded[VALUE_FOLDED_BYTES_MAX];
};

/* Returns the sent value in the form of the index. It borrows from `user` or from `buffer`. */
static struct bytes sought_value(const struct user_row *user, enum admin_manager_by by,
                                 struct sought_buffer *buffer)
{
    struct writer texts = writer_of(buffer->plain, sizeof(buffer->plain));
    struct bytes sent = sent_manager(user->document);
    struct bytes text = bytes_begin(sent, "\"") ? document_text(sent, &texts) : sent;
    bool is_exact = by == MANAGER_BY_EXTERNAL_ID || by == MANAGER_BY_ID;
    return is_exact ? text : value_fold(buffer->folded, text);
}

static uint64_t next_candidate(const struct state_view *view, uint64_t directory,
                               const struct profiles_search *search, struct bytes value)
{
    if (search->by == MANAGER_BY_RESET)
        return VALUES_NONE;
    if (search->by == MANAGER_BY_EMAIL)
        return values_next_active_by_main_email(view, directory, value, search->candidate);
    if (search->by != MANAGER_BY_ID)
        return values_next_active(view, directory, kind_of(search->by), value, search->candidate);
    uint64_t ref = ref_read(value);
    return ref_type(ref) == ITEM_USER && ref_id(ref) > search->candidate ? ref_id(ref)
                                                                         : VALUES_NONE;
}

/* The indexes have hashes or truncated texts, so a candidate may have another value. */
static bool has_value(const struct row *row, enum admin_manager_by by, struct bytes value)
{
    static uint8_t folded[VALUE_FOLDED_BYTES_MAX];
    if (by == MANAGER_BY_EMAIL)
        return bytes_equal(value_fold(folded, row->user.email), value);
    return by == MANAGER_BY_ID || value_is(row, kind_of(by), value);
}

static void add_manager(struct writer *out, const struct user_row *manager)
{
    add_id(out, manager->id);
    add_as_text(out, "externalId", person_key(manager->document));
    add_as_text(out, "userName", document_member(manager->document, "userName"));
    json_add_string(out, "name", manager->name);
    json_add_string_or_null(out, "email", manager->email);
}

bool profiles_finish(struct writer *out, const struct state_view *view, uint64_t directory,
                     struct profiles_search *search, uint64_t until)
{
    static uint8_t document[PERSON_PLAIN_BYTES_MAX];
    static struct sought_buffer sought;
    struct row row;
    bool exists = get_active(view, directory, search->user, document, &row);
    assert(exists);
    struct bytes value = sought_value(&row.user, search->by, &sought);
    while (search->matches < 2 &&
           (search->candidate = next_candidate(view, directory, search, value)) != VALUES_NONE) {
        if (search->candidate != search->user &&
            get_active(view, directory, search->candidate, document, &row) &&
            has_value(&row, search->by, value)) {
            search->found = search->candidate;
            search->matches++;
        }
        if (work_meter >= until)
            return false;
    }
    if (search->matches == 1 && get_active(view, directory, search->found, document, &row))
        add_manager(out, &row.user);
    else
        put_text(out, ",\"id\":null,\"externalId\":null,\"userName\":null,\"name\":null,"
                      "\"email\":null");
    put_text(out, "}}");
    *search = (struct profiles_search){0};
    return true;
}
