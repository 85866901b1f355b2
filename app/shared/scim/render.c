#include "app/shared/scim/render.h"

#include "app/shared/timestamp.h"
#include "app/shared/scim/attributes.h"
#include "raft/base/json.h"
#include "raft/base/loan.h"

#include <string.h>

/* --- projections ------------------------------------------------------------------------------ */

/*
 * A projection is the list of names in a request's `attributes` and `excludedAttributes`. Every
 * field of every resource on a page is looked up in it, so a linear search would be too slow. The
 * names are sorted so that a key such as `name` and the paths below it, such as `name.givenName`,
 * form one range, which binary search finds.
 */
enum { NAME_END, NAME_SEPARATOR };

static int rank_at(struct bytes name, size_t i)
{
    if (i >= name.len)
        return NAME_END;
    uint8_t byte = name.at[i];
    if (byte == '.' || byte == ':')
        return NAME_SEPARATOR;
    return NAME_SEPARATOR + 1 + (byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte);
}

/* Compares a name, from `offset` on, with a key. Returns 0 if it is the key or a path below it. */
static int compare_name(struct bytes name, size_t offset, struct bytes key)
{
    for (size_t i = 0; i < key.len; i++)
        if (rank_at(name, offset + i) != rank_at(key, i))
            return rank_at(name, offset + i) - rank_at(key, i);
    return rank_at(name, offset + key.len) > NAME_SEPARATOR;
}

