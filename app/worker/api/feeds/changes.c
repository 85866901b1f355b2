#include "app/worker/api/feeds/changes.h"

#include <errno.h>

void changes_cursor_put(struct writer *out, const struct cursor *cursor)
{
    put_hex(out, cursor->cluster, 16);
    put_text(out, "-");
    put_decimal(out, cursor->after);
    const uint64_t more[] = {cursor->seen, cursor->begin};
    for (size_t i = 0; i < ARRAY_LEN(more) && more[i] > cursor->after; i++) {
        put_text(out, "-");
        put_decimal(out, more[i]);
    }
    const uint64_t step[] = {cursor->step.kind, cursor->step.first, cursor->step.second};
    for (size_t i = 0; i < ARRAY_LEN(step) && step[0] != 0; i++) {
        put_text(out, "_");
        put_decimal(out, step[i]);
    }
}

int changes_cursor_read(struct bytes text, struct cursor *ret_cursor)
{
    struct reader in = reader_of(text);
    struct cursor cursor = {.cluster = get_hex(&in, 16)};
    json_get_literal(&in, "-");
    cursor.after = json_get_u64(&in);
    uint64_t *const more[] = {&cursor.seen, &cursor.begin};
    for (size_t i = 0; i < ARRAY_LEN(more) && reader_left(&in) > 0 && *in.at == '-'; i++) {
        json_get_literal(&in, "-");
        *more[i] = json_get_u64(&in);
    }
    uint64_t *const step[] = {&cursor.step.kind, &cursor.step.first, &cursor.step.second};
    for (size_t i = 0; i < ARRAY_LEN(step) && (i > 0 || reader_left(&in) > 0); i++) {
        json_get_literal(&in, "_");
        *step[i] = json_get_u64(&in);
        in.bad |= cursor.step.kind < FEED_USER || cursor.step.kind > FEED_EVENT;
    }
    if (!reader_done(&in) || cursor.cluster == 0 || cursor.after > USER_ID_MAX ||
        cursor.seen > USER_ID_MAX || cursor.begin > cursor.seen ||
        (cursor.after == 0 && cursor.seen == 0))
        return -EBADMSG;
    *ret_cursor = cursor;
    return 0;
}

struct cursor changes_cursor_at(const struct cursor *cursor, struct feed_cursor position)
{
    uint64_t after = position.after;
    return (struct cursor){
        .cluster = cursor->cluster,
        .after = after,
        .seen = cursor->seen > after ? cursor->seen : 0,
        .begin = cursor->begin > after ? cursor->begin : 0,
        .step = position.step,
    };
}

struct feed_cursor changes_feed_cursor(const struct cursor *cursor)
{
    return (struct feed_cursor){cursor->after, cursor->step};
}

static void put_head(struct writer *out, uint64_t index, uint64_t id)
{
    put_text(out, "{\"index\":");
    put_decimal(out, index);
    put_text(out, ",\"id\":");
    put_decimal(out, id);
}

/* Writes {"index":12,"id":7,"user":{…}} or {"index":13,"id":7,"deleted":true}. */
static struct feed_cursor put_simple(struct writer *out, struct reader *packed)
{
    if (tombstone_is_next(packed)) {
        struct tombstone tombstone = tombstone_get(packed);
        put_head(out, tombstone.index, tombstone.id);
        put_text(out, ",\"deleted\":true}");
        return (struct feed_cursor){.after = tombstone.index};
    }
    struct user user = user_get(packed);
    if (packed->bad)
        return (struct feed_cursor){0};
    put_head(out, user.index, user.id);
    put_text(out, ",\"user\":");
    user_json_put(out, &user);
    put_text(out, "}");
    return user.is_tied ? (struct feed_cursor){user.index - 1, {FEED_USER, ITEM_USER, user.id}}
                        : (struct feed_cursor){.after = user.index};
}

static void put_resource(struct writer *out, const struct feed_item *item)
{
    const struct resource resource = {feed_step_ref(item->step),
                                      item->etag != 0 ? item->etag : item->index, item->created_ms,
                                      item->modified_ms, item->text};
    put_text(out, ",\"resource\":");
    event_json_put_resource(out, &resource, item->directory);
}

static struct feed_cursor put_scim(struct writer *out, struct reader *packed)
{
    struct feed_item item = get_feed_item(packed);
    struct feed_step step = item.step;
    packed->bad |= step.kind < FEED_USER || step.kind > FEED_REMOVAL;
    if (packed->bad)
        return (struct feed_cursor){0};
    put_text(out, "{\"index\":");
    put_decimal(out, item.index);
    json_add_string(out, "directory", item.directory);
    if (step.kind == FEED_REMOVAL) {
        json_add_string(out, "type", bytes_of_text("Directory"));
        json_add_string(out, "id", item.directory);
    } else if (feed_step_is_member(step)) {
        json_add_string(out, "type", bytes_of_text("Member"));
        event_json_add_ref(out, "group", ref_of(ITEM_GROUP, step.first));
        event_json_add_ref(out, "id", step.second);
    } else {
        uint64_t ref = feed_step_ref(step);
        json_add_string(out, "type", bytes_of_text(ref_type(ref) == ITEM_USER ? "User" : "Group"));
        event_json_add_ref(out, "id", ref);
        if (step.kind != FEED_TOMBSTONE)
            put_resource(out, &item);
        else if (item.text.len > 0)
            json_add_string(out, "externalId", item.text);
    }
    put_text(out, step.kind >= FEED_DEPARTURE ? ",\"deleted\":true}" : "}");
    return feed_cursor_after(&item);
}

struct feed_cursor change_put(struct writer *out, struct reader *packed, enum feed_view view)
{
    if (view == VIEW_SIMPLE)
        return put_simple(out, packed);
    if (view == VIEW_SCIM)
        return put_scim(out, packed);
    struct event event = event_json_put(out, packed);
    return (struct feed_cursor){event.after, event.step};
}

const char *changes_page_head(enum feed_view view)
{
    return view == VIEW_EVENTS ? "{\"events\":[" : "{\"changes\":[";
}

void changes_page_end(struct writer *out, const struct cursor *next, bool more)
{
    put_text(out, "],\"next\":\"");
    changes_cursor_put(out, next);
    put_text(out, more ? "\",\"more\":true}" : "\",\"more\":false}");
}

void change_put_event(struct writer *out, struct reader *packed, enum feed_view view,
                      const struct cursor *cursor)
{
    put_text(out, "data: ");
    struct cursor next = changes_cursor_at(cursor, change_put(out, packed, view));
    put_text(out, "\nid: ");
    changes_cursor_put(out, &next);
    put_text(out, "\n\n");
}
