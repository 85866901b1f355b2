/* A search of the history finds what a reader of all events would select, and costs far less. */
#include "tests/unit/raft/directory/history/events_support.h"

#define EVENTS_MAX 16384u

static const char *const names[] = {"acme", "default", "zeta"};
static const char *const actors[] = {"", "okta", "okta-2", "rare", "nobody"};

TestSuite(events_skip, .fini = end, .timeout = 120);

/* An event without what it borrows, and the cursor after it. */
struct seen {
    uint64_t name, actor, sequence, type, time_ms;
    struct feed_cursor cursor;
};

static uint64_t position_in(const char *const *texts, uint64_t count, struct bytes text)
{
    uint64_t i = 0;
    while (i < count && !bytes_equal(T(texts[i]), text))
        i++;
    must(i < count);
    return i;
}

static struct seen seen_of(const struct event *event)
{
    return (struct seen){position_in(names, ARRAY_LEN(names), event->directory),
                         position_in(actors, ARRAY_LEN(actors), event->actor),
                         event->sequence,
                         event->type,
                         event->time_ms,
                         {event->after, event->step}};
}

static bool is_same(struct seen a, struct seen b)
{
    return a.name == b.name && a.sequence == b.sequence && a.type == b.type &&
           a.cursor.after == b.cursor.after && a.cursor.step.first == b.cursor.step.first;
}

/* Long runs of one directory and one actor alternate with single writes. */
static void write_history(struct chance *chance, unsigned writes)
{
    for (const char *actor = ""; writes > 0; writes--) {
        uint64_t id = 1 + chance_below(chance, 40), dice = chance_below(chance, 200);
        if (chance_below(chance, writes / 100 % 2 == 0 ? 2 : 60) == 0)
            s.directory = names[chance_below(chance, ARRAY_LEN(names))];
        if (chance_below(chance, 40) == 0)
            actor = actors[chance_below(chance, 3)];
        struct bytes members = users_between(MEMBERS_REPLACE, id, chance_below(chance, 45), false);
        struct users_command command =
            dice < 2    ? (struct users_command){.kind = USERS_DELETE, .delete = {id}}
            : dice < 24 ? group_command(dice < 5 ? SCIM_CREATE : SCIM_PATCH, 1 + id % 3, members)
                        : (struct users_command){.kind = USERS_CREATE};
        command.actor = T(chance_below(chance, 300) == 0 ? "rare" : actor);
        s.time_ms += chance_below(chance, 2) * 1000;
        (void)run(&s, command);
    }
}

static bool is_chosen(const struct event_choice *choice, struct seen seen)
{
    const struct event_filter *filter = &choice->filter;
    if (seen.type == EVENT_LOST)
        return true;
    return (choice->types == 0 || (choice->types >> seen.type & 1) != 0) &&
           (filter->actor[0] == '\0' || strcmp(filter->actor, actors[seen.actor]) == 0) &&
           seen.time_ms >= filter->from_ms &&
           (filter->until_ms == 0 || seen.time_ms < filter->until_ms);
}

static void set_actor(struct event_choice *choice, const char *actor)
{
    memcpy(choice->filter.actor, actor, strlen(actor) + 1);
}

static struct event_choice any_choice(struct chance *chance, uint64_t order, uint64_t time_ms)
{
    struct event_choice choice = {.order = order};
    while (chance_below(chance, 2) == 0)
        choice.types |= UINT64_C(1) << (1 + chance_below(chance, EVENT_DIRECTORY_LOADED));
    if (chance_below(chance, 2) == 0)
        set_actor(&choice, actors[chance_below(chance, ARRAY_LEN(actors))]);
    choice.filter.from_ms = chance_below(chance, 3) == 0 ? time_ms : 0;
    choice.filter.until_ms =
        chance_below(chance, 3) == 0 ? time_ms + chance_below(chance, 9000) : 0;
    return choice;
}

/* A reader without a selection rejects nothing, and so is the reference. Returns how many events
 * the searches have found. */
static uint64_t compare_searches(struct chance *chance, struct follower start)
{
    static struct seen all[EVENTS_MAX];
    struct follower whole = start;
    struct event event;
    uint64_t count = 0, chosen = 0;
    for (; next_event(&whole, &event); count++) {
        must(count < EVENTS_MAX);
        all[count] = seen_of(&event);
    }
    must(count > 0);
    for (unsigned round = 0; round < 40; round++) {
        struct follower f = start;
        f.reader.choice =
            any_choice(chance, start.reader.choice.order, all[chance_below(chance, count)].time_ms);
        f.reader.limit = chance_below(chance, 2) == 0 ? 0 : 7;
        for (uint64_t i = 0; i < count; i++) {
            if (!is_chosen(&f.reader.choice, all[i]))
                continue;
            must(next_event(&f, &event));
            must(is_same(seen_of(&event), all[i]));
            chosen++;
        }
        must(!next_event(&f, &event));
        must(f.reader.cursor.after == whole.reader.cursor.after &&
             f.reader.cursor.step.first == whole.reader.cursor.step.first);
    }
    return chosen;
}

Test(events_skip, a_search_finds_the_same_events_as_a_reader_of_all)
{
    struct chance chance = {1};
    uint64_t chosen = 0;
    begin(FORMAT_NEWEST, 0);
    (void)add_directory(&s, "zeta");
    write_history(&chance, 300);
    uint64_t early = s.view->index;
    write_history(&chance, 300);
    s.time_ms += 20 * DAY_MS;
    write_history(&chance, 600);
    (void)remove_directory(&s, "zeta");
    (void)add_directory(&s, "zeta");
    s.time_ms += 20 * DAY_MS; /* The first 600 writes expire. */
    write_history(&chance, 600);
    for (unsigned i = 0; i < 3 * (ARRAY_LEN(names) + 1); i++) {
        struct follower f = {.name = i / 3 < ARRAY_LEN(names) ? names[i / 3] : nullptr};
        f.reader.choice.order = i % 3 == 0 ? EVENTS_DESCENDING : EVENTS_ASCENDING;
        f.reader.cursor.after = i % 3 == 2 ? early : 0;
        chosen += compare_searches(&chance, f);
    }
    cr_assert(gt(u64, chosen, 50000));
}

Test(events_skip, a_search_costs_little_for_each_event_that_it_rejects)
{
    const uint64_t events = 10000;
    begin(FORMAT_NEWEST, 0);
    for (uint64_t i = 0; i < events; i++)
        (void)add_user(&s, "", "");
    for (unsigned i = 0; i < 12; i++) {
        struct follower f = {.name = i % 2 == 0 ? "acme" : nullptr};
        struct event_choice *choice = &f.reader.choice;
        choice->order = i / 2 % 2 == 0 ? EVENTS_ASCENDING : EVENTS_DESCENDING;
        choice->types = i / 4 == 0 ? 1u << EVENT_USER_DELETED : 0;
        choice->filter.from_ms = i / 4 == 1 ? s.time_ms + 1 : 0;
        set_actor(choice, i / 4 == 2 ? "okta" : "");
        uint64_t before = work_meter, each = f.name == nullptr ? 120 : choice->types == 0 ? 60 : 2;
        must(count_events(f) == 0);
        cr_assert(lt(u64, work_meter - before, each * events), "search %u", i);
    }
}
