#include "tests/unit/raft/redis/rig.h"

#include "raft/redis/state.h"

#include <stdio.h>
#include <stdlib.h>

/* The programs rot and crash use the rig without Criterion. Assertions are never compiled out. */
#undef must
#define must assert

const struct setting settings[] = {
    {"appendfsync always", FAKE_APPEND_ALWAYS, true, false, true},
    {"appendfsync always, no CONFIG, WAITAOF", FAKE_APPEND_ALWAYS, true, true, true},
    {"appendfsync everysec, WAITAOF", FAKE_APPEND_EVERYSEC, true, false, true},
    {"appendfsync everysec, WAITAOF, no CONFIG", FAKE_APPEND_EVERYSEC, true, true, true},
    {"appendfsync everysec, no WAITAOF", FAKE_APPEND_EVERYSEC, false, false, false},
    {"appendfsync everysec, no WAITAOF, no CONFIG", FAKE_APPEND_EVERYSEC, false, true, false},
    {"dumps", FAKE_APPEND_NO, false, false, true},
    {"dumps, WAITAOF that is of no use", FAKE_APPEND_NO, true, false, true},
    {"dumps, no CONFIG", FAKE_APPEND_NO, false, true, true},
};
const size_t settings_count = ARRAY_LEN(settings);

static void on_loaded(void *context, enum snapshots_found found, const char *text)
{
    struct snapshots_rig *rig = context;
    must(!rig->ended);
    rig->ended = true;
    rig->found = found;
    snprintf(rig->text, sizeof(rig->text), "%s", text);
}

static void on_saved(void *context, const struct snapshots_saved *saved)
{
    struct snapshots_rig *rig = context;
    must(!rig->ended);
    rig->ended = true;
    rig->durable = saved->durable;
    rig->full = saved->full;
    rig->saved_index = saved->index;
    rig->users_written = saved->rows[TABLE_USERS];
    rig->events_written = saved->rows[TABLE_EVENTS];
    snprintf(rig->text, sizeof(rig->text), "%s", saved->text);
}

static void on_lost(void *context, const char *text)
{
    struct snapshots_rig *rig = context;
    rig->lost++;
    snprintf(rig->lost_text, sizeof(rig->lost_text), "%s", text);
}

static const struct snapshots_hooks hooks = {
    .loaded = on_loaded,
    .saved = on_saved,
    .lost = on_lost,
};

struct snapshots *snapshots_rig_of(struct snapshots_rig *rig, const char *cluster, uint64_t node)
{
    struct snapshots *snapshots =
        snapshots_new(&rig->store.store, fsm_of(rig->users)->ops, cluster, node, &hooks, rig);
    must(snapshots != nullptr);
    return snapshots;
}

static struct snapshots *new_snapshots(struct snapshots_rig *rig)
{
    return snapshots_rig_of(rig, "test", 1);
}

struct snapshots_rig *snapshots_rig_new(const struct setting *setting)
{
    struct snapshots_rig *rig = calloc(1, sizeof(*rig));
    fake_store_init(&rig->store);
    rig->store.append = setting->append;
    rig->store.knows_waitaof = setting->knows_waitaof;
    rig->store.config_forbidden = setting->config_forbidden;
    rig->users = state_new(SNAPSHOTS_RIG_ANSWERS);
    state_skip(rig->users, ++rig->index, FORMAT_ROWS);
    rig->snapshots = new_snapshots(rig);
    return rig;
}

struct snapshots_rig *snapshots_rig_with_history(void)
{
    struct snapshots_rig *rig = snapshots_rig_new(&settings[0]);
    state_skip(rig->users, ++rig->index, FORMAT_NEWEST);
    return rig;
}

void snapshots_rig_free(struct snapshots_rig *rig)
{
    rig->ended = false;
    fake_store_done(&rig->store);
    snapshots_free(rig->snapshots);
    state_free(rig->users);
    free(rig);
}

void snapshots_rig_create(struct snapshots_rig *rig, uint64_t count)
{
    static const char *const odd[] = {"", "\"quoted\" \\ and \n", "Zo\xc3\xab \xf0\x9f\x99\x82",
                                      "\x01\x1f\x7f", "Alice"};
    char text[USER_NAME_BYTES_MAX];
    for (uint64_t i = 0; i < count; i++) {
        uint64_t number = ++rig->index;
        struct bytes name = bytes_of_text(odd[number % ARRAY_LEN(odd)]);
        if (number % 7 == 0) {
            memset(text, 'a' + (int)(number % 26), sizeof(text));
            name = bytes_of(text, number % 3 == 0 ? sizeof(text) : number % 200);
        }
        struct users_request request = create_request(number, name);
        must(state_apply(rig->users, rig->index, &request).kind == USERS_CREATED);
    }
}

