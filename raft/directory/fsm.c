#include "raft/directory/fsm.h"

#include <errno.h>
#include <string.h>

#include "raft/directory/cost.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/state.h"

static_assert(USERS_ANSWER_BYTES_MAX <= FSM_ANSWER_BYTES_MAX, "the driver has room for an answer");

struct state *state_of(struct fsm *fsm)
{
    return (struct state *)fsm;
}

static struct fsm *create(const struct fsm *like)
{
    const struct state *other = (const struct state *)like;
    struct state *state = state_new(other->answers_max);
    state_load_with(state, other->load.scattered.background);
    return state_fsm(state, like->ops->legacy);
}

static void destroy(struct fsm *fsm)
{
    state_free(state_of(fsm));
}

/* A buffer for the counters, encoded as a row. They change with every entry, so they are kept in a
 * struct, and encoded only when the state is pinned or hashed. */
struct counters_buffer {
    uint8_t at[2 + 9 * sizeof(struct counters_row) / sizeof(uint64_t)];
};

static struct map_row counters_of(const struct state_view *view, struct counters_buffer *buffer)
{
    struct row row = {.table = TABLE_COUNTERS, .counters = view->counters};
    struct writer out = writer_of(buffer->at, sizeof(buffer->at));
    row_key_put(&out, &row, ROW_WHOLE_KEY);
    struct bytes key = writer_bytes(&out);
    row_value_put(&out, &row);
    return (struct map_row){key, writer_since(&out, key.at + key.len)};
}

/* Returns the hash of the counters' row. The result is cached, because status() is called several
 * times between two entries. */
static uint64_t hash_counters(const struct state_view *view)
{
    static thread_local struct counters_row hashed;
    static thread_local uint64_t hash;
    if (hash == 0 || memcmp(&hashed, &view->counters, sizeof(hashed)) != 0) {
        /* The work meter must not depend on whether the hash was cached. */
        uint64_t work = work_meter;
        struct counters_buffer buffer;
        struct map_row counters = counters_of(view, &buffer);
        hash = map_row_hash(counters.key, counters.value);
        hashed = view->counters;
        work_meter = work;
    }
    return hash;
}

static struct fsm_status status(const struct fsm *fsm)
{
    const struct state_view *view = state_view((const struct state *)fsm);
    uint64_t digest = view->rows.digest + hash_counters(view);
    return (struct fsm_status){view->index, view->counters.time_ms, digest, view->counters.erased};
}

static struct fsm_version pin(const struct fsm *fsm)
{
    const struct state_view *view = state_view((const struct state *)fsm);
    struct fsm_version version = {view->index, map_pin(&view->rows)};
    struct counters_buffer buffer;
    struct map_row counters = counters_of(view, &buffer);
    (void)map_put(&version.rows, counters.key, counters.value);
    return version;
}

/* --- entries ---------------------------------------------------------------------------------- */

static bool can_read(struct bytes bytes)
{
    struct users_command command;
    return users_command_decode(bytes, &command) == 0;
}

/* Some fields were added to existing commands in later cluster formats. Returns the first format
 * that supports all such fields that this command uses. */
static uint32_t format_of_fields(const struct users_command *command)
{
    if (command->kind == USERS_DELIVERED)
        return webhook_reports_format(command->delivered.reports);
    /* An earlier format would take the directory live without the check that its sender expects. */
    if (command->kind == USERS_ADMIN && command->admin.wanted.type == ADMIN_DIRECTORY &&
        command->if_match.kind == CONDITION_LIST)
        return FORMAT_CONNECTION;
    if (command->is_of_support ||
        (command->kind == USERS_ADD_TOKEN && command->add_token.role == TOKEN_SUPPORT))
        return FORMAT_SUPPORT;
    if (command->actor.len > 0 ||
        (command->kind == USERS_ADD_TOKEN && command->add_token.role == TOKEN_SETUP))
        return FORMAT_BOUNDS;
    return scope_is_empty(command->scope) ? 1 : FORMAT_ROWS;
}

static int check(struct bytes bytes, uint32_t format)
{
    struct users_command command;
    if (users_command_decode(bytes, &command) != 0 || !users_command_valid(&command))
        return -EBADMSG;
    if (command.kind == USERS_SCIM && !scim_command_valid(&command.scim))
        return -EBADMSG;
    uint64_t needed = larger(users_traits_of(&command).format, format_of_fields(&command));
    /* Until a node has joined a cluster, its format is 0, which counts as format 1 here. */
    return needed > larger(format, 1) ? -EPROTONOSUPPORT : 0;
}

static struct fsm_cost cost(const struct fsm *fsm, struct bytes bytes)
{
    struct users_command command;
    int result = users_command_decode(bytes, &command);
    assert(result == 0);
    const struct state_view *view = state_view((const struct state *)fsm);
    command = scim_resolve(view, &command);
    return cost_of(view, &command);
}

