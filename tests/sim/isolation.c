#include "tests/sim/isolation.h"

#include "tests/sim/resources.h"
#include "tests/sim/wishes.h"
#include "tests/sim/world.h"

#include <inttypes.h>

/* --- writes ----------------------------------------------------------------------------------- */

/* What an entry may change. */
struct reach {
    const struct ledger *ledger;
    const struct model *model;
    const struct users_command *command;
    uint64_t time_ms, index;
    bool global;
    uint32_t directory; /* of the command's items and key; `default` if it is global */
    uint32_t name;      /* of the directory that the command is about */
};

static uint32_t name_of(const struct users_command *command)
{
    if (command->kind == USERS_ADD_DIRECTORY)
        return ledger_name_of(command->add_directory.name);
    if (command->kind == USERS_SET_QUOTA)
        return ledger_name_of(command->set_quota.name);
    if (command->kind == USERS_REMOVE_DIRECTORY)
        return ledger_name_of(command->remove_directory.name);
    return ledger_need(command).global ? 0 : ledger_name_of(command->scope.directory);
}

/* Returns true for a row of a removed directory or of a deleted group, and for an expired part. */
static bool is_garbage(const struct reach *reach, const struct row *row)
{
    const struct ledger_directory *directory = &reach->ledger->directory[row_directory(row)];
    if (!ledger_holds(directory->span, reach->index))
        return true;
    if (row->table == TABLE_STAGES)
        return row->stage.time_ms + STATE_STAGE_MS <= reach->time_ms;
    /* The second field of these three tables is the id of a group. */
    return (row->table == TABLE_MEMBERS || row->table == TABLE_DEPARTURES ||
            row->table == TABLE_DEAD_GROUPS) &&
           model_group(model_directory(reach->model, ledger_name(directory->name)),
                       row->dead_group.id) == nullptr;
}

/* Returns true if the entry revokes a token of this directory. Unbound ones count for `default`. */
static bool revokes_in(const struct reach *reach, uint64_t number)
{
    for (uint32_t i = 0; i < reach->ledger->secrets; i++) {
        const struct ledger_secret *secret = &reach->ledger->secret[i];
        uint32_t name = secret->name != LEDGER_NONE ? secret->name : 0;
        if (secret->token == reach->command->revoke_token.id &&
            ledger_directory(reach->ledger, name, reach->index) == number)
            return true;
    }
    return false;
}

static bool may_change(const struct reach *reach, const struct row *row, enum map_step step)
{
    if (row->table == TABLE_DIRECTORIES)
        return ledger_name_of(row->directory.name) == reach->name ||
               (row->directory.number == 0 && reach->global && reach->command->keyed);
    /* A revocation may cut off the provider of the token's directory. */
    if (row->table == TABLE_PROFILES && reach->command->kind == USERS_REVOKE_TOKEN &&
        revokes_in(reach, row->profile.directory))
        return true;
    if (row->table == TABLE_PROFILES)
        return row->profile.directory < reach->ledger->directories &&
               reach->ledger->directory[row->profile.directory].name == reach->name;
    if (row->table == TABLE_AUDIT) /* No run fills an account. */
        return step != MAP_STEP_REMOVED &&
               (reach->global || (reach->command->kind == USERS_ERASE &&
                                  ledger_name_of(row->audit.directory) == reach->name));
    if (!table_is_per_directory(row->table))
        return reach->global;
    uint64_t number = row_directory(row);
    if (reach->command->kind == USERS_SWEEP)
        return step == MAP_STEP_REMOVED && number < reach->ledger->directories &&
               is_garbage(reach, row);
    if (row->table == TABLE_REVOKED)
        return reach->command->kind == USERS_REVOKE_TOKEN && revokes_in(reach, number);
    return number == reach->directory && (!reach->global || row->table == TABLE_KEYS);
}

/* Returns true if the entry gave this directory's directory.restored its final sequence. */
static bool was_lifted(const struct map *before, struct map_row changed, uint64_t event_base)
{
    struct map_row old = {.key = changed.key};
    return row_of(changed).directory.last_event == event_base + 1 &&
           map_get(before, old.key, &old.value) && row_of(old).directory.last_event < event_base;
}

/* Returns true if the entry gave this profile's warning `restored` its time. */
static bool was_dated(const struct map *before, struct map_row changed, uint64_t id_base)
{
    struct map_row old = {.key = changed.key};
    struct profile_row now = row_of(changed).profile;
    return id_base != 0 && now.restore_id == id_base && map_get(before, old.key, &old.value) &&
           row_of(old).profile.restored_since_ms != now.restored_since_ms;
}

