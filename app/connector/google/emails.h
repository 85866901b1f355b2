/*
 * An index from emails to users. Google ignores the case of an email, but not its dots.
 *
 * A user has every alias once for each of the Workspace's domain aliases, so there may be many more
 * emails than users. The index therefore stores a keyed 128-bit hash of an email, and not its text.
 */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_EMAILS_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_EMAILS_H

#include "app/connector/record.h"

#define EMAIL_INDEX_MAX (8u << 20)

/*
 * The caller sets `seed`, and the other fields start as zeros. The first search after an addition
 * sorts the index, so add all emails before searching.
 */
struct email_index {
    struct siphash_key seed;
    struct email_item *at;
    uint32_t count, capacity;
    bool sorted;
    bool full; /* An addition has failed, for lack of memory or at EMAIL_INDEX_MAX. */
};

struct email_owner {
    uint32_t user; /* a record number */
    bool is_alias; /* The email is only an alias of that user. */
};

/* Adds an email of a user. An empty or overlong email is ignored. */
void email_index_add(struct email_index *index, const char *email, struct email_owner owner);
/*
 * Returns the owner of this email, whose `user` is RECORD_NONE if there is none or more than one.
 * Two users have the same email if it moved from one to the other during the listing.
 */
struct email_owner email_index_find(struct email_index *index, const char *email);
void email_index_done(struct email_index *index);

#endif
