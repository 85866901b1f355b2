#include "raft/replica/forwards.h"

#include <stdlib.h>

#define WINDOW 64u

struct forward_sender {
    struct forward_sender *next;
    raft_node_id node;
    uint64_t process, highest;
    uint64_t taken; /* Bit i is set if serial number `highest` - i has been accepted. */
};

void forwards_done(struct forwards *forwards)
{
    while (forwards->senders != nullptr) {
        struct forward_sender *sender = forwards->senders;
        forwards->senders = sender->next;
        free(sender);
    }
}

void forwards_lead(struct forwards *forwards, raft_term term)
{
    /* The term must be new: forgetting tickets within a term could let a duplicate through. */
    assert(term.n > forwards->term.n);
    forwards_done(forwards);
    forwards->term = term;
}

/* Finds or adds the record of a process that forwards writes. Returns nullptr if malloc fails. */
static struct forward_sender *sender_of(struct forwards *forwards, raft_node_id node,
                                        uint64_t process)
{
    struct forward_sender *sender = forwards->senders;
    while (sender != nullptr && (!node_id_equal(sender->node, node) || sender->process != process))
        sender = sender->next;
    if (sender == nullptr && (sender = malloc(sizeof(*sender))) != nullptr) {
        *sender =
            (struct forward_sender){.next = forwards->senders, .node = node, .process = process};
        forwards->senders = sender;
    }
    return sender;
}

bool forwards_take(struct forwards *forwards, raft_node_id from, const struct peer_forward *forward)
{
    if (forward->term != forwards->term.n)
        return false;
    struct forward_sender *sender = sender_of(forwards, from, forward->ticket.process);
    if (sender == nullptr)
        return false;
    uint64_t serial = forward->ticket.serial;
    if (serial > sender->highest) {
        uint64_t ahead = serial - sender->highest;
        sender->taken = ahead < WINDOW ? sender->taken << ahead : 0;
        sender->highest = serial;
    }
    uint64_t age = sender->highest - serial;
    if (age >= WINDOW || (sender->taken >> age & 1) != 0)
        return false;
    sender->taken |= UINT64_C(1) << age;
    return true;
}
