/*
 * When a customer changes its identity provider, the keys (externalId) are released, and the new
 * provider creates the groups again. These rules decide which stored group, with its role mapping,
 * a write takes over. They apply from FORMAT_EVIDENCE on, and use the terms of matching.h.
 *
 *  1. Releasing the keys marks every group: its `mark` becomes a hash of its last key. The mark is
 *     cleared when a provider writes the group, a creation takes it over, or it gets a key again.
 *  2. A creation takes over a marked group with the same name. Of several, it takes the one that
 *     had its key, or else the first if all have the same mapping. Otherwise it would have to guess
 *     which roles to give, so it creates a new group.
 *  3. Another group may use the name of a marked group, except in an import.
 *  4. In a live directory, a mapped group is protected if another provider may have written it
 *     since the keys were last released: no write gives it a first key, and no provider replaces
 *     its key. A directory's only provider is exempt, so that a token can be rotated.
 */
#ifndef ROLLCALL_DIRECTORY_SCIM_TAKEOVER_H
#define ROLLCALL_DIRECTORY_SCIM_TAKEOVER_H

#include "raft/directory/store/store_private.h"

/* A group's `writer` records which identity provider has written the group. If exactly one has, the
 * value is WRITER_NONE plus the id of that provider's token. Otherwise it is one of these. */
enum takeover_writer { WRITER_UNKNOWN, WRITER_NONE };

/* Removes the group's externalId, and marks it for takeover by a new provider (rule 1). `group` may
 * borrow from the view. */
void takeover_release(struct applying *entry, const struct group_row *group);
/* Updates the group's `mark` and `writer` for a command that gives it this document. */
void takeover_note_write(const struct applying *entry, const struct users_scim *command,
                         struct bytes document, struct group_row *group);
/* Returns the id of the previous provider's group that is reused instead of creating `wanted`, or 0
 * if a new group is needed (rule 2). */
uint64_t takeover_find(const struct state_view *view, const struct group_row *wanted);
/* Returns the id of a group whose name conflicts with `wanted`, or 0, like values_rival. With
 * `ignores_marked`, groups that await a takeover do not conflict (rule 3). `old` is the stored
 * document, or empty in a creation. */
uint64_t takeover_rival(const struct state_view *view, const struct group_row *wanted,
                        struct bytes old, bool ignores_marked);
/* Returns true if the group must not get this document's externalId, because it is mapped to roles
 * and may belong to another provider (rule 4). */
bool takeover_is_refused(const struct applying *entry, const struct group_row *group,
                         struct bytes document);

#endif
