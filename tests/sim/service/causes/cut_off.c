/*
 * The rules of `cut_off`:
 *
 *  1. It stands only in an unfrozen directory without a source, which is or was live, and in which
 *     a provider or a source has succeeded.
 *  2. It begins an hour after the last working token is revoked, or the source is disconnected.
 *  3. It begins when a revoked token asks, or a bound one asks at a wrong URL, unless a valid token
 *     has succeeded within five minutes. A superseded token raises nothing. For a revoked
 *     token, such a success only delays the warning by an hour.
 *  4. A provider's success ends it, and a dismissal lasts until then.
 *  5. Closing the directory ends it, and supersedes all tokens.
 *
 * The comments below mark where the model follows a choice that the manual leaves to the product.
 */
#include "raft/base/siphash.h"
#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/cut_off.h"
#include "raft/directory/admin/sources.h"
#include "tests/sim/service/causes/models.h"
#include "tests/sim/service/identities.h"

#include <inttypes.h>

#define WAIT_MS  (60 * MINUTE_MS)
#define TRUST_MS (5 * MINUTE_MS)
#define STEP_MS  10000u /* The time of a token's last success is only so exact. */

static bool is_valid(const struct state_view *view, uint64_t token, uint64_t now_ms)
{
    struct row row = {TABLE_TOKENS, .token.id = token};
    return view_get(view, &row) && (row.token.expires_ms == 0 || now_ms < row.token.expires_ms);
}

static bool is_provider(const struct step *step, const struct token_row *token)
{
    return token->role == TOKEN_WRITE && bytes_equal(token->directory, step->directory.name);
}

static uint64_t value_of(const struct facts *facts, uint64_t key)
{
    const struct fact *fact = facts_find(facts, (struct fact){.ref = key});
    return fact != nullptr ? fact->value : 0;
}

static uint64_t key_of(struct bytes secret)
{
    return siphash((struct siphash_key){0}, secret);
}

/* Returns the last success of a token that is still valid, or zeros. */
static struct fact last_success(const struct state_view *view, const struct step *step,
                                const struct cause_model *model)
{
    struct fact last = {0};
    for (size_t i = 0; i < model->worked.count; i++) {
        struct fact one = model->worked.at[i];
        if (one.value >= last.value && is_valid(view, one.ref, step->now_ms))
            last = one;
    }
    return last;
}

static bool may_stand(const struct step *step)
{
    return step->directory.frozen == 0 && identities_has_been_live(step->name);
}

static void begin(struct cause_model *model, enum warning_cut_cause cause, uint64_t from_ms)
{
    bool is_request = cause == CUT_REVOKED_TOKEN || cause == CUT_WRONG_URL;
    if (!model->has_worked || model->is_cut_dismissed || (model->cut_ms != 0 && !is_request))
        return;
    if (model->cut_ms == 0 || from_ms < model->cut_ms)
        model->cut_ms = from_ms;
    model->cut_cause = cause;
    COUNT(is_request ? COUNT_CUTS_BY_REQUEST : COUNT_CUTS_BY_CLOCK)++;
}

/* connection.c checks the stored block. */
static bool is_blocked(const struct step *step)
{
    return directory_connection(step->view, step->directory.number).block != 0;
}

static void succeed(const struct step *step, struct cause_model *model, uint64_t token,
                    uint64_t time_ms)
{
    uint64_t last_ms = value_of(&model->worked, token);
    if (time_ms >= last_ms + STEP_MS || last_ms > step->clock_ms)
        facts_put(&model->worked, (struct fact){.ref = token, .value = time_ms});
    if (model->cut_cause == CUT_NO_SOURCE && time_ms + WAIT_MS < model->cut_ms &&
        time_ms < step->clock_ms)
        return; /* The note is of a read from before the disconnection. */
    model->has_worked = true;
    model->is_cut_dismissed = false;
    if (!is_blocked(step)) /* Otherwise the note of a later refusal has overtaken this one. */
        model->cut_ms = 0;
}

