/*
 * A request as the handlers see it, made from the FastCGI environment. All limits on the input are
 * enforced here, or by functions called from here; no other code checks the environment.
 *
 * Slices point into the connection's environment and are valid until the answer is finished. The
 * body is valid only while the request is being dispatched.
 */
#ifndef ROLLCALL_APP_REQUEST_H
#define ROLLCALL_APP_REQUEST_H

#include "app/worker/http/route.h"
#include "raft/base/bytes.h"

extern const char *const method_names[METHOD_OTHER + 1];

/* The lines of a header field that may be repeated; together they are one list. */
#define REQUEST_LINES_MAX 8u
struct request_lines {
    uint32_t count;
    const char *line[REQUEST_LINES_MAX];
};

struct request {
    enum method method;
    struct bytes path;  /* raw: nginx's own normalisation is not ours (axum routes on raw bytes) */
    struct bytes query; /* raw, without the '?' */
    /* It is looked up once. A handler may adjust `links` and `support`, and decode `item`. */
    struct route route;
    bool astray; /* It may be from a provider with a wrong base URL, so it gets SCIM errors. */
    struct bytes content_type;  /* empty when there is none */
    struct bytes address;       /* our address at which it arrived; empty if unknown */
    struct bytes origin;        /* "http://host:port" as the client asked; empty if unknown */
    struct bytes host;          /* the header Host; empty when there is none */
    struct bytes authorization; /* empty when there is none */
    struct bytes user_agent;    /* likewise */
    struct request_lines if_match, if_none_match;
    struct request_lines content_encoding, accept;
    const char
        *last_event_id; /* of a client whose event stream was interrupted; nullptr for none */
    const char *idempotency_key; /* as it was sent; nullptr for none */
    const char *run;             /* Rollcall-Run, likewise */
    struct bytes body;
    bool too_big;      /* the body, or its Content-Length, is over the limit; `body` is empty */
    bool forwarded;    /* it has a header that proxies add, such as X-Forwarded-For */
    bool cross_origin; /* a browser sent it for a page of another origin */
    bool partial;      /* with Content-Range */
    /*
     * Identifies the request, so that it happens once: nginx sends the same id when it tries
     * another worker. Random if nginx sent none.
     */
    struct request_id id;
    bool probe;     /* nginx only asks whether it may read the body (deploy/nginx/large.conf) */
    bool crowded;   /* nginx has too many requests under way */
    bool elsewhere; /* nginx can ask another node: do not wait if this one is down */
    bool
        restores_type; /* nginx turns Rollcall-Type into Content-Type (deploy/nginx/headers.conf) */
};

/* No known query parameter has a longer name. */
#define REQUEST_NAME_BYTES_MAX 32u

/*
 * Reads "NAME=value" strings up to a nullptr. Returns nullptr, or why the request gets a 400: a
 * parameter is missing or repeated, or contradicts the body. Then the request has only its `method`
 * (METHOD_OTHER if it is unknown, too) and its `path`.
 */
[[nodiscard]] const char *request_read(char **environment, struct bytes body, bool too_big,
                                       struct request *ret_request);

struct request_id request_random_id(void);

/* application/json, or anything application/…+json, with any parameters. */
bool request_is_json(const struct request *request);
/* application/merge-patch+json (RFC 7396), or application/json, which most libraries send. */
bool request_is_merge_patch(const struct request *request);
bool request_is_form(const struct request *request);
/* The body has a Content-Encoding (RFC 9110 §8.4); none is supported. */
bool request_is_coded(const struct request *request);

/* Returns true if `Accept` names `type` and gives it more weight than `other`. At equal weights
 * `other` wins if it is named, and loses if only a wildcard covers it. */
bool request_prefers(const struct request *request, const char *type, const char *other);

#define SCIM_MEDIA_TYPE "application/scim+json"
/* Returns the type of a SCIM response: application/json if `Accept` prefers that. */
const char *request_scim_media_type(const struct request *request);

/* Writes a part of a URL, percent-decoded. -EINVAL if it is too long or badly encoded. */
[[nodiscard]] int request_decode(struct bytes text, struct writer *out);

/*
 * Writes the value of a query parameter, percent-decoded, to `out`. Returns 1, 0 if it is missing,
 * or -EINVAL if it is repeated, too long or badly encoded. A name without "=" has the value "".
 */
[[nodiscard]] int request_parameter(const struct request *request, const char *name,
                                    struct writer *out);
/* Reads the name of the next parameter from `in`, which begins as all of `query`; false at its end.
 * The name is percent-decoded into `store`, or left as it was sent if that is impossible. */
bool request_next_name(struct reader *in, uint8_t store[static REQUEST_NAME_BYTES_MAX],
                       struct bytes *ret_name);
/* Whether the parameter is there, with any value. */
bool request_has_parameter(const struct request *request, const char *name);
/* Like request_parameter, for one that may be repeated: reads the next one from `in`, which begins
 * as all of `query`. */
[[nodiscard]] int request_parameter_next(struct reader *in, const char *name, struct writer *out);

#endif
