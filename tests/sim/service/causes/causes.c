/* Reads each entry for the models of this folder. */
#include "tests/sim/service/causes/causes.h"

#include "raft/directory/protocol/cut.h"
#include "raft/directory/store/person.h"
#include "tests/sim/service/causes/models.h"

#include <stdlib.h>

struct causes {
    struct cause_model at[SERVICE_NAMES];
    uint8_t joined[CUT_PART_BYTES]; /* No simulated command is longer. */
};

struct causes *causes_new(void)
{
    struct causes *all = calloc(1, sizeof(*all));
    assert(all != nullptr);
    return all;
}

static void free_model(struct cause_model *model)
{
    free(model->places.at);
    free(model->item);
    free(model->worked.at);
    free(model->revoked.at);
}

void causes_free(struct causes *all)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++)
        free_model(&all->at[name]);
    free(all);
}

static struct facts copy_facts(const struct facts *facts)
{
    struct facts copy = {0};
    for (size_t i = 0; i < facts->count; i++)
        facts_put(&copy, facts->at[i]);
    return copy;
}

void causes_inherit(struct causes *all, const struct causes *old)
{
    for (uint32_t name = 0; name < SERVICE_NAMES; name++) {
        const struct cause_model *from = &old->at[name];
        struct cause_model *model = &all->at[name];
        *model = *from;
        model->report = (struct report_row){0};
        model->worked = copy_facts(&from->worked);
        model->revoked = copy_facts(&from->revoked);
        model->places = (struct facts){0};
        model->item = nullptr;
        model->items = 0;
        for (size_t i = 0; i < from->places.count; i++)
            *causes_item(model, from->places.at[i].ref) = from->item[from->places.at[i].value];
    }
}

struct item *causes_item(struct cause_model *model, uint64_t ref)
{
    struct fact place = {.ref = ref, .value = model->items};
    const struct fact *known = facts_find(&model->places, place);
    if (known != nullptr)
        return &model->item[known->value];
    facts_put(&model->places, place);
    model->item = service_grow(model->item, &model->items, sizeof(*model->item));
    return &model->item[place.value];
}

bool causes_is_announced(uint32_t name, uint64_t ref)
{
    return causes_item(&world_now->service->causes->at[name], ref)->announcer != ANNOUNCER_NONE;
}

bool causes_is_active(const struct row *user)
{
    return (user->user.flags & PERSON_INACTIVE) == 0;
}

static struct users_scim join_stages(const struct step *step, const struct users_finish *finish)
{
    struct causes *all = world_now->service->causes;
    struct writer out = writer_of(all->joined, sizeof(all->joined));
    struct row row = row_of_directory(TABLE_STAGES, step->directory.number);
    struct map_cursor cursor;
    struct users_command whole;
    map_seek(&cursor, &step->before->rows, view_range(step->before, &row, 1));
    while (cut_digest(writer_bytes(&out)) != finish->digest && view_next(&cursor, &row)) {
        if (row.stage.part == 0)
            out = writer_of(all->joined, sizeof(all->joined));
        put_raw(&out, row.stage.bytes);
    }
    if (users_command_decode(writer_bytes(&out), &whole) != 0)
        abort();
    return whole.scim;
}

static void read_write(struct step *step, const struct users_command *command,
                       const struct users_answer *answer)
{
    step->sets_active = (users_patch_of(command).sets & USERS_SETS_STATE) != 0;
    if (answer->kind == USERS_REPLACED)
        step->written = ref_of(ITEM_USER, answer->replaced.id);
    if (answer->kind == USERS_PATCHED)
        step->written = ref_of(ITEM_USER, answer->patched.id);
    if (command->kind == USERS_LAST_DAY && answer->kind == USERS_DONE)
        step->written = ref_of(ITEM_USER, answer->done.id);
    if (command->kind != USERS_SCIM && command->kind != USERS_FINISH)
        return;
    if (answer->kind == USERS_SCIM_REFUSED && answer->scim_refused.refusal != SCIM_PARTS_MISSING)
        step->refused =
            command->kind == USERS_SCIM ? command->scim : join_stages(step, &command->finish);
    if (answer->kind != USERS_SCIM_DONE)
        return;
    step->written = answer->scim_done.ref;
    step->is_of_google = command->scope.token.len > 0 && step->token.id == 0;
    step->scim = command->kind == USERS_SCIM ? command->scim : join_stages(step, &command->finish);
    struct reader in = reader_of(step->scim.change);
    if (step->scim.verb == SCIM_PATCH)
        step->patch = get_patch_operation(&in);
}

/* A link with `may_map` dismisses `sign_ins` and the warnings on roles, and no link any other. It
 * may send the dismissal of `refused` while that does not stand. */
