/*
 * Writes resources as SCIM shows them, without building a tree. rollcallctl uses it too.
 *
 * `base` is the URL that ends in /scim/v2; if it is empty, there is no `location` and no `$ref`. A
 * version is a weak tag, because a user's `groups` change without it (RFC 7643 §3.1).
 */
#ifndef ROLLCALL_APP_SCIM_RENDER_H
#define ROLLCALL_APP_SCIM_RENDER_H

#include "raft/directory/protocol/resource.h"

#define RENDER_BASE_BYTES_MAX 1024u
/* No resource takes more, apart from its links, and no link does. */
#define RENDER_BYTES_MAX (2u * RESOURCE_DOCUMENT_BYTES_MAX + 2048u)

/* Writes a whole resource without members and groups. No comma is written before it. */
void scim_render(struct writer *out, const struct resource *resource, struct bytes base);

/* Writes the URL of a resource. */
void render_location(struct writer *out, struct bytes base, uint64_t ref);

/*
 * `attributes` and `excludedAttributes` (RFC 7644 §3.9). A name is an attribute, a sub-attribute or
 * a schema, with or without its URN, in any case. Names that match nothing are ignored. `id` and
 * `schemas` are always shown. All zeros show everything.
 */
#define PROJECTION_NAMES_MAX 128u
struct projection {
    size_t count, wanted;
    struct bytes names[PROJECTION_NAMES_MAX]; /* the wanted ones, then the excluded; each sorted */
};

/* The names of a projection that apply inside one value. It borrows them. */
struct projected {
    bool selective; /* Only what a name asks for is shown. */
    /* Wanted and excluded names, and the same for those that begin with a URN that may be left out.
     * The first `offset` bytes of each name have led to the value. */
    struct name_range {
        const struct bytes *at;
        size_t count, offset;
    } ranges[4];
};

/* Adds names that are separated by commas, and borrows them. Returns false if they are too many. */
NODISCARD bool projection_add(struct projection *projection, struct bytes names, bool excluded);
/* Returns true if the members of a group, or the groups of a user, are shown. */
bool projection_shows_links(const struct projection *projection, enum item_type type);

/* A resource in pieces: render_open, any number of render_link, render_close. */
struct rendering {
    /* The caller's. */
    struct bytes base;
    struct projection projection;
    bool shows_no_members; /* A group without members gets `"members":[]`, if they are asked for. */

    struct projected of_links;
    enum item_type type;
    bool has_links;
    bool owes_members; /* The `[]` is due unless a member comes. */
};

void render_open(struct writer *out, struct rendering *rendering, const struct resource *resource);
void render_link(struct writer *out, struct rendering *rendering, const struct resource_link *link);
void render_close(struct writer *out, const struct rendering *rendering);

#endif
