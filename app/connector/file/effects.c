#include "app/connector/file/effects.h"

#include "raft/base/json.h"

#include <stdlib.h>

/* An item leaves this much room for the fields that follow its list. */
#define RESERVE_BYTES 256u
/* This is room for a group's id with its quotes and its comma, or for the rest of an entry. */
#define LOSS_BYTES_MAX 48u

/* --- rows ------------------------------------------------------------------------------------- */

static void add_row(struct effects_rows *rows, uint32_t row)
{
    if (rows->count < SUMMARY_LISTED_MAX)
        rows->at[rows->count] = row;
    rows->count++;
}

/* Somebody who has access today is in another list, or keeps that access. */
static bool stays_out(const struct review *review, const struct source_plan *plan, uint32_t row)
{
    const struct roster *roster = review->roster;
    if (!roster_counts(roster, row) || roster->people.at[row].doubt ||
        roster->rows[row].standing.bar == STANDING_BAR_NONE)
        return false;
    uint32_t record = review->outcomes[row].record;
    uint32_t stored = record != RECORD_NONE ? plan->pairing.of_source[record].stored : RECORD_NONE;
    return stored == RECORD_NONE || plan->directory->at[stored].disabled;
}

/* If status and date disagree, the export may be wrong, so those rows come first. */
static void find_without_access(struct effects_rows *rows, const struct review *review,
                                const struct source_plan *plan)
{
    const struct roster *roster = review->roster;
    rows->count = 0;
    for (int is_disputed = 1; is_disputed >= 0; is_disputed--) {
        for (uint32_t i = 0; i < roster->people.count; i++) {
            if (stays_out(review, plan, i) && roster->rows[i].standing.is_disputed == is_disputed)
                add_row(rows, i);
        }
    }
}

static int compare_u64(const void *a, const void *b)
{
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

/* The earliest days come first. Returns false if there is no memory. */
static bool find_last_days(struct effects_rows *rows, const struct review *review,
                           const struct source_plan *plan)
{
    const struct roster *roster = review->roster;
    uint64_t *order = malloc((roster->people.count + 1) * sizeof *order);
    uint32_t count = 0;
    if (!order)
        return false;
    for (uint32_t i = 0; i < roster->people.count; i++) {
        if (roster_counts(roster, i) && roster->rows[i].last_day != DAY_NONE &&
            !stays_out(review, plan, i))
            order[count++] = (uint64_t)roster->rows[i].last_day << 32 | i;
    }
    qsort(order, count, sizeof *order, compare_u64);
    rows->count = 0;
    for (uint32_t i = 0; i < count; i++)
        add_row(rows, (uint32_t)order[i]);
    free(order);
    return true;
}

/* --- lost groups ------------------------------------------------------------------------------ */

/*
 * The caller's token cannot read which groups give roles, but the page can. So people are counted
 * by the exact set of groups that they lose, and the page adds up the sets that concern it.
 */
struct loser {
    uint64_t hash;         /* of the set of groups */
    uint32_t first, count; /* that set, as a part of the sorted losses */
};

static bool is_lost(const struct source_plan *plan, uint32_t number)
{
    struct record_edge edge = plan->directory->edge[number];
    const struct record_item *member = &plan->directory->at[edge.member];
    return member->kind == RECORD_USER && !member->disabled &&
           plan->state[edge.member] != PLAN_ITEM_REMOVED &&
           (plan->state[plan->directory->count + number] == PLAN_ITEM_REMOVED ||
            plan->state[edge.group] == PLAN_ITEM_REMOVED);
}

/* Each loss has the member in its upper half, and the group in its lower half. */
static uint32_t find_losers(const struct source_plan *plan, uint64_t *losses, struct loser *losers)
{
    const struct records *directory = plan->directory;
    uint32_t count = 0, people = 0;
    for (uint32_t i = 0; i < directory->edges; i++) {
        if (is_lost(plan, i))
            losses[count++] = (uint64_t)directory->edge[i].member << 32 | directory->edge[i].group;
    }
    qsort(losses, count, sizeof *losses, compare_u64);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || losses[i] >> 32 != losses[i - 1] >> 32)
            losers[people++] = (struct loser){.first = i};
        struct loser *loser = &losers[people - 1];
        uint32_t group = (uint32_t)losses[i];
        loser->hash = siphash((struct siphash_key){loser->hash, 0}, bytes_of(&group, sizeof group));
        loser->count++;
    }
    qsort(losers, people, sizeof *losers, compare_u64);
    return people;
}

static void put_loss(struct writer *out, const struct records *directory, const uint64_t *losses,
                     uint32_t count, uint32_t people)
{
    json_begin(out, nullptr, '{');
    json_begin(out, "groups", '[');
    for (uint32_t i = 0; i < count; i++) {
        uint8_t store[LOSS_BYTES_MAX];
        struct writer id = writer_of(store, sizeof store);
        doubt_put_item(&id, directory, (uint32_t)losses[i]);
        json_add_string(out, nullptr, writer_bytes(&id));
    }
    json_end(out, ']');
    json_add_u64(out, "people", people);
    json_end(out, '}');
}

