/* /directories and /directories/{name}. */
#include "app/api/admin/admin.h"

#include "app/http/public_url.h"
#include "app/http/timestamp.h"
#include "app/api/writes.h"

#define PATH "/directories"

static bool is_default(struct bytes name)
{
    return bytes_equal(name, bytes_of_text(DIRECTORY_DEFAULT));
}

static void put_json(struct writer *out, const struct exchange *x, struct directory_info info)
{
    uint8_t store[OPTIONS_URL_BYTES_MAX + DIRECTORY_NAME_BYTES_MAX + 32];
    struct writer url = writer_of(store, sizeof(store));
    put_raw(&url, public_url().len > 0 ? public_url() : x->request.origin);
    if (!is_default(info.name)) {
        put_text(&url, PATH "/");
        put_raw(&url, info.name);
    }
    put_text(&url, "/scim/v2");
    json_begin(out, NULL, '{');
    json_add_string(out, "name", info.name);
    json_add_string_or_null(out, "display_name", info.display_name);
    json_add_string_or_null(out, "customer_id", info.customer_id);
    json_add_string(out, "scim_url", writer_bytes(&url));
    json_add_u64(out, "users", info.users);
    json_add_u64(out, "groups", info.groups);
    json_add_u64(out, "bytes", info.bytes);
    if (info.quota_bytes != 0)
        json_add_u64(out, "quota_bytes", info.quota_bytes);
    else
        json_add_null(out, "quota_bytes");
    json_add_u64(out, "history_days",
                 info.history_days != 0 ? info.history_days : DIRECTORY_HISTORY_DAYS);
    json_add_u64(out, "history_bytes", info.history_bytes);
    json_add_bool(out, "frozen", info.frozen != 0);
    timestamp_add(out, "created", info.created_ms);
    timestamp_add(out, "modified", info.modified_ms);
    timestamp_add_or_null(out, "last_request", info.request_ms);
    timestamp_add_or_null(out, "last_refusal", info.refusal_ms);
    json_end(out, '}');
}

/* --- reads ------------------------------------------------------------------------------------ */

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    put_json(out, x, get_directory_info(in));
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    (void)x;
    put_text(out, "&after=");
    put_raw(out, get_directory_info(in).name);
}

static const struct listing_kind kind = {PATH, CALL_BY_DETAILS, put_item, put_after,
                                         NO_SUCH_DIRECTORY};

void directories_get_all(struct exchange *x)
{
    const char *fault = listing_begin(x, &kind);
    struct writer after = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    int found = request_parameter(&x->request, "after", &after);
    if (found < 0 || (found > 0 && !directory_name_valid(writer_bytes(&after))))
        fault = "`after` must be the name of a directory, given once";
    x->call.ask.list.after_text = writer_bytes(&after);
    struct writer customer =
        writer_of(x->text + DIRECTORY_NAME_BYTES_MAX, DIRECTORY_TEXT_BYTES_MAX);
    found = request_parameter(&x->request, "customer_id", &customer);
    if (found < 0 || (found > 0 && writer_len(&customer) == 0))
        fault = "`customer_id` must have 1 to 255 bytes, and be given once";
    x->call.ask.list.text = writer_bytes(&customer);
    x->call.ask.list.by = found > 0 ? CALL_BY_CUSTOMER : CALL_BY_DETAILS;
    listing_ask(x, fault);
}

void directories_get(struct exchange *x)
{
    listing_get_one(x, &kind);
}

/* --- writes ----------------------------------------------------------------------------------- */

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    uint8_t body[LISTING_ITEM_BYTES_MAX], location[sizeof(PATH "/") + DIRECTORY_NAME_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body)), path = writer_of(location, sizeof(location));
    if (answer->kind == USERS_DIRECTORY) {
        put_json(&out, x, answer->directory.info);
        if (x->request.method == METHOD_POST) {
            put_text(&path, PATH "/");
            put_raw(&path, answer->directory.info.name);
        }
        writes_answer_json(x, answer, writer_bytes(&out), writer_bytes(&path));
    } else if (answer->kind == USERS_DIRECTORY_EXISTS) {
        writes_answer_problem(x, answer, PROBLEM_CONFLICT, "name: this directory exists already");
    } else if (answer->kind == USERS_CUSTOMER_TAKEN) {
        put_text(&out, "customer_id: the directory ");
        put_raw(&out, answer->customer_taken.directory);
        put_text(&out, " has it already");
        put_u8(&out, 0);
        writes_answer_problem(x, answer, PROBLEM_CONFLICT, (const char *)body);
    } else if (answer->kind == USERS_NOT_FOUND) {
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_DIRECTORY);
    } else {
        return false;
    }
    return true;
}

enum { NAME, QUOTA, HISTORY, DISPLAY_NAME, CUSTOMER_ID, FROZEN, MEMBERS };
static const struct body_form form = {
    MEMBERS,
    {"name", "quota_bytes", "history_days", "display_name", "customer_id", "frozen"},
    .closed = false};

/* Notes the member in `sets` unless it is missing. Null is 0. Returns false if it is out of range.
 */
static bool read_number(struct bytes value, uint64_t max, uint8_t part, uint8_t *sets,
                        uint64_t *number)
{
    struct reader in = reader_of(value);
    if (value.len == 0)
        return true;
    *sets |= part;
    *number = body_has(value) ? json_get_u64(&in) : 0;
    return !body_has(value) || (reader_done(&in) && *number >= 1 && *number <= max);
}

