/*
 * `deploy/backup --copy` leaves its findings for the doctor in the file `copy-findings` beside the
 * log. A line has a kind of the doctor, a blank and a sentence. The first line of a kind counts.
 * Lines of other kinds are skipped, because the script may be newer than the running node.
 */
#ifndef ROLLCALL_NODE_COPY_FINDINGS_H
#define ROLLCALL_NODE_COPY_FINDINGS_H

#include "raft/base/bytes.h"

#define COPY_FINDING_BYTES_MAX 300u

/* Each sentence is printable ASCII, and is empty if there is no such finding. */
struct copy_findings {
    char uncopied[COPY_FINDING_BYTES_MAX + 1];
    char foreign[COPY_FINDING_BYTES_MAX + 1];
    char replaced[COPY_FINDING_BYTES_MAX + 1];
};

struct copy_findings copy_findings_parse(struct bytes text);
/* Reads the file in the log's folder. If it exists but is unreadable, `uncopied` says so. */
struct copy_findings copy_findings_read(int directory);

#endif
