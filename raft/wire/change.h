/*
 * Membership commands, which rollcallctl sends to any node, and that node to the leader. A command
 * names the wanted result, so repeating it changes nothing. replica/members/changes.h carries it
 * out.
 */
#ifndef ROLLCALL_WIRE_CHANGE_H
#define ROLLCALL_WIRE_CHANGE_H

#include "raft/base/schema.h"
#include "raft/core/types.h"
#include "raft/wire/members.h"

/* Numbers are on the wire: never reused. */
enum change_kind {
    CHANGE_LIST = 1,    /* nothing: tell of the members */
    CHANGE_ADD = 2,     /* `id` at `address` becomes a voter, or stays a learner */
    CHANGE_REPLACE = 3, /* the same, and `replaced` leaves when it does */
    CHANGE_REMOVE = 4,
    CHANGE_PROMOTE = 5,
    CHANGE_DEMOTE = 6,
    CHANGE_ADDRESS = 7,
    CHANGE_LEAD = 8, /* `id` leads */
    CHANGE_DISK = 9, /* `id` starts for the first time, on this `disk`: asked by the node itself */
    CHANGE_DRAIN = 10, /* the node that is asked leads no more and is not ready, until UNDRAIN */
    CHANGE_UNDRAIN = 11,
};

/* clang-format off */
#define CHANGE_FIELDS(F) \
    F(u8, kind) F(u64, id) F(u64, replaced) F(u8, learner) F(u64, disk) F(bytes, address)

/*
 * `text`: for people, why not, or what to mind. Then the members as the leader sees them: `leader`,
 * the last entry of its log, how many voters may fail now, and the format of entries;
 * `members`: a change_member of each.
 */
#define CHANGE_RESPONSE_FIELDS(F) \
    F(u8, outcome) F(bytes, text) F(u64, leader) F(u64, last) F(u32, spare) F(u32, format) \
    F(bytes, members)
#define CHANGE_MEMBER_FIELDS(F) \
    F(u64, id) F(bytes, address) F(u8, state) F(u8, roles) F(u64, replaces) F(u64, match) \
    F(u8, reachable) F(u64, disk) F(bytes, version) F(u64, certificate_ends) F(u8, draining)
/* `reachable` has this value, instead of 1, for a node that is stuck (replica/fitness.h). */
#define CHANGE_REACHABLE_STUCK 2u
/* `roles` has this bit, beside enum member_role, for a node that is kept out as diverged. Older
 * programs ignore it, whereas they would refuse a further field. */
#define CHANGE_ROLES_DIVERGED 128u

#define CHANGE_STATES(S) \
    S(CHANGE_INVITED,     1, "invited")     /* it has not started yet */ \
    S(CHANGE_CATCHING_UP, 2, "catching-up") \
    S(CHANGE_READY,       3, "ready")       /* it has caught up, and learns */ \
    S(CHANGE_VOTER,       4, "voter") \
    S(CHANGE_LEAVING,     5, "leaving")     /* it is to leave, or votes no more soon */ \
    S(CHANGE_REMOVED,     6, "removed")
/* clang-format on */

#define CHANGE_STATE_VALUE(name, number, text) name = number,
enum change_state { CHANGE_STATES(CHANGE_STATE_VALUE) };
/* nullptr: it is none. */
const char *change_state_text(uint8_t state);

enum change_outcome {
    CHANGE_DONE = 1,    /* it is as was asked, or the cluster sees to it from now on */
    CHANGE_REFUSED = 2, /* and nothing was changed */
    CHANGE_LATER = 3,   /* not now: ask again */
};

SCHEMA_STRUCT(change, CHANGE_FIELDS)
SCHEMA_STRUCT(change_response, CHANGE_RESPONSE_FIELDS)
SCHEMA_STRUCT(change_member, CHANGE_MEMBER_FIELDS)

#define CHANGE_TEXT_BYTES_MAX 600u
#define CHANGE_BYTES_MAX      (40u + MEMBER_ADDRESS_BYTES_MAX)
#define CHANGE_RESPONSE_BYTES_MAX \
    (40u + CHANGE_TEXT_BYTES_MAX + RAFT_PEERS_MAX * (80u + MEMBER_ADDRESS_BYTES_MAX))

void change_encode(struct writer *out, const struct change *change);
/* -EBADMSG when it is none. Slices point into the bytes. */
[[nodiscard]] int change_decode(struct bytes bytes, struct change *ret_change);
void change_response_encode(struct writer *out, const struct change_response *response);
[[nodiscard]] int change_response_decode(struct bytes bytes, struct change_response *ret_response);
/* One of those in a response. */
void change_member_encode(struct writer *out, const struct change_member *member);
struct change_member change_member_read(struct reader *in);

#endif
