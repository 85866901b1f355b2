#include "app/scim/render.h"

#include "app/http/timestamp.h"
#include "app/scim/attributes.h"
#include "raft/base/json.h"

#include <string.h>

/* --- projections ------------------------------------------------------------------------------ */

bool projection_add(struct projection *projection, struct bytes names, bool excluded)
{
    for (size_t start = 0, end = 0; start < names.len; start = ++end) {
        while (end < names.len && names.at[end] != ',' && names.at[end] != ' ')
            end++;
        if (end == start)
            continue;
        if (projection->count == PROJECTION_NAMES_MAX)
            return false;
        projection->names[projection->count++] =
            (struct projected_name){bytes_of(names.at + start, end - start), excluded};
        projection->selective |= !excluded;
    }
    return true;
}

/* Returns true, and takes `key` off the name, if the name is that key or a path below it. */
static bool take_key(struct bytes *name, struct bytes key)
{
    if (name->len < key.len ||
        strncasecmp((const char *)name->at, (const char *)key.at, key.len) != 0)
        return false;
    bool below = name->len > key.len;
    if (below && name->at[key.len] != '.' && name->at[key.len] != ':')
        return false;
    *name = bytes_from(*name, key.len + below);
    return true;
}

/* Gives the projection of the member `key`. Returns false if nothing of that member is shown. */
static bool narrow(const struct projection *outer, struct bytes key, struct projection *ret_inner)
{
    /* As in filters and paths, the enterprise attributes need no URN. */
    bool implied = bytes_equal(key, bytes_of_text(URN_ENTERPRISE)), wanted = false;
    ret_inner->selective = outer->selective;
    ret_inner->count = 0;
    for (size_t i = 0; i < outer->count; i++) {
        struct projected_name name = outer->names[i];
        if (!take_key(&name.text, key) && !implied)
            continue;
        wanted |= !name.excluded;
        if (name.text.len > 0)
            ret_inner->names[ret_inner->count++] = name;
        else if (name.excluded)
            return false;
        else
            ret_inner->selective = false;
    }
    return wanted || !outer->selective;
}

/* Gives the projection of a type's core attributes, whose names may begin with its URN. */
static void narrow_to_core(const struct projection *all, enum item_type type,
                           struct projection *ret_core)
{
    ret_core->selective = all->selective;
    ret_core->count = all->count;
    for (size_t i = 0; i < all->count; i++) {
        struct projected_name *name = &ret_core->names[i];
        *name = all->names[i];
        if (take_key(&name->text, bytes_of_text(scim_schemas[type].urn)) && name->text.len == 0)
            ret_core->selective &= name->excluded;
    }
}

bool projection_shows_links(const struct projection *projection, enum item_type type)
{
    struct projection core, links;
    narrow_to_core(projection, type, &core);
    return narrow(&core, bytes_of_text(scim_schemas[type].links), &links);
}

/* --- JSON under a projection. The functions return false if they have written nothing. -------- */

static bool put_shown(struct writer *out, struct bytes json, const struct projection *projection);

static bool put_shown_member(struct writer *out, bool comma, struct json_member member,
                             const struct projection *projection)
{
    struct projection inner;
    uint8_t *start = out->at;
    if (!narrow(projection, bytes_of(member.key.at + 1, member.key.len - 2), &inner))
        return false;
    put_text(out, comma ? "," : "");
    put_raw(out, member.key);
    put_u8(out, ':');
    if (put_shown(out, member.value, &inner))
        return true;
    out->at = start;
    return false;
}

static bool put_shown(struct writer *out, struct bytes json, const struct projection *projection)
{
    bool array = bytes_begin(json, "["), any = false;
    if (projection->count == 0 || (!array && !bytes_begin(json, "{"))) {
        put_raw(out, projection->selective ? bytes_of_text("") : json);
        return !projection->selective;
    }
    uint8_t *start = out->at;
    struct reader in = reader_of(json);
    struct json_member member;
    put_u8(out, get_u8(&in));
    while (!array && json_next_member(&in, &member))
        any |= put_shown_member(out, any, member, projection);
    while (array && json_next_element(&in, &member.value)) {
        uint8_t *before = out->at;
        put_text(out, any ? "," : "");
        if (put_shown(out, member.value, projection))
            any = true;
        else
            out->at = before;
    }
    put_u8(out, array ? ']' : '}');
    if (!any)
        out->at = start;
    return any;
}

/* --- resources -------------------------------------------------------------------------------- */

