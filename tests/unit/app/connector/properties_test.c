/* Seeded histories of a small company whose names collide often. PLAN_SEEDS sets their number. */
#include "tests/unit/app/connector/world.h"

enum { USERS = 8, GROUPS = 6, ALL = USERS + GROUPS, NAMES = 10, ROUNDS = 6, IDS = 64 };

#define holds(condition)                               \
    do {                                               \
        if (!(condition))                              \
            cr_fatal("seed %u: %s", seed, #condition); \
    } while (0)

static unsigned seed;
static struct chance chance, order;
static struct {
    bool present, disabled, member[ALL];
    unsigned name, variant;
} truth[ALL];
/* For each user's id: bit 0 if it is active, and a bit for the id of each group that it is in. */
static uint64_t seen[IDS];
static bool is_faulty;

static bool one_in(unsigned n)
{
    return chance_below(&chance, n) == 0;
}

static void add_rights(uint64_t *rights)
{
    struct records now = {0};
    world_read(&now);
    holds(w.last_id < IDS);
    uint64_t above[2 * IDS] = {0};
    for (uint32_t pass = 0; pass < now.groups; pass++)
        for (const struct record_edge *e = now.edge; e && e < now.edge + now.edges; e++)
            above[e->member] |= above[e->group] | UINT64_C(1) << now.at[e->group].id;
    for (uint32_t i = 0; i < now.users; i++)
        rights[now.at[i].id] |= now.at[i].disabled ? 0 : above[i] | 1;
    records_done(&now);
}

/* Each state before a step is one at which the run could have been cut off. */
static enum plan_outcome watch(const struct plan_step *step)
{
    add_rights(seen);
    if (!is_faulty)
        return PLAN_WRITTEN;
    return one_in(40)                              ? PLAN_STOP
           : step->verb != STEP_CLAIM && one_in(4) ? PLAN_REFUSED
                                                   : PLAN_WRITTEN;
}

static int answer([[maybe_unused]] const struct absence *absence)
{
    return is_faulty && one_in(10) ? (one_in(2) ? -1 : PRESENCE_DOUBTFUL) : PRESENCE_GONE;
}

static void import_accounts(void)
{
    char json[256];
    for (unsigned i = 0; i < 4; i++) {
        snprintf(json, sizeof json, "{'userName':'%s%u','emails':[{'value':'n%u@x.example'}]}",
                 one_in(2) ? "n" : "old", i, (unsigned)chance_below(&chance, NAMES));
        holds(world_apply(VENDOR, SCIM_CREATE, USER(0), quoted(json)));
    }
    for (unsigned i = 0; i < 3; i++) {
        snprintf(json, sizeof json, "{'displayName':'n%u','members':['%u','g%u']}", i,
                 1 + (unsigned)chance_below(&chance, 4), 1 + (unsigned)chance_below(&chance, 2));
        holds(world_apply(VENDOR, SCIM_CREATE, GROUP(0), quoted(json)));
    }
}

static void change_truth(bool names_repeat)
{
    for (unsigned i = 0; i < ALL; i++) {
        truth[i].present = !one_in(6);
        truth[i].disabled = i < USERS && one_in(4);
        truth[i].variant = one_in(3) ? chance_below(&chance, 128) : truth[i].variant;
        for (unsigned k = 0; k < ALL; k++)
            truth[i].member[k] = i >= USERS && one_in(3) ? one_in(4) : truth[i].member[k];
        unsigned name = one_in(3) ? chance_below(&chance, NAMES) : truth[i].name;
        for (unsigned k = 0; i < USERS && k < USERS && !names_repeat; k++)
            truth[k].name = truth[k].name == name ? truth[i].name : truth[k].name;
        truth[i].name = name;
    }
}

static void list_truth(void)
{
    uint32_t number[ALL];
    records_done(&w.source);
    for (unsigned n = 0, start = chance_below(&chance, ALL); n < ALL; n++) {
        unsigned i = (start + n) % ALL;
        char key[16], name[16], email[32];
        snprintf(key, sizeof key, "k%u", i % USERS);
        snprintf(name, sizeof name, "%c%u", truth[i].variant & 1 ? 'N' : 'n', truth[i].name);
        snprintf(email, sizeof email, "%s@x.example", name);
        struct record_input input = {i >= USERS, T(key), {T(name)}, .disabled = truth[i].disabled};
        for (unsigned f = 1; f < RECORD_FIELDS && i < USERS; f++)
            input.field[f] = T(truth[i].variant >> f & 1 ? " "
                               : f == RECORD_EMAIL       ? email
                                                         : "é\"\\\n");
        number[i] = truth[i].present ? records_add(&w.source, &input) : RECORD_NONE;
    }
    for (unsigned i = 0; i < ALL * ALL; i++)
        if (truth[i / ALL].member[i % ALL])
            records_join(&w.source, number[i / ALL], number[i % ALL]);
}

static uint32_t twin(const struct records *in, const struct record_item *record)
{
    return records_find(in, record->kind, T(record->key));
}

/* Returns true if an unclaimed record, or another active user, may keep this one from its name. */
static bool is_name_taken(const struct record_item *wanted)
{
    for (uint32_t i = 0; i < w.directory.count; i++) {
        const struct record_item *other = &w.directory.at[i];
        if (other->kind == wanted->kind && strcmp(other->key, wanted->key) != 0 &&
            strcasecmp(other->field[RECORD_NAME], wanted->field[RECORD_NAME]) == 0 &&
            (!other->key[0] || (other->kind == RECORD_USER && other->disabled <= wanted->disabled)))
            return true;
    }
    return false;
}

/* Returns true if an unclaimed user has this record's address, which another entry has too. */
static bool is_address_contested(const struct record_item *wanted)
{
    const char *email = wanted->field[RECORD_EMAIL];
    unsigned entries = 0, accounts = 0;
    for (uint32_t i = 0; i < w.source.count; i++)
        entries += strcasecmp(w.source.at[i].field[RECORD_EMAIL], email) == 0;
    for (uint32_t i = 0; i < w.directory.users; i++)
        accounts += !w.directory.at[i].key[0] &&
                    strcasecmp(w.directory.at[i].field[RECORD_EMAIL], email) == 0;
    return entries > 1 && accounts > 0;
}

/* Returns true if an entry of this name waits because its address is contested. */
static bool is_name_contested(const struct record_item *wanted)
{
    for (uint32_t i = 0; i < w.source.count; i++) {
        const struct record_item *other = &w.source.at[i];
        if (other->kind == wanted->kind && twin(&w.directory, other) == RECORD_NONE &&
            is_address_contested(other) &&
            strcasecmp(other->field[RECORD_NAME], wanted->field[RECORD_NAME]) == 0)
            return true;
    }
    return false;
}

static void check_equal(void)
{
    for (uint32_t i = 0; i < w.directory.count; i++) {
        const struct record_item *stored = &w.directory.at[i];
        uint32_t wanted = twin(&w.source, stored);
        if (!stored->key[0])
            holds(!stored->disabled);
        else if (wanted == RECORD_NONE || w.source.at[wanted].disabled)
            holds(stored->disabled);
    }
    for (uint32_t i = 0; i < w.source.count; i++) {
        const struct record_item *wanted = &w.source.at[i];
        uint32_t stored = twin(&w.directory, wanted);
        if (is_name_taken(wanted) || is_name_contested(wanted) ||
            (wanted->disabled && stored == RECORD_NONE))
            continue;
        holds(stored != RECORD_NONE && w.directory.at[stored].disabled == wanted->disabled);
        for (unsigned f = 0; f < RECORD_FIELDS; f++)
            holds(strcmp(w.directory.at[stored].field[f], wanted->field[f]) == 0);
        for (uint32_t k = 0; k < w.source.count; k++) {
            uint32_t member = twin(&w.directory, &w.source.at[k]);
            bool due = records_find_edge(&w.source, i, k) != RECORD_NONE && member != RECORD_NONE;
            bool has = records_find_edge(&w.directory, stored, member) != RECORD_NONE;
            holds(has == due || (due && w.leavers_lose_groups && w.source.at[k].disabled));
        }
    }
}

static void play_round(bool with_faults)
{
    uint64_t allowed[IDS] = {0};
    memset(seen, 0, sizeof seen);
    add_rights(allowed);
    change_truth(seed % 4 >= 2);
    list_truth();
    is_faulty = with_faults;
    w.approves = false;
    world_run();
    is_faulty = false;
    w.approves = true;
    if (with_faults)
        world_run();
    if (w.doubt.held)
        world_run();
    holds(!w.doubt.held && w.count.deferred == 0);
    check_equal();
    add_rights(allowed);
    for (unsigned id = 0; id < IDS; id++)
        holds((seen[id] & ~allowed[id]) == 0);
    list_truth();
    holds(world_run() == 0 && w.count.asked == 0);
    holds(w.count.rejected == 0 || seed % 3 == 0); /* Only an imported group blocks a name. */
}

static unsigned count_seeds(void)
{
    const char *wanted = getenv("PLAN_SEEDS");
    return wanted ? strtoul(wanted, nullptr, 10) : 60;
}

static void begin_history(bool with_accounts)
{
    chance.state = seed;
    order.state = ~seed;
    world_begin(seed % 2);
    memset(truth, 0, sizeof truth);
    for (unsigned i = 0; i < ALL; i++)
        truth[i].name = i % USERS;
    if (with_accounts)
        import_accounts();
}

static void play(bool with_faults)
{
    for (seed = 1; seed <= count_seeds(); seed++) {
        begin_history(seed % 3 == 0);
        w.before = watch;
        w.answer = answer;
        for (unsigned round = 0; round < ROUNDS; round++)
            play_round(with_faults);
        world_end();
    }
}

Test(plan_properties, a_plan_gives_the_sources_state_once_and_no_other_right_on_the_way)
{
    play(false);
}

Test(plan_properties, the_same_holds_after_refusals_holds_errors_and_cuts, .description = "slow")
{
    play(true);
}

/* --- whole runs with a reader that fails, hides and omits ---------------------------------------
 */

enum reading { READ, UNREADABLE, OMITTED, FAILING, HIDDEN, OUT_OF_SCOPE, AWAY, READINGS };

static enum reading reading[ALL];
static bool read_as_disabled[USERS];

static unsigned number_of(enum record_class kind, const char *key)
{
    return strtoul(key + 1, nullptr, 10) + (kind == RECORD_GROUP ? USERS : 0);
}

static bool tell_disabled([[maybe_unused]] void *context, const char *key)
{
    unsigned i = number_of(RECORD_USER, key);
    return read_as_disabled[i];
}

static int answer_as_read(const struct absence *absence)
{
    unsigned i = number_of(absence->kind, absence->key);
    if (reading[i] == FAILING || reading[i] == AWAY)
        return reading[i] == AWAY ? -ECONNABORTED : -EIO;
    if (reading[i] == HIDDEN)
        return PRESENCE_DOUBTFUL;
    if (absence->group_key || !truth[i].present)
        return PRESENCE_GONE;
    return truth[i].disabled       ? PRESENCE_DISABLED
           : reading[i] == OMITTED ? PRESENCE_THERE
                                   : PRESENCE_GONE;
}

/* Chooses a reading below `end` for each entry, and runs with the entries in a random order. */
static void run_with_readings(enum reading end)
{
    uint32_t place[ALL] = {0}, number[ALL];
    for (unsigned i = 0; i < ALL; i++) {
        reading[i] = one_in(3) ? chance_below(&chance, end) : READ;
        if (i < USERS)
            read_as_disabled[i] = truth[i].present && truth[i].disabled &&
                                  reading[i] != UNREADABLE && reading[i] != HIDDEN;
    }
    list_truth();
    struct records all = w.source;
    w.source = (struct records){0};
    for (uint32_t i = 0; i < all.count; i++) {
        uint32_t other = chance_below(&order, i + 1);
        place[i] = place[other];
        place[other] = i;
    }
    for (uint32_t i = 0; i < all.count; i++) {
        const struct record_item *record = &all.at[place[i]];
        enum reading how = reading[number_of(record->kind, record->key)];
        struct record_input input = {record->kind, T(record->key),
                                     .disabled = record->disabled && how == READ};
        for (unsigned f = 0; f < RECORD_FIELDS; f++)
            input.field[f] = T(record->field[f]);
        number[place[i]] = how <= UNREADABLE ? records_add(&w.source, &input) : RECORD_NONE;
        if (how == UNREADABLE)
            records_doubt(&w.source, number[place[i]], "It is unreadable.");
    }
    for (uint32_t i = 0; i < all.edges; i++) {
        uint32_t group = number[all.edge[i].group];
        if (group != RECORD_NONE && (!w.source.at[group].doubt || one_in(2)))
            records_join(&w.source, group, number[all.edge[i].member]);
    }
    records_done(&all);
    w.incomplete = end > UNREADABLE && one_in(6);
    w.answer = answer_as_read;
    w.is_disabled = tell_disabled;
    world_run();
}

static void run_at_random(enum reading end)
{
    change_truth(seed % 4 >= 2);
    w.scope = one_in(4) ? "other" : "usual";
    w.approves = one_in(2);
    run_with_readings(end);
}

/* Returns a hash of the directory. Of the ids it covers those up to `last_id`. */
static uint64_t hash_directory(uint64_t last_id)
{
    uint64_t hash[2 * IDS], sum = 0;
    for (uint32_t i = 0; i < w.directory.count; i++) {
        const struct record_item *record = &w.directory.at[i];
        struct siphash_key key = {record->id <= last_id ? record->id : 0,
                                  2 * record->kind + record->disabled};
        for (unsigned f = 0; f < RECORD_FIELDS; f++)
            key.low =
                siphash(key, T(strncmp(record->field[f], "user-", 5) ? record->field[f] : ""));
        sum += hash[i] = siphash(key, T(record->key));
    }
    for (uint32_t i = 0; i < w.directory.edges; i++)
        sum += siphash(
            (struct siphash_key){hash[w.directory.edge[i].group], hash[w.directory.edge[i].member]},
            T(""));
    return sum;
}

/* Returns true if one entry has the user's name or address, and it is a disabled newcomer. */
static bool is_older_account_of_disabled(const struct record_item *user)
{
    unsigned entries = 0, disabled = 0;
    for (const struct record_item *e = w.source.at; e && e < w.source.at + w.source.count; e++) {
        bool has_name = strcasecmp(e->field[RECORD_NAME], user->field[RECORD_NAME]) == 0;
        entries += has_name || strcasecmp(e->field[RECORD_EMAIL], user->field[RECORD_EMAIL]) == 0;
        disabled += has_name && e->disabled && twin(&w.directory, e) == RECORD_NONE;
    }
    return !user->key[0] && entries == 1 && disabled == 1;
}

Test(run_properties, whoever_was_read_as_disabled_ends_inactive)
{
    for (seed = 1; seed <= count_seeds(); seed++) {
        begin_history(seed % 3 == 0);
        for (unsigned round = 0; round < ROUNDS; round++) {
            uint64_t before[IDS] = {0};
            add_rights(before);
            run_at_random(READINGS);
            for (uint32_t i = 0; i < w.directory.users; i++) {
                const struct record_item *user = &w.directory.at[i];
                holds(user->disabled || !is_older_account_of_disabled(user));
                if (user->disabled || !user->key[0])
                    continue;
                unsigned k = number_of(RECORD_USER, user->key);
                holds(!read_as_disabled[k]);
                holds(before[user->id] || (!w.incomplete && reading[k] == READ));
            }
        }
        world_end();
    }
}

/* New records get their ids in the source's order, and a source that goes away is asked by id. */
Test(run_properties, the_order_of_the_source_changes_nothing)
{
    for (seed = 1; seed <= count_seeds(); seed++) {
        uint64_t first[ROUNDS];
        for (unsigned pass = 0; pass < 2; pass++) {
            begin_history(true);
            order.state += pass;
            for (unsigned round = 0; round < ROUNDS; round++) {
                run_at_random(AWAY);
                holds(pass == 0 || first[round] == hash_directory(3));
                first[round] = hash_directory(3);
            }
            world_end();
        }
    }
}

Test(run_properties, a_wrong_scope_and_then_the_right_one_leave_all_ids_and_rights)
{
    for (seed = 1; seed <= count_seeds(); seed++) {
        begin_history(false);
        for (unsigned round = 0; round < ROUNDS / 2; round++) {
            change_truth(false);
            w.scope = "right";
            w.approves = true;
            run_with_readings(UNREADABLE);
            run_with_readings(UNREADABLE);
            uint64_t before = hash_directory(IDS);
            w.approves = false;
            w.scope = "wrong";
            run_with_readings(READINGS);
            w.scope = "right";
            run_with_readings(UNREADABLE);
            holds(hash_directory(IDS) == before && !w.doubt.held);
        }
        world_end();
    }
}
