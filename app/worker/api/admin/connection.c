/* GET /connection: whether a directory's identity provider gets through, and who is affected. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/shared/timestamp.h"
#include "raft/directory/protocol/overview.h"

#define BODY_BYTES_MAX \
    (CONNECTION_PEOPLE_MAX * (JSON_STRING_BYTES_MAX(NOTE_SUBJECT_BYTES_MAX) + 64) + 1024)
static_assert(BODY_BYTES_MAX + RESPONSE_HEAD_BYTES_MAX <= FASTCGI_WRITE_BYTES_MAX,
              "an answer of one piece");

static void add_time(struct writer *out, const char *label, uint64_t time_ms)
{
    if (time_ms != 0)
        timestamp_add(out, label, time_ms);
    else
        json_add_null(out, label);
}

static void add_people(struct writer *out, struct reader *in)
{
    json_begin(out, "people", '[');
    while (!in->bad && reader_left(in) > 0) {
        struct connection_person person = get_connection_person(in);
        json_begin(out, nullptr, '{');
        json_add_u64(out, "id", person.id);
        json_add_string(out, "name", person.name);
        json_add_string(out, "lost", bytes_of_text(connection_loss_text(person.lost)));
        json_end(out, '}');
    }
    json_end(out, ']');
}

static void put_connection(struct writer *out, struct connection_info info, struct reader *people)
{
    uint8_t buffer[OVERVIEW_MARKS_BYTES_MAX];
    struct writer marks = writer_of(buffer, sizeof(buffer));
    const char *block = info.block != 0 ? refusal_cause_text(refusal_cause_known(info.block)) : "";
    overview_put_marks(&marks, info.marks);
    json_begin(out, nullptr, '{');
    json_add_string(out, "state", bytes_of_text(connection_state_text(info.state)));
    role_list_json(out, "causes", writer_bytes(&marks));
    json_add_string_or_null(out, "block", bytes_of_text(block));
    add_time(out, "passed", info.passed_ms);
    add_time(out, "wrote", info.wrote_ms);
    json_add_string_or_null(out, "token", info.token);
    add_people(out, people);
    json_add_u64(out, "people_total", info.people_total);
    json_end(out, '}');
}

static void on_info(struct exchange *x, const struct call_users *chunk)
{
    static uint8_t body[BODY_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    struct reader in = reader_of(chunk->users);
    put_connection(&out, get_connection_info(&in), &in);
    if (in.bad || out.bad) {
        respond_refused(x, "the node's answer could not be read");
        return;
    }
    struct response response = reading_response(x, chunk->index, 0);
    response.etagged = false;
    response.body = writer_bytes(&out);
    respond(x, &response);
}

void connection_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->call.ask.list.by = CALL_BY_REFUSALS;
    x->call.ask.list.count = 1;
    reading_ask(x, fault, on_info, respond_refusal);
}