static int apply(struct fsm *fsm, uint64_t index, const struct fsm_request *request,
                 uint64_t budget, struct writer *out)
{
    struct state *state = state_of(fsm);
    struct users_request decoded = {
        .id = request->id, .time_ms = request->time_ms, .lag_ms = request->lag_ms};
    if (users_command_decode(request->command, &decoded.command) != 0)
        return -EBADMSG;
    struct users_answer answer;
    if (!state_apply_slice(state, index, &decoded, budget, &answer))
        return -EAGAIN;
    users_answer_put(out, &answer);
    return 0;
}

static void skip(struct fsm *fsm, uint64_t index, uint32_t format)
{
    state_skip(state_of(fsm), index, format);
}

static enum fsm_answered answered(const struct fsm *fsm, const struct fsm_request *request,
                                  struct writer *out)
{
    struct users_command command;
    struct users_answer answer;
    int result = users_command_decode(request->command, &command);
    assert(result == 0);
    if (!state_answered((const struct state *)fsm, &request->id, &command, &answer))
        return FSM_UNANSWERED;
    users_answer_put(out, &answer);
    return answer.kind == USERS_ID_REUSED ? FSM_ID_REUSED : FSM_ANSWERED;
}

static uint64_t base(const struct fsm *fsm, uint64_t seed)
{
    return state_base((const struct state *)fsm, seed);
}

static void move_to_base(struct fsm *fsm, uint64_t seed)
{
    state_move_to_base(state_of(fsm), seed);
}

/* --- rows ------------------------------------------------------------------------------------- */

static int load(struct fsm *fsm, struct map_row stored)
{
    struct row row;
    int result = row_decode(stored, &row);
    if (result != 0)
        return result;
    return row_is_well_formed(&row) ? state_load_decoded(state_of(fsm), &row, stored) : -EBADMSG;
}

static int loaded(struct fsm *fsm, const struct fsm_summary *summary)
{
    struct state *state = state_of(fsm);
    bool is_whole = state_load_end(state, summary->index) == 0 &&
                    state->view.rows.count + 1 == summary->rows &&
                    status(fsm).digest == summary->digest;
    return is_whole ? 0 : -EBADMSG;
}

static void field_put(struct writer *out, struct bytes key)
{
    struct row row = row_of((struct map_row){.key = key});
    row_field_put(out, &row);
}

static void value_put(struct writer *out, struct map_row stored)
{
    struct row row = row_of(stored);
    row_json_put(out, &row);
}

static int load_text(struct fsm *fsm, unsigned table, struct bytes field, struct bytes value)
{
    static uint8_t buffer[MAP_VALUE_MAX + 4 * MAP_KEY_MAX];
    static struct view_buffer encoded;
    struct map_row stored;
    struct writer texts = writer_of(buffer, sizeof(buffer));
    struct row row;
    int result = row_json_read(table, value, &texts, &row);
    if (result != 0)
        return result;
    const uint8_t *start = texts.at;
    row_field_put(&texts, &row);
    if (!bytes_equal(field, writer_since(&texts, start)) || !view_encode(&row, &encoded, &stored))
        return -EBADMSG;
    return state_load_unsorted(state_of(fsm), stored);
}

static int load_packed(struct fsm *fsm, struct map_row stored)
{
    struct row row;
    int result = row_decode(stored, &row);
    if (result != 0)
        return result;
    return row_is_well_formed(&row) ? state_load_unsorted(state_of(fsm), stored) : -EBADMSG;
}

static bool load_slice(struct fsm *fsm)
{
    return state_load_slice(state_of(fsm));
}

struct fsm *state_fsm(struct state *state, const struct fsm_legacy_ops *legacy)
{
    /* ops[1] has the readers of earlier formats, and ops[0] does not. The array is static, because
     * every state keeps a pointer into it. */
    static struct fsm_ops ops[2];
    ops[legacy != nullptr] = (struct fsm_ops){
        .create = create,
        .destroy = destroy,
        .status = status,
        .can_read = can_read,
        .check = check,
        .cost = cost,
        .apply = apply,
        .skip = skip,
        .answered = answered,
        .base = base,
        .move_to_base = move_to_base,
        .pin = pin,
        .load = load,
        .loaded = loaded,
        .table_name = table_name,
        .field_put = field_put,
        .value_put = value_put,
        .load_text = load_text,
        .is_packed = table_is_packed,
        .load_packed = load_packed,
        .load_slice = load_slice,
        .legacy = legacy,
    };
    state->fsm.ops = &ops[legacy != nullptr];
    return &state->fsm;
}