/* Returns the number of names in the range for which compare_name is less than `limit`. */
static size_t count_before(struct name_range range, struct bytes key, int limit)
{
    size_t low = 0, high = range.count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (compare_name(range.at[middle], range.offset, key) < limit)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool projection_add(struct projection *projection, struct bytes names, bool excluded)
{
    for (size_t start = 0, end = 0; start < names.len; start = ++end) {
        while (end < names.len && names.at[end] != ',' && names.at[end] != ' ')
            end++;
        if (end == start)
            continue;
        if (projection->count == PROJECTION_NAMES_MAX)
            return false;
        struct bytes name = bytes_of(names.at + start, end - start), *all = projection->names;
        size_t first = excluded ? projection->wanted : 0;
        size_t count = (excluded ? projection->count : projection->wanted) - first;
        size_t i = first + count_before((struct name_range){all + first, count, 0}, name, 0);
        memmove(all + i + 1, all + i, (projection->count++ - i) * sizeof(*all));
        all[i] = name;
        projection->wanted += !excluded;
    }
    return true;
}

/* Returns the names that equal `key` or are paths below it, with `offset` moved past the key. */
static struct name_range range_below(struct name_range range, struct bytes key)
{
    size_t first = count_before(range, key, 0);
    return (struct name_range){range.at + first, count_before(range, key, 1) - first,
                               range.offset + key.len + 1};
}

/* Returns true if the range names the current value itself, such as `emails`, and not only parts of
 * it, such as `emails.type`. The shorter name sorts first, so only the first is checked. */
static bool is_whole(struct name_range range)
{
    return range.count > 0 && range.at[0].len <= range.offset;
}

/* Returns true if the projection names fields inside the current value. Otherwise the value is
 * shown or omitted as a whole. */
static bool has_names(const struct projected *selection)
{
    size_t first = selection->selective ? 0 : 1;
    return selection->ranges[first].count + selection->ranges[first + 2].count > 0;
}

/* Computes the selection inside the field `key`. Returns false if none of that field is shown. */
static bool narrow(const struct projected *outer, struct bytes key, struct projected *ret_inner)
{
    struct name_range *ranges = ret_inner->ranges;
    for (size_t i = 0; i < ARRAY_LEN(outer->ranges); i++)
        ranges[i] =
            outer->ranges[i].count > 0 ? range_below(outer->ranges[i], key) : outer->ranges[i];
    ret_inner->selective = outer->selective && !is_whole(ranges[0]) && !is_whole(ranges[2]);
    /* A client may name an enterprise attribute without its URN, such as plain `department`. So
     * inside that extension, the top-level names apply too. */
    bool implied = bytes_equal(key, bytes_of_text(URN_ENTERPRISE));
    if (is_whole(ranges[1]) || is_whole(ranges[3]))
        return false;
    if (implied)
        memcpy(ranges + 2, outer->ranges, 2 * sizeof(*ranges));
    return !ret_inner->selective || has_names(ret_inner);
}

/* Returns the top-level selection with all the projection's names. It is used for extensions. */
static struct projected select_all(const struct projection *all)
{
    return (struct projected){
        all->wanted > 0,
        {{all->names, all->wanted, 0}, {all->names + all->wanted, all->count - all->wanted, 0}}};
}

/* Returns the selection of a type's core attributes, whose names may begin with its URN. */
static struct projected select_core(const struct projection *all, enum item_type type)
{
    struct projected core = select_all(all);
    for (size_t i = 0; i < 2; i++)
        core.ranges[2 + i] = range_below(core.ranges[i], bytes_of_text(scim_schemas[type].urn));
    core.selective &= !is_whole(core.ranges[2]);
    return core;
}

bool projection_shows_links(const struct projection *projection, enum item_type type)
{
    struct projected core = select_core(projection, type), links;
    return narrow(&core, bytes_of_text(scim_schemas[type].links), &links);
}

/* --- JSON under a projection. The functions return false if they have written nothing. -------- */

/* Skips white space, commas and colons. Returns the next byte, or `]` at the end of the input. */
static uint8_t next_token(struct reader *in)
{
    while (in->at != in->end && (*in->at <= ' ' || *in->at == ',' || *in->at == ':'))
        in->at++;
    return in->bad || in->at == in->end ? ']' : *in->at;
}

/* Copies the selected parts of the next value in a single pass, however deeply it is nested. */
static bool put_next(struct writer *out, struct reader *in, const struct projected *selection)
{
    uint8_t *start = out->at, open = next_token(in), close = open == '[' ? ']' : '}';
    if (!has_names(selection) || (open != '[' && open != '{')) {
        struct bytes value = json_get_value(in);
        if (!selection->selective)
            put_raw(out, value);
        return !selection->selective;
    }
    bool any = false;
    put_u8(out, get_u8(in));
    while (next_token(in) != close && !in->bad) {
        uint8_t *before = out->at;
        struct projected inner;
        put_text(out, any ? "," : "");
        if (open == '{') {
            struct bytes key = json_get_value(in);
            if (in->bad || !narrow(selection, bytes_of(key.at + 1, key.len - 2), &inner))
                inner = (struct projected){.selective = true};
            put_raw(out, key);
            put_u8(out, ':');
        }
        if (put_next(out, in, open == '{' ? &inner : selection))
            any = true;
        else
            out->at = before;
    }
    put_u8(out, get_u8(in));
    if (!any)
        out->at = start;
    return any;
}

static bool put_shown(struct writer *out, struct bytes json, const struct projected *selection)
{
    struct reader in = reader_of(json);
    if (has_names(selection))
        return put_next(out, &in, selection);
    if (!selection->selective)
        put_raw(out, json);
    return !selection->selective;
}

static bool put_shown_member(struct writer *out, bool comma, struct json_member member,
                             const struct projected *selection)
{
    struct projected inner;
    uint8_t *start = out->at;
    if (!narrow(selection, bytes_of(member.key.at + 1, member.key.len - 2), &inner))
        return false;
    put_text(out, comma ? "," : "");
    put_raw(out, member.key);
    put_u8(out, ':');
    if (put_shown(out, member.value, &inner))
        return true;
    out->at = start;
    return false;
}

/* --- resources -------------------------------------------------------------------------------- */

void render_location(struct writer *out, struct bytes base, uint64_t ref)
{
    put_raw(out, base);
    put_text(out, scim_schemas[ref_type(ref)].endpoint);
    put_u8(out, '/');
    ref_put(out, ref);
}

/* Adds a field with a resource's URL, unless `base` is empty. The URL needs no JSON escaping. */
static void put_url_member(struct writer *out, const char *name, struct bytes base, uint64_t ref)
{
    if (base.len == 0)
        return;
    json_begin(out, name, '"');
    render_location(out, base, ref);
    put_u8(out, '"');
}

static void put_meta(struct writer *out, const struct resource *resource, struct bytes base,
                     const struct projected *core)
{
    uint8_t store[RENDER_BASE_BYTES_MAX + 256];
    struct writer meta = writer_of(store, sizeof(store));
    json_begin(&meta, nullptr, '{');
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

/* A key with a colon is an extension's URI, because attribute names have none (RFC 7643 §2.1). */
static bool is_extension(struct json_member member)
{
    return memchr(member.key.at, ':', member.key.len) != nullptr && bytes_begin(member.value, "{");
}

void render_open(struct writer *out, struct rendering *r, const struct resource *resource)
{
    struct json_member member;
    struct reader members = reader_of(resource->document);
    r->type = ref_type(resource->ref);
    r->has_links = false;
    struct projected all = select_all(&r->projection), core = select_core(&r->projection, r->type);
    bool shows_links = narrow(&core, bytes_of_text(scim_schemas[r->type].links), &r->of_links);
    if (!shows_links)
        r->of_links = (struct projected){.selective = true};
    r->owes_members = shows_links && r->shows_no_members && r->type == ITEM_GROUP;
    out->bad |= !json_open_object(&members);

    put_text(out, "{\"schemas\":[");
    json_add_string(out, nullptr, bytes_of_text(scim_schemas[r->type].urn));
    const uint8_t *end = members.at; /* the end of the document's last field */
    for (struct reader in = members; !out->bad && json_next_member(&in, &member); end = in.at) {
        /* `schemas` lists an extension only if the projection shows part of it. A trial write to a
         * copy of the writer finds that out. */
        struct writer trial = *out;
        if (is_extension(member) && put_shown_member(&trial, true, member, &all)) {
            put_u8(out, ',');
            put_raw(out, member.key);
        }
    }
    put_text(out, "],\"id\":\"");
    ref_put(out, resource->ref);
    put_u8(out, '"');
    if (r->projection.count > 0) {
        while (!out->bad && json_next_member(&members, &member))
            (void)put_shown_member(out, true, member, is_extension(member) ? &all : &core);
    } else if (end != members.at) {
        put_u8(out, ',');
        put_raw(out, bytes_of(members.at, (size_t)(end - members.at)));
    }
    put_meta(out, resource, r->base, &core);
}

void render_link(struct writer *out, struct rendering *r, const struct resource_link *link)
{
    static uint8_t store[RENDER_BYTES_MAX];
    uint8_t *start = out->at;
    LENT struct writer whole = writer_of(store, sizeof(store));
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
    r->owes_members = false;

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
    put_text(out, r->has_links ? "]}" : r->owes_members ? ",\"members\":[]}" : "}");
}

void scim_render(struct writer *out, const struct resource *resource, struct bytes base)
{
    struct rendering whole = {.base = base};
    render_open(out, &whole, resource);
    render_close(out, &whole);
}
