#include "app/sender/sync_json.h"

#include "app/shared/warning_json.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/scope.h"

#define END_BYTES_MAX 256u /* room for the JSON after the last item */

/* A sync page has three JSON arrays, one per stage: users, groups and members. This closes the
 * array of stage `from` and opens that of stage `to`. An array between them stays empty. */
static void change_stage(struct writer *out, unsigned from, unsigned to)
{
    for (; from < to; from++)
        put_text(out, from == SYNC_USERS ? "],\"groups\":[" : "],\"members\":[");
}

static void put_head(struct writer *out, const struct event *first)
{
    json_begin(out, nullptr, '{');
    json_add_string(out, "type", bytes_of_text(sync_type_name(first->type)));
    if (first->type != SYNC_DIRECTORIES) {
        json_add_string(out, "directory", first->directory);
        json_add_string_or_null(out, "customer_id", first->customer_id);
        json_add_u64(out, "sequence", first->sequence);
    }
    json_begin(out, "data", '{');
    if (first->type != SYNC_FINISHED)
        json_begin(out, first->type == SYNC_PAGE ? "users" : "names", '[');
}

static void put_item(struct writer *out, const struct event *item, unsigned stage)
{
    if (item->type == SYNC_DIRECTORIES && item->name.len > 0)
        json_add_string(out, nullptr, item->name);
    if (item->type != SYNC_PAGE)
        return;
    change_stage(out, stage, (unsigned)item->step.kind);
    json_begin(out, nullptr, '{');
    if (item->step.kind == SYNC_MEMBERS) {
        event_json_add_ref(out, "group", item->group);
        event_json_add_ref(out, "member", item->subject.ref);
    } else if (document_valid(item->subject.document) && item->other.len == 0) {
        event_json_add_data(out, item);
    } else {
        out->bad = true;
    }
    if (item->step.kind == SYNC_USERS) {
        event_json_add_roles(out, "roles", item->roles, item->had_roles != 0);
        json_add_bool(out, "confirmed", item->index != EVENT_UNCONFIRMED);
    }
    json_end(out, '}');
}

/*
 * A SYNC_DIRECTORIES message lists the directories whose names lie in the range (`after`,
 * `through`]. This function writes that range.
 *
 * If the endpoint is restricted to the directory `bound`, the range must hold only that name. A
 * wider range would tell the receiver that the directories which it gets from other endpoints do
 * not exist. For "acme", the range is ("acmd~", "acme"], which holds no other valid name.
 */
static void put_range(struct writer *out, const struct event *last, struct bytes bound)
{
    uint8_t text[DIRECTORY_NAME_BYTES_MAX + 1];
    struct writer below = writer_of(text, sizeof(text));
    if (bound.len > 0) {
        put_raw(&below, bytes_of(bound.at, bound.len - 1));
        put_u8(&below, (uint8_t)(bound.at[bound.len - 1] - 1));
        put_u8(&below, '~');
    }
    json_add_string_or_null(out, "after", last->other.len > 0 ? last->other : writer_bytes(&below));
    json_add_string_or_null(out, "through", bound.len > 0 ? bound : last->name);
}

static void put_end(struct writer *out, const struct event *last, struct bytes bound)
{
    if (last->type == SYNC_PAGE)
        change_stage(out, (unsigned)last->step.kind, SYNC_MEMBERS);
    if (last->type != SYNC_FINISHED)
        json_end(out, ']');
    if (last->type == SYNC_DIRECTORIES)
        put_range(out, last, bound);
    if (last->type != SYNC_PAGE)
        json_add_u64(out, "from", last->first);
    if (last->type == SYNC_FINISHED) {
        json_add_bool(out, "live", last->inactive == 0);
        warning_json_add_all(out, "warnings", last->other);
    }
    put_text(out, "}}");
}

uint32_t sync_json_put(struct writer *out, struct reader items, uint32_t limit, struct bytes bound,
                       struct event *ret_last)
{
    struct reader peek = items;
    struct event last = get_event(&peek);
    uint32_t count = 0;
    put_head(out, &last);
    for (last.step.kind = SYNC_USERS; count < limit && reader_left(&items) > 0; count++) {
        struct writer trial = *out;
        struct event item = get_event(&items);
        if (items.bad || item.type != last.type || !bytes_equal(item.directory, last.directory))
            return 0;
        put_item(&trial, &item, (unsigned)last.step.kind);
        if (count > 0 && writer_len(&trial) + END_BYTES_MAX > SYNC_PAGE_BYTES)
            break;
        *out = trial;
        last = item;
    }
    put_end(out, &last, bound);
    *ret_last = last;
    return out->bad ? 0 : count;
}
