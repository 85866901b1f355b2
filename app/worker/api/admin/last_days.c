/* The route /source/last-days, at which the run of a file reads and replaces its source's lists of
 * users (raft/directory/admin/last_days.h). They would not fit into the body of its report. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"

#include <stdio.h>
#include <stdlib.h>

/* A number has 8 bytes in a list, and up to 16 digits and 2 other characters in JSON. */
#define JSON_BYTES_MAX (3 * (LAST_DAYS_BYTES_MAX + LAST_DAYS_IDS_BYTES_MAX))

/* The form's names are in the order of the tags, from ADMIN_LAST_DAYS_run on. */
enum { RUN, DAYS, UNTIL, LAPSED, LAST_ROWS, VALUES };
static const struct body_form form = {
    VALUES, {"run", "last_days", "until", "lapsed", "last_rows"}, .closed = true};

static void add_ids(struct writer *out, const char *label, struct bytes list)
{
    json_begin(out, label, '[');
    for (struct reader in = reader_of(list); !in.bad && reader_left(&in) > 0;)
        json_add_u64(out, nullptr, get_u64(&in));
    json_end(out, ']');
}

static void put_lists(struct writer *out, const struct admin_last_days *lists)
{
    json_begin(out, nullptr, '{');
    json_begin(out, form.names[DAYS], '[');
    for (struct reader in = reader_of(lists->days); !in.bad && reader_left(&in) > 0;)
        add_ids(out, nullptr, get_raw(&in, LAST_DAYS_ENTRY_BYTES));
    json_end(out, ']');
    if (lists->until_s != 0)
        json_add_u64(out, form.names[UNTIL], lists->until_s);
    else
        json_add_null(out, form.names[UNTIL]);
    add_ids(out, form.names[LAPSED], lists->lapsed);
    add_ids(out, form.names[LAST_ROWS], lists->last_rows);
    json_end(out, '}');
}

static void on_listed(struct exchange *x, const struct call_users *chunk)
{
    struct reader in = reader_of(chunk->users);
    struct admin_object object = get_admin_object(&in);
    if (in.bad || object.type != ADMIN_LAST_DAYS) {
        respond_refused(x, "the node's answer could not be read");
        return;
    }
    uint8_t *text = malloc(JSON_BYTES_MAX);
    if (text == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(text, JSON_BYTES_MAX);
    struct response response = reading_response(x, chunk->index, 0);
    response.etagged = false;
    response.cache_control = "no-store";
    put_lists(&out, &object.last_days);
    page_respond(x, &response, writer_bytes(&out), text);
}

void last_days_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    objects_select(x, admin_empty(ADMIN_LAST_DAYS));
    x->call.ask.list.limit = 1;
    reading_ask(x, fault, on_listed, respond_refusal);
}

static bool read_number(struct bytes value, uint64_t *number)
{
    struct reader in = reader_of(value);
    *number = json_get_u64(&in);
    return reader_done(&in);
}

/* Packs a JSON array of numbers. */
static bool pack_numbers(struct bytes value, struct writer *out)
{
    struct reader in = reader_of(value);
    if (!json_open_array(&in))
        return false;
    for (struct bytes element; json_next_element(&in, &element);) {
        uint64_t number;
        if (!read_number(element, &number))
            return false;
        put_u64(out, number);
    }
    return !out->bad;
}

static bool pack_pairs(struct bytes value, struct writer *out)
{
    struct reader in = reader_of(value);
    if (!json_open_array(&in))
        return false;
    for (struct bytes pair; json_next_element(&in, &pair);) {
        const uint8_t *start = out->at;
        if (!pack_numbers(pair, out) || writer_since(out, start).len != LAST_DAYS_ENTRY_BYTES)
            return false;
    }
    return true;
}

/* Parses one value of the body into `wanted`, which then borrows from `store`. */
static bool read_value(struct admin_object *wanted, unsigned tag, struct bytes value,
                       struct writer *store)
{
    const struct admin_field *field = &admin_resource(ADMIN_LAST_DAYS)->fields[tag];
    const uint8_t *start = store->at;
    if (!body_has(value))
        return (field->use & IS_REQUIRED) == 0;
    wanted->sets |= ADMIN_BIT(tag);
    if (field->is_number)
        return read_number(value, &ADMIN_NUMBER(wanted, field)) && admin_field_valid(wanted, field);
    bool is_read = (tag == ADMIN_LAST_DAYS_days ? pack_pairs : pack_numbers)(value, store);
    ADMIN_BYTES(wanted, field) = writer_since(store, start);
    return is_read && admin_field_valid(wanted, field);
}

void last_days_put(struct exchange *x)
{
    static uint8_t packed[LAST_DAYS_BYTES_MAX + 2 * LAST_DAYS_IDS_BYTES_MAX];
    struct writer store = writer_of(packed, sizeof(packed));
    struct users_command command = {.kind = USERS_ADMIN,
                                    .admin = {ADMIN_PUT, admin_empty(ADMIN_LAST_DAYS)}};
    struct bytes values[VALUES];
    if (!writes_read_object(x, &command, &form, values))
        return;
    for (unsigned i = 0; i < VALUES; i++) {
        unsigned tag = ADMIN_LAST_DAYS_run + i;
        if (read_value(&command.admin.wanted, tag, values[i], &store))
            continue;
        char detail[BODY_FAULT_BYTES_MAX];
        snprintf(detail, sizeof(detail), "%s: it must be %s", form.names[i],
                 admin_resource(ADMIN_LAST_DAYS)->fields[tag].demand);
        respond_problem(x, PROBLEM_INVALID_BODY, detail);
        return;
    }
    writes_submit(x, &command, nullptr);
}
