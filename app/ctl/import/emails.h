/*
 * The emails and unique names that a dry run has seen, in the directory and in earlier rows. Only a
 * hash of 64 bits is kept of each: among a million emails, a false repeat has a chance of 1 in 30
 * million.
 */
#ifndef ROLLCALL_CTL_IMPORT_EMAILS_H
#define ROLLCALL_CTL_IMPORT_EMAILS_H

#include "app/ctl/caller.h"
#include "app/ctl/import/why.h"

/* A zeroed set is empty. */
struct emails {
    struct email_slot *slot;
    size_t count, capacity;
    bool with_names;   /* Set by the caller if the file may have user names or groups. */
    bool with_keys;    /* Set by the caller if no two users may have one externalId. */
    bool with_leavers; /* Set by the caller if person_may_share_email() applies. */
};

void emails_done(struct emails *emails);
/* Adds the emails and names of all users and groups of a directory. Returns 0 or -errno. */
NODISCARD int emails_add_users(struct emails *emails, struct caller *caller, struct scope scope);
/* Adds the email of a line and the name in its document, or writes into `why` who has one of them.
 * Returns 0 or -ENOMEM. */
NODISCARD int emails_add_line(struct emails *emails, struct bytes email, enum item_type type,
                              struct bytes document, uint64_t line, char why[static WHY_BYTES]);

#endif
