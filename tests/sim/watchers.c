#include "tests/sim/watchers.h"

#include "tests/sim/world.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Steps of nodes between two pages: no common factor with anything else. */
#define STEPS 23u

void watchers_done(struct watchers *watchers)
{
    for (uint32_t i = 0; i < LEDGER_NAMES; i++)
        free(watchers->at[i].index);
}

static uint64_t *copy_of(struct watcher *w, uint64_t item)
{
    if (item >= w->room) {
        uint64_t room = 2 * item + 64;
        w->index = realloc(w->index, room * sizeof(*w->index));
        assert(w->index != nullptr);
        memset(w->index + w->room, 0, (room - w->room) * sizeof(*w->index));
        w->room = room;
    }
    return &w->index[item];
}

static void begin_again(struct watcher *w)
{
    w->place = (struct feed_position){.after = 0};
    w->seen = 0;
    w->newest = 0;
    if (w->room > 0)
        memset(w->index, 0, w->room * sizeof(*w->index));
}

/* Returns the version that comes next in a page, or nullptr if the ledger has none like it. */
static const struct ledger_version *next_version(const struct ledger *ledger, struct reader *in)
{
    const struct ledger_version *version;
    if (tombstone_is_next(in)) {
        struct tombstone tombstone = tombstone_get(in);
        version = ledger_find(ledger, ITEM_USER, tombstone.id, tombstone.index);
        return version != nullptr && version->deleted ? version : nullptr;
    }
    struct user user = user_get(in);
    version = ledger_find(ledger, ITEM_USER, user.id, user.index);
    return version != nullptr && ledger_is_user(version, &user) ? version : nullptr;
}

/* Takes a page of the state after entry `now` into the copy. */
static void take(struct world *world, struct watcher *w, uint64_t now, struct bytes page)
{
    uint64_t last = w->place.after;
    struct reader in = reader_of(page);
    while (reader_left(&in) > 0 && !world->broken) {
        const struct ledger_version *version = next_version(&world->rules.ledger, &in);
        if (in.bad || version == nullptr || version->directory != w->directory ||
            !ledger_holds(version->span, now)) {
            world_break(world, "a watcher gets what its directory lacks after entry %" PRIu64, now);
            return;
        }
        uint64_t index = version->span.since;
        RULE(world, index > last, "a watcher is given entry %" PRIu64 " after %" PRIu64, index,
             last);
        last = index;
        w->newest = w->newest < index ? index : w->newest;
        *copy_of(w, version->item) = version->deleted ? 0 : index;
    }
}

/* The watcher has read to the end, so its copy must be the directory after entry `now`. */
static void compare(struct world *world, uint32_t node, struct watcher *w, uint64_t now)
{
    const struct ledger *ledger = &world->rules.ledger;
    for (uint32_t i = 0; i < ledger->versions; i++) {
        const struct ledger_version *version = &ledger->version[i];
        if (version->directory != w->directory || version->type != ITEM_USER ||
            !ledger_holds(version->span, now))
            continue;
        uint64_t has = *copy_of(w, version->item);
        RULE(world, has == (version->deleted ? 0 : version->span.since),
             "a watcher at the end of node %u's feed, after entry %" PRIu64 ", has item %" PRIu64
             " as of entry %" PRIu64 ", and it is as of %" PRIu64,
             node, now, version->id, has, version->span.since);
    }
}

void watchers_look(struct world *world, uint32_t node)
{
    static uint8_t at[4 * USER_PACKED_BYTES_MAX];
    struct watchers *all = &world->watchers;
    const struct state_view *view = replica_view(world->machine[node].replica);
    uint64_t turn = ++all->turns / STEPS;
    uint32_t name = (uint32_t)(turn % LEDGER_NAMES);
    struct watcher *w = &all->at[name];
    struct directory_row row;
    /* One that is alone may have lost what it acknowledged: there is no feed of another past. */
    if (all->turns % STEPS != 0 || world->nodes == 1 || world->may_diverge ||
        view->index < w->place.after || view->index < w->seen ||
        !directory_find(view, ledger_name(name), &row) || row.floor == 0)
        return;
    uint32_t directory = ledger_directory(&world->rules.ledger, name, view->index);
    if (w->directory != directory)
        begin_again(w);
    w->directory = directory;
    struct feed_position before = w->place, next = before;
    struct writer out = writer_of(at, sizeof(at));
    bool last = false;
    if (!feed_next(view, &row, &next, (uint32_t)(turn % 7), &out, &last)) {
        begin_again(w);
        all->gone++;
        return;
    }
    all->pages++;
    take(world, w, view->index, writer_bytes(&out));
    RULE(world, next.after >= before.after && next.after <= view->index,
         "a watcher goes on from %" PRIu64 " after %" PRIu64, next.after, before.after);
    if (last && view->index >= w->newest)
        compare(world, node, w, view->index);
    if (turn % 11 != 0) { /* else it dies before it has written down where it is */
        w->place = next;
        w->seen = last ? 0 : view->index;
    } else if (before.after == 0 && before.begin == 0)
        begin_again(w);
    if (last && turn % 5 == 0) /* So first copies are also made of a directory that has users. */
        begin_again(w);
}
