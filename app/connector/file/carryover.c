#include "app/connector/file/carryover.h"

#include "app/connector/file/identity.h"
#include "app/connector/file/review.h"
#include "app/connector/inventory.h"
#include "app/connector/pick.h"

#include <stdlib.h>
#include <string.h>

#define PATH           "/source/last-days"
#define BODY_BYTES_MAX (64u << 10)
/* More unread text than this is not searched for each lapsed user, and may have anybody. */
#define SEARCHED_BYTES_MAX (64u << 10)

static int compare_ids(const void *a, const void *b)
{
    uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;
    return (first > second) - (first < second);
}

static int compare_last_days(const void *a, const void *b)
{
    const struct last_day *first = a, *second = b;
    return first->ends_s != second->ends_s ? compare_ids(&first->ends_s, &second->ends_s)
                                           : compare_ids(&first->user, &second->user);
}

/* --- reading ---------------------------------------------------------------------------------- */

static uint32_t read_numbers(struct bytes array, uint64_t *ret_numbers, uint32_t max)
{
    struct reader in = reader_of(array);
    uint32_t count = 0;
    if (array.len == 0 || !json_open_array(&in))
        return 0;
    for (struct bytes number; count < max && json_next_element(&in, &number);)
        ret_numbers[count++] = pick_u64(number);
    return count;
}

static void read_last_days(struct bytes array, struct carryover *carryover)
{
    struct reader in = reader_of(array);
    struct bytes element;
    if (array.len == 0 || !json_open_array(&in))
        return;
    while (carryover->last_day_count < CARRYOVER_USERS_MAX && json_next_element(&in, &element)) {
        uint64_t pair[2];
        if (read_numbers(element, pair, 2) == 2)
            carryover->last_days[carryover->last_day_count++] = (struct last_day){pair[0], pair[1]};
    }
}

int carryover_read(struct scim_target *target, struct carryover *ret_carryover,
                   struct error_text *ret_error)
{
    struct http_answer answer;
    int r = target_send(target, "GET", PATH, bytes_of_text(""), &answer, ret_error);
    if (r != 0)
        return r;
    if (answer.status != 200)
        return target_explain(&answer, ret_error);
    *ret_carryover = (struct carryover){.until_s = pick_u64(pick_member(answer.body, "until"))};
    read_numbers(pick_member(answer.body, "last_rows"), ret_carryover->last_rows,
                 CARRYOVER_LAST_ROWS);
    read_last_days(pick_member(answer.body, "last_days"), ret_carryover);
    uint64_t *lapsed = ret_carryover->lapsed;
    ret_carryover->lapsed_count =
        read_numbers(pick_member(answer.body, "lapsed"), lapsed, CARRYOVER_USERS_MAX);
    qsort(lapsed, ret_carryover->lapsed_count, sizeof *lapsed, compare_ids);
    return 0;
}

bool carryover_has_lapsed(const struct carryover *carryover, uint64_t user)
{
    return bsearch(&user, carryover->lapsed, carryover->lapsed_count, sizeof user, compare_ids);
}

/* --- the rules -------------------------------------------------------------------------------- */

/* An administrator who confirms a file says that it is whole. */
static bool is_cut(const struct review *review)
{
    return !review->roster->is_attended && (review->roster->is_cut || review->guards.lacks_end);
}

/* Returns the id of the user who has access by a row that counts, or 0. */
static uint64_t user_of(const struct review *review, const struct source_plan *plan, uint32_t row)
{
    uint32_t record = review->outcomes[row].record;
    return record != RECORD_NONE ? plan_active_id(plan, record) : 0;
}

/* Applies rule 1. */
static void find_last_rows(const struct review *review, const struct source_plan *plan,
                           uint64_t ret_users[static CARRYOVER_LAST_ROWS])
{
    const struct roster *roster = review->roster;
    for (uint32_t i = roster->people.count, found = 0; i-- > 0 && found < CARRYOVER_LAST_ROWS;) {
        struct bytes id = bytes_of_text(roster->people.at[i].key);
        if (id.len == 0 || records_find(&roster->people, RECORD_USER, id) != i)
            continue;
        ret_users[found] = user_of(review, plan, roster->rows[i].chosen);
        found += ret_users[found] != 0;
    }
}