/* Returns true if the entry only noted a success of a token that is bound to its directory. */
static bool has_worked(const struct map *before, struct map_row changed, uint32_t name)
{
    uint8_t value[4096];
    struct writer out = writer_of(value, sizeof(value));
    struct map_row old = {.key = changed.key};
    struct row now = row_of(changed);
    if (now.token.directory.len == 0 || ledger_name_of(now.token.directory) != name ||
        !map_get(before, old.key, &old.value))
        return false;
    now.token.worked_ms = row_of(old).token.worked_ms;
    row_value_put(&out, &now);
    return !out.bad && bytes_equal(writer_bytes(&out), old.value);
}

/* No run lasts until keys or tombstones expire, which any entry may do in any directory. */
void isolation_check_entry(struct world *world, const struct map *before,
                           const struct state_view *after, const struct users_command *command,
                           const struct users_answer *answer)
{
    const struct ledger *ledger = &world->rules.ledger;
    struct need need = ledger_need(command);
    struct reach reach = {ledger,       &world->rules.model, command, after->counters.time_ms,
                          after->index, need.global,         0,       name_of(command)};
    if (!need.global)
        reach.directory = ledger_directory(ledger, reach.name, after->index);
    enum denial denial =
        ledger_denial(ledger, command->scope, need, after->index, after->counters.time_ms);
    unsigned given = answer->kind == USERS_DENIED ? answer->denied.denial : DENIAL_NONE;
    bool remembered = answer->index != after->index;
    RULE(world, given == denial || (remembered && denial == DENIAL_NONE),
         "entry %" PRIu64 " has denial %u, and must have %u", after->index, given, denial);
    struct map_diff diff;
    struct map_row changed;
    map_diff_begin(&diff, before, &after->rows);
    for (enum map_step step; (step = map_diff_next(&diff, &changed)) != MAP_STEP_END;) {
        if (step == MAP_STEP_SAME || changed.key.at[0] == TABLE_ANSWERS)
            continue;
        struct row row = row_of(changed);
        if ((row.table == TABLE_EVENTS && row.event.type == EVENT_DIRECTORY_RESTORED) ||
            (row.table == TABLE_AUDIT &&
             bytes_equal(row.audit.action, bytes_of_text("cluster.restored"))))
            continue; /* The first request gives them their time. */
        if (row.table == TABLE_DIRECTORIES &&
            was_lifted(before, changed, after->counters.event_base))
            continue;
        if (row.table == TABLE_PROFILES && was_dated(before, changed, after->counters.id_base))
            continue;
        if (row.table == TABLE_RECENT && step == MAP_STEP_REMOVED &&
            row.recent.time_ms + STATE_RECENT_MS <= reach.time_ms)
            continue; /* These expire within a jump of the clock. */
        bool is_allowed = may_change(&reach, &row, step) ||
                          (row.table == TABLE_TOKENS && step == MAP_STEP_CHANGED &&
                           has_worked(before, changed, reach.name));
        RULE(world, denial == DENIAL_NONE && !remembered && is_allowed,
             "entry %" PRIu64 ", of kind %u, changes a row in %s that it must leave alone",
             after->index, command->kind, table_name(row.table));
    }
}

/* --- reads ------------------------------------------------------------------------------------ */

/* One version of one node. */
struct reading {
    struct world *world;
    const struct ledger *ledger;
    uint32_t node;
    const struct state_view *view;
};

static struct reading reading_of(struct world *world, uint32_t node)
{
    return (struct reading){world, &world->rules.ledger, node,
                            replica_view(world->machine[node].replica)};
}

static void expect(const struct reading *reading, bool holds, const char *what)
{
    RULE(reading->world, holds, "after entry %" PRIu64 ", node %u and the ledger differ in %s",
         reading->view->index, reading->node, what);
}

static bool matches(const struct ledger_version *version, const struct search *search)
{
    if (search->kind == SEARCH_EMAIL)
        return version->texts.email.len > 0 &&
               model_same_email(version->texts.email, search->sought);
    if (search->kind == SEARCH_NAME)
        return bytes_equal(version->texts.name, search->sought);
    return true;
}