static bool read_text(struct bytes value, struct writer *store, uint8_t part, uint8_t *sets,
                      struct bytes *text)
{
    *sets |= value.len > 0 ? part : 0;
    *text = body_string(value, store);
    return !body_has(value) || (text->len > 0 && directory_text_valid(*text));
}

/* Returns NULL, or what is wrong. */
static const char *read_settings(const struct bytes values[MEMBERS], struct writer *store,
                                 struct users_configure *wanted)
{
    if (!read_number(values[QUOTA], USER_ID_MAX, CONFIGURE_QUOTA, &wanted->sets,
                     &wanted->quota_bytes))
        return "quota_bytes: it must be an integer from 1 to 9007199254740991, or null for none";
    if (!read_number(values[HISTORY], DIRECTORY_HISTORY_DAYS_MAX, CONFIGURE_HISTORY, &wanted->sets,
                     &wanted->history_days))
        return "history_days: it must be an integer from 1 to 400, or null for 30";
    if (!read_text(values[DISPLAY_NAME], store, CONFIGURE_DISPLAY_NAME, &wanted->sets,
                   &wanted->display_name))
        return "display_name: it must be a string of 1 to 255 bytes without control characters, or "
               "null";
    if (!read_text(values[CUSTOMER_ID], store, CONFIGURE_CUSTOMER_ID, &wanted->sets,
                   &wanted->customer_id))
        return "customer_id: it must be a string of 1 to 255 bytes without control characters, or "
               "null";
    wanted->sets |= values[FROZEN].len > 0 ? CONFIGURE_FROZEN : 0;
    wanted->frozen = bytes_equal(values[FROZEN], bytes_of_text("true"));
    if (body_has(values[FROZEN]) && !wanted->frozen &&
        !bytes_equal(values[FROZEN], bytes_of_text("false")))
        return "frozen: it must be true or false";
    return NULL;
}

/* What release 0.3.0 could do takes its commands, which work before the cluster's format rises. */
static void submit(struct exchange *x, struct users_command *command, struct users_configure wanted)
{
    if (wanted.sets == (CONFIGURE_CREATE | CONFIGURE_QUOTA)) {
        command->kind = USERS_ADD_DIRECTORY;
        command->add_directory = (struct users_add_directory){wanted.name, wanted.quota_bytes};
    } else if (wanted.sets == CONFIGURE_QUOTA) {
        command->kind = USERS_SET_QUOTA;
        command->set_quota = (struct users_set_quota){wanted.name, wanted.quota_bytes};
    } else {
        command->configure = wanted;
    }
    writes_submit(x, command, on_written);
}

void directories_post(struct exchange *x)
{
    struct users_command command = {.kind = USERS_CONFIGURE};
    struct bytes values[MEMBERS];
    struct writer store = writer_of(x->text, sizeof(x->text));
    if (!writes_read_object(x, &command, &form, values))
        return;
    struct users_configure wanted = {.name = body_string(values[NAME], &store),
                                     .sets = CONFIGURE_CREATE | CONFIGURE_QUOTA,
                                     .quota_bytes = DIRECTORY_QUOTA_BYTES};
    const char *fault = directory_name_valid(wanted.name)
                            ? read_settings(values, &store, &wanted)
                            : "name: it must be a string of 1 to 63 lower-case letters, digits and "
                              "hyphens that does not begin with a hyphen";
    if (fault != NULL)
        respond_problem(x, PROBLEM_INVALID_BODY, fault);
    else
        submit(x, &command, wanted);
}

static void on_empty_patch(struct node_call *call, const struct node_answer *answer)
{
    if (answer->kind == NODE_REFUSED)
        respond_refusal(exchange_of(call), answer->refused);
    else if (answer->kind == NODE_DENIED)
        respond_denial(exchange_of(call), answer->denied->index, answer->denied->denial);
    else
        directories_get(exchange_of(call));
}

void directories_patch(struct exchange *x)
{
    struct users_command command = {.kind = USERS_CONFIGURE};
    struct users_configure wanted = {.name = x->request.item};
    struct bytes values[MEMBERS];
    struct writer store = writer_of(x->text, sizeof(x->text));
    if (!writes_read_object(x, &command, &form, values))
        return;
    const char *fault = read_settings(values, &store, &wanted);
    if (values[NAME].len > 0 && !bytes_equal(body_string(values[NAME], &store), x->request.item))
        fault = "name: it must be the same as in the path; a directory cannot be renamed";
    if (fault != NULL)
        respond_problem(x, PROBLEM_INVALID_BODY, fault);
    else if (wanted.sets == 0) /* The patch changes nothing, but a set-up link may only GET. */
        exchange_authorize(x, false, on_empty_patch);
    else
        submit(x, &command, wanted);
}

void directories_delete(struct exchange *x)
{
    struct bytes name = x->request.item;
    struct users_command command = {.kind = USERS_REMOVE_DIRECTORY, .remove_directory = {name}};
    struct writer confirm = writer_of(x->text, DIRECTORY_NAME_BYTES_MAX);
    if (is_default(name))
        respond_problem(x, PROBLEM_CONFLICT, "the directory `default` cannot be deleted");
    else if (request_parameter(&x->request, "confirm", &confirm) <= 0 ||
             !bytes_equal(writer_bytes(&confirm), name))
        respond_problem(x, PROBLEM_INVALID_PARAMETER,
                        "this deletes all users, groups and tokens of the directory, and only a "
                        "backup brings them back: add "
                        "`?confirm=` and its name");
    else if (writes_read_fields(x, &command))
        writes_submit(x, &command, on_written);
}
