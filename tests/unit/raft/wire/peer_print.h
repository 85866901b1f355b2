/* Prints a message of the core on one line, from the same lists of fields as its codec. */
#ifndef ROLLCALL_TESTS_WIRE_PEER_PRINT_H
#define ROLLCALL_TESTS_WIRE_PEER_PRINT_H

#include "raft/wire/peer.h"

#define print_term(out, name, value)  print_u64(out, name, (value).n)
#define print_index(out, name, value) print_u64(out, name, (value).n)

static inline void print_runs(struct writer *out, const char *name, struct raft_runs value)
{
    print_u32(out, name, raft_runs_entries(&value));
    for (uint32_t i = 0; i < value.runs; i++) {
        put_text(out, i == 0 ? "@" : ",");
        put_decimal(out, value.at[i].term.n);
    }
}

#define MESSAGE_PRINTER(KIND, type, arm, number)                                  \
    static inline void type##_print(struct writer *out, const struct type *value) \
    {                                                                             \
        KIND##_FIELDS(SCHEMA_PRINT)                                               \
    }
RAFT_MESSAGES(MESSAGE_PRINTER)

static inline void print_fields(struct writer *out, const struct raft_message *value)
{
    switch (value->kind) {
        RAFT_MESSAGES(SCHEMA_CASE_PRINT)
    }
    UNREACHABLE();
}

static inline void peer_message_print(struct writer *out, const struct raft_message *message)
{
    put_decimal(out, message->from.n);
    put_text(out, "->");
    put_decimal(out, message->to.n);
    print_u64(out, "term", message->term.n);
    put_text(out, " ");
    print_fields(out, message);
}

#endif
