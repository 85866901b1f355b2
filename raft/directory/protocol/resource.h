/*
 * Users and groups as SCIM resources, as workers and nodes exchange them.
 *
 * A document is a compact JSON object with the attributes that are stored. It has no `id`, `meta`,
 * `schemas`, `members`, `groups` or `password`, and no null, empty array or empty object. Known
 * attributes are spelled as the worker's attribute table spells them, and an extension is a field
 * whose name is its URN. No object has two names that differ only in ASCII case.
 */
#ifndef ROLLCALL_DIRECTORY_RESOURCE_H
#define ROLLCALL_DIRECTORY_RESOURCE_H

#include "raft/base/formats.h"
#include "raft/base/schema.h"

#define RESOURCE_DOCUMENT_BYTES_MAX (32u << 10)
#define RESOURCE_DEPTH_MAX          16u     /* levels of nesting in a document */
#define RESOURCE_MEMBERS_MAX        250000u /* group members in one request */
#define RESOURCE_OPERATIONS_MAX     10000u
#define RESOURCE_PAGE_MAX           1000u
#define MEMBERSHIP_BYTES            64u /* bytes that a membership counts against the quota */

/* These values are stored in rows, so they must never change. */
enum item_type { ITEM_USER, ITEM_GROUP };

/* A reference is the id of a user or a group together with its type. 0 refers to nothing. */
static inline uint64_t ref_of(enum item_type type, uint64_t id)
{
    return id << 1 | (uint64_t)type;
}

static inline enum item_type ref_type(uint64_t ref)
{
    return (enum item_type)(ref & 1);
}

static inline uint64_t ref_id(uint64_t ref)
{
    return ref >> 1;
}

/* As text, a user is "7" and a group "g7". ref_read returns 0 for any other text. */
void ref_put(struct writer *out, uint64_t ref);
uint64_t ref_read(struct bytes text);

/*
 * A change of a group's members is encoded as one byte of enum members_mode, and then the members'
 * references in strictly ascending order. Each is written as a number (key.h): twice the difference
 * from the previous reference, plus 1 if the member is removed. Empty bytes change nothing.
 */
enum members_mode { MEMBERS_AMEND = 1, MEMBERS_REPLACE /* Unlisted members are removed. */ };
struct member_change {
    uint64_t ref;
    bool remove;
};
/* `*previous` is the last reference in the list so far. Start with 0; both functions update it. */
void member_change_put(struct writer *out, uint64_t *previous, struct member_change change);
struct member_change member_change_get(struct reader *in, uint64_t *previous);

/* clang-format off */
/*
 * The answer to a query is a sequence of these items, each preceded by its tag byte. If the query
 * asks for memberships, a RESOURCE_ITEM is followed by a RESOURCE_LINK for each member of the
 * group, or for each group of the user. The links may continue in later chunks of the answer. An
 * unknown time is 0.
 */
#define RESOURCE_ITEMS(M) \
    M(RESOURCE_ITEM, resource,      resource, 1) \
    M(RESOURCE_LINK, resource_link, link,     2)
#define RESOURCE_ITEM_FIELDS(F) \
    F(u64, ref) F(u64, version) F(u64, created_ms) F(u64, modified_ms) F(bytes, document)
#define RESOURCE_LINK_FIELDS(F) F(u64, ref) F(bytes, display)
/* clang-format on */

RESOURCE_ITEMS(SCHEMA_FAMILY_STRUCT)
enum resource_item_kind { RESOURCE_ITEMS(SCHEMA_FAMILY_ENUM) };
struct resource_item {
    enum resource_item_kind kind;
    union {
        RESOURCE_ITEMS(SCHEMA_FAMILY_ARM)
    };
};

void resource_item_put(struct writer *out, const struct resource_item *value);
void resource_item_get(struct reader *in, struct resource_item *value);

/* --- the change feed in the SCIM view (changes.h) --------------------------------------------- */

/* A step identifies one change within a log entry. Steps are ordered by `kind`, `first` and
 * `second`. The comments below give `first` and `second` for each kind. */
enum feed_kind {
    FEED_USER = 1,  /* ITEM_USER, id */
    FEED_GROUP,     /* the group's id, and 0 for the group itself or the reference of a member */
    FEED_DEPARTURE, /* the group's id, the reference of a former member */
    FEED_TOMBSTONE, /* enum item_type, id */
    FEED_REMOVAL,   /* 0, 0: a directory was deleted */
    FEED_EVENT,     /* not a change, but a position in the event feed (history/events.h) */
    FEED_LOAD,      /* only in INDEX_ALL_CHANGES: the version of the loaded rows, 0 */
};

/*
 * A feed_item is one change in the feed. `text` is the document of a user or a group, or the
 * externalId of a deleted one. `ends_entry` is 1 if this is the last change of the log entry
 * `index`. Numbers are packed as in key.h.
 */
/* clang-format off */
#define SCHEMA_TYPE_number    uint64_t
#define SCHEMA_TYPE_feed_step struct feed_step
#define FEED_STEP_FIELDS(F) F(number, kind) F(number, first) F(number, second)
#define FEED_ITEM_FIELDS(F) \
    F(number, index) F(feed_step, step) F(u8, ends_entry) F(number, created_ms) \
    F(number, modified_ms) F(bytes, directory) F(bytes, text)
/* `etag` is the resource's ETag if that differs from `index`. Otherwise it is 0 and not encoded. */
#define FEED_ITEM_ALL_FIELDS(F) FEED_ITEM_FIELDS(F) F(number, etag)
/* clang-format on */
SCHEMA_STRUCT(feed_step, FEED_STEP_FIELDS)
SCHEMA_STRUCT(feed_item, FEED_ITEM_ALL_FIELDS)
/* The largest encoded feed_item, not counting its `text`. */
#define FEED_ITEM_HEAD_BYTES_MAX 144u
#define FEED_ITEM_BYTES_MAX      (FEED_ITEM_HEAD_BYTES_MAX + RESOURCE_DOCUMENT_BYTES_MAX)

void put_feed_step(struct writer *out, struct feed_step step);
struct feed_step get_feed_step(struct reader *in);
void print_feed_step(struct writer *out, const char *name, struct feed_step step);
void put_feed_item(struct writer *out, struct feed_item item);
struct feed_item get_feed_item(struct reader *in);

bool feed_step_is_member(struct feed_step step);
/* Returns the reference of the user, the group or the member that the step names. */
uint64_t feed_step_ref(struct feed_step step);

/* A client's position in the feed: it has all changes up to entry `after`, and those of the next
 * entry up to `step`. `step` is all zeros if the client has nothing of that next entry. The feed of
 * /users does not use `step`. */
struct feed_cursor {
    uint64_t after;
    struct feed_step step;
};
struct feed_cursor feed_cursor_after(const struct feed_item *item);
bool feed_cursor_precedes(struct feed_cursor a, struct feed_cursor b);

#endif
