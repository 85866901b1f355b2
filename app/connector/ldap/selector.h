/*
 * A selector is a memberOf term of a filter. It selects or excludes the members of one group.
 *
 * When that group is moved or renamed, the term silently stops matching. The members then seem to
 * have left the scope, or to have entered it if the term is negated.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_SELECTOR_H
#define ROLLCALL_APP_CONNECTOR_LDAP_SELECTOR_H

#include "app/connector/ldap/listing.h"
#include "app/connector/source.h"

#define SELECTORS_MAX (SESSION_QUERY_BYTES / (sizeof "(memberOf=)" - 1))

struct selector {
    struct bytes term; /* such as (memberOf=cn=App,dc=corp); it borrows the session's filter */
    const char *dn;
    uint32_t group; /* the group's record number, or RECORD_NONE if it was not listed */
    bool negated;
    bool missing;  /* The server has shown neither this group nor a member of it. */
    bool approved; /* An administrator approved removals while this group was missing. */
};

/* The selectors of one filter. Initialise it with zeros. */
struct selectors {
    struct selector at[SELECTORS_MAX];
    size_t count;
    struct dn_index names; /* owns each `dn` */
};

/* Adds a selector for each memberOf term of a valid filter. It sends no request to the server. */
void selectors_parse(struct selectors *selectors, const char *filter);
/*
 * After a complete listing, looks up each group that the filter names, and prints the missing ones.
 * If the user filter excludes the members of a missing group, it now excludes nobody. Any listed
 * user may then be one who should have no access, so the run adds and reactivates no user.
 */
void selectors_read(struct selectors *selectors, struct ldap_listing *listing,
                    enum record_class kind, struct source_memo *memo);
/*
 * Returns true if any entry under the base DNs for `kind` matches the selector's memberOf term. An
 * error fails the session.
 */
bool selector_has_members(struct session *session, enum record_class kind,
                          const struct selector *selector);
/* Returns true if the filter names a group with this record's name, in any container. */
bool selectors_have_name(const struct selectors *selectors, const struct record_item *group);
/*
 * The entry at `dn` no longer matches the filter. If the cause may be that a group in the filter is
 * missing, returns that group's DN. Otherwise returns nullptr.
 */
const char *selectors_find_missing(const struct selectors *selectors, struct ldap_listing *listing,
                                   const struct absence *absence, const char *dn);
void selectors_done(struct selectors *selectors);

#endif
