#include "tests/sim/service/attention.h"

#include "raft/directory/admin/sources.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/protocol/event.h"
#include "raft/directory/store/person.h"
#include "tests/sim/service/people.h"

#include <inttypes.h>
#include <stdlib.h>

#define HOUR_MS       INT64_C(3600000)
#define LOSS_WAITS_MS 20000u

struct attention_model {
    bool is_known, is_restored;
    uint64_t number, lost; /* The second is a set of roles. */
    uint64_t from_ms[WARNING_KINDS], until_ms[WARNING_KINDS];
    uint64_t last_event, begun_ms[WARNING_KINDS], told_state;
    bool is_told[WARNING_KINDS];
    bool is_told_large, was_told_large; /* of the present loss of roles, and of the last event */
    /* Since its last end, a kind has stood by all clocks, or by some. */
    bool has_stood[WARNING_KINDS], may_have_stood[WARNING_KINDS];
    struct facts written; /* since the restore */
};

struct attention {
    struct attention_model at[SERVICE_NAMES];
};

struct attention *attention_new(void)
{
    struct attention *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    return all;
}

void attention_free(struct attention *all)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        free(all->at[name].written.at);
    free(all);
}

static bool dismisses(const struct users_command *command, const struct users_answer *answer,
                      unsigned kind)
{
    return command != nullptr && command->kind == USERS_ADMIN && answer->kind == USERS_DONE &&
           command->admin.wanted.type == ADMIN_DIRECTORY &&
           command->admin.wanted.directory.warning == kind + 1;
}

static void follow_restore(struct attention_model *model, const struct users_command *command,
                           const struct users_answer *answer)
{
    struct fact user = {.ref = 0};
    if (command->kind == USERS_ADMIN && command->admin.verb == ADMIN_LOAD && !model->is_known)
        model->is_restored = command->admin.wanted.directory.backup_ms != 0;
    model->is_restored &= !dismisses(command, answer, WARNING_RESTORED);
    if (answer->kind == USERS_CREATED)
        user.ref = ref_of(ITEM_USER, answer->created.id);
    else if (answer->kind == USERS_REPLACED)
        user.ref = ref_of(ITEM_USER, command->replace.id);
    else if (answer->kind == USERS_PATCHED)
        user.ref = ref_of(ITEM_USER, command->patch.id);
    else if (answer->kind == USERS_SCIM_DONE &&
             (command->kind == USERS_SCIM || command->kind == USERS_FINISH ||
              command->kind == USERS_KEEP))
        user.ref = answer->scim_done.ref;
    if (model->is_restored)
        facts_put(&model->written, user);
}

/* Rule 2. */
static void check_unconfirmed(const struct state_view *view, const struct attention_model *model)
{
    struct search search = {.directory = model->number, .activity = ACTIVITY_UNCONFIRMED};
    struct row row = row_of_directory(TABLE_USERS, model->number);
    struct map_cursor cursor;
    uint64_t wanted = 0, listed = 0;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);) {
        struct fact user = {.ref = ref_of(ITEM_USER, row.user.id)};
        bool is_written = facts_find(&model->written, user) != nullptr;
        RULE(world_now, search_is_confirmed(view, model->number, row.user.id) == is_written,
             "user %" PRIu64 " has the wrong `confirmed`", row.user.id);
        wanted += (row.user.flags & PERSON_INACTIVE) == 0 && !is_written;
    }
    for (bool is_last = false; !is_last;)
        listed += search_next(view, &search, 0, nullptr, &is_last);
    RULE(world_now, listed == wanted, "%" PRIu64 " users are unconfirmed instead of %" PRIu64,
         listed, wanted);
}

/* Rule 3. */
static void check_roles(struct attention_model *model, const struct users_command *command,
                        uint64_t held, uint64_t lost)
{
    bool may_lose = !model->is_known || (command != nullptr && command->kind != USERS_ADMIN);
    RULE(world_now, (lost & held) == 0 && (may_lose || (lost & ~model->lost) == 0),
         "a role is wrongly called lost");
    model->lost = lost;
}