static void follow_revocation(const struct step *step, struct cause_model *model, uint64_t token)
{
    struct row row = {.table = TABLE_SECRETS};
    struct map_cursor cursor;
    map_seek(&cursor, &step->before->rows, view_range(step->before, &row, 0));
    while (view_next(&cursor, &row))
        if (row.secret.token == token)
            facts_put(&model->revoked,
                      (struct fact){.ref = key_of(row.secret.hash), .value = token});
    model->rotated = step->view->index;
    uint64_t worked_ms = value_of(&model->worked, token);
    struct fact other = last_success(step->view, step, model);
    /* A valid token that a newer one has replaced for over five minutes no longer works. */
    bool was_replaced = other.ref < model->writer && other.value + TRUST_MS < worked_ms;
    bool has_successor = model->writer > token && is_valid(step->view, model->writer, 0);
    if (worked_ms != 0 && !has_successor && (other.ref == 0 || was_replaced))
        begin(model, CUT_NO_TOKEN, step->clock_ms + WAIT_MS);
}

/* A source without a good run has not replaced a working token. */
static void follow_disconnection(const struct step *step, struct cause_model *model,
                                 bool has_worked)
{
    model->has_worked |= has_worked;
    model->is_cut_dismissed &= !has_worked;
    if (has_worked || last_success(step->before, step, model).ref == 0)
        begin(model, CUT_NO_SOURCE, step->clock_ms + WAIT_MS);
}

static void follow_tokens(const struct step *step, struct cause_model *model)
{
    if (view_count(step->view, TABLE_TOKENS) >= view_count(step->before, TABLE_TOKENS))
        return;
    struct row row = {.table = TABLE_TOKENS};
    struct map_cursor cursor;
    map_seek(&cursor, &step->before->rows, view_range(step->before, &row, 0));
    while (view_next(&cursor, &row))
        if (is_provider(step, &row.token) && !is_valid(step->view, row.token.id, 0))
            follow_revocation(step, model, row.token.id);
}

static void follow_administration(const struct step *step, struct cause_model *model)
{
    struct source_row source = sources_get(step->before, model->number);
    if (source.type != SOURCE_NONE && sources_get(step->view, model->number).type == SOURCE_NONE)
        follow_disconnection(step, model, source.success_ms != 0);
    follow_tokens(step, model);
    if (step->dismissed == WARNING_CUT_OFF || step->closes) {
        model->is_cut_dismissed = true;
        model->cut_ms = 0;
    }
    if (step->closes) {
        model->writer = step->view->counters.tokens + 1;
        model->has_worked = true;
    }
}

static bool is_revoked(const struct step *step)
{
    struct row secret = {TABLE_SECRETS, .secret.hash = step->facts.secret};
    return step->facts.secret.len > 0 && !view_get(step->view, &secret);
}

bool causes_is_superseded(const struct step *step, const struct cause_model *model)
{
    if (!is_revoked(step))
        return false;
    uint64_t token = value_of(&model->revoked, key_of(step->facts.secret));
    struct revoked_row revoked;
    struct note note = step->note;
    if (note.refusal.time_us / 1000 > step->now_ms)
        note.refusal.time_us = step->now_ms * 1000;
    /* If a rotation has overtaken the note, the product decides by the clocks. */
    if (note.index < model->rotated &&
        tokens_find_revoked(step->view, step->facts.secret, &revoked) &&
        cut_off_was_current(step->view, model->number, &revoked, &note))
        return false;
    return token < model->writer;
}

static void follow_read(const struct step *step, struct cause_model *model, uint64_t time_ms)
{
    if (is_valid(step->view, step->note.token, 0)) {
        succeed(step, model, step->note.token, time_ms);
    } else if (!model->has_worked) { /* Its revocation has overtaken the first success. */
        model->has_worked = true;
        begin(model, CUT_NO_TOKEN, step->clock_ms + WAIT_MS);
    }
}

