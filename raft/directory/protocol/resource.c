#include "raft/directory/protocol/resource.h"

#include "raft/base/json.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/user.h"

RESOURCE_ITEMS(SCHEMA_FAMILY_CODEC)

void ref_put(struct writer *out, uint64_t ref)
{
    put_text(out, ref_type(ref) == ITEM_GROUP ? "g" : "");
    put_decimal(out, ref_id(ref));
}

uint64_t ref_read(struct bytes text)
{
    struct reader in = reader_of(text);
    enum item_type type = text.len > 0 && text.at[0] == 'g' ? ITEM_GROUP : ITEM_USER;
    (void)get_raw(&in, type == ITEM_GROUP);
    uint64_t id = json_get_u64(&in);
    return reader_done(&in) && id > 0 && id <= USER_ID_MAX ? ref_of(type, id) : 0;
}

void member_change_put(struct writer *out, uint64_t *previous, struct member_change change)
{
    assert(change.ref > *previous);
    key_put_number(out, (change.ref - *previous) << 1 | change.remove);
    *previous = change.ref;
}

struct member_change member_change_get(struct reader *in, uint64_t *previous)
{
    uint64_t item = key_get_number(in);
    if (item >> 1 == 0 || item >> 1 > ref_of(ITEM_GROUP, USER_ID_MAX) - *previous)
        in->bad = true;
    else
        *previous += item >> 1;
    return (struct member_change){*previous, (item & 1) != 0};
}

void resource_item_put(struct writer *out, const struct resource_item *value)
{
    put_u8(out, (uint8_t)value->kind);
    switch (value->kind) {
        RESOURCE_ITEMS(SCHEMA_CASE_PUT)
    }
    UNREACHABLE();
}

void resource_item_get(struct reader *in, struct resource_item *value)
{
    switch (get_u8(in)) {
        RESOURCE_ITEMS(SCHEMA_CASE_GET)
    default:
        in->bad = true;
    }
}

#define put_number   key_put_number
#define get_number   key_get_number
#define print_number print_u64
SCHEMA_FIELD_CODEC(feed_step, FEED_STEP_FIELDS)

/* If this bit is set in a feed item's encoded `ends_entry`, its `etag` is encoded too. */
#define MARK_ETAG 2u

void put_feed_item(struct writer *out, struct feed_item item)
{
    const struct feed_item *value = &item;
    item.ends_entry |= item.etag != 0 ? MARK_ETAG : 0;
    FEED_ITEM_FIELDS(SCHEMA_PUT)
    if (item.etag != 0)
        put_number(out, item.etag);
}

struct feed_item get_feed_item(struct reader *in)
{
    struct feed_item item, *value = &item;
    FEED_ITEM_FIELDS(SCHEMA_GET)
    item.etag = (item.ends_entry & MARK_ETAG) != 0 ? get_number(in) : 0;
    item.ends_entry &= (uint8_t)~MARK_ETAG;
    return item;
}

bool feed_step_is_member(struct feed_step step)
{
    return step.kind == FEED_DEPARTURE || (step.kind == FEED_GROUP && step.second != 0);
}

uint64_t feed_step_ref(struct feed_step step)
{
    if (feed_step_is_member(step))
        return step.second;
    return step.kind == FEED_GROUP ? ref_of(ITEM_GROUP, step.first)
                                   : ref_of(ref_type(step.first), step.second);
}

struct feed_cursor feed_cursor_after(const struct feed_item *item)
{
    if (item->ends_entry != 0)
        return (struct feed_cursor){.after = item->index};
    return (struct feed_cursor){item->index - 1, item->step};
}

bool feed_cursor_precedes(struct feed_cursor a, struct feed_cursor b)
{
    if (a.after != b.after)
        return a.after < b.after;
    if (a.step.kind != b.step.kind)
        return a.step.kind < b.step.kind;
    return a.step.first != b.step.first ? a.step.first < b.step.first
                                        : a.step.second < b.step.second;
}
