/*
 * Sends the answer to a QUERY as one resource or as a ListResponse, in constant memory. A short
 * reply has a Content-Length; a longer one is written as the client reads it, and is cut if the
 * node fails. `totalResults` follows the resources, because the node counts while it sends.
 *
 * A link is one of a group's `members` or of a user's `groups`. Once a write has been applied, its
 * reply never has an error status: see reply_after_write.
 */
#ifndef ROLLCALL_APP_SCIM_REPLY_H
#define ROLLCALL_APP_SCIM_REPLY_H

#include "app/worker/http/exchange.h"
#include "app/shared/scim/fault.h"
#include "app/shared/scim/render.h"
#include "raft/directory/protocol/program.h"

/* The room for the text of `attributes` and `excludedAttributes`. */
#define REPLY_PARAMETERS_BYTES_MAX (16u << 10)
/* Rendered text is sent as soon as this much is buffered. */
#define REPLY_PIECE_BYTES (32u << 10)

/* The state of a SCIM response. The request owns it, as x->scim, from reply_open until the request
 * ends. */
struct scim_reply {
    /* The code that parses the request sets these fields. */
    struct rendering rendering;
    struct writer store;  /* memory that the projection and the query point into */
    uint64_t count;       /* the page size; the query may ask for one more resource */
    uint64_t start_index; /* 0 if the list is paged by cursor */
    uint64_t cursor_salt; /* binds a cursor to its query */
    uint32_t skipped;     /* members that a write skips, because their ids are not Rollcall's */
    /* A write ignores `groups` in a user's body. This reader holds the groups from the body that
     * have not yet been compared with the user's real groups. */
    struct reader groups;
    uint64_t last_group; /* the last group that was compared */
    uint32_t unjoined;   /* the number of groups in the body that the user is not in */
    bool drops_key;      /* The body of this PUT of a user has an externalId without a value. */
    bool keeps_key;      /* The user still has an externalId, although the PUT sent an empty one. */

    unsigned status;
    bool of_write, replayed;
    bool last, begun, ended; /* last chunk received; headers written; end of body rendered */
    bool may_have_left;      /* The user may have left a group since its version last changed. */
    bool is_leaver;          /* A PUT or PATCH has left the user inactive. */
    bool omits_modified;     /* The list has no `meta.lastModified` (protocol/senders.h). */
    uint64_t index;          /* the log index of the write, or of the state that is read */
    uint64_t total;          /* the number of matches, as of the latest chunk */
    uint64_t chunk_ms;       /* when the latest chunk came, counted from the request's start */
    uint64_t seen;           /* the number of resources read from the node so far */
    uint64_t ref, version;   /* These identify the resource that was written or last rendered. */
    size_t chunk_len;        /* the number of bytes used in `chunk_bytes` */
    struct reader chunk;
    struct writer text;
    struct bytes unsent; /* the part of `text` that has not been sent yet */

    uint8_t store_bytes[RENDER_BASE_BYTES_MAX + REPLY_PARAMETERS_BYTES_MAX + 2 * FILTER_BYTES_MAX];
    uint8_t text_bytes[REPLY_PIECE_BYTES + RENDER_BYTES_MAX + 256];
    uint8_t chunk_bytes[CALL_CHUNK_BYTES_MAX];
};

/* Writes the URL that ends in /scim/v2, for the request's directory. */
void reply_put_base(struct writer *out, const struct exchange *x);

/* Creates x->scim and returns it. If memory runs out, sends an error and returns nullptr. */
struct scim_reply *reply_open(struct exchange *x);

/* Sends x->call.ask, a QUERY, and answers with what it finds. */
void reply_to_query(struct exchange *x);

/* Returns a WRITE call with only two fields set. `shows` asks the node to send the written resource
 * back, and `links` asks it to include the resource's `members` or `groups`. */
struct call_write reply_wants(const struct exchange *x, enum item_type type);

/* Answers an applied write with the resource that the node sends in the same call. If the node
 * fails midway, the client gets the success status and a truncated body. If the write is a retry
 * and its resource has since been deleted, the body has only `id` and `meta`. In that case, a PATCH
 * without `attributes` or `excludedAttributes` gets 204. */
void reply_after_write(struct exchange *x, const struct users_answer *answer);

/* These functions send a SCIM error. The response includes the log index x->scim->index, if set. */
void reply_fault(struct exchange *x, const struct scim_fault *fault);
void reply_not_found(struct exchange *x);

/* A cursor consists of the reference of a page's last resource and a checksum. Returns that
 * reference, or 0 if the cursor is invalid. */
uint64_t reply_read_cursor(const struct scim_reply *reply, struct bytes text);

#endif
