/* Sends the memberships and managers of files whose rows are all settled (relink.h). */
#ifndef ROLLCALL_CTL_IMPORT_LINKER_H
#define ROLLCALL_CTL_IMPORT_LINKER_H

#include "app/ctl/import/memberships.h"
#include "app/ctl/import/pipeline.h"

struct linker {
    struct pipeline *pipeline; /* NULL in a dry run */
    const char *socket;
    struct scope scope;
    const struct relink *relink;
    struct memberships memberships;
    uint64_t id[2];   /* of the last request: a random number, and a count */
    uint64_t patches; /* that have no answer yet */
    const char *why;  /* after a failure */
};

/* Reads all lines again, sends their managers and gathers their memberships. Each line with links
 * that are dropped is logged, and these are added to `*lost`, here or by linker_finish(). */
void linker_add(struct linker *linker, const struct relink_file *file, const char *path,
                uint64_t *lost);
/* Creates the groups that were only named, sends the memberships, and frees them. */
NODISCARD bool linker_finish(struct linker *linker);

#endif
