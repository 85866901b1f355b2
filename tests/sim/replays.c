#include "tests/sim/replays.h"

#include "raft/directory/history/events.h"
#include "tests/sim/resources.h"
#include "tests/sim/world.h"

#include <inttypes.h>
#include <string.h>

static struct reader next_page(const struct state_view *view, struct events_reader *reader)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page));
    reader->choice.order = EVENTS_ASCENDING;
    bool has_begun = events_next(view, reader, &out);
    assert(has_begun);
    return reader_of(writer_bytes(&out));
}

static bool existed_at(const struct world *world, struct bytes name, uint64_t index)
{
    return ledger_directory(&world->rules.ledger, ledger_name_of(name), index) != LEDGER_NONE;
}

/* The first request after a restore lifts all sequences, and with them each directory.restored. */
static uint64_t next_sequence(const struct world *world, const struct state_view *view,
                              const struct event *event, uint64_t last)
{
    uint64_t base = world->rules.base, lifted = view->counters.event_base;
    if (event->type == EVENT_DIRECTORY_RESTORED)
        return base + 1;
    if (base != 0 && last <= base + 1)
        return lifted + existed_at(world, event->directory, base) + 1;
    return last + 1;
}

void replays_check_entry(struct world *world, const struct state_view *view)
{
    uint64_t base = world->rules.base, restored = 0;
    bool follows_restore = base != 0 && view->index == base + 1;
    struct events_reader reader = {
        .cursor = {.after = follows_restore ? base - STATE_LIFE / 2 : view->index - 1}};
    while (!reader.last && !world->may_diverge) {
        for (struct reader in = next_page(view, &reader); reader_left(&in) > 0;) {
            struct event event = get_event(&in);
            uint64_t *last = &world->rules.ledger.last_event[ledger_name_of(event.directory)];
            RULE(world,
                 event.sequence > *last &&
                     event.sequence == next_sequence(world, view, &event, *last),
                 "entry %" PRIu64 " has event %" PRIu64 ", and the last was %" PRIu64, view->index,
                 event.sequence, *last);
            *last = event.sequence;
            restored += event.type == EVENT_DIRECTORY_RESTORED;
        }
    }
    RULE(world,
         world->may_diverge ||
             restored == (follows_restore ? view_count(view, TABLE_DIRECTORIES) : 0),
         "entry %" PRIu64 " tells %" PRIu64 " directories of a restore", view->index, restored);
}

/* --- one event -------------------------------------------------------------------------------- */

/* Returns the index of the last change, or 0 if the copy lacks this fact. */
static uint64_t index_of(const struct mirror *replay, struct mirrored fact)
{
    struct bytes value;
    uint64_t index = 0;
    if (map_get(&replay->copy, mirror_key(&fact, 3), &value))
        memcpy(&index, value.at, sizeof(index));
    return index;
}

static void store(struct mirror *replay, struct mirrored fact, uint64_t index)
{
    (void)map_put(&replay->copy, mirror_key(&fact, 3), bytes_of(&index, sizeof(index)));
}

static bool has_memberships(const struct mirror *replay, struct mirrored resource)
{
    struct map_cursor cursor;
    map_seek(&cursor, &replay->copy, map_prefix(&replay->copy, mirror_key(&resource, 1)));
    for (struct map_row row; map_next(&cursor, &row);) {
        struct mirrored fact;
        memcpy(&fact, row.key.at, sizeof(fact));
        if (fact.member != 0 && (fact.member == resource.ref || fact.ref == resource.ref))
            return true;
    }
    return false;
}

/* An event that is being taken into the copy. */
struct taking {
    const struct ledger *ledger;
    struct mirror *replay;
    const struct event *event;
    struct mirrored subject;
    bool is_erased;
};

/* Returns the version that entry `index` wrote, if this is its document. */
static const struct ledger_version *version_of(const struct taking *t, uint64_t index,
                                               struct bytes document)
{
    struct resource resource = {.ref = t->subject.ref, .version = index, .document = document};
    if (!t->is_erased)
        return resources_find(t->ledger, &resource);
    return document.len == 0 ? ledger_find(t->ledger, ITEM_USER, ref_id(resource.ref), index)
                             : nullptr;
}