static void check_source(const struct state_view *view, const struct attention_model *model,
                         const struct admin_directory *shown)
{
    struct source_row source = sources_get(view, model->number);
    bool is_connected =
        source.type == SOURCE_LDAP || source.type == SOURCE_FILE || source.workspace.len > 0;
    bool is_owed = source.type == SOURCE_FILE &&
                   (source.requested != 0 || source.life <= view->counters.id_base);
    bool is_awaited = source.type != SOURCE_NONE && shown->rehearses == 0 &&
                      shown->active_users > shown->unclaimed_users;
    bool has_skipped = source.refused > 0, fails = source.error.len > 0 && !has_skipped;
    bool is_blocked =
        source.type == SOURCE_FILE && directory_connection(view, model->number).block != 0;
    /* A file's run is lost some time after its renewal. If a clock has jumped back, that can be
     * earlier than the end of the previous run. */
    bool is_reading = source.type == SOURCE_FILE && source.running != 0;
    bool is_behind = is_reading && source.renewed_ms < source.run_ms;
    uint64_t heard_ms = is_behind ? source.renewed_ms : source.run_ms;
    if (is_owed)
        RULE(world_now,
             WARNING_STANDS(*shown, WARNING_SOURCE,
                            larger(world_now->service->latest_ms, view->counters.time_ms)),
             "an owed file has no warning");
    else
        RULE(world_now,
             (model->until_ms[WARNING_SOURCE] != 0) == (is_connected || is_awaited) &&
                 (model->from_ms[WARNING_SOURCE] > heard_ms) ==
                     (is_connected && !fails && !is_blocked && source.held.len == 0),
             "`source` is wrong");
    RULE(world_now, fails || (model->until_ms[WARNING_SKIPPED] != 0) == has_skipped,
         "`skipped` is wrong");
}

static void check_token(const struct state_view *view, const struct attention_model *model,
                        const struct admin_directory *shown)
{
    struct token_row last = {.used_ms = 1};
    struct row row = {.table = TABLE_TOKENS};
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 0)); view_next(&cursor, &row);)
        if (bytes_equal(row.token.directory, shown->name) && row.token.role == TOKEN_WRITE &&
            row.token.used_ms >= last.used_ms)
            last = row.token;
    uint64_t type = sources_get(view, model->number).type;
    bool is_of_page = type == SOURCE_FILE && last.expires_ms <= last.created_ms + 24 * 3600 * 1000;
    if (type == SOURCE_GOOGLE || is_of_page)
        last.expires_ms = 0;
    RULE(world_now, warning_of(shown, WARNING_TOKEN, 0).values.expires_ms == last.expires_ms,
         "`token` is wrong");
}

/* Rule 7. The model still has the times from before the entry. */
static void follow_standing(struct attention_model *model, bool has_sign_ins)
{
    uint64_t clock_ms = world_now->service->clock_ms, latest_ms = world_now->service->latest_ms;
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
        uint64_t from_ms = model->from_ms[kind], until_ms = model->until_ms[kind];
        model->may_have_stood[kind] |= until_ms != 0 && from_ms <= latest_ms;
        if (until_ms != 0 && clock_ms < from_ms) /* This leader's clock is behind. */
            model->has_stood[kind] = false;
        else
            model->has_stood[kind] |= latest_ms < until_ms;
    }
    /* One sign-in of an entry may end what another has begun. */
    model->may_have_stood[WARNING_KEYS] |= has_sign_ins;
    model->may_have_stood[WARNING_SIGN_INS] |= has_sign_ins;
}

static void take_end(struct attention_model *model, unsigned kind)
{
    RULE(world_now, model->is_told[kind] || model->may_have_stood[kind],
         "`%s` ends without a beginning", warning_traits(kind)->name);
    world_now->counts.identities[COUNT_LONE_ENDS] += !model->is_told[kind];
    model->is_told[kind] = model->has_stood[kind] = model->may_have_stood[kind] = false;
}

