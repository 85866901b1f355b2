/* The commands on webhooks (webhooks.c). Only raft/directory includes this header. */
#ifndef ROLLCALL_DIRECTORY_WEBHOOKS_PRIVATE_H
#define ROLLCALL_DIRECTORY_WEBHOOKS_PRIVATE_H

#include "raft/directory/store/store_private.h"

struct users_answer webhooks_prepare(struct applying *entry, struct admin_change *change);
/* Updates the endpoints that are bound to a directory's name when it is created, loaded or
 * deleted. */
void webhooks_follow_directory(const struct applying *entry, enum admin_verb verb,
                               const struct directory_row *directory);
/*
 * Begins a sync of this directory at every endpoint that has `sync` enabled and receives the
 * directory's events.
 */
void webhooks_sync_directory(struct state_view *view, struct bytes name);
/*
 * Makes the sender check whether a sync of this directory is due at any endpoint that has `sync`
 * enabled. It does not request a new sync.
 */
void webhooks_wake_syncs(struct state_view *view, struct bytes name);
struct users_answer webhooks_save(struct applying *entry);
/* Corrects every position that is beyond its lane's last event (backlog.h, rule 2). */
void webhooks_heal(struct state_view *view);
bool webhooks_lane_valid(struct bytes name, struct bytes text);
/* Clears the stored responses to a directory's webhooks, because they may quote personal data. */
void webhooks_forget_answers(struct state_view *view, struct bytes directory);

#endif