bool causes_is_provider_note(const struct step *step, const struct cause_model *model)
{
    struct revoked_row revoked;
    if (!step->has_note || step->profile.provider_state == PROVIDER_CLOSED)
        return false;
    if (step->note.token != NOTE_DENIED_TOKEN)
        return true;
    if (is_revoked(step) && tokens_find_revoked(step->view, step->facts.secret, &revoked))
        return !causes_is_superseded(step, model);
    return step->facts.secret.len > 0 && (!is_revoked(step) || step->note.refusal.status != 401);
}

static void follow_block(const struct step *step, struct cause_model *model, uint64_t time_ms)
{
    bool is_excused = time_ms < last_success(step->view, step, model).value + TRUST_MS;
    COUNT(COUNT_SUPERSEDED_TOKENS) += causes_is_superseded(step, model);
    if (step->facts.secret.len == 0 || !causes_is_provider_note(step, model) || !may_stand(step) ||
        !is_blocked(step))
        return;
    if (step->note.refusal.status != 401) {
        if (!is_excused)
            begin(model, CUT_WRONG_URL, step->clock_ms);
    } else if (is_revoked(step)) {
        begin(model, is_excused ? CUT_NO_TOKEN : CUT_REVOKED_TOKEN,
              step->clock_ms + (is_excused ? WAIT_MS : 0));
    }
}

static void follow_note(const struct step *step, struct cause_model *model)
{
    uint64_t time_ms = step->note.refusal.time_us / 1000;
    time_ms = time_ms < step->clock_ms ? time_ms : step->clock_ms;
    if ((step->facts.flags & NOTE_SUCCEEDED) != 0 &&
        step->profile.provider_state != PROVIDER_CLOSED)
        follow_read(step, model, time_ms);
    follow_block(step, model, time_ms);
}

/* A Google run is newer than all tokens. An older token takes over from a revoked or idle one. */
static void follow_write(const struct step *step, struct cause_model *model)
{
    uint64_t writer = step->is_of_google ? step->view->counters.tokens + 1 : step->token.id;
    struct row last = {TABLE_TOKENS, .token.id = model->writer};
    succeed(step, model, step->token.id, step->clock_ms);
    bool is_at_work = view_get(step->view, &last) && is_provider(step, &last.token) &&
                      step->clock_ms <= value_of(&model->worked, model->writer) + TRUST_MS;
    if (writer > model->writer)
        model->rotated = step->view->index;
    if (writer > model->writer || !is_at_work)
        model->writer = writer;
}

static void follow(const struct step *step, struct cause_model *model)
{
    if (step->is_admin)
        follow_administration(step, model);
    if (step->has_note)
        follow_note(step, model);
    if (step->scim.verb != 0 && (step->token.id != 0 || step->is_of_google))
        follow_write(step, model);
    if (model->cut_ms != 0 && sources_get(step->view, model->number).type != SOURCE_NONE)
        model->cut_ms = 0;
}

void causes_check_cut_off(const struct step *step, struct cause_model *model)
{
    follow(step, model);
    struct warning_times shown = WARNING_TIMES(step->profile, WARNING_CUT_OFF);
    uint64_t cause = warning_states_get(step->profile.warning_states, WARNING_CUT_OFF).values.cause;
    bool waits = cause == CUT_NO_TOKEN || cause == CUT_NO_SOURCE;
    uint64_t since_ms = may_stand(step) ? model->cut_ms : 0;
    RULE(world_now, shown.since_ms == since_ms && (since_ms == 0 || cause == model->cut_cause),
         "`cut_off` of directory %u has cause %" PRIu64 " from %" PRIu64
         ", and in the model %" PRIu64 " from %" PRIu64,
         step->name, cause, shown.since_ms, model->cut_cause, since_ms);
    RULE(world_now, since_ms == 0 || shown.from_ms == (waits ? since_ms : 0),
         "`cut_off` of directory %u does not keep its time", step->name);
}