static bool has_name(const struct taking *t, uint64_t ref, struct bytes document)
{
    uint64_t index = index_of(t->replay, (struct mirrored){t->subject.name, ref, 0});
    const struct ledger_version *version =
        ledger_find(t->ledger, ref_type(ref), ref_id(ref), index);
    if (version == nullptr || (t->is_erased && ref == t->subject.ref))
        return version != nullptr && document.len == 0;
    /* The ledger has no name for a group that is being deleted, or for a user named by its id. */
    struct bytes name = ref_type(ref) == ITEM_USER ? version->login : version->group.name;
    return document.len > 0 &&
           (name.len == 0 || memmem(document.at, document.len, name.at, name.len) != nullptr);
}

static bool take_membership(const struct taking *t)
{
    const struct event *event = t->event;
    struct mirrored link = {t->subject.name, event->group, t->subject.ref};
    bool begins = event->type == EVENT_MEMBER_ADDED;
    if ((index_of(t->replay, link) == 0) != begins ||
        !has_name(t, link.member, event->subject.document) || !has_name(t, link.ref, event->other))
        return false;
    store(t->replay, (struct mirrored){link.name, link.ref, 0}, event->index);
    if (begins)
        store(t->replay, link, event->index);
    else
        mirror_forget(t->replay, link, 3);
    const struct ledger_version *group =
        ledger_find(t->ledger, ITEM_GROUP, ref_id(link.ref), event->index);
    return group != nullptr && (model_member(&group->group, link.member) != nullptr) == begins;
}

static bool take_deletion(const struct taking *t)
{
    const struct resource *last = &t->event->subject;
    const struct ledger_version *old = version_of(t, last->version, last->document);
    bool is_possible =
        index_of(t->replay, t->subject) != 0 && !has_memberships(t->replay, t->subject);
    mirror_forget(t->replay, t->subject, 3);
    return is_possible && old != nullptr && old->span.until == t->event->index;
}

/* Returns the type of the event between two versions, or 0 if there is none. */
static unsigned type_between(const struct ledger_version *old, const struct ledger_version *now)
{
    if (now->type == ITEM_GROUP)
        return bytes_equal(old->group.name, now->group.name) ? 0 : EVENT_GROUP_UPDATED;
    if (old->inactive == now->inactive)
        return EVENT_USER_UPDATED;
    return now->inactive ? EVENT_USER_DEACTIVATED : EVENT_USER_REACTIVATED;
}

static bool take_write(const struct taking *t)
{
    const struct event *event = t->event;
    uint64_t before = index_of(t->replay, t->subject);
    const struct ledger_version *now = version_of(t, event->index, event->subject.document);
    store(t->replay, t->subject, event->index);
    if (now == nullptr || (!t->is_erased && (!bytes_equal(event->name, now->texts.name) ||
                                             !bytes_equal(event->email, now->texts.email))))
        return false;
    if (before == 0)
        return now == &t->ledger->version[now->item] &&
               event->type == (now->type == ITEM_USER ? EVENT_USER_CREATED : EVENT_GROUP_CREATED);
    const struct ledger_version *old = version_of(t, before, event->other);
    return old != nullptr && old->span.until == event->index &&
           event->type == type_between(old, now);
}

/* Takes an event of the state after entry `now`. Returns false if it cannot be right. */
static bool take(const struct ledger *ledger, struct mirror *replay, const struct event *event,
                 uint64_t now)
{
    uint32_t name = ledger_name_of(event->directory);
    uint32_t directory = ledger_directory(ledger, name, event->index - 1);
    uint64_t ref = event->subject.ref;
    struct taking t = {ledger,
                       replay,
                       event,
                       {name, ref, 0},
                       ref_type(ref) == ITEM_USER &&
                           ledger_is_erased(ledger, directory, ref_id(ref), now)};
    if (directory == LEDGER_NONE)
        return false;
    if (event->type == EVENT_DIRECTORY_DELETED) {
        mirror_forget(replay, t.subject, 1);
        return ledger->directory[directory].span.until == event->index;
    }
    if (event->type == EVENT_DIRECTORY_RESTORED)
        return true;
    if (event->type == EVENT_USER_DELETED && event->first != 0) {
        if (!ledger_is_erased(ledger, directory, ref_id(ref), event->index))
            return false;
        if (index_of(replay, t.subject) == 0) /* It was deleted before. */
            return event->subject.document.len == 0;
    }
    if (event->type == EVENT_USER_DELETED || event->type == EVENT_GROUP_DELETED)
        return take_deletion(&t);
    return event->group != 0 ? take_membership(&t) : take_write(&t);
}

