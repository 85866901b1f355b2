/* What Redis holds of a node, loaded as the node would. */
#ifndef ROLLCALL_CTL_STORED_H
#define ROLLCALL_CTL_STORED_H

#include "raft/node/redis.h"
#include "raft/map/fsm.h"
#include "raft/wire/members.h"

/*
 * Into a fresh state; `id` is the cluster's, zeros when it is not known. -ENODATA: it holds nothing
 * of this node. -EBADMSG: what it holds cannot be used, and -ENOTCONN: it does not answer; see the
 * text. The state is then only good for fsm_destroy.
 */
[[nodiscard]] int stored_load(const struct redis_server *server, const char *cluster,
                              struct raft_cluster_id id, uint64_t node, struct fsm *fsm,
                              raft_term *ret_term, struct members *ret_members, char *ret_text,
                              size_t text_bytes);

#endif