static void put_losses(struct writer *out, const struct records *directory, const uint64_t *losses,
                       const struct loser *losers, uint32_t people)
{
    uint32_t listed = 0, unlisted = 0;
    json_begin(out, nullptr, '[');
    for (uint32_t first = 0, end = 0; first < people; first = end) {
        const struct loser *loser = &losers[first];
        while (end < people && losers[end].hash == loser->hash)
            end++;
        if (listed + 1 < SUMMARY_LISTED_MAX &&
            writer_room(out) > (loser->count + 3) * (size_t)LOSS_BYTES_MAX) {
            put_loss(out, directory, losses + loser->first, loser->count, end - first);
            listed++;
        } else {
            unlisted += end - first;
        }
    }
    if (unlisted > 0)
        put_loss(out, directory, losses, 0, unlisted);
    json_end(out, ']');
}

/* Returns false if there is no memory. */
static bool find_losses(struct effects *effects, const struct source_plan *plan)
{
    const struct records *directory = plan->directory;
    uint64_t *losses = malloc((directory->edges + 1) * sizeof *losses);
    struct loser *losers = malloc((directory->users + 1) * sizeof *losers);
    bool has_memory = losses && losers;
    if (has_memory) {
        struct writer out = writer_of(effects->store, sizeof effects->store);
        put_losses(&out, directory, losses, losers, find_losers(plan, losses, losers));
        effects->losses = writer_bytes(&out);
    }
    free(losses);
    free(losers);
    return has_memory;
}

bool effects_find(struct effects *effects, const struct review *review,
                  const struct source_plan *plan)
{
    find_without_access(&effects->without_access, review, plan);
    return find_last_days(&effects->last_days, review, plan) && find_losses(effects, plan);
}

/* --- the answer ------------------------------------------------------------------------------- */

static struct error_text with_day(const char *words, int32_t day)
{
    char text[DAY_TEXT_BYTES];
    struct error_text sentence;
    day_format(day, text);
    error_set(&sentence, "%s %s.", words, text);
    return sentence;
}

static struct error_text explain_bar(const struct standing *standing)
{
    if (standing->bar == STANDING_BAR_START)
        return with_day("The first day is", standing->first_day);
    if (standing->bar == STANDING_BAR_LAST_DAY)
        return with_day(standing->is_disputed ? "The status gives access, but the last day was"
                                              : "The last day was",
                        standing->end);
    if (standing->is_disputed)
        return with_day("The status gives no access, although the last day is", standing->end);
    return (struct error_text){"The status gives no access."};
}

static void put_bar(struct writer *out, const struct roster *roster, uint32_t row)
{
    static const char *const reasons[] = {[STANDING_BAR_NONE] = "",
                                          [STANDING_BAR_STATUS] = "status",
                                          [STANDING_BAR_LAST_DAY] = "last_day",
                                          [STANDING_BAR_START] = "start"};
    const struct standing *standing = &roster->rows[row].standing;
    struct error_text detail = explain_bar(standing);
    summary_put_fields(out, &roster->people.at[row], detail.text);
    json_add_string(out, "reason", bytes_of_text(reasons[standing->bar]));
    json_add_bool(out, "disagrees", standing->is_disputed);
}

static void put_row_last_day(struct writer *out, const struct roster *roster, uint32_t row)
{
    char day[DAY_TEXT_BYTES];
    day_format(roster->rows[row].last_day, day);
    summary_put_fields(out, &roster->people.at[row], day);
}

static void put_rows(struct writer *out, const char *name, const struct effects_rows *rows,
                     const struct roster *roster,
                     void (*put)(struct writer *out, const struct roster *roster, uint32_t row))
{
    json_begin(out, name, '[');
    for (uint32_t i = 0; i < rows->count && i < SUMMARY_LISTED_MAX &&
                         writer_room(out) > SUMMARY_ITEM_BYTES_MAX + RESERVE_BYTES;
         i++) {
        json_begin(out, nullptr, '{');
        put(out, roster, rows->at[i]);
        json_end(out, '}');
    }
    json_end(out, ']');
}

void effects_put(struct writer *out, const struct effects *effects, const struct roster *roster,
                 bool is_preview)
{
    json_add_raw(out, "group_losses", effects->losses);
    json_add_u64(out, "without_access_count", effects->without_access.count);
    put_rows(out, "without_access", &effects->without_access, roster, put_bar);
    /* A nightly job may log its answer, and a last day may be a dismissal that is not yet known. */
    if (!is_preview)
        return;
    json_add_u64(out, "last_days_count", effects->last_days.count);
    put_rows(out, "last_days", &effects->last_days, roster, put_row_last_day);
}
