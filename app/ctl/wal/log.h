/* A log that is opened to be looked at: by the node's own code, over a disk that is not written. */
#ifndef ROLLCALL_CTL_LOG_H
#define ROLLCALL_CTL_LOG_H

#include "app/ctl/wal/overlay.h"
#include "raft/wal/wal.h"

struct ctl_log {
    struct overlay *overlay;
    struct runner runner;
    struct wal *wal;                /* nullptr: it would not open */
    struct wal_recovered recovered; /* `fresh`: there was none */
    /* Whose it is, as a segment says, or else only the hard state. */
    bool owned;
    uint64_t node;
    char cluster[64];
    uint32_t segment_bytes;
};

enum ctl_log_user {
    CTL_LOG_MEMBER,
    CTL_LOG_ALONE,
    CTL_LOG_ALONE_WITH_SNAPSHOT, /* The caller checks recovered.last_damaged. */
};

/*
 * What wal_open says of it, of a node that is alone or of a member of a cluster: 0, or -EBADMSG
 * with recovered.text, or another −errno. ctl_log_close after it whatever the result.
 */
[[nodiscard]] int ctl_log_open(struct ctl_log *log, const char *path, enum ctl_log_user user);
void ctl_log_close(struct ctl_log *log);

/* Returns the options of a log whose jobs run at once. The caller adds node and cluster. */
struct wal_options ctl_log_options(struct runner *runner, struct disk *disk);

#endif
