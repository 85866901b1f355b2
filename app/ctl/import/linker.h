/* Sends the memberships and managers (links), after every row has been created or refused. */
#ifndef ROLLCALL_CTL_IMPORT_LINKER_H
#define ROLLCALL_CTL_IMPORT_LINKER_H

#include "app/ctl/import/memberships.h"
#include "app/ctl/import/pipeline.h"

struct linker {
    struct pipeline *pipeline; /* nullptr in a dry run */
    const char *socket;
    struct scope scope;
    const struct relink *relink;
    struct memberships memberships;
    uint64_t id[2];   /* the last request id: a random number and a counter */
    uint64_t patches; /* the number of unanswered patches */
    const char *why;  /* the error message after a failure */
    /* The users whose manager's new id is also an external ID, and those who lost it for that. */
    uint64_t misleading_managers, dropped_managers;
    uint64_t tied_managers; /* the users who lost their manager in a tie (managers.h) */
};

/*
 * Reads all lines again, sends their managers and collects their memberships. Links that cannot be
 * resolved are logged and counted in `*lost`, here or by linker_finish().
 */
void linker_add(struct linker *linker, const struct relink_file *file, const char *path,
                uint64_t *lost);
/* Creates the groups that rows mention only by name, then sends and frees the memberships. */
[[nodiscard]] bool linker_finish(struct linker *linker);

#endif
