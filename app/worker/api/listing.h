/*
 * Sends lists of users from the node to the client, in constant memory whatever their length: as a
 * JSON array, as NDJSON or as CSV. Directories and tokens are sent in the same way, as JSON.
 *
 *   - A small list that fits into the node's first chunk is one write, with Content-Length.
 *   - For a longer list the chunk is kept, and written piece by piece as the client reads it. Then
 *     the node is asked for the next chunk. nginx sends HTTP chunks.
 *   - A page (?limit=) is gathered first, because its Link header comes before it and names its
 *     last user. The worker asks for one user more, to know whether there is a next page. So it
 *     holds at most LISTING_LIMIT_MAX + 1 times USER_PACKED_BYTES_MAX, about 1.24 MiB.
 *   - With ?prefix= users are sorted by the name or email that matched. The Link contains that
 *     text, too ("7-name-Alice"), so that the next page begins there even if the user has changed.
 *
 * If a stream cannot continue, the connection is cut, so that no client takes half a list for a
 * whole one. HTTP/1.0 cannot show a cut, so the body then ends with LISTING_CUT_MARK.
 */
#ifndef ROLLCALL_APP_LISTING_H
#define ROLLCALL_APP_LISTING_H

#include "raft/base/csv.h"
#include "raft/directory/protocol/user_json.h"
#include "raft/wire/call.h"

/* A quote that is never closed: a syntax error in JSON, NDJSON and CSV alike. */
#define LISTING_CUT_MARK  "\"error: this list is incomplete; request it again"

#define LISTING_LIMIT_MAX 1000u
/* The node keeps the state that a list shows, beside what changes meanwhile: no longer than this.
 */
#define LISTING_SECONDS_MAX 600u
/* Of ?prefix=, and of what ?from= has before its text. */
#define LISTING_PREFIX_BYTES_MAX USER_EMAIL_BYTES_MAX
#define LISTING_CURSOR_BYTES_MAX 32u
#define LISTING_TEXTS_BYTES_MAX \
    (USER_NAME_BYTES_MAX + LISTING_PREFIX_BYTES_MAX + LISTING_CURSOR_BYTES_MAX)

enum listing_form { LISTING_JSON, LISTING_NDJSON, LISTING_CSV };

struct exchange;

/* No item takes more as text, apart from the `extra_bytes` of its listing. */
#define LISTING_ITEM_BYTES_MAX (USER_JSON_BYTES_MAX + 4096u)
/* The highest `extra_bytes` of a listing. */
#define LISTING_EXTRA_BYTES_MAX (20u << 10)

/* What a list consists of. Both functions take the next packed item from `in`. */
struct listing_kind {
    const char *path;
    enum call_by by;
    /* Writes the item, as the first thing in `out`. */
    void (*put)(struct writer *out, const struct exchange *x, struct reader *in);
    /* Writes the parameter with which a list continues after the item. */
    void (*put_after)(struct writer *out, const struct exchange *x, struct reader *in);
    const char *missing; /* the detail of a 404 */
};

/* The state of one request (api/state.h). */
struct listing {
    const struct listing_kind *kind;
    uint8_t *packed; /* owned: users as the node sent them, not yet all written; nullptr for none */
    size_t packed_len, packed_capacity, packed_at;
    uint64_t index;   /* the state that the list was read from */
    uint64_t changed; /* the last entry up to it that changed a user */
    uint64_t total;   /* the number of matching users, if asked for */
    uint64_t limit;   /* of a page; 0 for the whole list */
    /* For a query that adds fields to the usual items: the most bytes that an item gains. */
    size_t extra_bytes;
    enum listing_form form;
    enum csv_mode csv_mode;
    bool last;          /* `packed` is the end of the list */
    bool begun;         /* the head has been written */
    bool first_written; /* in an array, what comes next needs a comma */
};

/* Makes call.ask a LIST of this kind, with the query's `limit` and consistency. Returns nullptr, or
 * what is wrong with the query. */
const char *listing_begin(struct exchange *x, const struct listing_kind *kind);
/* Asks the node and sends the list; answers 400 instead if there is a `fault`. */
void listing_ask(struct exchange *x, const char *fault);

/* An email has no blanks, so its `+` may be sent as it is. One that was sent as %20 matches nobody.
 */
void listing_restore_pluses(struct bytes query, uint8_t *text, size_t len);
/* Percent-encodes all but the unreserved characters of RFC 3986. */
void listing_put_encoded(struct writer *out, struct bytes value);

#endif
