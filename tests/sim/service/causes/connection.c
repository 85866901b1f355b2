/*
 * The rules of a connection:
 *
 *  1. The provider's SCIM write ends the block, and is the last write. No other entry is.
 *  2. Only the note of a provider's request records a pass or begins a block. A refused token or a
 *     wrong URL does begin one, unless a request has passed since.
 *  3. The state is not `good` during a block, or while a refused removal is unsettled.
 *  4. A closed directory has no `write` token, link or source, and only the mark `disconnected`.
 *  5. Going live with `seen` is refused if an unmatched user was written after that entry.
 */
#include "raft/directory/admin/connection.h"
#include "raft/directory/admin/marks.h"
#include "raft/directory/admin/sources.h"
#include "raft/directory/store/person.h"
#include "tests/sim/service/causes/models.h"

/* Rules 1 and 2. */
static void check_facts(const struct step *step, const struct cause_model *model,
                        const struct directory_row *old_directory)
{
    struct connection_row old = directory_connection(step->before, model->number);
    struct connection_row now = directory_connection(step->view, model->number);
    bool writes = step->scim.verb != 0 && step->is_of_provider;
    RULE(world_now, step->directory.wrote_ms == (writes ? step->clock_ms : old_directory->wrote_ms),
         "directory %u has a wrong time of its provider's last write", step->name);
    if (!causes_is_provider_note(step, model)) {
        RULE(world_now,
             now.passed_us == old.passed_us &&
                 now.block == (writes || step->closes ? 0 : old.block),
             "an entry that is not the provider's changes the connection of directory %u",
             step->name);
        return;
    }
    uint64_t time_us = step->note.refusal.time_us;
    if (step->facts.secret.len == 0 || time_us / 1000 > step->clock_ms ||
        time_us <= connection_passed_us(&step->directory, &old))
        return;
    RULE(world_now, now.block != 0, "directory %u lacks a block", step->name);
    COUNT(COUNT_BLOCKS) += old.block == 0;
}

/* Rules 3 and 4. */
static void check_state(const struct step *step, const struct cause_model *model)
{
    struct marks marks = marks_of(step->view, &step->directory, TOKEN_ADMIN, step->now_ms);
    bool has_trouble = directory_connection(step->view, model->number).block != 0;
    for (size_t i = 0; i < model->items; i++)
        has_trouble |= model->item[i].is_removal;
    RULE(world_now, marks.state != CONNECTION_GOOD || !has_trouble,
         "the connection of directory %u is wrongly good", step->name);
    COUNT(COUNT_CLOSINGS) += step->closes;
    if (!step->closes && step->profile.provider_state != PROVIDER_CLOSED)
        return;
    struct row row = {.table = TABLE_TOKENS};
    struct map_cursor cursor;
    bool has_access = sources_get(step->view, model->number).type != SOURCE_NONE;
    map_seek(&cursor, &step->view->rows, view_range(step->view, &row, 0));
    while (view_next(&cursor, &row))
        has_access |=
            bytes_equal(row.token.directory, step->directory.name) &&
            (row.token.role == TOKEN_WRITE || (step->closes && row.token.role == TOKEN_SETUP));
    RULE(world_now, !has_access && marks.mask == UINT32_C(1) << MARK_DISCONNECTED,
         "directory %u is not wholly closed", step->name);
}

/* Rule 5. The product may also refuse if such a user has been matched since. */
static void check_seen(const struct step *step)
{
    const struct users_command *command = step->command;
    if (command == nullptr || !step->is_admin || command->admin.wanted.type != ADMIN_DIRECTORY ||
        command->if_match.kind != CONDITION_LIST)
        return;
    COUNT(COUNT_UNSEEN_USERS) += step->answer->kind == USERS_CONDITION_FAILED;
    if (directory_profile(step->before, step->directory.number).rehearses == 0 ||
        step->profile.rehearses != 0 || step->profile.match != MATCH_EXTERNAL_ID)
        return;
    struct reader tag = reader_of(command->if_match.tags);
    uint64_t seen = get_u64(&tag);
    struct row row = row_of_directory(TABLE_USERS, step->directory.number);
    for (; view_find_from(step->before, &row, 1); row.user.id++)
        RULE(world_now, !person_is_unclaimed(&row.user) || row.user.version <= seen,
             "going live has deactivated a user who was not seen");
}

void causes_check_connection(const struct step *step, const struct cause_model *model)
{
    struct directory_row old;
    if (step->before->counters.format < FORMAT_LIVE || step->before == step->view ||
        !directory_find(step->before, step->directory.name, &old) || old.number != model->number)
        return;
    check_facts(step, model, &old);
    check_state(step, model);
    check_seen(step);
}
