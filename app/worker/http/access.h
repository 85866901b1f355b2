/*
 * Who may ask for what: bearer tokens (RFC 6750), as listed in the token file (token_file.h).
 *
 * A request needs a token, with two exceptions for a worker that has no token file:
 *
 * 1. A trial serves its own machine. The request must come on loopback, and nothing may point to a
 *    proxy. A web page must not be able to use the browser for it, so the request must name a known
 *    host, and a write must not come from another origin.
 * 2. Open access serves everybody. A guarded request (route.h) still needs a token, unless it comes
 *    on loopback and nothing points to a proxy.
 *
 * A SCIM request always needs a token. It may also send it bare, after a doubled `Bearer`, or as
 * the password of Basic, because the forms of identity providers invite these.
 *
 * A token that begins with TOKEN_PREFIX and is not in the file is left to the node.
 */
#ifndef ROLLCALL_APP_ACCESS_H
#define ROLLCALL_APP_ACCESS_H

#include "app/shared/token_file.h"
#include "app/worker/http/request.h"
#include "raft/base/token.h"

/* What an operator must do for ACCESS_CLOSED. rollcallctl's doctor looks for its first clause. */
#define ACCESS_CLOSED_ADVICE                                                                       \
    "there is no token file, so requests without a token are refused. On an installed host, run "  \
    "`rollcallctl setup --token && systemctl restart rollcall-app`. Elsewhere, give rollcall-app " \
    "the second line of `rollcallctl token NAME --role ROLE` in --tokens FILE. For a trial on "    \
    "your own machine, start rollcall-app or deploy/node with --trial"

struct access {
    const char *path;  /* borrowed; nullptr: there is no token file */
    bool open;         /* everybody may ask, from anywhere */
    bool trial;        /* direct requests on loopback need no token */
    bool proxied;      /* there is a public URL */
    const char *names; /* borrowed; a trial's host names, separated by blanks; may be nullptr */
    size_t count;
    struct token *tokens; /* owned */
};

/* Whose request it is. */
struct access_scope {
    uint8_t at[16]; /* separates the data of different clients: the first bytes of the token's hash;
                       zeros if no token was needed */
    uint8_t hash[TOKEN_HASH_BYTES]; /* of its token */
    char name[TOKEN_NAME_MAX + 1];  /* for the access log: a known token's, "" without one */
    enum token_role role;           /* of that token; TOKEN_NONE if the node has denied it */
};

enum access_verdict {
    ACCESS_GRANTED,
    ACCESS_REPLICATED,    /* the node decides, by the token's hash */
    ACCESS_CLOSED,        /* 401: there is no token file, and this is no trial */
    ACCESS_GUARDED,       /* 401: a guarded request from elsewhere, or through a proxy */
    ACCESS_FORWARDED,     /* 401: a trial is behind a proxy */
    ACCESS_FOREIGN_HOST,  /* 401: a trial does not know the host name */
    ACCESS_CROSS_ORIGIN,  /* 401: a page of another origin writes to a trial */
    ACCESS_NO_TOKEN,      /* 401: none was given */
    ACCESS_UNKNOWN_TOKEN, /* 401: not one of ours */
    ACCESS_TOO_SMALL,     /* 403: the token's role does not allow this */
    ACCESS_UNSET,         /* 403: a trial is asked elsewhere than on loopback */
};

/* Without a path and not open, only the node's tokens are accepted. */
void access_init(struct access *access, const char *path, bool open);
void access_done(struct access *access);

/*
 * Reads the file. On an error (-EBADMSG, or that of open or read) the old tokens stay, and
 * *ret_fault says what is wrong. Does nothing if there is no path.
 */
[[nodiscard]] int access_load(struct access *access, struct token_file_fault *ret_fault);

/* Decides by the request's token and address whether it has the `needed` role (see route.h).
 * *ret_scope names the owner of a known token, even if its role does not suffice. */
enum access_verdict access_authorize(const struct access *access, unsigned needed,
                                     const struct request *request, struct access_scope *ret_scope);

/* Writes both halves of `Authorization: Basic`. Returns false if the request has no such header. */
[[nodiscard]] bool access_read_basic(const struct request *request, struct writer *user,
                                     struct writer *password);

/* Returns true if the token comes in a form that only SCIM takes. */
bool access_has_scim_form(const struct request *request);

/* Returns a clause for the 401 of a SCIM request, which says in what form its token came, or why
 * none was found. It repeats nothing of the header. */
const char *access_describe(const struct request *request);

#endif
