#include "tests/sim/mirrors.h"

#include "raft/directory/scim/changes.h"
#include "tests/sim/resources.h"
#include "tests/sim/world.h"

#include <inttypes.h>
#include <string.h>

void mirrors_done(struct mirrors *mirrors)
{
    for (uint32_t i = 0; i <= MIRROR_OF_ALL; i++)
        map_drop(&mirrors->at[i].copy);
}

void mirror_begin_again(struct mirror *mirror)
{
    map_drop(&mirror->copy);
    *mirror = (struct mirror){.directory = mirror->directory};
}

void mirror_forget(struct mirror *mirror, struct mirrored fact, size_t fields)
{
    struct map_cursor cursor;
    struct map_row row;
    for (;;) {
        map_seek(&cursor, &mirror->copy, map_prefix(&mirror->copy, mirror_key(&fact, fields)));
        if (!map_next(&cursor, &row))
            return;
        memcpy(&fact, row.key.at, sizeof(fact));
        (void)map_delete(&mirror->copy, mirror_key(&fact, 3));
    }
}

static struct mirrored fact_of(const struct feed_item *item)
{
    struct feed_step step = item->step;
    uint32_t name = ledger_name_of(item->directory);
    if (step.kind == FEED_GROUP || step.kind == FEED_DEPARTURE)
        return (struct mirrored){name, ref_of(ITEM_GROUP, step.first), step.second};
    return (struct mirrored){name, ref_of((enum item_type)step.first, step.second), 0};
}

/* Returns true if the ledger has this change, in a directory that exists after entry `now`. */
static bool is_recorded(const struct ledger *ledger, const struct feed_item *item, uint64_t now)
{
    struct mirrored fact = fact_of(item);
    uint32_t name = (uint32_t)fact.name;
    if (item->step.kind == FEED_REMOVAL) {
        uint32_t removed = ledger_directory(ledger, name, item->index - 1);
        return removed != LEDGER_NONE && ledger->directory[removed].span.until == item->index;
    }
    const struct ledger_version *version =
        ledger_find(ledger, ref_type(fact.ref), ref_id(fact.ref), item->index);
    if (version == nullptr || version->directory != ledger_directory(ledger, name, now) ||
        version->deleted != (item->step.kind == FEED_TOMBSTONE))
        return false;
    const struct model_member *member = model_member(&version->group, fact.member);
    if (item->step.kind == FEED_DEPARTURE)
        return member == nullptr;
    if (fact.member != 0)
        return member != nullptr && member->index == item->index;
    struct resource resource = {.ref = fact.ref, .version = item->index, .document = item->text};
    return ledger_holds(version->span, now) &&
           (version->deleted || resources_find(ledger, &resource) != nullptr);
}

/* Takes a page of the state after entry `now` into the copy. */
static void take(struct world *world, uint32_t name, uint64_t now, struct bytes page)
{
    struct mirror *mirror = &world->mirrors.at[name];
    struct feed_cursor last = mirror->cursor;
    for (struct reader in = reader_of(page); reader_left(&in) > 0 && !world->broken;) {
        struct feed_item item = get_feed_item(&in);
        struct mirrored fact = fact_of(&item);
        struct feed_cursor cursor = {item.index - 1, item.step};
        RULE(world,
             !in.bad && item.index <= now && (name == MIRROR_OF_ALL || name == fact.name) &&
                 is_recorded(&world->rules.ledger, &item, now),
             "a mirror gets a change of entry %" PRIu64 " that the ledger lacks", item.index);
        RULE(world, feed_cursor_precedes(last, cursor),
             "a mirror gets a change of entry %" PRIu64 " out of order", item.index);
        last = feed_cursor_after(&item);
        mirror->newest = mirror->newest < item.index ? item.index : mirror->newest;
        if (item.step.kind == FEED_REMOVAL)
            mirror_forget(mirror, fact, 1);
        else if (item.step.kind == FEED_TOMBSTONE)
            mirror_forget(mirror, fact, 2);
        else if (item.step.kind == FEED_DEPARTURE)
            mirror_forget(mirror, fact, 3);
        else
            (void)map_put(&mirror->copy, mirror_key(&fact, 3),
                          bytes_of(&item.index, sizeof(item.index)));
    }
}

