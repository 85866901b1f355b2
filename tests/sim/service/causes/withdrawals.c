/*
 * The rules of announcements, the users that an application may withdraw without causing a warning.
 *
 *  1. A user that support creates is an announcement of that token's name. Loads and restores
 *     keep it, and so does the loss of its userName (identities.h).
 *  2. Any write to it, a membership, and going live end that for good.
 *  3. A token lists exactly its own announcements, and withdraws no other user.
 *  4. A withdrawal has one event, a user.deleted that is marked and has no email.
 */
#include "raft/directory/history/events.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/models.h"
#include "tests/sim/service/identities.h"

#include <inttypes.h>
#include <string.h>

struct bytes causes_announcer_name(enum announcer announcer)
{
    assert(announcer != ANNOUNCER_NONE);
    return bytes_of_text(announcer == ANNOUNCER_APP ? "app" : "app-staging");
}

enum announcer causes_announcer_of(struct bytes name)
{
    for (enum announcer one = ANNOUNCER_APP; one <= ANNOUNCER_STAGING; one++)
        if (bytes_equal(name, causes_announcer_name(one)))
            return one;
    return ANNOUNCER_NONE;
}

static enum announcer sender_of(const struct step *step)
{
    return step->command->is_of_support ? causes_announcer_of(step->command->actor)
                                        : ANNOUNCER_NONE;
}

static void check_event(const struct step *step, uint64_t ref)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page));
    struct events_reader reader = {.choice.order = EVENTS_ASCENDING,
                                   .cursor.after = step->view->index - 1};
    (void)!events_next(step->view, &reader, &out);
    struct reader in = reader_of(writer_bytes(&out));
    struct event event = get_event(&in);
    while (event.type == EVENT_DIRECTORY_RESTORED)
        event = get_event(&in);
    RULE(world_now,
         reader_done(&in) && event.type == EVENT_USER_DELETED && event.subject.ref == ref &&
             event.first == DELETION_WITHDRAWN,
         "the withdrawal of user %" PRIu64 " has wrong events", ref_id(ref));
    struct bytes document = event.subject.document;
    RULE(world_now,
         event.email.len == 0 && document.len > 0 &&
             memchr(document.at, '@', document.len) == nullptr,
         "the withdrawal of user %" PRIu64 " shows an email", ref_id(ref));
}

static void follow_withdrawal(const struct step *step, struct cause_model *model)
{
    uint64_t ref = ref_of(ITEM_USER, step->command->withdraw.id);
    struct row row = row_of_ref(model->number, ref), old = row;
    enum announcer announcer = causes_item(model, ref)->announcer;
    bool succeeds =
        announcer != ANNOUNCER_NONE && announcer == sender_of(step) && step->directory.frozen == 0;
    RULE(world_now, succeeds == (step->answer->kind == USERS_DONE),
         "the withdrawal of user %" PRIu64 " wrongly gets answer %u", ref_id(ref),
         step->answer->kind);
    RULE(world_now, view_get(step->view, &row) == (!succeeds && view_get(step->before, &old)),
         "the withdrawal of user %" PRIu64 " contradicts its answer", ref_id(ref));
    if (succeeds)
        check_event(step, ref);
}

static void follow_load(const struct step *step, struct cause_model *model)
{
    struct row row = row_of_directory(TABLE_USERS, model->number);
    struct map_cursor cursor;
    map_seek(&cursor, &step->view->rows, view_range(step->view, &row, 1));
    while (view_next(&cursor, &row))
        if (bytes_equal(row.user.name, bytes_of_text(CAUSES_LOADED_ANNOUNCEMENT)))
            causes_item(model, ref_of(ITEM_USER, row.user.id))->announcer = ANNOUNCER_APP;
}

/* Rule 2. */
static bool ends(const struct step *step, uint64_t ref)
{
    struct row user = row_of_ref(step->directory.number, ref);
    struct row link = {TABLE_MEMBERS,
                       .member = {step->directory.number, ref_id(step->written), .member = ref}};
    if (!view_get(step->view, &user))
        return true;
    if (step->written == ref)
        COUNT(COUNT_WRITTEN_ANNOUNCEMENTS)++;
    else if (ref_type(step->written) == ITEM_GROUP && view_get(step->view, &link))
        COUNT(COUNT_GROUPED_ANNOUNCEMENTS)++;
    else if (identities_has_been_live(step->name))
        COUNT(COUNT_LIVE_ANNOUNCEMENTS)++;
    else
        return false;
    return true;
}

static uint64_t count_listed(const struct step *step, enum announcer announcer)
{
    struct search search = {.directory = step->directory.number,
                            .activity = ACTIVITY_ANNOUNCED,
                            .announcer = causes_announcer_name(announcer)};
    uint64_t count = 0;
    for (bool is_last = false; !is_last;)
        count += search_next(step->view, &search, 0, nullptr, &is_last);
    return count;
}

void causes_check_withdrawals(const struct step *step, struct cause_model *model)
{
    uint64_t counts[ANNOUNCER_STAGING + 1] = {0};
    const struct users_answer *answer = step->answer;
    if (step->command->kind == USERS_WITHDRAW)
        follow_withdrawal(step, model);
    if (answer->kind == USERS_CREATED)
        causes_item(model, ref_of(ITEM_USER, answer->created.id))->announcer = sender_of(step);
    if (step->directory.created == step->view->index && !identities_has_been_live(step->name))
        follow_load(step, model);
    for (size_t i = 0; i < model->places.count; i++) {
        struct item *user = &model->item[model->places.at[i].value];
        if (user->announcer != ANNOUNCER_NONE && ends(step, model->places.at[i].ref))
            user->announcer = ANNOUNCER_NONE;
        counts[user->announcer]++;
    }
    /* Skip most writes of a live directory for speed. */
    if (identities_has_been_live(step->name) && !step->is_admin)
        return;
    for (enum announcer one = ANNOUNCER_APP; one <= ANNOUNCER_STAGING; one++)
        RULE(world_now, count_listed(step, one) == counts[one],
             "directory %u lists %" PRIu64 " announcements instead of %" PRIu64, step->name,
             count_listed(step, one), counts[one]);
}
