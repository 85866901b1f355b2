/*
 * The addresses of the members, remembered: the file "members" beside the log holds the newest list
 * that this node knows, as --members has it, and its checksum. Who votes is in the log; this file
 * says where to call before the log is read. A start that finds it takes the list from it, whatever
 * the options say.
 *
 * And that this node was removed: the file "removed". Its id is never given again, so it cannot
 * come back, and whoever starts it is told.
 */
#include "raft/base/crc32c.h"
#include "raft/node/node.h"
#include "raft/sys/file.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MEMBERS_FILE "members"
#define REMOVED_FILE "removed"

static uint32_t checksum(const char *members)
{
    return crc32c(0, bytes_of_text(members));
}

/* -ENOENT: there is none. -EBADMSG: it is damaged. */
static int read_file(struct node *node)
{
    char line[sizeof(node->members) + 32] = "";
    unsigned crc;
    int at = 0;
    ssize_t len = file_read_at(node->disk.directory, MEMBERS_FILE, line, sizeof(line) - 1);
    if (len < 0)
        return (int)len;
    if (sscanf(line, "crc=%8x members=%n", &crc, &at) != 1 || at == 0 || line[len - 1] != '\n')
        return -EBADMSG;
    line[len - 1] = '\0';
    if (strlen(line + at) >= sizeof(node->members) || checksum(line + at) != crc)
        return -EBADMSG;
    snprintf(node->members, sizeof(node->members), "%s", line + at);
    return 0;
}

/* Returns true if the two lists give different addresses for a node. */
static bool addresses_differ(const struct config *one, const struct config *two)
{
    for (uint32_t i = 0; i < one->member_count; i++) {
        for (uint32_t j = 0; j < two->member_count; j++) {
            if (one->member[i].id == two->member[j].id &&
                strcmp(one->member[i].address, two->member[j].address) != 0)
                return true;
        }
    }
    return false;
}

int boot_members_read(struct node *node)
{
    struct config *config = &node->config;
    bool moving = boot_move_begin(node);
    int result = read_file(node);
    if (result == -ENOENT && config->member_count > RAFT_MEMBERS_MAX) {
        fprintf(stderr,
                "rollcall-node: --members names %" PRIu32 " nodes, and a cluster has at most %u "
                "voters: begin with fewer; others join as learners\n",
                config->member_count, RAFT_MEMBERS_MAX);
        return -EINVAL;
    }
    if (result == -ENOENT)
        return 0;
    if (result != 0) {
        log_event("members_damaged",
                  "text=\"%s/" MEMBERS_FILE
                  " cannot be read (%s): using the addresses of --members\"",
                  config->dir, strerror(-result));
        return 0;
    }
    node->members_kept = true;
    if (strcmp(node->members, config->members) == 0 || moving)
        return 0;
    const struct config given = *config;
    if (!config_take_members(config, node->members)) {
        log_event("members_damaged",
                  "text=\"%s/" MEMBERS_FILE
                  " has invalid members (%s): using the addresses of --members\"",
                  config->dir, node->members);
        return config_take_members(config, given.members) ? 0 : -EINVAL;
    }
    log_event("members_ignored",
              "text=\"the members of this node's cluster are %s: --members only founds a cluster\"",
              node->members);
    if (addresses_differ(&given, config))
        log_event(
            "addresses_differ",
            "text=\"the log has the addresses %s, and --members has %s: this node calls those "
            "of the log. If the whole cluster has moved, start every node with "
            "ROLLCALL_MOVED=yes (--moved yes)\"",
            node->members, given.members);
    return 0;
}

static int write_file(const struct node *node, const char *members)
{
    char line[sizeof(node->members) + 32];
    int len =
        snprintf(line, sizeof(line), "crc=%08" PRIx32 " members=%s\n", checksum(members), members);
    if (len < 0 || (size_t)len >= sizeof(line))
        return -ENAMETOOLONG;
    return file_replace_at(node->disk.directory, MEMBERS_FILE, bytes_of(line, (size_t)len));
}

/* As --members has it; empty where an address is not known, or there are no others. */
static void print_members(const struct members *members, char *ret_text, size_t bytes)
{
    size_t len = 0;
    ret_text[0] = '\0';
    for (uint32_t i = 0; i < members->count && members->count > 1; i++) {
        const struct member *member = &members->member[i];
        int more = snprintf(ret_text + len, bytes - len, "%s%" PRIu64 "=%s", i > 0 ? "," : "",
                            member->id.n, member->address);
        len += (size_t)more;
        if (member->address[0] == '\0' || len >= bytes) {
            ret_text[0] = '\0';
            return;
        }
    }
}

void boot_members_keep(struct node *node)
{
    char members[sizeof(node->members)];
    if (node->members_kept || !cluster_id_known(replica_identity(node->replica).cluster))
        return;
    node->members_kept = true; /* tried once a list: without it a start needs --members */
    print_members(replica_known_members(node->replica, nullptr), members, sizeof(members));
    if (members[0] == '\0' || strcmp(members, node->members) == 0)
        return;
    int result = write_file(node, members);
    if (result == 0)
        memcpy(node->members, members, sizeof(members));
    else
        log_event("members_unkept", "text=\"%s/" MEMBERS_FILE " cannot be written: %s\"",
                  node->config.dir, strerror(-result));
}

void boot_removed(void *context, raft_node_id by)
{
    struct node *node = context;
    if (node->phase == NODE_STOPPING)
        return; /* the others said so, too */
    int file = openat(node->disk.directory, REMOVED_FILE,
                      O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (file >= 0) {
        (void)fsync(file);
        close(file);
    }
    log_event("removed",
              "by=%" PRIu64
              " text=\"this node was removed from the cluster: it ends, and cannot start again\"",
              by.n);
    if (node->workers != nullptr)
        workers_announce_removal(node->workers);
    node_stop(node, NODE_EXIT_REMOVED);
}

bool boot_was_removed(const struct node *node)
{
    if (faccessat(node->disk.directory, REMOVED_FILE, F_OK, AT_SYMLINK_NOFOLLOW) != 0)
        return false;
    message_error(
        "rollcall-node: the node of this directory was removed from its cluster (%s/" REMOVED_FILE
        "), and its id is never reused: start with an empty directory, a new --id and --join, "
        "and run `rollcallctl member add`\n",
        node->config.dir);
    return true;
}

void boot_members_warn(struct node *node)
{
    struct record_identity identity = replica_identity(node->replica);
    if (!replica_members_ignored(node->replica))
        return;
    log_event("members_ignored",
              "voters=%" PRIu32 " text=\"this directory knows other voters than --members names: "
              "--members only founds a cluster\"",
              identity.members);
    if (identity.members == 1 && node->config.raft[0] == '\0') {
        replica_close_network(node->replica);
        peers_free(node->peers);
        node->peers = nullptr;
        node->config.member_count = 0;
    }
}