static bool has(const struct mirror *mirror, struct mirrored fact, uint64_t index)
{
    struct bytes value;
    return map_get(&mirror->copy, mirror_key(&fact, 3), &value) &&
           bytes_equal(value, bytes_of(&index, sizeof(index)));
}

void mirror_compare(struct world *world, struct mirror *mirror, uint32_t name, uint64_t now)
{
    const struct ledger *ledger = &world->rules.ledger;
    uint64_t count = 0;
    bool is_equal = true;
    for (uint32_t i = 0; i < ledger->versions; i++) {
        const struct ledger_version *version = &ledger->version[i];
        const struct ledger_directory *directory = &ledger->directory[version->directory];
        if (!ledger_holds(version->span, now) || version->deleted ||
            !ledger_holds(directory->span, now) ||
            (name != MIRROR_OF_ALL && name != directory->name))
            continue;
        struct mirrored fact = {directory->name, ref_of(version->type, version->id), 0};
        is_equal &= has(mirror, fact, version->span.since);
        for (uint64_t k = 0; k < version->group.members.next; k++) {
            fact.member = version->group.members.at[k].ref;
            is_equal &= has(mirror, fact, version->group.members.at[k].index);
        }
        count += 1 + version->group.members.next;
    }
    RULE(world, is_equal && count == mirror->copy.count,
         "%s %u differs from the ledger after entry %" PRIu64 ": it has %" PRIu64
         " items for %" PRIu64,
         mirror == &world->mirrors.at[name] ? "mirror" : "replay", name, now, mirror->copy.count,
         count);
    mirror->compared = now;
}

/* Reads one page, and returns true if more follow. With `turn` 0 the page has no limit, the mirror
 * keeps its cursor, and at the end it is always compared. */
static bool read_page(struct world *world, uint32_t node, uint32_t name, uint64_t turn)
{
    static uint8_t page[2 * FEED_ITEM_BYTES_MAX];
    const struct state_view *view = replica_view(world->machine[node].replica);
    struct mirror *mirror = &world->mirrors.at[name];
    struct directory_row row;
    /* A node that is alone may lose what it has shown, and the feed has no other past. */
    if (!world->clients.scim || world->nodes == 1 || world->may_diverge ||
        view->counters.format < FORMAT_LIVE || view->index < mirror->cursor.after ||
        view->index < mirror->seen ||
        (name != MIRROR_OF_ALL && !directory_find(view, ledger_name(name), &row)))
        return false;
    uint32_t directory =
        name != MIRROR_OF_ALL ? ledger_directory(&world->rules.ledger, name, view->index) : 0;
    if (mirror->directory != directory)
        mirror_begin_again(mirror);
    mirror->directory = directory;
    struct scim_changes feed = {.directory = name != MIRROR_OF_ALL ? &row : nullptr,
                                .cursor = mirror->cursor,
                                .begin = mirror->begin,
                                .limit = (uint32_t)(turn % 7)};
    struct writer out = writer_of(page, sizeof(page));
    if (!scim_changes_next(view, &feed, &out)) {
        world_break(world, "mirror %u is below the floor, although nothing has expired", name);
        return false;
    }
    take(world, name, view->index, writer_bytes(&out));
    if (feed.last && view->index >= mirror->newest &&
        (turn == 0 || view->index >= mirror->compared + MIRROR_COMPARE_EVERY)) {
        mirror_compare(world, mirror, name, view->index);
        replays_offer(world, view, name, feed.cursor);
    }
    if (turn % 11 != 1) { /* Otherwise it dies before it has stored its cursor. */
        mirror->cursor = feed.cursor;
        mirror->begin = feed.begin;
        mirror->seen = feed.last ? 0 : view->index;
    } else if (mirror->begin == 0) {
        mirror_begin_again(mirror);
    }
    if (feed.last && turn % 47 == 1) /* So first copies are also made of a full directory. */
        mirror_begin_again(mirror);
    return !feed.last;
}

void mirrors_look(struct world *world, uint32_t node)
{
    uint64_t turn = ++world->mirrors.turns / MIRROR_STEPS;
    if (world->mirrors.turns % MIRROR_STEPS == 0)
        (void)read_page(world, node, (uint32_t)(turn % (MIRROR_OF_ALL + 1)), turn);
}

void mirrors_finish(struct world *world, uint32_t node)
{
    for (uint32_t name = 0; name <= MIRROR_OF_ALL; name++) {
        while (!world->broken && read_page(world, node, name, 0))
            continue;
    }
}
