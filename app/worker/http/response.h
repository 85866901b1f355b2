/*
 * An answer: status, headers, body. Only the members that a handler sets are sent.
 *
 * Errors are problem documents (RFC 9457) with a stable `type`, /problems/SLUG. nginx uses the same
 * format for requests that never reach a worker.
 */
#ifndef ROLLCALL_APP_RESPONSE_H
#define ROLLCALL_APP_RESPONSE_H

#include "app/shared/options.h"
#include "raft/base/bytes.h"

/* Maximum size of status line and headers; a Link to the next page may be long. nginx accepts 16
 * KiB (fastcgi_buffer_size). */
#define RESPONSE_HEAD_BYTES_MAX 6144u
/* Maximum size of a problem document; its `detail` may quote a part of the request. */
#define PROBLEM_BODY_BYTES_MAX (2048u + OPTIONS_URL_BYTES_MAX)

/* P(name, status, slug, title). Slugs are for programs: never changed, never reused. */
/* clang-format off */
#define PROBLEMS(P) \
    P(PROBLEM_BAD_REQUEST,         400, "bad-request",             "Bad request") \
    P(PROBLEM_MALFORMED_JSON,      400, "malformed-json",          "Malformed JSON") \
    P(PROBLEM_INVALID_PARAMETER,   400, "invalid-parameter",       "Invalid query parameter") \
    P(PROBLEM_UNAUTHORIZED,        401, "unauthorized",            "Unauthorized") \
    P(PROBLEM_FORBIDDEN,           403, "forbidden",               "Forbidden") \
    P(PROBLEM_NOT_FOUND,           404, "not-found",               "Not found") \
    P(PROBLEM_METHOD_NOT_ALLOWED,  405, "method-not-allowed",      "Method not allowed") \
    P(PROBLEM_EMAIL_TAKEN,         409, "email-taken",             "Email taken") \
    P(PROBLEM_CONFLICT,            409, "conflict",                "Conflict") \
    P(PROBLEM_OTHER_APPLICATION,   409, "other-application",       "Other application") \
    P(PROBLEM_LIST_CHANGED,        409, "list-changed",            "List changed") \
    P(PROBLEM_CREATION_REFUSED,    409, "creation-refused",        "Creation refused") \
    P(PROBLEM_CHANGES_GONE,        410, "changes-gone",            "Changes gone") \
    P(PROBLEM_PRECONDITION_FAILED, 412, "precondition-failed",     "Precondition failed") \
    P(PROBLEM_BODY_TOO_LARGE,      413, "body-too-large",          "Body too large") \
    P(PROBLEM_MEDIA_TYPE,          415, "unsupported-media-type",  "Unsupported media type") \
    P(PROBLEM_INVALID_USER,        422, "invalid-user",            "Invalid user") \
    P(PROBLEM_INVALID_BODY,        422, "invalid-body",            "Invalid body") \
    P(PROBLEM_ID_REUSED,           422, "request-id-reused",       "Request id reused") \
    P(PROBLEM_KEY_REUSED,          422, "idempotency-key-reused",  "Idempotency key reused") \
    P(PROBLEM_TOO_MANY_REQUESTS,   429, "too-many-requests",       "Too Many Requests") \
    P(PROBLEM_NOT_CONFIGURED,      501, "not-configured",          "Not configured") \
    P(PROBLEM_UNAVAILABLE,         503, "unavailable",             "Service Unavailable") \
    P(PROBLEM_OUTCOME_UNKNOWN,     504, "outcome-unknown",         "Gateway Timeout") \
    P(PROBLEM_OVER_QUOTA,          507, "over-quota",              "Over quota")
/* clang-format on */

#define PROBLEM_ENUM_VALUE(name, status, slug, title) name,
enum problem { PROBLEMS(PROBLEM_ENUM_VALUE) };

#define PROBLEM_ONE(name, ...) +1 /* NOLINT(bugprone-macro-parentheses): a term of a sum */
#define PROBLEMS_COUNT         (0 PROBLEMS(PROBLEM_ONE))