/* Checks the next user that a search finds, and the directory's count. */
static void check_next(const struct reading *reading, uint32_t directory, struct search *search)
{
    const struct ledger_version *next = nullptr;
    uint64_t count = 0;
    for (uint32_t i = 0; i < reading->ledger->versions; i++) {
        const struct ledger_version *version = &reading->ledger->version[i];
        if (!ledger_shows(version, ITEM_USER, directory, reading->view->index))
            continue;
        count++;
        if (version->id > search->id && (next == nullptr || version->id < next->id) &&
            matches(version, search))
            next = version;
    }
    expect(reading, search_count(reading->view, search->directory) == count, "a count of users");
    uint8_t packed[USER_PACKED_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    bool last;
    bool found = search_next(reading->view, search, 1, &out, &last) == 1;
    struct reader in = reader_of(writer_bytes(&out));
    struct user user = found ? user_get(&in) : (struct user){.id = 0};
    expect(reading, next == nullptr ? !found : ledger_is_user(next, &user), "what a search finds");
}

static bool has_token(const struct reading *reading, uint64_t id, uint32_t secrets)
{
    for (uint32_t i = 0; i < secrets; i++) {
        const struct ledger_secret *secret = &reading->ledger->secret[i];
        if (secret->token == id && ledger_holds(secret->span, reading->view->index))
            return true;
    }
    return false;
}

static void check_tokens(const struct reading *reading)
{
    struct admin_walk walk = {.like = admin_empty(ADMIN_TOKEN)};
    uint32_t listed = 0, count = 0;
    for (struct admin_object object; admin_next(reading->view, &walk, &object); listed++)
        expect(reading, has_token(reading, object.token.id, reading->ledger->secrets),
               "a listed token");
    for (uint32_t i = 0; i < reading->ledger->secrets; i++) {
        const struct ledger_secret *secret = &reading->ledger->secret[i];
        count += ledger_holds(secret->span, reading->view->index) &&
                 !has_token(reading, secret->token, i);
    }
    expect(reading, listed == count, "the count of tokens");
}

/* Returns true if the product grants the request; the ledger must agree. */
static bool check_access(const struct reading *reading, struct scope scope, struct need need,
                         struct grant *ret_grant)
{
    const struct state_view *view = reading->view;
    uint64_t now_ms = machine_wall_ms(&reading->world->machine[reading->node]);
    enum denial denial = tokens_authorize(view, scope, need, now_ms, ret_grant);
    if (now_ms < view->counters.time_ms)
        now_ms = view->counters.time_ms;
    expect(reading, denial == ledger_denial(reading->ledger, scope, need, view->index, now_ms),
           "whether a read is denied");
    reading->world->counts.denied += denial != DENIAL_NONE;
    return denial == DENIAL_NONE;
}

void isolation_check_read(struct world *world, uint32_t node, uint64_t request)
{
    struct reading reading = reading_of(world, node);
    struct wish_read read;
    struct grant grant;
    wishes_read(world, request, &read);
    if (!check_access(&reading, read.scope, read.need, &grant))
        return;
    if (read.need.global) {
        check_tokens(&reading);
        return;
    }
    uint32_t name = ledger_name_of(read.scope.directory);
    read.search.directory = grant.directory.number;
    uint32_t directory = ledger_directory(reading.ledger, name, reading.view->index);
    check_next(&reading, directory, &read.search);
    if (read.scim)
        resources_check_read(world, reading.view, directory, read.ref);
}

bool isolation_concerns(struct world *world, uint32_t node, uint64_t request, struct bytes command)
{
    struct wish_read read;
    wishes_read(world, request, &read);
    return read.need.global || search_is_concerned(replica_view(world->machine[node].replica),
                                                   read.scope.directory, 0, command);
}

static bool changes(struct ledger_span span, uint64_t index, uint64_t floor)
{
    return (index < span.since && span.since <= floor) ||
           (index < span.until && span.until <= floor);
}

bool isolation_is_unchanged(struct world *world, uint64_t request, uint64_t index, uint64_t floor)
{
    const struct ledger *ledger = &world->rules.ledger;
    struct wish_read read;
    wishes_read(world, request, &read);
    uint32_t own = ledger_directory(ledger, ledger_name_of(read.scope.directory), index);
    bool changed = read.need.global;
    for (uint32_t i = 0; i < ledger->directories; i++)
        changed |= changes(ledger->directory[i].span, index, floor);
    for (uint32_t i = 0; i < ledger->secrets; i++)
        changed |= changes(ledger->secret[i].span, index, floor);
    for (uint32_t i = 0; i < ledger->versions; i++)
        changed |=
            ledger->version[i].directory == own && changes(ledger->version[i].span, index, floor);
    return !changed;
}

/* --- the whole state -------------------------------------------------------------------------- */

void isolation_check_state(struct world *world, uint32_t node)
{
    struct reading reading = reading_of(world, node);
    const char *differs = model_compare(&world->rules.model, reading.view);
    RULE(world, differs == nullptr, "node %u ends with other %s than the model", node, differs);
    for (uint32_t i = 0; i < reading.ledger->directories; i++) {
        if (ledger_holds(reading.ledger->directory[i].span, reading.view->index)) {
            resources_check_all(world, reading.view, i);
            continue;
        }
        for (unsigned table = 1; table_name(table) != nullptr; table++) {
            if (!table_is_per_directory(table))
                continue;
            struct row row = row_of_directory((enum table)table, i);
            struct map_range rows = view_range(reading.view, &row, 1);
            expect(&reading, rows.first == rows.end, "the rows that the sweeps have left");
        }
    }
}