/* Returns false if this row, which has the user's id, may well be another person's. */
static bool speaks_for(const struct review *review, uint32_t row, const struct record_item *user)
{
    const struct record_item *person = &review->roster->people.at[row];
    return !review->outcomes[row].is_question || identity_same_name(user, person) ||
           (user->field[RECORD_EMAIL][0] != '\0' && identity_same_email(user, person));
}

static bool keeps_last_day(const struct review *review, const struct source_plan *plan,
                           uint32_t stored)
{
    const struct record_item *user = &plan->directory->at[stored];
    if (user->disabled || user->key[0] == '\0' || plan->state[stored] == PLAN_ITEM_REMOVED)
        return false;
    uint32_t row = guards_find_row(&review->guards, stored);
    return row == RECORD_NONE || !speaks_for(review, row, user);
}

/* Returns the id of the user who gets this row's last day, or 0. */
static uint64_t owner_of(const struct review *review, const struct source_plan *plan, uint32_t row)
{
    if (!review->outcomes[row].is_held_return)
        return user_of(review, plan, row);
    struct bytes id = bytes_of_text(review->roster->people.at[row].key);
    return plan->directory->at[guards_find_user(&review->guards, id)].id;
}

/* Applies rule 2. `ret_days` has room for the stored days, and one for each row. */
static uint32_t find_last_days(const struct review *review, const struct source_plan *plan,
                               struct last_day *ret_days)
{
    const struct carryover *stored = &review->carryover;
    const struct roster *roster = review->roster;
    uint32_t count = 0;
    for (uint32_t i = 0; i < stored->last_day_count; i++) {
        uint32_t user = inventory_find_user(plan->directory, stored->last_days[i].user);
        if (user != RECORD_NONE && keeps_last_day(review, plan, user))
            ret_days[count++] = stored->last_days[i];
    }
    for (uint32_t i = 0; i < roster->people.count; i++) {
        uint64_t id = roster_counts(roster, i) ? owner_of(review, plan, i) : 0;
        if (id == 0 || roster->rows[i].last_day == DAY_NONE)
            continue;
        uint32_t user = inventory_find_user(plan->directory, id);
        int64_t end_s = ((int64_t)roster->rows[i].last_day + 1) * DAY_S - review->utc_offset_s;
        if (user == RECORD_NONE || speaks_for(review, i, &plan->directory->at[user]))
            ret_days[count++] = (struct last_day){id, (uint64_t)end_s};
    }
    qsort(ret_days, count, sizeof *ret_days, compare_last_days);
    return count;
}

/* A user who keeps the earlier day may be one of those whose day did not fit then. */
static uint64_t inherit_until(const struct review *review, const struct source_plan *plan)
{
    for (uint32_t i = 0; review->carryover.until_s != 0 && i < plan->directory->users; i++) {
        if (keeps_last_day(review, plan, i))
            return review->carryover.until_s;
    }
    return 0;
}

/* Returns false if there is no memory. */
static bool choose_last_days(const struct review *review, const struct source_plan *plan,
                             struct carryover *next)
{
    struct last_day *days =
        malloc((CARRYOVER_USERS_MAX + (size_t)review->roster->people.count) * sizeof *days);
    if (!days)
        return false;
    uint32_t count = find_last_days(review, plan, days);
    next->last_day_count = count < CARRYOVER_USERS_MAX ? count : CARRYOVER_USERS_MAX;
    memcpy(next->last_days, days, next->last_day_count * sizeof *days);
    next->until_s = inherit_until(review, plan);
    if (count > CARRYOVER_USERS_MAX &&
        (next->until_s == 0 || days[CARRYOVER_USERS_MAX].ends_s < next->until_s))
        next->until_s = days[CARRYOVER_USERS_MAX].ends_s;
    free(days);
    return true;
}

/* The index of sightings knows only active users in the rows whose cells do not fit the header. */
static bool may_lack_id(const struct guards *guards, const struct record_item *user)
{
    struct bytes unread = writer_bytes(&guards->roster->unread);
    const char *email = user->field[RECORD_EMAIL];
    const char *mark = email[0] != '\0' ? email : user->field[RECORD_DISPLAY_NAME];
    return (sightings_of_user(&guards->sightings, user) & SEEN_WITHOUT_ID) ||
           unread.len > SEARCHED_BYTES_MAX ||
           (unread.len > 0 && memmem(unread.at, unread.len, mark, strlen(mark)));
}

/*
 * Applies rule 3. The write of a return may have been refused or deferred, so a user who was to
 * return stays in the list too. The node itself drops those who have returned.
 */
