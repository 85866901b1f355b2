/*
 * The rules of `roles_lost`. The manual does not say how long an old loss counts, or which of
 * several new roles excuses one. So the model has two bounds for each active user: the roles that
 * it may lack, and those that it must.
 *
 *  1. The warning needs an active user from whom a provider took a role that still exists. It has
 *     no more users than those, and only roles that they lack and that nobody holds.
 *  2. A mapped role that the provider gives ends the user's losses. So does one that came up to 65
 *     minutes earlier, once, unless a group is deleted. A large loss may outlast a gain.
 *  3. Any other loss of a role's last holder is shown until it is undone or dismissed, or a week
 *     has passed. Only a loss of at least ten users lasts longer.
 *  4. An unclaimed user of a rehearsal loses nothing.
 */
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/models.h"

#include <inttypes.h>

#define EXCHANGE_MS (65 * MINUTE_MS)
#define WEEK_MS     (7 * 24 * 60 * MINUTE_MS)
#define LARGE_USERS 10u

static bool awaits_claim(const struct step *step, uint64_t ref)
{
    struct row row = row_of_ref(step->directory.number, ref);
    return step->profile.rehearses != 0 && step->profile.match == MATCH_EXTERNAL_ID &&
           view_get(step->view, &row) && person_key(row.user.document).len == 0;
}

static void follow_provider(const struct step *step, struct cause_model *model, uint64_t ref,
                            uint64_t given)
{
    struct item *user = causes_item(model, ref);
    uint64_t taken = user->given & ~given, gained = given & ~user->given;
    if (taken != 0 && awaits_claim(step, ref))
        taken = 0;
    if (gained != 0) {
        bool is_exchange = (gained & ~user->may_lack) != 0 && !model->may_be_large;
        COUNT(COUNT_EXCHANGED_ROLES) += is_exchange && (taken | user->must_lack) != 0;
        user->is_excused = user->given != 0 && (taken | user->may_lack) == 0;
        user->gained = user->is_excused ? gained : user->gained | gained;
        user->gained_ms = step->now_ms;
        user->may_lack = is_exchange ? 0 : user->may_lack | taken;
        user->must_lack = 0;
    } else if (taken != 0) {
        bool may_excuse = (user->gained & given) != 0 && step->scim.verb != SCIM_DELETE &&
                          step->now_ms <= user->gained_ms + EXCHANGE_MS;
        if (!may_excuse || !user->is_excused || (user->gained & ~given) != 0)
            user->may_lack |= taken;
        if (!may_excuse) {
            user->must_lack = taken;
            user->lacked_ms =
                step->view->counters.time_ms; /* No later entry has an earlier time. */
            COUNT(COUNT_LOST_ROLES) += (taken & ~people_mapped_roles(step->name)) != 0;
        }
        user->is_excused = false;
    }
}

/* A person may return in another job: the reactivation gives a role, and the old one goes later. */
static void follow_reactivation(const struct step *step, struct item *user, uint64_t given)
{
    uint64_t gained = given & ~user->given;
    if (user->given == 0 || gained == 0)
        return;
    user->gained = gained;
    user->gained_ms = step->now_ms;
    user->is_excused = true;
}

static void follow_user(const struct step *step, struct cause_model *model, struct item *user,
                        struct fact roles)
{
    uint64_t given = roles.stamp & ~PEOPLE_ACTIVE;
    bool is_active = (roles.stamp & PEOPLE_ACTIVE) != 0, loses = (user->given & ~given) != 0;
    bool is_provider = step->scim.verb != 0 || (step->token.id != 0 && !step->is_admin);
    if (is_provider && loses)
        model->taken_ms = larger(model->taken_ms, step->now_ms);
    if (!is_active || !user->is_active) {
        user->may_lack = user->must_lack = 0;
        user->is_excused = false;
        if (is_active && is_provider)
            follow_reactivation(step, user, given);
    } else if (is_provider) {
        follow_provider(step, model, roles.ref, given);
    }
    if (step->dismissed == WARNING_ROLES_LOST) {
        user->must_lack = 0;
        if (model->taken_ms <= step->now_ms) /* Otherwise this leader's clock is behind. */
            user->may_lack = 0;
    }
    if (step->now_ms >= user->lacked_ms + WEEK_MS)
        user->must_lack = 0;
    user->is_excused &= !loses;
    user->may_lack &= ~roles.value;
    user->must_lack &= ~roles.value & ~people_mapped_roles(step->name);
    user->is_active = is_active;
    user->given = given;
}

void causes_check_lost_roles(const struct step *step, struct cause_model *model)
{
    const struct facts *roles = people_roles(step->name);
    uint64_t known = people_known(step->view, model->number);
    uint64_t may = 0, must = 0, most_users = 0, least_users = 0, least_until_ms = 0;
    for (size_t i = 0; i < roles->count; i++) {
        struct item *user = causes_item(model, roles->at[i].ref);
        follow_user(step, model, user, roles->at[i]);
        user->may_lack &= known;
        user->must_lack &= known;
        may |= user->may_lack;
        must |= user->must_lack;
        most_users += user->may_lack != 0;
        least_users += user->must_lack != 0;
        if (user->must_lack != 0)
            least_until_ms = larger(least_until_ms, user->lacked_ms + WEEK_MS);
    }
    uint64_t until_ms = WARNING_TIMES(step->profile, WARNING_ROLES_LOST).until_ms;
    bool stands = step->now_ms < until_ms;
    /* The week may also begin with a deleted group, or the end of a large loss. */
    if ((step->scim.verb == SCIM_DELETE && step->scim.type == ITEM_GROUP) || model->may_be_large)
        model->taken_ms = larger(model->taken_ms, step->now_ms);
    model->may_be_large = stands && (model->may_be_large || most_users >= LARGE_USERS);
    if (!stands && must == 0)
        return;
    uint64_t lost = people_set_of(step->profile.lost_roles), users = step->profile.lost_users;
    RULE(world_now, (must & ~lost) == 0 && users >= least_users,
         "a lost role of directory %u has no warning", step->name);
    RULE(world_now, (lost & ~may) == 0 && users > 0 && users <= most_users,
         "`roles_lost` of directory %u has the set %" PRIu64 " and %" PRIu64
         " users, but at most %" PRIu64 " lack the set %" PRIu64,
         step->name, lost, users, most_users, may);
    RULE(world_now,
         until_ms >= least_until_ms &&
             (model->may_be_large || until_ms <= model->taken_ms + WEEK_MS),
         "`roles_lost` of directory %u lasts until %" PRIu64 " after a loss at %" PRIu64,
         step->name, until_ms, model->taken_ms);
}
