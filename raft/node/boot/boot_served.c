/*
 * The record that this node serves as a cluster of one. Without its log, such a node cannot tell a
 * lost or unmounted disk from a first start, and would give its users' ids to other people. So the
 * file "served" stands outside the data, in the folder that the unit or deploy/node names in
 * DEPLOY_RECORD_DIR. A member needs no record, because it fetches its data from the others.
 */
#include "raft/node/backup.h"
#include "raft/node/node.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"
#include "raft/wal/hard_state.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SERVED_FILE "served"
#define SERVED_TEXT \
    "This node has served alone. While this file exists, it refuses to start without its data.\n"

/* Returns nullptr if the node keeps no record. */
static const char *record_folder(void)
{
    const char *folder = getenv("DEPLOY_RECORD_DIR");
    return folder != nullptr && folder[0] != '\0' ? folder : nullptr;
}

/* Returns 0 if the file exists. */
static int find(const char *folder, const char *name)
{
    char path[PATH_MAX];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    return access(path, F_OK) == 0 ? 0 : -errno;
}

bool boot_has_lost_log(const struct node *node)
{
    const struct config *config = &node->config;
    const char *folder = record_folder();
    bool has_others = config->join[0] != '\0' || config->member_count > 1;
    if (folder == nullptr || has_others || find(folder, SERVED_FILE) != 0)
        return false;
    if (find(config->dir, HARD_STATE_FILE) != -ENOENT ||
        find(config->dir, BACKUP_RESTORE_NAME) != -ENOENT)
        return false;
    log_event("refused", "dir=%s text=\"this node has served alone, and its log is gone\"",
              config->dir);
    message_error("rollcall-node: cannot start: this node has served alone, but %s has no log. An "
                  "empty node would give its users' ids to other people.\n"
                  "If the disk is not mounted, mount it, and start again.\n"
                  "If the data is lost, restore a backup with `rollcallctl restore`, as "
                  "docs/operate/restore.md shows.\n"
                  "A snapshot in Redis also stops an empty start. If one is left, stop Redis and "
                  "move its folder away, or delete this cluster's keys in a remote Redis.\n"
                  "To start empty on purpose, run this, and start again: rm %s/" SERVED_FILE "\n",
                  config->dir, folder);
    return true;
}

static int write_record(int folder)
{
    if (faccessat(folder, SERVED_FILE, F_OK, 0) == 0)
        return 0;
    return file_replace_at(folder, SERVED_FILE, bytes_of_text(SERVED_TEXT));
}

static int remove_record(int folder)
{
    if (unlinkat(folder, SERVED_FILE, 0) != 0)
        return errno == ENOENT ? 0 : -errno;
    return fsync(folder) == 0 ? 0 : -errno;
}

void boot_served_keep(struct node *node)
{
    bool is_alone = replica_is_alone(node->replica);
    enum node_record wanted = is_alone ? NODE_RECORD_WRITTEN : NODE_RECORD_REMOVED;
    if (node->record == wanted)
        return;
    node->record = wanted; /* A failure is logged once, and the next start tries again. */
    const char *path = record_folder();
    if (path == nullptr)
        return;
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int result = folder < 0 ? -errno : is_alone ? write_record(folder) : remove_record(folder);
    if (folder >= 0)
        close(folder);
    if (result != 0)
        log_event("served_unkept", "text=\"%s/" SERVED_FILE " cannot be %s: %s\"", path,
                  is_alone ? "written, so a lost disk would go unnoticed" : "removed",
                  strerror(-result));
}