static bool stays_lapsed(const struct review *review, const struct source_plan *plan,
                         uint32_t stored)
{
    const struct guards *guards = &review->guards;
    uint32_t row = guards_find_row(guards, stored);
    if (is_cut(review))
        return true;
    if (row == RECORD_NONE)
        return may_lack_id(guards, &plan->directory->at[stored]);
    struct row_outcome outcome = review->outcomes[row];
    bool was_to_return = plan->pairing.of_source[outcome.record].stored == stored &&
                         !plan->source->at[outcome.record].disabled;
    return review->roster->people.at[row].doubt || outcome.is_question || was_to_return;
}

static void choose_lapsed(const struct review *review, const struct source_plan *plan,
                          struct carryover *next)
{
    const struct carryover *stored = &review->carryover;
    for (uint32_t i = 0; i < stored->lapsed_count; i++) {
        uint32_t user = inventory_find_user(plan->directory, stored->lapsed[i]);
        if (user != RECORD_NONE && stays_lapsed(review, plan, user))
            next->lapsed[next->lapsed_count++] = stored->lapsed[i];
    }
}

/* --- writing ---------------------------------------------------------------------------------- */

static void put_users(struct writer *out, const char *name, const uint64_t *users, uint32_t count)
{
    json_begin(out, name, '[');
    for (uint32_t i = 0; i < count && users[i] != 0; i++)
        json_add_u64(out, nullptr, users[i]);
    json_end(out, ']');
}

static void put_lapsed(struct writer *out, const struct carryover *carryover)
{
    put_users(out, "lapsed", carryover->lapsed, carryover->lapsed_count);
}

static void put_rows_and_days(struct writer *out, const struct carryover *carryover)
{
    put_users(out, "last_rows", carryover->last_rows, CARRYOVER_LAST_ROWS);
    json_begin(out, "last_days", '[');
    for (uint32_t i = 0; i < carryover->last_day_count; i++) {
        json_begin(out, nullptr, '[');
        json_add_u64(out, nullptr, carryover->last_days[i].user);
        json_add_u64(out, nullptr, carryover->last_days[i].ends_s);
        json_end(out, ']');
    }
    json_end(out, ']');
    if (carryover->until_s != 0)
        json_add_u64(out, "until", carryover->until_s);
    else
        json_add_null(out, "until");
}

/* All lists together may not fit into one request, so `put` writes a part of them. */
static int send_part(struct scim_target *target,
                     void (*put)(struct writer *out, const struct carryover *carryover),
                     const struct carryover *carryover, struct error_text *ret_error)
{
    uint8_t store[BODY_BYTES_MAX];
    struct writer out = writer_of(store, sizeof store);
    json_begin(&out, nullptr, '{');
    json_add_u64(&out, "run", target->run);
    put(&out, carryover);
    json_end(&out, '}');
    if (out.bad)
        return error_set(ret_error, "The list of last days is too long for one request.");
    struct http_answer answer;
    int r = target_send(target, "PUT", PATH, writer_bytes(&out), &answer, ret_error);
    return r != 0 || answer.status == 204 ? r : target_explain(&answer, ret_error);
}

static bool have_same_rows_and_days(const struct carryover *a, const struct carryover *b)
{
    return memcmp(a->last_rows, b->last_rows, sizeof a->last_rows) == 0 &&
           a->until_s == b->until_s && a->last_day_count == b->last_day_count &&
           memcmp(a->last_days, b->last_days, a->last_day_count * sizeof *a->last_days) == 0;
}

int carryover_write(struct scim_target *target, const struct review *review,
                    const struct source_plan *plan, struct error_text *ret_error)
{
    const struct carryover *stored = &review->carryover;
    struct carryover next = {.until_s = 0};
    if (is_cut(review))
        memcpy(next.last_rows, stored->last_rows, sizeof next.last_rows);
    else
        find_last_rows(review, plan, next.last_rows);
    if (!choose_last_days(review, plan, &next))
        return error_set(ret_error, REVIEW_NO_MEMORY);
    choose_lapsed(review, plan, &next);
    int r = have_same_rows_and_days(stored, &next)
                ? 0
                : send_part(target, put_rows_and_days, &next, ret_error);
    if (r != 0 || next.lapsed_count == stored->lapsed_count)
        return r;
    return send_part(target, put_lapsed, &next, ret_error);
}
