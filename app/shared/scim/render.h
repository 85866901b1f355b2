/*
 * Renders resources as SCIM JSON, without building a tree. rollcallctl uses it too. A "link" is one
 * element of a group's `members` or of a user's `groups`.
 *
 * `base` is the URL that ends in /scim/v2; if it is empty, there is no `location` and no `$ref`.
 * `meta.version` is a weak ETag, because it stays the same when a user's `groups` change (RFC 7643
 * §3.1).
 */
#ifndef ROLLCALL_APP_SCIM_RENDER_H
#define ROLLCALL_APP_SCIM_RENDER_H

#include "raft/directory/protocol/resource.h"

#define RENDER_BASE_BYTES_MAX 1024u
/* The maximum rendered size of a resource without its links, and also of a single link. */
#define RENDER_BYTES_MAX (2u * RESOURCE_DOCUMENT_BYTES_MAX + 2048u)

/* Writes a whole resource without members and groups. No comma is written before it. */
void scim_render(struct writer *out, const struct resource *resource, struct bytes base);

/* Writes the URL of a resource. */
void render_location(struct writer *out, struct bytes base, uint64_t ref);

/*
 * A projection holds the parameters `attributes` and `excludedAttributes` (RFC 7644 §3.9). Each
 * name is an attribute, a sub-attribute or a schema, with or without its URN, and is
 * case-insensitive. Names that match nothing are ignored. `id` and `schemas` are always shown. A
 * zeroed projection shows everything.
 */
#define PROJECTION_NAMES_MAX 128u
struct projection {
    size_t count, wanted;
    /* The first `wanted` names come from `attributes`, and the rest from `excludedAttributes`. Each
     * part is sorted. */
    struct bytes names[PROJECTION_NAMES_MAX];
};

/* A selection: the part of a projection that applies inside one JSON value. It points into the
 * projection's `names`. */
struct projected {
    bool selective; /* If true, a field is shown only if `attributes` names it. */
    /* ranges[0] holds names from `attributes`, and ranges[1] from `excludedAttributes`. ranges[2]
     * and ranges[3] are the same pair for the alternative spelling: core attributes with their URN,
     * or enterprise attributes without it. The first `offset` bytes of each name have matched the
     * enclosing keys: inside `emails`, only `type` is left of `emails.type`. */
    struct name_range {
        const struct bytes *at;
        size_t count, offset;
    } ranges[4];
};

/* Adds names that are separated by commas, and borrows them. Returns false if they are too many. */
[[nodiscard]] bool projection_add(struct projection *projection, struct bytes names, bool excluded);
/* Returns true if the members of a group, or the groups of a user, are shown. */
bool projection_shows_links(const struct projection *projection, enum item_type type);

/* The state for streaming a resource: call render_open, render_link per link, then render_close. */
struct rendering {
    /* The caller sets these. */
    struct bytes base;
    struct projection projection;
    /* If true, an empty group gets `"members":[]`, unless the projection hides `members`. */
    bool shows_no_members;

    struct projected of_links;
    enum item_type type;
    bool has_links;
    bool owes_members; /* render_close writes `"members":[]` unless a member is rendered. */
};

void render_open(struct writer *out, struct rendering *rendering, const struct resource *resource);
void render_link(struct writer *out, struct rendering *rendering, const struct resource_link *link);
void render_close(struct writer *out, const struct rendering *rendering);

#endif
