/*
 * One run's session with an LDAP server: the bind, searches and comparisons.
 *
 * After an error, every call does nothing and finds nothing, so a caller must check `failed` before
 * it trusts an empty result. While the connection is usable, session_recover clears `failed`, so
 * that the error affects only one entry or search.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_SESSION_H
#define ROLLCALL_APP_CONNECTOR_LDAP_SESSION_H

#include "app/connector/ldap/tunnel.h"
#include "app/connector/ldap/dialect.h"
#include "app/connector/ldap/dn.h"
#include "app/connector/memo.h"

#define SESSION_FILTER_BYTES_MAX 8000u
/* The buffer size for a configured filter plus the clauses that the connector adds to it. */
#define SESSION_QUERY_BYTES (SESSION_FILTER_BYTES_MAX + 1000)

struct session_settings {
    const char *url, *bind_dn, *password_file, *ca;
    struct dn_index bases[2]; /* for users and for groups; groups default to the users' bases */
    const char
        *name[DIALECT_ATTRIBUTES]; /* overrides the dialect's attribute names unless nullptr */
    /* The values of --user-filter and --group-filter. nullptr or "" selects the default filter. */
    const char *filter[2];
    uint32_t timeout_s;
};

struct session {
    struct tunnel tunnel;
    const struct session_settings *settings;
    struct dialect dialect;
    bool is_samba;
    /*
     * The bases for users and for groups, as the server spells them. Within each list, no base lies
     * below another.
     */
    struct dn_index bases[2];
    struct dn_index roots; /* empty until session_roots is called */
    char suffix[DN_BYTES_MAX], schema[DN_BYTES_MAX];
    char filter[2][SESSION_FILTER_BYTES_MAX + 200];
    uint64_t deadline_ms;
    int page_size;
    bool failed, broken; /* session_recover cannot clear the failure of a broken session. */
    struct error_text error;
};

struct session_search {
    const char *base, *filter;
    /* LDAP_SCOPE_*. A subtree is read in pages. A one-level search stops at the first entry. */
    int scope;
    uint32_t attributes;
    bool partial; /* If set, an entry with a hidden required attribute is visited without error. */
    unsigned long first_member;
    /* Called for each entry, unless nullptr. It may make further requests, except subtree searches.
     */
    void (*visit)(void *context, const struct dialect_entry *entry);
    void *context;
};

enum session_outcome {
    SESSION_FOUND,
    SESSION_EMPTY,  /* the base exists, and nothing matches */
    SESSION_ABSENT, /* the server says that the base does not exist; it may be hidden */
    SESSION_DENIED, /* the server reports insufficient access to the base */
};

/*
 * Connects, binds, detects the type of server, and validates the base DNs and filters. The caller
 * zeroes the session first, and checks `failed` afterwards.
 */
void session_open(struct session *session, const struct session_settings *settings);
void session_close(struct session *session);
/* Returns `failed`, and clears it unless the session is broken. The text in `error` is kept. */
bool session_recover(struct session *session);
void session_add_scope(const struct session *session, struct source_memo *memo);
/* Returns the highest ancestors of the base DNs under which the --bind-dn account may search. */
const struct dn_index *session_roots(struct session *session);
[[gnu::format(printf, 2, 3)]] void session_fail(struct session *session, const char *format, ...);
void session_fail_hidden(struct session *session, enum dialect_attribute attribute, const char *dn);

/* Runs one search. If a subtree cannot be read completely, the session fails. */
enum session_outcome session_search(struct session *session, const struct session_search *search);
/* Searches the subtree of each base, even if one base fails. Returns true if it found an entry. */
bool session_search_all(struct session *session, const struct dn_index *bases,
                        struct session_search search);
/* Returns false if neither this entry nor any below it seems to exist. */
bool session_has_base(struct session *session, const char *dn);
/* Tests whether the entry at `dn` matches the filter. A nullptr filter tests whether it exists. */
enum session_outcome session_test(struct session *session, const char *dn, const char *filter);
/* Returns true if the entry has the value. If access is denied, the session fails. */
bool session_compare(struct session *session, const char *dn, enum dialect_attribute attribute,
                     const char *value);
/* Returns false only if the server's schema is known to lack this attribute. */
bool session_knows(struct session *session, const char *name);
/* Returns "--user-filter" or "--group-filter", for use in messages. */
const char *session_filter_option(enum record_class kind);

#endif
