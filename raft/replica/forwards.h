/*
 * Records which forwarded writes a leader has received. A write that was refused must never be
 * executed, although frames may be repeated, late or out of order, and either node may restart:
 *
 *  1. Each FORWARD has a ticket: a random number that identifies the sending process, and a serial
 *     number. A write that is sent again gets a new ticket.
 *  2. A FORWARD names a term. Only the process that leads or led in that term takes it, and takes
 *     each ticket at most once. Any other FORWARD is dropped without an answer, as if it were lost.
 *  3. A write that the leader has taken is proposed or refused, never both. A refusal repeats the
 *     ticket.
 *  4. The sender counts one refusal for a ticket. It refuses its client only if all tickets of the
 *     write were refused; otherwise the outcome is unknown.
 *  5. A write is proposed only in the term for which it was sent. Terms never decrease along the
 *     log. So once the sender has applied an entry of a later term, without having applied the
 *     write, that ticket counts as refused. The entries within an installed snapshot were not
 *     seen, so after one the outcome stays unknown.
 *
 * This module implements rule 2, and writes.c implements the other rules.
 */
#ifndef ROLLCALL_REPLICA_FORWARDS_H
#define ROLLCALL_REPLICA_FORWARDS_H

#include "raft/wire/peer.h"

/* The forwarded writes that this process has accepted as leader. Initialize it with zeros. */
struct forwards {
    raft_term term;                 /* the last term in which this process led */
    struct forward_sender *senders; /* each process that forwarded in that term, newest first */
};

void forwards_done(struct forwards *forwards);
/* Begins a term in which this process leads. */
void forwards_lead(struct forwards *forwards, raft_term term);
/*
 * Returns true if the FORWARD is for the term that this process last led, and its ticket is new
 * (rule 2 above). A ticket 64 or more behind the sender's newest is dropped.
 */
bool forwards_take(struct forwards *forwards, raft_node_id from,
                   const struct peer_forward *forward);

#endif