static void check_link(const struct step *step, unsigned kind, bool is_done)
{
    bool may =
        step->token.may_map != 0 && (kind == WARNING_SIGN_INS || kind == WARNING_ROLES_LOST ||
                                     kind == WARNING_ROLES_KEPT || kind == WARNING_GROUP_REPLACED);
    may |=
        step->token.may_map != 0 && kind == WARNING_REFUSED &&
        WARNING_TIMES(directory_profile(step->before, step->directory.number), kind).since_ms == 0;
    RULE(world_now, is_done == may, "a link's dismissal of `%s` is wrongly %s",
         warning_traits(kind)->name, is_done ? "accepted" : "refused");
    COUNT(COUNT_LINK_DISMISSALS) += is_done;
}

static void read_command(struct step *step, const struct users_command *command,
                         const struct users_answer *answer)
{
    struct row secret = {TABLE_SECRETS, .secret.hash = command->scope.token};
    if (command->scope.token.len > 0 && view_get(step->view, &secret)) {
        struct row row = {TABLE_TOKENS, .token.id = secret.secret.token};
        if (view_get(step->view, &row))
            step->token = row.token;
    }
    step->is_of_provider =
        command->scope.token.len > 0 && (step->token.id == 0 || step->token.role == TOKEN_WRITE);
    step->command = command;
    step->answer = answer;
    read_write(step, command, answer);
    if (!step->is_admin || command->admin.wanted.type != ADMIN_DIRECTORY)
        return;
    step->releases = command->admin.verb == ADMIN_RELEASE && answer->kind == USERS_OBJECT;
    step->closes = command->admin.verb == ADMIN_CLOSE && answer->kind == USERS_DONE;
    if (command->admin.wanted.directory.warning == 0)
        return;
    unsigned kind = (unsigned)command->admin.wanted.directory.warning - 1;
    struct profile_row old = directory_profile(step->before, step->directory.number);
    if (answer->kind == USERS_DONE &&
        (WARNING_TIMES(old, kind).until_ms > step->now_ms || kind == WARNING_REFUSED))
        step->dismissed = kind;
    bool has_expired = step->token.expires_ms != 0 && step->token.expires_ms <= step->now_ms;
    if (step->token.role == TOKEN_SETUP && !has_expired && answer->kind != USERS_FROZEN)
        check_link(step, kind, answer->kind == USERS_DONE);
}

static void read_note(struct step *step, const struct users_command *command)
{
    if (command->kind != USERS_NOTES && command->kind != USERS_EVIDENCE)
        return;
    struct reader in =
        reader_of(command->kind == USERS_NOTES ? command->notes.notes : command->evidence.notes);
    step->note = note_get_with_facts(&in, &step->facts);
    step->has_note = bytes_equal(step->note.directory, step->directory.name) &&
                     step->note.index >= step->directory.created;
}

static void check_directory(struct step step, const struct users_command *command,
                            const struct users_answer *answer)
{
    struct cause_model *model = &world_now->service->causes->at[step.name];
    bool is_target = bytes_equal(users_directory_of(command), service_name(step.name));
    bool concerns_all =
        command->kind == USERS_SWEEP || (step.is_admin && command->admin.wanted.type == ADMIN_ROLE);
    if ((!is_target && !users_traits_of(command).global) ||
        !directory_find(step.view, service_name(step.name), &step.directory))
        return;
    if (model->number != step.directory.number) {
        free_model(model);
        *model = (struct cause_model){.number = step.directory.number};
    }
    step.profile = directory_profile(step.view, model->number);
    if (is_target)
        read_command(&step, command, answer);
    read_note(&step, command);
    causes_check_delivery(&step, model);
    causes_check_cut_off(&step, model);
    causes_check_application(&step, model);
    if (is_target)
        causes_check_withdrawals(&step, model);
    if (is_target || step.has_note || concerns_all) {
        causes_check_refused(&step, model);
        causes_check_connection(&step, model);
        causes_check_kept_roles(&step, model);
        causes_check_lost_roles(&step, model);
        causes_check_replaced_groups(&step, model);
    }
}

void causes_record(const struct state_view *view, const struct users_command *command,
                   const struct users_answer *answer)
{
    const struct service *service = world_now->service;
    /* An entry without a command may raise the format. It counts as a sweep that found nothing. */
    struct users_command upgraded = {.kind = USERS_SWEEP};
    struct users_answer result = {.kind = USERS_DONE};
    if (view->counters.undated != 0)
        return; /* The first request completes a restore. */
    if (command != nullptr && !answer->replayed && answer->index == view->index) {
        upgraded = *command;
        result = *answer;
        released_upgrade(&upgraded);
    }
    struct step step = {.before = service->before.index != 0 ? &service->before : view,
                        .view = view,
                        .clock_ms = service->clock_ms,
                        .now_ms = larger(service->clock_ms, view->counters.time_ms),
                        .is_admin = upgraded.kind == USERS_ADMIN,
                        .dismissed = WARNING_KINDS};
    for (; step.name < service->names; step.name++)
        check_directory(step, &upgraded, &result);
}
