/*
 * import FILE...: users from files (lines.h), many at once (pipeline.h).
 *
 *   1. Each line is written under an idempotency key of its own, made of the whole file's digest,
 *      the journal's salt and the line's key: sent twice, it happens once, for as long as the
 *      cluster remembers keys (a day, and a million).
 *   2. FILE.import (journal.h) says how far it is, so that no line is sent again after that.
 *   3. Lines that may have been sent so long ago are sent only where an email tells whether the
 *      user is there; the others are refused.
 *   4. What is refused goes to FILE.refused in the form of the file, with line numbers and reasons:
 *      once put right, it is a file to import.
 *   5. Before the first line is sent, all ids in the files are reserved (directory/scim/ids.c). A
 *      line keeps its id if this was free until then; FILE.ids lists old and new ids.
 *   6. Members and managers follow when the lines of all files are settled (linker.h).
 */
#ifndef ROLLCALL_CTL_IMPORT_IMPORT_H
#define ROLLCALL_CTL_IMPORT_IMPORT_H

#include "app/ctl/ctl.h"
#include "app/ctl/import/creation.h"
#include "app/ctl/import/emails.h"
#include "app/ctl/import/journal.h"
#include "app/ctl/import/pipeline.h"
#include "app/ctl/import/source.h"

#define PATH_BYTES 4096u

/* What the files of one command share. */
struct import_batch {
    struct import *files;
    size_t count;
    struct emails emails; /* of a dry run */
    struct relink relink;
    uint64_t format; /* of the cluster; 0: no node has answered */
};

/* One file. */
struct import {
    const struct ctl_arguments *arguments;
    const char *path;
    struct import_batch *batch;
    struct source source;
    struct lines lines;
    struct relink_file file;
    uint64_t saved_rows; /* whose new references are in the journal */
    struct creation creation;
    struct pipeline *pipeline;
    struct journal journal;
    int journal_fd;       /* -1: there is none, for standard input */
    uint64_t sent_before; /* an earlier run may have sent lines before this one */
    uint64_t index;       /* of the log's last entry that is known to be the import's */
    FILE *refused;        /* NULL: nothing was */
    uint64_t run;         /* drawn: makes the request ids of this run its own */
    uint64_t first, next;
    struct line line[PIPELINE_WRITES_MAX]; /* those that are not settled */
    enum row_kind last_kind;               /* of the line that was taken last */
    bool ended;                            /* all lines were taken */
    uint64_t short_rows;              /* accepted in this run, with fewer fields than the header */
    uint64_t begun_ms, shown_ms;      /* the same until progress was shown */
    size_t begun_at;                  /* lines before this offset were settled by an earlier run */
    char why[PATH_BYTES + WHY_BYTES]; /* it cannot go on */
};

static inline bool batch_is_before(const struct import_batch *batch, uint64_t format)
{
    return batch->format != 0 && batch->format < format;
}

/* Returns true if the files have an id of Rollcall's shape. */
static inline bool batch_has_own_ids(const struct import_batch *batch)
{
    return batch->relink.highest[ITEM_USER] + batch->relink.highest[ITEM_GROUP] > 0;
}

/* These are the steps for one file. After a failure, `why` has the reason. */
NODISCARD bool import_open_text(struct import *import);
NODISCARD bool import_open_cluster(struct import *import);
NODISCARD bool import_send_lines(struct import *import);
NODISCARD bool import_save(struct import *import);
void import_report(struct import *import, bool good);

/* Sets `why`, and returns false. */
bool import_fail(struct import *import, const char *what, const char *why);
bool import_is_piped(const struct import *import);
struct request_id import_id_of(uint64_t first, uint64_t second);

#endif