static void take_beginning(const struct state_view *view, struct attention_model *model,
                           struct warning told, uint64_t now_ms)
{
    bool is_loss = told.kind == WARNING_ROLES_LOST;
    bool is_large = is_loss && directory_profile(view, model->number).lost_peak != 0;
    bool has_grown = is_large && !model->is_told_large;
    uint64_t *begun_ms = &model->begun_ms[told.kind];
    if (model->is_told[told.kind]) {
        RULE(world_now,
             has_grown || (told.kind == WARNING_SOURCE && told.values.cause != model->told_state),
             "an event of a warning is repeated");
    } else {
        RULE(world_now,
             has_grown || *begun_ms == 0 || llabs((int64_t)(now_ms - *begun_ms)) >= HOUR_MS,
             "a warning begins twice in an hour");
        *begun_ms = now_ms;
    }
    RULE(world_now, !is_loss || now_ms < told.since_ms || now_ms >= told.since_ms + LOSS_WAITS_MS,
         "`roles_lost` is announced at once");
    model->is_told[told.kind] = true;
    if (is_loss)
        model->was_told_large = model->is_told_large = is_large;
    model->told_state = told.kind == WARNING_SOURCE ? told.values.cause : model->told_state;
}

static void check_announced(const struct attention_model *model, const struct profile_row *profile,
                            uint64_t now_ms)
{
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
        struct warning_times times = WARNING_TIMES(*profile, kind);
        bool is_loss = kind == WARNING_ROLES_LOST;
        bool is_right = model->is_told[kind] || now_ms < model->begun_ms[kind] + HOUR_MS;
        if (!warning_stands(times, now_ms))
            is_right =
                !model->is_told[kind] && (now_ms < times.until_ms || !model->has_stood[kind]);
        else if (is_loss && now_ms < times.since_ms + LOSS_WAITS_MS)
            continue;
        else if (is_loss && profile->lost_peak != 0)
            is_right &= model->was_told_large;
        RULE(world_now, is_right, "`%s` is not announced rightly", warning_traits(kind)->name);
    }
}

/* Rules 6 and 7. A directory from a backup goes on from what was announced until then. */
static void check_events(const struct state_view *view, struct attention_model *model,
                         const struct directory_row *directory, const struct users_command *command)
{
    struct profile_row profile = directory_profile(view, model->number);
    struct row row = {TABLE_EVENTS, .event = {model->number, .sequence = model->last_event}};
    struct map_cursor cursor;
    bool announces =
        command != nullptr && command->kind == USERS_ANNOUNCE && directory->frozen == 0;
    uint64_t now_ms = announces ? command->announce.now_ms : 0;
    model->last_event = directory->last_event;
    model->is_told_large &= profile.lost_peak != 0;
    for (unsigned kind = 0; kind < WARNING_KINDS && !model->is_known; kind++) {
        struct warning_state state = warning_states_get(profile.warning_states, kind);
        model->may_have_stood[kind] = state.announced != 0;
        model->is_told[kind] = state.announced != 0 && (profile.unannounced >> kind & 1) == 0;
        model->begun_ms[kind] = state.announced_ms;
        model->told_state =
            kind == WARNING_SOURCE ? state.values.announced_cause : model->told_state;
    }
    if (!model->is_known)
        model->was_told_large = true; /* The model does not know. */
    map_seek(&cursor, &view->rows, view_range_after(view, &row, 1));
    while (model->is_known && view_next(&cursor, &row)) {
        if (row.event.type != EVENT_WARNING && row.event.type != EVENT_WARNING_ENDED)
            continue;
        struct reader in = reader_of(row.event.warning);
        RULE(world_now, announces, "a write has announced a warning");
        if (row.event.type == EVENT_WARNING)
            take_beginning(view, model, get_warning(&in), now_ms);
        else
            take_end(model, get_warning(&in).kind);
    }
    if (announces)
        check_announced(model, &profile, now_ms);
}

