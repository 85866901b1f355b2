/* A record of the audit log, as a node gives it to a worker. */
#ifndef ROLLCALL_DIRECTORY_AUDIT_RECORD_H
#define ROLLCALL_DIRECTORY_AUDIT_RECORD_H

#include "raft/directory/protocol/admin.h"

/* clang-format off */
/* `before` and `after` are encoded objects (admin.h), or empty. The record of a user's erasure has
 * `user` instead. */
#define AUDIT_RECORD_FIELDS(F) \
    F(u64, sequence) F(u64, time_ms) F(bytes, action) F(bytes, actor) F(u64, token) \
    F(bytes, directory) F(u64, user) F(bytes, before) F(bytes, after)
/* clang-format on */
SCHEMA_STRUCT(audit_record, AUDIT_RECORD_FIELDS)

#define AUDIT_ACTION_BYTES_MAX 32u
#define AUDIT_RECORD_BYTES_MAX (2 * ADMIN_BYTES_MAX + 256u)

void put_audit_record(struct writer *out, struct audit_record value);
struct audit_record get_audit_record(struct reader *in);
void print_audit_record(struct writer *out, const char *name, struct audit_record value);

/* Encodes what a record may show of an object: its key, its settings, and the fields in `more`. A
 * URL loses its query and credentials, headers lose their values, and no other secret is kept. */
void audit_record_put_object(struct writer *out, struct admin_object object, uint64_t more,
                             uint64_t format);
/* Returns true if the bytes can be a record's `before` or `after`. */
bool audit_record_object_valid(struct bytes encoded);

#endif