extern const struct problem_text {
    unsigned status;
    const char *type, *title;    /* type: "/problems/SLUG" */
} problem_texts[PROBLEMS_COUNT]; /* by enum problem */

/* The beginning of WWW-Authenticate. */
#define CHALLENGE "Bearer realm=\"rollcall\""

/* The media type of PATCH. */
#define MERGE_PATCH "application/merge-patch+json"

enum response_length {
    LENGTH_OF_BODY,  /* Content-Length is the body's */
    LENGTH_GIVEN,    /* Content-Length is `length`; the body follows piece by piece */
    LENGTH_STREAMED, /* no Content-Length: nginx sends chunks until the answer ends */
    LENGTH_NONE,     /* 204, 304: neither body nor Content-Length (RFC 9110 §8.6) */
};

/* Text is borrowed. 0 and nullptr: do not send. */
struct response {
    unsigned status;
    enum response_length length_is;
    uint64_t length;
    const char *content_type;
    bool hides_type; /* the type is sent as Rollcall-Type, so that nginx does not compress */
    const char *cache_control;
    const char *pragma;
    const char *vary;
    const char *allow;
    const char *accept;       /* the types that POST and PUT accept */
    const char *accept_patch; /* RFC 5789 §3.1 */
    const char
        *accept_encoding; /* of a body; only where its coding was refused (RFC 9110 §12.5.3) */
    const char *www_authenticate;
    struct bytes link;
    struct bytes location; /* Location: this path, */
    uint64_t location_id;  /* followed by /users/ID */
    bool etagged;          /* ETag: "ETAG" */
    bool weak;             /* ETag: W/"ETAG" */
    uint64_t etag;
    uint64_t etag_digest; /* Unless it is 0, the tag is "ETAG-DIGEST", with 16 hex digits. */
    bool replayed;        /* Idempotency-Replayed: true */
    bool counted;         /* Rollcall-Total: */
    uint64_t total;
    bool at_index; /* the answer shows the state at `raft_index`, which may be 0 */
    uint64_t raft_index;
    uint64_t raft_node;
    const char *token; /* Rollcall-Token: whose request it was. Only for nginx' access log */
    bool retry_after;
    unsigned retry_after_s; /* With `retry_after`, the wait if it is longer than one second. */
    bool unbuffered;        /* X-Accel-Buffering: no */
    bool omit_body;         /* answers HEAD: the body is not sent, its length is */
    struct bytes body;
    const char *detail;    /* of an error; it is sent as a part of the body */
    const char *scim_type; /* of a SCIM error; also Rollcall-Scim-Type, for the access logs */
    const char *reason;    /* Rollcall-Reason: tells the access logs that a 404 is no failure */
};

/* Writes the head, and the body unless it is streamed or omitted. */
void response_put(struct writer *out, const struct response *response);
/* Writes the header line for `token`, unless the name is nullptr or empty. */
void response_put_token(struct writer *out, const char *name);

/*
 * The answer for `problem`; `detail` is a sentence about this request. Its document is valid until
 * the next call.
 */
struct response response_of_problem(enum problem problem, const char *detail);
/* Adds the members of a JSON object to the problem that the last call has made. */
void response_extend_problem(struct response *response, struct bytes object);

/* Replaces the body of an error by that of RFC 7644 §3.12, which is valid until the next call. */
void response_make_scim_error(struct response *response, const char *media_type);
/* The same for RFC 6749 §5.2. `scim_type` is the error's code, unless that follows from the status.
 */
void response_make_oauth_error(struct response *response);

/* Ends the loans of the bodies of errors, once the response has been written. */
void response_release_errors(void);

#define RESPONSE_TAG_BYTES 48u
/* Returns the response's entity tag with its quotes, as a string in `store`. */
const char *response_tag(const struct response *r, bool weak,
                         char store[static RESPONSE_TAG_BYTES]);

#endif
