#include "raft/directory/protocol/sync_scan.h"

SCHEMA_FIELD_CODEC(sync_scan, SYNC_SCAN_FIELDS)

bool sync_scan_is_empty(struct sync_scan scan)
{
    return scan.due == 0 && scan.begun == 0;
}

bool sync_is_names_lane(struct bytes name)
{
    return bytes_equal(name, bytes_of_text(SYNC_NAMES_LANE));
}

const char *sync_type_name(uint64_t type)
{
    static const char *const names[] = {"sync.page", "sync.finished", "sync.directories"};
    return type - SYNC_PAGE < ARRAY_LEN(names) ? names[type - SYNC_PAGE] : nullptr;
}
