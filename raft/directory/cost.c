/*
 * A command's work is estimated from its size and from the size of what it changes. The estimate
 * only decides when the leader proposes the command, so it may be inexact, and may differ between
 * releases.
 */
#include "raft/base/fair.h"
#include "raft/directory/admin/query.h"
#include "raft/directory/cost.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/roles/roles_private.h"
#include "raft/directory/scim/scim_private.h"
#include "raft/directory/store/values.h"

/* The work for each byte of a document that is validated, indexed and stored. */
#define BYTE_WORK 60u

/* Returns the user or group whose document the command changes or deletes, or 0. */
static uint64_t subject_of(const struct users_command *command)
{
    const struct users_scim *scim = &command->scim;
    if (command->kind == USERS_SCIM)
        return scim->id != 0 && (scim->change.len > 0 || scim->verb == SCIM_DELETE)
                   ? ref_of((enum item_type)scim->type, scim->id)
                   : 0;
    uint64_t id = command->kind == USERS_DELETE  ? command->delete.id
                  : command->kind == USERS_ERASE ? command->erase.id
                                                 : users_patch_of(command).id;
    return ref_of(ITEM_USER, id);
}

/* Returns the size of a stored document. If the id has not been issued yet, a pending entry may
 * still create the document, so the maximum is assumed. */
static uint64_t stored_bytes(const struct state_view *view, const struct directory_row *directory,
                             uint64_t ref)
{
    bool is_user = ref_type(ref) == ITEM_USER;
    struct row row = row_of_ref(directory->number, ref);
    if (ref_id(ref) > (is_user ? directory->last_id : directory->last_group))
        return RESOURCE_DOCUMENT_BYTES_MAX;
    if (ref == 0 || !view_get(view, &row))
        return 0;
    return is_user ? row.user.document.len : row.group.document.len;
}

/* Estimates the work of changing a document of `stored` bytes. A PATCH adds a quadratic term,
 * because each byte of its operations may be compared with each byte of the document. */
static uint64_t document_work(const struct users_command *command, uint64_t stored)
{
    bool is_scim = command->kind == USERS_SCIM;
    uint64_t change = is_scim                       ? command->scim.change.len
                      : command->kind == USERS_KEEP ? command->keep.create.len
                                                    : 0;
    uint64_t pairs = is_scim && command->scim.verb == SCIM_PATCH ? (stored + change) * change : 0;
    return BYTE_WORK * (stored + change) + (pairs < PATCH_WORK_MAX ? pairs : PATCH_WORK_MAX);
}

static_assert(DIRECTORY_NAME_BYTES_MAX <= FSM_ACCOUNT_BYTES_MAX, "a directory names an account");

/* Returns the fair queue's account for a command that concerns no existing directory. The sender's
 * token decides: the account is the directory to which the token is bound, FAIR_ADMIN for an
 * unbound token, or FAIR_UNCHECKED for an invalid one. */
static struct bytes account_of_sender(const struct state_view *view, struct scope scope)
{
    struct grant grant;
    if (tokens_authorize(view, scope, (struct need){TOKEN_NONE, true}, 0, &grant) != DENIAL_NONE)
        return bytes_of_text(FAIR_UNCHECKED);
    return grant.token.directory.len > 0 ? grant.token.directory : bytes_of_text(FAIR_ADMIN);
}

struct fsm_cost cost_of(const struct state_view *view, const struct users_command *command)
{
    struct users_traits traits = users_traits_of(command);
    struct fsm_cost cost = {.work = traits.work_us * WORK_US + roles_estimate(view, command).work};
    struct writer account = writer_of(cost.account, FSM_ACCOUNT_BYTES_MAX);
    struct directory_row directory;
    /* A directory that is being loaded has no name yet, so its account is named by its number. */
    if (command->kind == USERS_LOAD_ROWS) {
        put_text(&account, "#");
        put_decimal(&account, command->load_rows.load);
        cost.work += BYTE_WORK * command->load_rows.rows.len;
        return cost;
    }
    if (traits.global || !directory_find(view, command->scope.directory, &directory)) {
        put_raw(&account, account_of_sender(view, command->scope));
        return cost;
    }
    put_raw(&account, directory.name);
    uint64_t ref = subject_of(command);
    /* A large command is sent in parts, and USERS_FINISH joins and executes them (protocol/cut.h).
     * Its membership changes are inside those parts, so they cannot be counted here. */
    if (command->kind != USERS_FINISH)
        cost.work += members_cost(view, command);
    cost.subject = ref != 0 ? directory.number * 7919 + ref : 0;
    cost.work_max = cost.work + document_work(command, RESOURCE_DOCUMENT_BYTES_MAX);
    cost.work += document_work(command, stored_bytes(view, &directory, ref));
    return cost;
}
