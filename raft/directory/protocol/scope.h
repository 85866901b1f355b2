/*
 * Directories and replicated tokens, as workers and nodes exchange them. A replicated token is
 * stored in the cluster's state. A bound token is valid for one directory only.
 */
#ifndef ROLLCALL_DIRECTORY_SCOPE_H
#define ROLLCALL_DIRECTORY_SCOPE_H

#include "raft/base/formats.h"
#include "raft/base/schema.h"
#include "raft/base/token.h"

#define DIRECTORY_DEFAULT          "default"
#define DIRECTORY_ALL              "-" /* selects all directories in a feed; not a valid name */
#define DIRECTORY_NAME_BYTES_MAX   63u
#define DIRECTORY_QUOTA_BYTES      (UINT64_C(1) << 30) /* the default; 0 means no quota */
#define DIRECTORY_HISTORY_DAYS     30u                 /* the default */
#define DIRECTORY_HISTORY_DAYS_MAX 400u
#define DIRECTORY_TOKENS_MAX       1000u /* tokens bound to one directory */
#define DIRECTORY_TEXT_BYTES_MAX   255u  /* the longest display_name or customer_id */
/* The default lifetime of a set-up link. */
#define TOKEN_SETUP_MS  (UINT64_C(7) * 24 * 3600 * 1000)
#define TOKEN_ACCESS_MS (UINT64_C(3600) * 1000) /* the lifetime of an access token */
/* The most OAuth access tokens issued for one token. Issuing another evicts the oldest. */
#define TOKEN_ACCESS_MAX    16u
#define TOKEN_DAYS_MAX      36500u
#define TOKEN_URL_BYTES_MAX 512u /* the longest return_url of a set-up link */
/* The name of the console's session tokens. It must equal OWN_TOKEN in app/console/parts/api.js. */
#define TOKEN_OF_CONSOLE "console-session"
/* The name of the token that the set-up page creates for each file that it sends. It must equal
 * UPLOAD_TOKEN in app/console/directory/connection.js. */
#define TOKEN_OF_UPLOAD "file-upload"
#define TOKEN_PREFIX    "rcd_" /* begins the secret of every replicated token */

/* Each request requires an enum token_role. To allow the token of a set-up link as well, one of
 * these flags is added to that role. OR_ANY_LINK allows every link, and OR_MAPPING_LINK allows only
 * links with `may_map`. */
#define OR_ANY_LINK     0x10u
#define OR_MAPPING_LINK 0x20u
#define OR_LINKS        (OR_ANY_LINK | OR_MAPPING_LINK)

/* Returns true if the name matches [a-z0-9][a-z0-9-]{0,62}. */
bool directory_name_valid(struct bytes name);
/* Returns true if the text is UTF-8 without control characters, and fits in
 * DIRECTORY_TEXT_BYTES_MAX. */
bool directory_text_valid(struct bytes text);
/* Returns true if the text has no control characters. */
bool directory_text_is_plain(struct bytes text);

/*
 * The directory and the token of a request. `directory` is empty for `default`. `token` is the
 * SHA-256 of a replicated token, which the node has to check, or empty if the worker has authorized
 * the request itself.
 *
 * An empty scope is not encoded at all, so that releases without directories can read the message.
 * The decoder recognises this case by the end of the input, so a scope must be the last field of
 * its schema.
 */
struct scope {
    struct bytes directory, token;
};
#define SCOPE_BYTES_MAX   (8u + DIRECTORY_NAME_BYTES_MAX + TOKEN_HASH_BYTES)
#define SCHEMA_TYPE_scope struct scope
bool scope_is_empty(struct scope scope);
/* Returns true if the scope selects all directories (DIRECTORY_ALL). */
bool scope_is_all(struct scope scope);
void put_scope(struct writer *out, struct scope scope);
struct scope get_scope(struct reader *in);
void print_scope(struct writer *out, const char *name, struct scope scope);

/* Why a request is denied, in the order of the checks. The values are stored on disk. */
enum denial {
    DENIAL_NONE,
    DENIAL_TOKEN,     /* 401: the token is unknown, revoked or expired */
    DENIAL_DIRECTORY, /* 404: there is no such directory, or the token is bound to another */
    DENIAL_ROLE,      /* 403: the token's role, or its binding to a directory, forbids this */
    /* A node sends these two to its workers as more specific forms of DENIAL_TOKEN. They are never
     * stored. */
    DENIAL_REVOKED,
    DENIAL_RENEW, /* An access token has expired, but the client can get a new one. */
};

/* clang-format off */
#define DIRECTORY_INFO_FIELDS(F) \
    F(bytes, name) F(u64, users) F(u64, groups) F(u64, bytes) F(u64, quota_bytes) \
    F(u64, created_ms) F(u64, modified_ms)
/* Release 0.3.0 does not know these fields. They are not encoded if `history_days` is 0. */
#define DIRECTORY_DETAILS_FIELDS(F) \
    F(u64, history_days) F(u64, history_bytes) F(bytes, display_name) F(bytes, customer_id) \
    F(u64, request_ms) F(u64, refusal_ms) F(u8, frozen)
#define DIRECTORY_ALL_FIELDS(F)     DIRECTORY_INFO_FIELDS(F) DIRECTORY_DETAILS_FIELDS(F)
/* `role` is an enum token_role. `directory` is empty if the token is not bound to a directory. */
#define TOKEN_INFO_FIELDS(F) \
    F(u64, id) F(bytes, name) F(u8, role) F(bytes, directory) F(u64, created_ms) F(u64, expires_ms)
/* Release 0.3.0 does not know the last four fields. They are not encoded if they are 0 or empty. */
#define TOKEN_ALL_FIELDS(F) \
    TOKEN_INFO_FIELDS(F) F(u64, used_ms) F(u8, may_map) F(bytes, return_url) F(bytes, contact)
/* clang-format on */
SCHEMA_STRUCT(directory_info, DIRECTORY_ALL_FIELDS)
SCHEMA_STRUCT(token_info, TOKEN_ALL_FIELDS)

/* The maximum size of an encoded directory_info or token_info. */
#define SCOPE_INFO_BYTES_MAX       1024u
#define SCHEMA_TYPE_directory_info struct directory_info
#define SCHEMA_TYPE_token_info     struct token_info
void put_directory_info(struct writer *out, struct directory_info info);
struct directory_info get_directory_info(struct reader *in);
void print_directory_info(struct writer *out, const char *name, struct directory_info info);
void put_token_info(struct writer *out, struct token_info info);
struct token_info get_token_info(struct reader *in);
void print_token_info(struct writer *out, const char *name, struct token_info info);

#endif
