/* GET /audit. Each page of the audit log is built from a single chunk of the node's answer. */
#include "app/worker/api/admin/admin.h"

#include "app/shared/event_json.h"
#include "app/worker/api/reading.h"
#include "app/shared/timestamp.h"
#include "raft/directory/protocol/audit_record.h"

#include <stdlib.h>

#define CURSOR_PREFIX "audit-"
#define CURSOR_FAULT  "`since` must be `now`, or a `next` of this cluster's /audit, given once"
#define END_OF_LOG    UINT64_MAX
/* The room for a record's JSON apart from its string values: field names and event type names. */
#define RECORD_FRAME_BYTES_MAX 2048u

static void add_object(struct writer *out, const char *label, const struct exchange *x,
                       struct bytes encoded)
{
    if (encoded.len == 0) {
        json_add_null(out, label);
        return;
    }
    struct reader in = reader_of(encoded);
    struct admin_object object = get_admin_object(&in);
    json_begin(out, label, '{');
    fields_add(out, x, &object, object.sets);
    json_end(out, '}');
}

static void add_record(struct writer *out, const struct exchange *x, struct audit_record record)
{
    json_begin(out, nullptr, '{');
    json_add_u64(out, "sequence", record.sequence);
    timestamp_add(out, "timestamp", record.time_ms);
    json_add_string_or_null(out, "actor", record.actor);
    if (record.token != 0)
        json_add_u64(out, "token_id", record.token);
    else
        json_add_null(out, "token_id");
    json_add_string(out, "action", record.action);
    json_add_string_or_null(out, "directory", record.directory);
    if (record.user != 0) {
        json_begin(out, "before", '{');
        event_json_add_ref(out, "id", ref_of(ITEM_USER, record.user));
        json_end(out, '}');
    } else {
        add_object(out, "before", x, record.before);
    }
    add_object(out, "after", x, record.after);
    json_end(out, '}');
}

static void answer(struct exchange *x, const struct call_users *chunk)
{
    const struct call_list *ask = &x->call.ask.list;
    bool is_ahead =
        ask->by == CALL_BY_AUDIT && ask->after != END_OF_LOG && ask->after > chunk->changed;
    if (is_ahead && ask->consistency != CALL_STALE) {
        respond_problem(x, PROBLEM_INVALID_PARAMETER, CURSOR_FAULT);
        return;
    }
    size_t size =
        JSON_STRING_BYTES_MAX(chunk->users.len) + (size_t)ask->limit * RECORD_FRAME_BYTES_MAX;
    uint8_t *text = malloc(size);
    if (text == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(text, size);
    struct reader in = reader_of(chunk->users);
    put_text(&out, "{\"records\":[");
    while (!in.bad && reader_left(&in) > 0)
        add_record(&out, x, get_audit_record(&in));
    put_text(&out, "],\"next\":\"" CURSOR_PREFIX);
    put_decimal(&out, is_ahead ? ask->after : chunk->changed);
    put_text(&out, chunk->total != 0 ? "\",\"more\":true}" : "\",\"more\":false}");
    if (in.bad || out.bad) {
        free(text);
        respond_refused(x, "the node's answer could not be read");
        return;
    }
    struct response response = reading_response(x, chunk->index, 0);
    response.etagged = false;
    page_respond(x, &response, writer_bytes(&out), text);
}

/* Parses `since`, if the query has it, into `place`. Returns false if it is invalid. */
static bool read_cursor(const struct request *request, uint64_t *place)
{
    uint8_t text[32];
    struct writer out = writer_of(text, sizeof(text));
    int found = request_parameter(request, "since", &out);
    if (found <= 0)
        return found == 0;
    *place = END_OF_LOG;
    if (!bytes_begin(writer_bytes(&out), CURSOR_PREFIX))
        return bytes_equal(writer_bytes(&out), bytes_of_text("now"));
    struct reader in = reader_of(bytes_from(writer_bytes(&out), sizeof(CURSOR_PREFIX) - 1));
    *place = json_get_u64(&in);
    return reader_done(&in) && *place <= USER_ID_MAX;
}

/* Parses the query into the call to the node. Returns an error message, or nullptr on success. */
static const char *read_query(struct exchange *x)
{
    struct call_list *ask = &x->call.ask.list;
    struct writer name = writer_of(x->command, DIRECTORY_NAME_BYTES_MAX);
    uint64_t limit = LISTING_LIMIT_MAX;
    int descends = reading_choice(&x->request, "order", "asc", "desc");
    if (descends < 0)
        return "`order` must be `asc` or `desc`, given once";
    if (reading_number(&x->request, "limit", 1, LISTING_LIMIT_MAX, &limit) < 0)
        return "`limit` must be a number from 1 to 1000, given once";
    int found = request_parameter(&x->request, "directory", &name);
    if (found < 0 || (found > 0 && !directory_name_valid(writer_bytes(&name))))
        return "`directory` must be the name of a directory, given once; leave it out for all";
    ask->by = descends > 0 ? CALL_BY_AUDIT_DESCENDING : CALL_BY_AUDIT;
    ask->text = writer_bytes(&name);
    ask->limit = (uint32_t)limit;
    ask->after = descends > 0 ? END_OF_LOG : 0;
    return read_cursor(&x->request, &ask->after) ? nullptr : CURSOR_FAULT;
}

void audit_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    reading_ask(x, fault != nullptr ? fault : read_query(x), answer, respond_refusal);
}
