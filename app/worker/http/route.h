/*
 * The URL space: (method, path) → handler. Paths are compared as raw bytes, as in the reference
 * server: "/users/", "//users" and "/user%73" are other paths, and do not exist.
 *
 * What belongs to a directory is served under /directories/{name}, and for `default` at the root
 * too. Under /scim/v2 the names of endpoints ignore case, and a slash may be doubled after that
 * prefix, and added at the end.
 */
#ifndef ROLLCALL_APP_ROUTE_H
#define ROLLCALL_APP_ROUTE_H

#include "app/worker/http/method.h"
#include "raft/base/token.h"

struct exchange;
struct route_table;

enum route_kind {
    ROUTE_HANDLER,
    ROUTE_OPTIONS,     /* the path exists: answer with its methods */
    ROUTE_NOT_ALLOWED, /* the path exists, but does not support the method */
    ROUTE_NOT_FOUND,
};

struct route {
    enum route_kind kind;
    enum token_role role;                /* the role that the client needs, whatever the kind */
    void (*handler)(struct exchange *x); /* ROUTE_HANDLER only */
    const char *allow;                   /* all but ROUTE_NOT_FOUND */
    const char *accept_patch;            /* ROUTE_OPTIONS of what can be patched; else nullptr */
    const char *parameters;              /* known query parameters, separated by blanks */
    struct bytes prefix;    /* "/directories/NAME" before a path of that directory; else empty */
    struct bytes directory; /* that NAME; empty for `default` */
    struct bytes item;      /* the last segment, where the resource's path has a placeholder */
    uint64_t user_id;       /* the number that stands for {id}, or that of {group}; else 0 */
    bool guarded;           /* it is under /directories or /tokens: see access.h */
    bool is_global;         /* it administers the cluster, or lists its directories */
    bool in_directory;      /* it shows or changes the contents of a directory */
    bool scim;              /* it is under /scim/v2, whatever the kind */
    bool astray;            /* it is not found and not under /scim/v2, but was meant for SCIM */
    bool misnamed;          /* it is not found, because no directory can have its NAME */
    bool mistakable;        /* it exists, but is astray if a provider asks */
    bool oauth;             /* its errors are those of OAuth */
    bool takes_link;        /* a set-up link may ask too, for its own directory */
    unsigned links;         /* which links may ask besides `role`: see OR_LINKS */
    unsigned support;       /* OR_SUPPORT if that role may ask besides `role`; else 0 */
    bool large;             /* its handler takes a body of REQUEST_LARGE_BYTES_MAX */
    uint8_t types;          /* under /scim/v2, the bit 1 << item_type of each type that it serves */
    bool constant;  /* its handler shows nothing of the state, though it is in a directory */
    unsigned index; /* see route_template */
};

#define ROUTE_SCIM "/scim/v2"
/* The end of each 404 that a wrong base URL can cause. */
#define ROUTE_SCIM_ADVICE                                          \
    "the base URL for SCIM ends in /directories/{name}" ROUTE_SCIM \
    ", with nothing after it, not even a blank"
#define ROUTE_NAME_ADVICE                                                                       \
    "no directory has such a name: a name has 1 to 63 lower-case letters, digits and hyphens, " \
    "and does not begin with a hyphen"

/* The index of all paths that do not exist. */
#define ROUTE_ELSEWHERE 0u

struct route route_find(const struct route_table *table, enum method method, struct bytes path);

/*
 * Requests are counted by the index of their resource, which is below COUNTS_ROUTES. Returns its
 * path, "elsewhere" for ROUTE_ELSEWHERE, or nullptr if there is no such index.
 */
const char *route_template(const struct route_table *table, unsigned index);

#endif
