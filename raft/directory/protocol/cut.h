/*
 * Cuts a SCIM command that exceeds one log entry into STAGEs and a FINISH. stages.c joins them.
 *
 * The sender proposes the STAGEs, each under a new request id, and when all are answered with
 * SCIM_DONE, the FINISH under the command's own id. Only the FINISH has an effect, and it is the
 * same in every try. So a retry simply begins again, at any node, and the command happens once.
 */
#ifndef ROLLCALL_DIRECTORY_CUT_H
#define ROLLCALL_DIRECTORY_CUT_H

#include "raft/directory/protocol/command.h"

#define CUT_PART_BYTES (56u << 10)
/* The largest command has 1 MiB of operations, and 250,000 members of at most 9 bytes. */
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