/* `command` is nullptr unless it is for this directory. Returns true if it has ended a warning. */
static bool check_directory(const struct state_view *view, const struct row *row, uint32_t name,
                            const struct users_command *command, const struct users_answer *answer)
{
    struct attention_model *model = &world_now->service->attention->at[name];
    struct admin_directory shown = directory_describe(view, row).directory;
    bool has_dismissed = false, stands[WARNING_KINDS];
    model->is_restored |= view->counters.undated != 0;
    if (command != nullptr)
        follow_restore(model, command, answer);
    if (model->is_restored && (command != nullptr || !model->is_known))
        check_unconfirmed(view, model);
    if (dismisses(command, answer, WARNING_ROLES_LOST))
        model->lost = 0;
    check_roles(model, command, people_mapped_roles(name), people_set_of(shown.lost_roles));
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
        uint64_t until_ms = WARNING_TIMES(shown, kind).until_ms;
        stands[kind] = until_ms > view->counters.time_ms;
        if (dismisses(command, answer, kind)) {
            has_dismissed = until_ms != model->until_ms[kind];
            RULE(world_now, !stands[kind], "a dismissed warning stands");
        }
        model->from_ms[kind] = WARNING_TIMES(shown, kind).from_ms;
        model->until_ms[kind] = until_ms;
    }
    check_source(view, model, &shown);
    check_token(view, model, &shown);
    bool has_unclaimed =
        shown.match == MATCH_EXTERNAL_ID && shown.rehearses == 0 && shown.unclaimed_users > 0;
    bool is_full = shown.quota_bytes != 0 && 5 * shown.bytes > 4 * shown.quota_bytes;
    RULE(world_now, stands[WARNING_UNCLAIMED] == has_unclaimed, "`unclaimed` is wrong");
    RULE(world_now, stands[WARNING_QUOTA] == is_full, "`quota` is wrong");
    RULE(world_now, stands[WARNING_RESTORED] == model->is_restored, "`restored` is wrong");
    RULE(world_now,
         (model->until_ms[WARNING_ROLES_LOST] != 0) == (model->lost != 0 || shown.lost_users > 0) &&
             shown.lost_users <= shown.active_users,
         "`roles_lost` is wrong");
    model->is_known = true;
    return has_dismissed;
}

bool attention_record(const struct state_view *view, const struct users_command *command,
                      const struct users_answer *answer)
{
    uint64_t now_ms = view->counters.time_ms + 1, counts[WARNING_KINDS] = {0}, warned = 0;
    struct users_command upgraded = {0};
    struct bytes target = {0};
    bool has_dismissed = false;
    if (command != nullptr && !answer->replayed && answer->index == view->index) {
        upgraded = *command;
        released_upgrade(&upgraded);
        target = users_directory_of(&upgraded);
    }
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct attention_model *model = &world_now->service->attention->at[name];
        struct row row = {.table = TABLE_DIRECTORIES};
        if (!directory_find(view, service_name(name), &row.directory))
            continue;
        if (model->number != row.directory.number) {
            free(model->written.at);
            *model = (struct attention_model){.number = row.directory.number};
        }
        bool is_target = bytes_equal(target, row.directory.name), has_any = false;
        follow_standing(model, upgraded.kind == USERS_EVIDENCE);
        check_events(view, model, &row.directory, is_target ? &upgraded : nullptr);
        if (is_target || !model->is_known ||
            (target.len > 0 && users_traits_of(&upgraded).global) ||

            world_now->service->before.counters.undated != 0)
            has_dismissed |=
                check_directory(view, &row, name, is_target ? &upgraded : nullptr, answer);
        for (unsigned kind = 0; kind < WARNING_KINDS; kind++) {
            bool stands = model->from_ms[kind] <= now_ms && now_ms < model->until_ms[kind];
            counts[kind] += stands;
            has_any |= stands;
        }
        warned += has_any;
    }
    for (unsigned kind = 0; kind < WARNING_KINDS; kind++)
        RULE(world_now, warnings_count(view, (enum warning_kind)kind, now_ms) == counts[kind],
             "the count of %s is wrong", warning_traits(kind)->name);
    struct admin_walk walk = {.like = {ADMIN_DIRECTORY, .directory.warnings = now_ms}};
    while (warnings_next(view, &walk, nullptr))
        warned--;
    RULE(world_now, warned == 0, "the list of directories with warnings is wrong");
    return has_dismissed;
}
