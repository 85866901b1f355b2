/*
 * Why a save or load failed. A Redis that answers, but no data, says nothing of the snapshot: it is
 * waited for, and people are told what to do.
 */
#include "raft/redis/state.h"

#include <stdarg.h>
#include <stdio.h>

/* The advice must be safe on a Redis that is reached over a network and that others use, too. */
static const struct {
    const char *begin; /* of what Redis says */
    const char *to_do;
} refusals[] = {
    {"NOAUTH",
     "it requires a password (requirepass, or an ACL), but the node has none: put it into "
     "the file that --redis-password-file names"},
    {"WRONGPASS", "check --redis-user and the first line of --redis-password-file"},
    {"DENIED", "it serves no other host without a password: set one, and put it into the file that "
               "--redis-password-file names"},
    {"NOPERM", "its ACL forbids this: the node's user (--redis-user) needs " SNAPSHOTS_ACL},
    {"LOADING", "it is still loading its file: wait"},
    {"BUSY", "a script blocks it: wait, or have the owner of the script end it"},
    {"MISCONF", "it cannot write its file: its log says why; often the disk is full"},
    {"OOM", "it is full: raise maxmemory; it needs room for two snapshots, because a complete one "
            "is written beside the old one"},
    {"READONLY", "it is a replica of another Redis: point --redis at the primary"},
    {"MASTERDOWN", "it is a replica, and its primary is gone: point --redis at a primary"},
    {"NOREPLICAS", "it requires replicas that are not connected (min-replicas-to-write): bring "
                   "them back"},
    {"CLUSTERDOWN", "it is part of a Redis cluster: give this node a Redis of its own"},
    {"MOVED", "it is part of a Redis cluster: give this node a Redis of its own"},
    {"CROSSSLOT", "it is part of a Redis cluster: give this node a Redis of its own"},
    {"WRONGTYPE", "a key of this node has another type: DEL it if nobody needs it"},
    {"ERR max number of clients",
     "other clients use all its connections: close them, or raise maxclients"},
    {"ERR unknown command", "the node needs this command: it is renamed or disabled there, or the "
                            "server is older than Redis 4"},
};

void snapshots_fail(struct snapshots *snapshots, const char *format, ...)
{
    if (snapshots->failed)
        return;
    snapshots->failed = true;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(snapshots->text, sizeof(snapshots->text), format, arguments);
    va_end(arguments);
}

void snapshots_refuse(struct snapshots *snapshots, const struct store_reply *reply)
{
    if (snapshots->failed)
        return;
    snapshots->refused = true;
    if (reply->kind != STORE_ERROR) {
        snapshots_fail(snapshots, "the server does not answer like Redis: a reply has the wrong "
                                  "type for its command; check what is listening there");
        return;
    }
    snapshots->failed = true;
    snapshots_explain(reply->text, snapshots->text, sizeof(snapshots->text));
}

void snapshots_explain(struct bytes error, char *ret_text, size_t text_bytes)
{
    const char *to_do = "its log may say more";
    for (size_t i = 0; i < ARRAY_LEN(refusals); i++) {
        if (bytes_begin(error, refusals[i].begin))
            to_do = refusals[i].to_do;
    }
    snprintf(ret_text, text_bytes, "Redis says: %.*s; %s", (int)(error.len < 256 ? error.len : 256),
             (const char *)error.at, to_do);
}

bool snapshots_is_wrong_type(const struct store_reply *reply)
{
    return reply != nullptr && reply->kind == STORE_ERROR && bytes_begin(reply->text, "WRONGTYPE");
}
