/*
 * The rules of `refused`:
 *
 *  1. It counts the active users and mapped groups for which a provider was refused. A note that
 *     a write or a dismissal has overtaken may count or not.
 *  2. A write, a deactivation, a deletion or a dismissal settles a refusal. Another change may.
 *  3. A write settles a refused removal only if it names `active` or gives a key.
 *     The end of its mapping settles a group, and a superseded token does not count.
 *  4. Only the provider's write settles a refusal that is no removal.
 *     Closing the directory settles all.
 */
#include "raft/directory/protocol/document.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"
#include "tests/sim/service/causes/models.h"

#include <inttypes.h>

static bool is_mapped(const struct state_view *view, const struct step *step, uint64_t group)
{
    struct row row = {TABLE_MAPPINGS, .mapping = {step->directory.number, .group = ref_id(group)}};
    return view_get(view, &row);
}

static bool is_at_stake(const struct step *step, uint64_t ref)
{
    struct row row = row_of_ref(step->directory.number, ref);
    return view_get(step->view, &row) &&
           (ref_type(ref) == ITEM_USER ? causes_is_active(&row) : is_mapped(step->view, step, ref));
}

static uint64_t version_of(const struct step *step, uint64_t ref)
{
    struct row row = row_of_ref(step->directory.number, ref);
    if (!view_get(step->view, &row))
        return 0;
    return ref_type(ref) == ITEM_USER ? row.user.version : row.group.version;
}

/* Returns the refusal as the state has it. */
static struct item stored(const struct step *step, uint64_t ref)
{
    struct row row = {TABLE_UNSETTLED,
                      .unsettled = {step->directory.number, ref_type(ref), .id = ref_id(ref)}};
    bool exists = view_get(step->view, &row);
    return (struct item){.is_refused = exists, .is_removal = row.unsettled.removes != 0};
}

static void follow_note(const struct step *step, struct cause_model *model)
{
    const struct note *note = &step->note;
    uint64_t ref = note->refusal.ref;
    bool is_provider = causes_is_provider_note(step, model);
    if (ref == 0 || !is_provider || !refusal_modifies(&note->refusal) || !is_at_stake(step, ref))
        return;
    struct item *item = causes_item(model, ref);
    bool removes =
        bytes_begin(note->refusal.method, "DELETE") || (step->facts.flags & NOTE_DEACTIVATES) != 0;
    removes &= ref_type(ref) == ITEM_USER;
    bool is_late = note->index < larger(item->written, version_of(step, ref)) ||
                   note->index < model->refusals_dismissed;
    item->is_refused |= !is_late || stored(step, ref).is_refused;
    item->is_removal |= removes && (!is_late || stored(step, ref).is_removal);
}

static bool has_key(const struct state_view *view, const struct step *step)
{
    struct row row = row_of_ref(step->directory.number, step->written);
    return view_get(view, &row) && person_key(row.user.document).len > 0;
}

static bool decides(const struct step *step)
{
    if (step->scim.verb == 0)
        return step->sets_active;
    if (has_key(step->view, step) && !has_key(step->before, step))
        return true;
    return step->scim.verb == SCIM_PATCH ? bytes_equal(step->patch.name, bytes_of_text("active"))
                                         : document_member(step->scim.change, "active").len > 0;
}

static bool is_settled(const struct step *step, uint64_t ref, const struct item *item)
{
    bool needs_stake = ref_type(ref) == ITEM_USER || is_mapped(step->before, step, ref);
    uint64_t version = version_of(step, ref);
    if (step->dismissed == WARNING_REFUSED || step->closes || version == 0 ||
        (needs_stake && !is_at_stake(step, ref)))
        return true;
    if (item->is_removal)
        return ref == step->written && decides(step);
    if (!step->is_of_provider)
        return false;
    return ref == step->written || (version == step->view->index && !stored(step, ref).is_refused);
}

void causes_check_refused(const struct step *step, struct cause_model *model)
{
    uint64_t counts[2] = {0};
    if (step->has_note)
        follow_note(step, model);
    if (step->written != 0)
        causes_item(model, step->written)->written = step->view->index;
    if (step->dismissed == WARNING_REFUSED || step->closes)
        model->refusals_dismissed = step->view->index;
    for (size_t i = 0; i < model->places.count; i++) {
        uint64_t ref = model->places.at[i].ref;
        struct item *item = &model->item[model->places.at[i].value];
        if (item->is_refused && is_settled(step, ref, item))
            item->is_refused = item->is_removal = false;
        counts[ref_type(ref) == ITEM_GROUP] += item->is_refused;
        COUNT(COUNT_LASTING_REFUSALS) += item->is_refused && ref == step->written;
    }
    struct warning_state shown = warning_states_get(step->profile.warning_states, WARNING_REFUSED);
    RULE(world_now,
         shown.values.users == counts[0] && shown.values.groups == counts[1] &&
             (shown.since_ms != 0) == (counts[0] + counts[1] > 0),
         "`refused` of directory %u has %" PRIu64 " users and %" PRIu64
         " groups instead of %" PRIu64 " and %" PRIu64,
         step->name, shown.values.users, shown.values.groups, counts[0], counts[1]);
}
