/* Reads all users, groups and memberships of an LDAP server, and remembers their entries. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_LISTING_H
#define ROLLCALL_APP_CONNECTOR_LDAP_LISTING_H

#include "app/connector/ldap/session.h"

struct ldap_listing_entry {
    const char *dn;
    uint32_t unverified; /* guarded attributes (dialect.h) whose absence is not yet confirmed */
    uint32_t hidden;     /* attributes that the --bind-dn account may not read */
    uint32_t excluded;   /* the result of dialect_excluded */
    /* The server sent the group's members, so it is taken to expand memberURL itself. */
    bool expanded;
};

/* What one run has read from the LDAP server. Initialise it with zeros. */
struct ldap_listing {
    struct session session;
    struct records *records;
    struct ldap_listing_entry *entries; /* by the record's number */
    uint32_t present;                   /* the attributes of which some user has a value */
    /* The dialect's guarded attributes that the server's schema has. */
    uint32_t guarded;
    /* The DNs of users and of groups, as the server spells them. */
    struct dn_index dn[2];
    /* The same DNs, folded; built when an exact lookup first fails. */
    struct dn_index folded;
    struct dn_index uid, primary; /* users by uid, and by the number of their primary group */
    struct dn_index strays;       /* member DNs that equal no user's DN, each with its group */

    struct dn_index urls; /* the memberURL values that the connector must expand itself */
    /*
     * For users and for groups: the folded names of entries without a key. An item's `record` field
     * is a flag here, which is 1 for a disabled user.
     */
    struct dn_index keyless[2];
    bool has_nameless[2]; /* An entry has neither a readable key nor a name. */
    uint32_t doubts;      /* the entries that were found to hide a guarded attribute */
    /*
     * For each attribute that role rules can read, the number of enabled users with several values,
     * and one such user.
     */
    struct {
        uint32_t users, example;
    } several[DIALECT_ATTRIBUTES];
};

/* The caller has opened the session, and ldap_listing_done closes it. */
int ldap_listing_read(struct ldap_listing *listing, struct records *records,
                      struct error_text *ret_error);
void ldap_listing_done(struct ldap_listing *listing);

/* Returns the number of the record that has this name in any spelling, or RECORD_NONE. */
uint32_t ldap_listing_resolve(struct ldap_listing *listing, const char *dn);
/* Returns true if the server confirms that no wrong password caused this user's lock. */
bool ldap_listing_verify_lock(struct session *session, const char *dn);
/* Returns true if the entry lies within the base and scope of a memberURL. */
bool ldap_listing_url_covers(const LDAPURLDesc *url, const char *dn);
/*
 * Returns 0 if nothing has failed. Otherwise it copies the error, calls session_recover, and
 * returns -ECONNABORTED for a broken session or else -EIO.
 */
int ldap_listing_result(struct ldap_listing *listing, struct error_text *ret_error);

#endif