/* --- pages ------------------------------------------------------------------------------------ */

void replays_offer(struct world *world, const struct state_view *view, uint32_t name,
                   struct feed_cursor cursor)
{
    const struct mirror *mirror = &world->mirrors.at[name];
    struct mirror *replay = &world->replays.at[name];
    if (view->counters.format < FORMAT_LIVE || (replay->cursor.after != 0 && view->index % 4 != 0))
        return;
    mirror_begin_again(replay);
    *replay = (struct mirror){mirror->directory, cursor, .seen = view->index,
                              .copy = map_pin(&mirror->copy)};
}

/* Reads one page, and returns true if more follow. With `turn` 0 the page has no limit, and at the
 * end the copy is always compared. */
static bool read_page(struct world *world, uint32_t node, uint32_t name, uint64_t turn)
{
    const struct state_view *view = replica_view(world->machine[node].replica);
    const struct ledger *ledger = &world->rules.ledger;
    struct mirror *replay = &world->replays.at[name];
    struct directory_row row;
    if (world->nodes == 1 || world->may_diverge || view->counters.format < FORMAT_LIVE ||
        view->index < replay->seen ||
        (name != MIRROR_OF_ALL && !directory_find(view, ledger_name(name), &row)))
        return false;
    uint32_t directory = name != MIRROR_OF_ALL ? ledger_directory(ledger, name, view->index) : 0;
    if (replay->directory != directory)
        mirror_begin_again(replay);
    replay->directory = directory;
    /* If changes precede the events, it waits for the copy of a mirror. */
    if (replay->seen == 0 && ledger->versions > 0 &&
        ledger->version[0].span.since < view->counters.history)
        return false;
    struct events_reader reader = {.directory = name != MIRROR_OF_ALL ? &row : nullptr,
                                   .cursor = replay->cursor,
                                   .limit = (uint32_t)(turn % 13)};
    for (struct reader in = next_page(view, &reader); reader_left(&in) > 0 && !world->broken;) {
        struct event event = get_event(&in);
        RULE(world,
             (name == MIRROR_OF_ALL || name == ledger_name_of(event.directory)) &&
                 take(ledger, replay, &event, view->index),
             "replay %u gets a wrong %s of entry %" PRIu64, name, event_type_name(event.type),
             event.index);
    }
    replay->cursor = reader.cursor;
    replay->seen = view->index;
    if (reader.last && (turn == 0 || view->index >= replay->compared + MIRROR_COMPARE_EVERY))
        mirror_compare(world, replay, name, view->index);
    return !reader.last;
}

void replays_look(struct world *world, uint32_t node)
{
    uint64_t turn = ++world->replays.turns / MIRROR_STEPS;
    if (world->replays.turns % MIRROR_STEPS == 0)
        (void)read_page(world, node, (uint32_t)(turn % (MIRROR_OF_ALL + 1)), turn);
}

/* At each node, one replay also reads everything again, now that later changes have been made. */
void replays_finish(struct world *world, uint32_t node)
{
    uint32_t again = (uint32_t)((world->seed + node) % (MIRROR_OF_ALL + 1));
    for (uint32_t name = 0; name <= MIRROR_OF_ALL; name++) {
        while (!world->broken && read_page(world, node, name, 0))
            continue;
    }
    mirror_begin_again(&world->replays.at[again]);
    while (!world->broken && read_page(world, node, again, 0))
        continue;
}
