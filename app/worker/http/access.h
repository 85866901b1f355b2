/*
 * Who may ask for what: bearer tokens (RFC 6750), as listed in the token file (token_file.h).
 *
 * An empty file lets nobody in. Without a file, anybody may ask on loopback, and nobody from
 * elsewhere, unless the operator opened access. A guarded request (route.h) then needs a token
 * unless it comes on loopback and nothing points to a proxy, whether access is open or not. A SCIM
 * request always needs a token. It may also send it bare, after a doubled `Bearer`, or as the
 * password of Basic, because the forms of identity providers invite these.
 *
 * A token that begins with TOKEN_PREFIX and is not in the file is left to the node.
 */
#ifndef ROLLCALL_APP_ACCESS_H
#define ROLLCALL_APP_ACCESS_H

#include "app/shared/token_file.h"
#include "app/worker/http/request.h"
#include "raft/base/token.h"

struct access {
    const char *path; /* borrowed; NULL: there are no tokens */
    bool open;        /* everybody may ask, from anywhere */
    bool proxied;     /* there is a public URL */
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
    ACCESS_GUARDED,       /* 401: a guarded request without a token */
    ACCESS_NO_TOKEN,      /* 401: none was given */
    ACCESS_UNKNOWN_TOKEN, /* 401: not one of ours */
    ACCESS_TOO_SMALL,     /* 403: the token's role does not allow this */
    ACCESS_UNSET,         /* 403: there are no tokens, and this is not loopback */
};

/* Without a path and not open: only loopback. */
void access_init(struct access *access, const char *path, bool open);
void access_done(struct access *access);

/*
 * Reads the file. On an error (-EBADMSG, or that of open or read) the old tokens stay, and
 * *ret_fault says what is wrong. Does nothing if there is no path.
 */
NODISCARD int access_load(struct access *access, struct token_file_fault *ret_fault);

/* Decides by the request's token and address whether it has the `needed` role (see route.h).
 * *ret_scope names the owner of a known token, even if its role does not suffice. */
enum access_verdict access_authorize(const struct access *access, unsigned needed,
                                     const struct request *request, struct access_scope *ret_scope);

/* Writes both halves of `Authorization: Basic`. Returns false if the request has no such header. */
NODISCARD bool access_read_basic(const struct request *request, struct writer *user,
                                 struct writer *password);

/* Returns true if the token comes in a form that only SCIM takes. */
bool access_has_scim_form(const struct request *request);

/* Returns a clause for the 401 of a SCIM request, which says in what form its token came, or why
 * none was found. It repeats nothing of the header. */
const char *access_describe(const struct request *request);

#endif
