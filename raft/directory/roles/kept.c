#include "raft/directory/roles/kept.h"

#include "raft/base/siphash.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/key.h"

#define ENTRA_TYPE "\"WindowsAzureActiveDirectoryRole\""
/* The roles that a PATCH names are hashed into a bitmap of this size, so that comparing them with
 * the stored roles takes linear time. */
#define HASHES 65536u

static bool is_on_roles(const struct patch_operation *op)
{
    return op->extension.len + op->sub.len == 0 && bytes_equal(op->name, bytes_of_text("roles"));
}

static bool has_entra_type(struct bytes roles)
{
    struct reader in = reader_of(roles);
    for (struct bytes role; document_next_element(&in, roles, &role);)
        if (user_text_compare(document_member(role, "type"), bytes_of_text(ENTRA_TYPE)) == 0)
            return true;
    return false;
}

/* Entra ID may add a role as a string that contains JSON. The worker compiles that into two
 * operations with the same `position`: an ADD of the parsed role, and a REMOVE of the unparsed
 * string. The provider did not ask for this REMOVE, so it sets `adds_text` instead of `removes`. */
struct roles_patch kept_read_patch(struct bytes operations)
{
    struct roles_patch patch = {0};
    uint32_t added = UINT32_MAX;
    for (struct reader in = reader_of(operations); !reader_done(&in);) {
        struct patch_operation op = get_patch_operation(&in);
        if (!is_on_roles(&op))
            continue;
        patch.removes |= op.verb == PATCH_REMOVE && op.position != added;
        if (op.filter.len > 0)
            continue;
        patch.adds_text |= op.verb == PATCH_REMOVE && op.position == added;
        patch.adds_typed |= op.verb == PATCH_ADD && has_entra_type(op.value);
        patch.replaces |= op.verb == PATCH_REPLACE;
        added = op.verb == PATCH_ADD ? op.position : UINT32_MAX;
    }
    return patch;
}

static uint64_t hash_of(struct bytes role)
{
    return siphash((struct siphash_key){0}, document_member(role, "value")) % HASHES;
}

static bool leaves_unnamed(struct bytes operations, struct bytes stored)
{
    uint64_t named[HASHES / 64] = {0};
    struct bytes role;
    for (struct reader in = reader_of(operations); !reader_done(&in);) {
        struct patch_operation op = get_patch_operation(&in);
        if (!is_on_roles(&op) || op.verb != PATCH_ADD)
            continue;
        for (struct reader roles = reader_of(op.value);
             document_next_element(&roles, op.value, &role);) {
            uint64_t hash = hash_of(role);
            named[hash / 64] |= UINT64_C(1) << hash % 64;
        }
    }
    for (struct reader in = reader_of(stored); document_next_element(&in, stored, &role);) {
        uint64_t hash = hash_of(role);
        if ((named[hash / 64] >> hash % 64 & 1) == 0)
            return true;
    }
    return false;
}

static bool has_several(struct bytes roles)
{
    struct reader in = reader_of(roles);
    struct bytes first, second;
    return document_next_element(&in, roles, &first) && document_next_element(&in, roles, &second);
}

void kept_follow_write(struct applying *entry, const struct users_scim *command, uint64_t id)
{
    struct state_view *view = entry->view;
    struct row row = ROW(TABLE_USERS, user, entry->directory.number, .id = id);
    struct roles_patch patch = {.replaces = true};
    if (command->verb == SCIM_PATCH)
        patch = kept_read_patch(command->change);
    bool adds = patch.adds_text || patch.adds_typed;
    if (!(adds || patch.replaces || patch.removes) || !view_get(view, &row))
        return;
    uint64_t old = row.user.kept_mark;
    struct bytes document = row.user.document;
    if (patch.replaces || (patch.removes && !has_several(document_member(document, "roles"))))
        row.user.kept_mark = 0;
    else if (!patch.removes && leaves_unnamed(command->change, document_member(document, "roles")))
        row.user.kept_mark = directory_profile(view, row.user.directory).kept_round + 1;
    if (row.user.kept_mark != old)
        view_put(view, &row);
}

void kept_end_all(struct state_view *view, uint64_t directory)
{
    struct row row = {TABLE_PROFILES, .profile = directory_profile(view, directory)};
    row.profile.kept_round++;
    view_store(view, &row);
}

bool kept_has_active_user(const struct state_view *view, const struct profile_row *profile)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_KEPT_ROLES, profile->directory);
    key_put_number(&key, profile->kept_round + 1);
    return view_index_next(view, key, 0) != 0;
}