void render_location(struct writer *out, struct bytes base, uint64_t ref)
{
    put_raw(out, base);
    put_text(out, scim_schemas[ref_type(ref)].endpoint);
    put_u8(out, '/');
    ref_put(out, ref);
}

/* Neither an id nor a base has a character that needs escaping. */
static void put_url_member(struct writer *out, const char *name, struct bytes base, uint64_t ref)
{
    if (base.len == 0)
        return;
    json_begin(out, name, '"');
    render_location(out, base, ref);
    put_u8(out, '"');
}

static void put_meta(struct writer *out, const struct resource *resource, struct bytes base,
                     const struct projection *core)
{
    uint8_t store[RENDER_BASE_BYTES_MAX + 256];
    struct writer meta = writer_of(store, sizeof(store));
    json_begin(&meta, NULL, '{');
    json_add_string(&meta, "resourceType",
                    bytes_of_text(scim_schemas[ref_type(resource->ref)].name));
    if (resource->created_ms != 0)
        timestamp_add(&meta, "created", resource->created_ms);
    if (resource->modified_ms != 0)
        timestamp_add(&meta, "lastModified", resource->modified_ms);
    put_text(&meta, ",\"version\":\"W/\\\"");
    put_decimal(&meta, resource->version);
    put_text(&meta, "\\\"\"");
    put_url_member(&meta, "location", base, resource->ref);
    json_end(&meta, '}');
    out->bad |= meta.bad;
    struct json_member member = {bytes_of_text("\"meta\""), writer_bytes(&meta)};
    (void)put_shown_member(out, true, member, core);
}

/* The name of an attribute has no colon (RFC 7643 §2.1); a URI has. */
static bool is_extension(struct json_member member)
{
    return memchr(member.key.at, ':', member.key.len) != NULL && bytes_begin(member.value, "{");
}

void render_open(struct writer *out, struct rendering *r, const struct resource *resource)
{
    struct projection core;
    struct json_member member;
    struct reader members = reader_of(resource->document);
    r->type = ref_type(resource->ref);
    r->has_links = false;
    narrow_to_core(&r->projection, r->type, &core);
    if (!narrow(&core, bytes_of_text(scim_schemas[r->type].links), &r->of_links))
        r->of_links = (struct projection){.selective = true};
    out->bad |= !json_open_object(&members);

    put_text(out, "{\"schemas\":[");
    json_add_string(out, NULL, bytes_of_text(scim_schemas[r->type].urn));
    for (struct reader in = members; !out->bad && json_next_member(&in, &member);) {
        struct writer trial = *out; /* An extension is listed if something of it is shown. */
        if (is_extension(member) && put_shown_member(&trial, true, member, &r->projection)) {
            put_u8(out, ',');
            put_raw(out, member.key);
        }
    }
    put_text(out, "],\"id\":\"");
    ref_put(out, resource->ref);
    put_u8(out, '"');
    while (!out->bad && json_next_member(&members, &member))
        (void)put_shown_member(out, true, member, is_extension(member) ? &r->projection : &core);
    put_meta(out, resource, r->base, &core);
}

void render_link(struct writer *out, struct rendering *r, const struct resource_link *link)
{
    static uint8_t store[RENDER_BYTES_MAX];
    uint8_t *start = out->at;
    struct writer whole = writer_of(store, sizeof(store));
    put_text(&whole, "{\"value\":\"");
    ref_put(&whole, link->ref);
    put_u8(&whole, '"');
    if (link->display.len > 0)
        json_add_string(&whole, "display", link->display);
    const char *type = r->type == ITEM_USER ? "direct" : scim_schemas[ref_type(link->ref)].name;
    json_add_string(&whole, "type", bytes_of_text(type));
    put_url_member(&whole, "$ref", r->base, link->ref);
    json_end(&whole, '}');
    out->bad |= whole.bad;

    put_u8(out, ',');
    if (!r->has_links) {
        json_put_string(out, bytes_of_text(scim_schemas[r->type].links));
        put_text(out, ":[");
    }
    if (put_shown(out, writer_bytes(&whole), &r->of_links))
        r->has_links = true;
    else
        out->at = start;
}

void render_close(struct writer *out, const struct rendering *r)
{
    put_text(out, r->has_links ? "]}" : "}");
}

void scim_render(struct writer *out, const struct resource *resource, struct bytes base)
{
    struct rendering whole = {.base = base};
    render_open(out, &whole, resource);
    render_close(out, &whole);
}
