/*
 * Sends the answer to a QUERY as one resource or as a ListResponse, in constant memory. A short
 * reply has a Content-Length; a longer one is written as the client reads it, and is cut if the
 * node fails. The numbers of a list follow its resources, because the node counts while it sends.
 *
 * The reply to a write that is done never has an error status: see reply_after_write.
 */
#ifndef ROLLCALL_APP_SCIM_REPLY_H
#define ROLLCALL_APP_SCIM_REPLY_H

#include "app/worker/http/exchange.h"
#include "app/shared/scim/fault.h"
#include "app/shared/scim/render.h"
#include "raft/directory/protocol/program.h"

/* What the parameters of a request may take as text, beside its filters. */
#define REPLY_PARAMETERS_BYTES_MAX (16u << 10)
/* Text is sent when there is this much. */
#define REPLY_PIECE_BYTES (32u << 10)

/* The request owns it, as x->scim, from reply_open until it ends. */
struct scim_reply {
    /* For those who read the request. */
    struct rendering rendering;
    struct writer store;  /* for what the projection and the query borrow */
    uint64_t count;       /* the most resources of a list; the query may ask for one more */
    uint64_t start_index; /* 0 if the list is paged by cursor */
    uint64_t cursor_salt; /* binds a cursor to its query */
    uint32_t skipped;     /* members of a write whose ids have a foreign shape */
    struct reader groups; /* the ignored `groups` of a user that no link has been compared with */
    uint64_t last_group;  /* the one before these */
    uint32_t unjoined;    /* ignored groups that the user is not in */
    bool drops_key;       /* The body of this PUT of a user has an externalId without a value. */
    bool keeps_key;       /* The user has one all the same. */

    unsigned status;
    bool of_write, replayed;
    bool last, begun, ended; /* The last chunk has come; the head, and the end, are written. */
    bool may_have_left;      /* The user that is read may have had other groups at its version. */
    uint64_t index;          /* of the write, or of the version that is read */
    uint64_t total;          /* of the last chunk */
    uint64_t chunk_ms;       /* when that came, counted from the request's beginning */
    uint64_t seen;           /* resources so far */
    uint64_t ref, version;   /* of the last one that is shown, or is to be */
    size_t chunk_len;        /* of what is in chunk_bytes */
    struct reader chunk;
    struct writer text;
    struct bytes unsent; /* the end of `text` */

    uint8_t store_bytes[RENDER_BASE_BYTES_MAX + REPLY_PARAMETERS_BYTES_MAX + 2 * FILTER_BYTES_MAX];
    uint8_t text_bytes[REPLY_PIECE_BYTES + RENDER_BYTES_MAX + 256];
    uint8_t chunk_bytes[CALL_CHUNK_BYTES_MAX];
};

/* Writes the URL that ends in /scim/v2, for the request's directory. */
void reply_put_base(struct writer *out, const struct exchange *x);

/* Returns NULL if it has answered the request, for lack of memory. */
struct scim_reply *reply_open(struct exchange *x);

/* Sends x->call.ask, a QUERY, and answers with what it finds. */
void reply_to_query(struct exchange *x);

/* Returns a WRITE that has only the `shows` and `links` that the reply to it needs. */
struct call_write reply_wants(const struct exchange *x, enum item_type type);

/*
 * Answers a write that is done with the resource that the node sends in the same call. If the node
 * fails before all of it has come, the reply is cut after its head. A replay whose resource is gone
 * shows only `id` and `meta`, or is 204 for a PATCH without a projection.
 */
void reply_after_write(struct exchange *x, const struct users_answer *answer);

/* Both answer with a SCIM error, which has the reply's `index` unless that is 0. */
void reply_fault(struct exchange *x, const struct scim_fault *fault);
void reply_not_found(struct exchange *x);

/* A cursor is the last reference of a page, and a check of it. Returns 0 if the text is none. */
uint64_t reply_read_cursor(const struct scim_reply *reply, struct bytes text);

#endif
