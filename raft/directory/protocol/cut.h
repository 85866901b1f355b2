/*
 * Splits a SCIM command that is too large for one log entry. STAGE entries carry its parts, and a
 * FINISH entry makes stages.c join and apply them.
 *
 * The caller proposes each STAGE under a new request id. When all are answered with SCIM_DONE, it
 * proposes the FINISH under the original command's id. Only the FINISH has an effect, and it is the
 * same in every attempt. So a retry can start over at any node, and the command is applied once.
 */
#ifndef ROLLCALL_DIRECTORY_CUT_H
#define ROLLCALL_DIRECTORY_CUT_H

#include "raft/directory/protocol/command.h"

#define CUT_PART_BYTES (56u << 10)
/* This many parts suffice for the largest command, which has 1 MiB of operations and 250,000
 * members of at most 9 bytes each. */
#define CUT_PARTS_MAX 64u
/* The largest command that cut_put writes. */
#define CUT_ENTRY_BYTES_MAX (CUT_PART_BYTES + USERS_COMMAND_BYTES_MAX)

struct cut {
    struct bytes command; /* encoded by users_command_put */
    struct request_id id; /* the request id of the whole command */
    size_t part_bytes;    /* CUT_PART_BYTES; tests use less */
};

/* Returns a bound for the length of an encoded command of any kind. */
size_t cut_command_bytes(const struct users_command *command);
/* Returns the number of STAGEs, which is 0 if the command fits into one entry. */
uint32_t cut_parts(const struct cut *cut);
/* Writes the STAGE with this number. If `number` equals cut_parts(), it writes the FINISH instead,
 * or the whole command if that needs no stages. */
void cut_put(struct writer *out, const struct cut *cut, uint32_t number);
uint64_t cut_digest(struct bytes command);

#endif
