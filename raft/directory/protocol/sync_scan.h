/*
 * A sync sends a directory's whole content to a webhook endpoint. This file has the progress of a
 * sync, as the node and the sender exchange it. webhooks/sync.h has the rules.
 */
#ifndef ROLLCALL_DIRECTORY_SYNC_SCAN_H
#define ROLLCALL_DIRECTORY_SYNC_SCAN_H

#include "raft/base/schema.h"

#define SYNC_PAGE_BYTES (64u << 10) /* JSON per page; a single resource may exceed it */
/* The name of the lane (webhook.h) that carries sync.directories messages. No directory can have
 * this name. */
#define SYNC_NAMES_LANE "+"

/* The values of both enums are stored on disk. sync_type starts at 64, so that its values do not
 * overlap with enum event_type. */
enum sync_type { SYNC_PAGE = 64, SYNC_FINISHED, SYNC_DIRECTORIES };
enum sync_stage { SYNC_USERS, SYNC_GROUPS, SYNC_MEMBERS, SYNC_SCANNED, SYNC_DONE };

/*
 * A scan is one pass over a directory's rows. It began at log index `begun`, when the directory's
 * sequence number was `from`. In the current `stage`, the receiver has the rows up to the key
 * (`first`, `second`). Only a scan that began at log index `due` or later satisfies the requested
 * sync.
 */
/* clang-format off */
#define SYNC_SCAN_COLUMNS(F, type) \
    F(type, due) F(type, begun) F(type, from) F(type, stage) F(type, first) F(type, second)
#define SYNC_SCAN_FIELDS(F) SYNC_SCAN_COLUMNS(F, u64)
/* clang-format on */
SCHEMA_STRUCT(sync_scan, SYNC_SCAN_FIELDS)

void put_sync_scan(struct writer *out, struct sync_scan scan);
struct sync_scan get_sync_scan(struct reader *in);
void print_sync_scan(struct writer *out, const char *name, struct sync_scan scan);

/* Returns true if no scan is due or has begun. Such a scan is left out of encoded messages. */
bool sync_scan_is_empty(struct sync_scan scan);
bool sync_is_names_lane(struct bytes name);
/* Returns the name of an enum sync_type, such as "sync.page", or nullptr for any other number. */
const char *sync_type_name(uint64_t type);

#endif
