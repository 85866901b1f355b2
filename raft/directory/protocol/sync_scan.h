/* The place of a sync, as the node and the sender exchange it. webhooks/sync.h has the rules. */
#ifndef ROLLCALL_DIRECTORY_SYNC_SCAN_H
#define ROLLCALL_DIRECTORY_SYNC_SCAN_H

#include "raft/base/schema.h"

#define SYNC_PAGE_BYTES (64u << 10) /* of JSON, unless it has only one resource */
#define SYNC_NAMES_LANE "+"         /* of sync.directories. No directory has this name. */

/* The numbers of these two are stored. No event has such a type. */
enum sync_type { SYNC_PAGE = 64, SYNC_FINISHED, SYNC_DIRECTORIES };
enum sync_stage { SYNC_USERS, SYNC_GROUPS, SYNC_MEMBERS, SYNC_SCANNED, SYNC_DONE };

/*
 * A scan began at index `begun`, when its directory had the sequence number `from`. The receiver
 * has the rows up to the key `first`, `second` of its stage. A lane needs a scan that began at
 * index `due` or later.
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

/* An empty scan takes no bytes in calls and reports, which are then as in release 0.4.0. */
bool sync_scan_is_empty(struct sync_scan scan);
bool sync_is_names_lane(struct bytes name);
/* Returns NULL unless this is an enum sync_type. */
const char *sync_type_name(uint64_t type);

#endif
