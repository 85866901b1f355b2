/*
 * Moves a cluster whose addresses have all changed while it was stopped (--moved).
 *
 * The nodes call one another at the addresses of --members, and the leader writes these into the
 * log. Once they are committed, each node records the list in the file "moved". A list is applied
 * only once, so a setting that is left in place cannot undo a later `member address`.
 */
#include "raft/node/node.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"

#include <stdio.h>
#include <string.h>

#define MOVED_FILE "moved"

bool boot_move_begin(struct node *node)
{
    const struct config *config = &node->config;
    char done[sizeof(node->members)] = "";
    if (!config->moved ||
        (file_read_at(node->disk.directory, MOVED_FILE, done, sizeof(done) - 1) > 0 &&
         strcmp(done, config->members) == 0))
        return false;
    for (uint32_t i = 0; i < config->member_count && i < RAFT_PEERS_MAX; i++) {
        struct member *member = &node->moved.member[node->moved.count++];
        member->id.n = config->member[i].id;
        snprintf(member->address, sizeof(member->address), "%s", config->member[i].address);
    }
    log_event("move_begun", "members=%s", config->members);
    return true;
}

void boot_move_tick(struct node *node)
{
    if (node->moved.count == 0)
        return;
    replica_move(node->replica, &node->moved);
    struct members committed = *replica_committed_members(node->replica, nullptr);
    if (!replica_status(node->replica).ready || members_move(&committed, &node->moved))
        return;
    int result =
        file_replace_at(node->disk.directory, MOVED_FILE, bytes_of_text(node->config.members));
    node->moved.count = 0;
    log_event("moved", "members=%s text=\"the log has the new addresses: %s\"",
              node->config.members,
              result == 0 ? "ROLLCALL_MOVED is no longer needed"
                          : "remove ROLLCALL_MOVED before the next start");
}