static void begin_save(struct snapshots_rig *rig, struct fsm_version take_version)
{
    struct members members = {.cluster = {.high = 1},
                              .format = FORMAT_LIVE,
                              .count = 1,
                              .member = {{.id = {1}, .roles = MEMBER_VOTER}}};
    rig->ended = false;
    snapshots_save(rig->snapshots, take_version, (raft_term){3}, &members);
    if (rig->saves_format_7)
        rig->snapshots->save.meta.format = SNAPSHOTS_FORMAT_BLOCKS;
}

void snapshots_rig_begin_save(struct snapshots_rig *rig)
{
    begin_save(rig, version_of(rig->users));
}

bool snapshots_rig_save_version(struct snapshots_rig *rig, struct fsm_version take_version)
{
    begin_save(rig, take_version);
    fake_store_drain(&rig->store);
    must(rig->ended);
    return rig->durable;
}

bool snapshots_rig_save(struct snapshots_rig *rig)
{
    return snapshots_rig_save_version(rig, version_of(rig->users));
}

void snapshots_rig_poll(struct snapshots_rig *rig)
{
    snapshots_poll(rig->snapshots);
    fake_store_drain(&rig->store);
}

struct state *snapshots_rig_load(struct snapshots_rig *rig)
{
    struct state *users = state_new(SNAPSHOTS_RIG_ANSWERS);
    struct snapshots *reader = new_snapshots(rig);
    rig->ended = false;
    fake_store_connect(&rig->store);
    snapshots_load(reader, fsm_of(users));
    for (int i = 0; i < 100000 && fake_store_step(&rig->store); i++)
        ;
    must(rig->ended); /* it comes to an end, whatever the store says */
    snapshots_free(reader);
    if (rig->found != SNAPSHOTS_LOADED) {
        state_free(users);
        return nullptr;
    }
    state_check(users);
    return users;
}

bool snapshots_rig_holds(struct snapshots_rig *rig, struct fsm_summary meta)
{
    struct state *users = snapshots_rig_load(rig);
    if (users == nullptr)
        return false;
    bool same = summaries_equal(summary_of(users), meta);
    state_free(users);
    return same;
}

bool snapshots_rig_load_emptied(struct snapshots_rig *rig, int steps)
{
    struct state *users = state_new(SNAPSHOTS_RIG_ANSWERS);
    struct snapshots *reader = new_snapshots(rig);
    rig->ended = false;
    snapshots_load(reader, fsm_of(users));
    while (steps-- > 0 && fake_store_step(&rig->store))
        ;
    bool reached = !rig->ended;
    fake_store_empty(&rig->store);
    fake_store_drain(&rig->store);
    must(rig->ended);
    snapshots_free(reader);
    state_free(users);
    return reached;
}

struct other {
    enum snapshots_found found;
    bool ended;
};

static void on_other_loaded(void *context, enum snapshots_found found, const char *text)
{
    (void)text;
    *(struct other *)context = (struct other){.found = found, .ended = true};
}

enum snapshots_found snapshots_rig_next_process(struct snapshots_rig *rig)
{
    static const struct snapshots_hooks other_hooks = {.loaded = on_other_loaded};
    struct other other = {.ended = false};
    struct fake_store *store = calloc(1, sizeof(*store));
    fake_store_init(store);
    fake_db_copy(&store->db, &rig->store.db);
    struct state *users = state_new(SNAPSHOTS_RIG_ANSWERS);
    struct snapshots *reader =
        snapshots_new(&store->store, fsm_of(rig->users)->ops, "test", 1, &other_hooks, &other);
    snapshots_load(reader, fsm_of(users));
    fake_store_drain(store);
    must(other.ended);
    fake_store_done(store);
    snapshots_free(reader);
    state_free(users);
    free(store);
    return other.found;
}

void snapshots_rig_restart(struct snapshots_rig *rig)
{
    rig->ended = false;
    rig->store.later_call = nullptr;
    fake_store_lose(&rig->store);
    snapshots_free(rig->snapshots);
    rig->store.later_call = nullptr;
    fake_store_connect(&rig->store);
    rig->snapshots = new_snapshots(rig);
}

void snapshots_rig_resume(struct snapshots_rig *rig)
{
    snapshots_rig_restart(rig);
    state_free(rig->users);
    rig->users = state_new(SNAPSHOTS_RIG_ANSWERS);
    rig->ended = false;
    snapshots_load(rig->snapshots, fsm_of(rig->users));
    fake_store_drain(&rig->store);
    must(rig->ended && rig->found == SNAPSHOTS_LOADED);
    rig->index = summary_of(rig->users).index;
}
