/* The types of the route table. app/worker/routes.c fills it, and route.c searches it. */
#ifndef ROLLCALL_APP_ROUTE_TABLE_H
#define ROLLCALL_APP_ROUTE_TABLE_H

#include "app/worker/http/route.h"

/* Which set-up links may call a route. A set-up link is a token for a customer's administrator, and
 * is valid only in that customer's directory. */
enum routes_link {
    NO_LINK,
    MAP_LINK,  /* only links with the right `may_map` */
    ANY_LINK,  /* every link */
    OWN_LINK,  /* every link, but the node limits the request to the link's own objects */
    SOME_LINK, /* The fields or parameters of the request decide, and the row's comment says how. */
};

/* LARGE: the handler accepts a large body. CONSTANT: the response does not depend on the
 * directory's data. MISTAKABLE: an identity provider with a wrong base URL may reach the path by
 * mistake, and then gets a 404 with advice. */
enum routes_trait { LARGE = 1, CONSTANT = 2, MISTAKABLE = 4 };

struct routes_method {
    void (*handler)(struct exchange *x); /* nullptr if the path does not support the method */
    enum token_role role;                /* the lowest token role that may call the route */
    /* Support tokens may call it. Always true for TOKEN_READ. */
    bool support;
    enum routes_link link;
    /* The known query parameters, as in "limit after; search". A request that misspells a name
     * before the semicolon is refused. The names after it were added in a later release, so their
     * misspellings are still ignored, to keep existing clients working. */
    const char *parameters;
    unsigned traits;
};

/* What a group of paths has in common. */
struct routes_area {
    bool has_prefix;                       /* Its paths are served under /directories/{name} too. */
    bool in_directory, is_global, guarded; /* as in struct route */
    bool guards_writes;                    /* All methods but GET, HEAD and OPTIONS are guarded. */
    bool scim, oauth;
    /* If the path or method does not exist, a client needs these rights to get the 404 or 405.
     * `reads` applies to GET, HEAD and OPTIONS. */
    struct routes_method reads, writes;
};

struct routes_path {
    const char *path; /* It may have one placeholder. */
    const struct routes_area *area;
    struct routes_method methods[METHOD_OTHER + 1]; /* HEAD takes the row of GET. */
};

struct route_table {
    const struct routes_path *paths; /* The last one matches all other paths under /scim/v2. */
    size_t count;
    const struct routes_area *plain; /* the area of the paths that belong to no other */
};

/* A path that begins with this and a slash exists only under a directory. */
#define ROUTES_PREFIX "/directories/{directory}"

#endif
