/*
 * A row keeps an id of Rollcall's shape if it is below 2^52, belongs to no other row, and is above
 * all ids that a directory of this name has given or reserved. A user called user-ID is renamed if
 * its id changes. Standard input gets no FILE.ids.
 *
 * Links are resolved as follows, in any order of lines and files:
 *
 *  - If a user and a group share a member's id, `type` or `$ref` decides. Without them, the member
 *    is the user.
 *  - A column of groups is split at bars, semicolons or line ends, or at commas if it has none of
 *    these. It may also hold a JSON array, paths such as /Admins, or LDAP names.
 *  - A link is dropped if its target is missing, refused or ambiguous, or is a placeholder such as
 *    System.Object[]. The exit code is then 3.
 *  - A group is refused if all its members are missing or were refused before it. The exit code is
 *    1 if the files have no user at all.
 *  - A manager's `$ref` becomes ../Users/ID. A manager who is in no file is kept as text, unless
 *    the id has Rollcall's shape. managers.h says which other values are kept as text.
 */
#include "app/ctl/import/relink.h"

#include "app/shared/scim/attributes.h"
#include "raft/base/siphash.h"
#include "app/shared/reader/entity.h"

#include <stdlib.h>
#include <string.h>

struct old_id {
    uint64_t hash[2]; /* a 128-bit hash of the id and the resource type */
    uint64_t content; /* a hash of the row, to check whether rows with one id are identical */
    uint64_t order;
    uint64_t row;
    const struct relink_file *file; /* the row's file, or nullptr if different rows have this id */
};

static enum item_type type_of(const struct import_row *row)
{
    return row->kind == ROW_GROUP ? ITEM_GROUP : ITEM_USER;
}

static struct old_id key_of(enum item_type type, struct bytes id)
{
    return (struct old_id){.hash = {siphash((struct siphash_key){1, type}, id),
                                    siphash((struct siphash_key){2, type}, id)}};
}

static int compare_hashes(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(((struct old_id *)nullptr)->hash));
}

static int compare_ids(const void *left, const void *right)
{
    const struct old_id *a = left, *b = right;
    int order = compare_hashes(a, b);
    return order != 0 ? order : (a->order > b->order) - (a->order < b->order);
}

struct bytes relink_old_id(const struct import_row *row, struct writer *store)
{
    struct bytes id = {0};
    if (row->kind != ROW_FLAT)
        id = entity_text(entity_member(row->resource, "id"), store);
    for (uint32_t i = 0; i < row->cells && id.len == 0; i++) {
        if (row->cell[i].column->field == COLUMN_ID)
            id = csv_trim(row->cell[i].text);
    }
    return id;
}

/* --- reading the files ------------------------------------------------------------------------ */

static void note_id(struct relink *relink, struct bytes id)
{
    uint64_t ref = id.len > 0 ? ref_read(id) : 0, number = ref_id(ref);
    uint64_t *highest = &relink->highest[ref_type(ref)], *beyond = &relink->beyond[ref_type(ref)];
    if (number <= USERS_KEPT_ID_MAX && number > *highest)
        *highest = number;
    if (number > USERS_KEPT_ID_MAX && (*beyond == 0 || number < *beyond))
        *beyond = number;
}

/*
 * Records the ids in a `members`, `groups` or `manager` value, so that they are reserved like the
 * ids of rows. Even if no file has a row for such an id, the identity provider may still use it, so
 * it must not be given to somebody else.
 */
static void note_links(struct relink *relink, struct bytes links)
{
    uint8_t store[RELINK_ID_BYTES];
    struct entity_list list = entity_list_of(links);
    for (struct bytes element; entity_next(&list, &element);) {
        struct writer text = writer_of(store, sizeof(store));
        note_id(relink, entity_text(entity_link(element), &text));
    }
}

/* A file without ids or links can still hold the managers of the users in another file. */
static bool note_external_ids(struct relink *relink, struct lines *lines)
{
    struct line line;
    struct user_texts texts;
    if (columns_find(&lines->columns, COLUMN_EXTERNAL_ID) == nullptr)
        return true;
    while (lines_next(lines, &line, &texts)) {
        if (!managers_add_row(&relink->managers, &lines->row, (struct bytes){0}))
            return false;
    }
    lines_rewind(lines);
    return true;
}

bool relink_add(struct relink *relink, struct relink_file *file)
{
    struct lines *lines = file->lines;
    const struct import_row *row = &lines->row;
    struct line line;
    struct user_texts texts;
    relink->has_users |= lines->rows > lines->entities;
    if (lines->entities == 0 && columns_find(&lines->columns, COLUMN_ID) == nullptr &&
        columns_find(&lines->columns, COLUMN_GROUPS) == nullptr)
        return note_external_ids(relink, lines);
    file->refs = calloc(lines->rows + 1, sizeof(*file->refs));
    struct old_id *ids = reallocarray(relink->ids, relink->count + lines->rows + 1, sizeof(*ids));
    relink->ids = ids != nullptr ? ids : relink->ids;
    if (file->refs == nullptr || ids == nullptr)
        return false;
    while (lines_next(lines, &line, &texts)) {
        uint8_t store[RELINK_ID_BYTES];
        struct writer text = writer_of(store, sizeof(store));
        struct bytes id = relink_old_id(row, &text);
        relink->has_users |= row->kind == ROW_USER;
        if (row->kind != ROW_FLAT) {
            note_links(relink,
                       entity_member(row->resource, row->kind == ROW_USER ? "groups" : "members"));
            note_links(relink, managers_object(row->resource));
        }
        if (!managers_add_row(&relink->managers, &lines->row, id))
            return false;
        if (id.len == 0)
            continue;
        note_id(relink, id);
        struct old_id *old = &ids[relink->count];
        *old = key_of(type_of(row), id);
        old->content = siphash((struct siphash_key){0}, line.raw);
        old->order = relink->count++;
        old->row = line.row;
        old->file = file;
        file->has_ids = true;
    }
    lines_rewind(lines);
    return true;
}

/*
 * Sorts the old ids and merges duplicates. A row that an earlier run refused is dropped, so that
 * its corrected copy in another file does not count as a duplicate.
 */
void relink_sort(struct relink *relink)
{
    struct old_id *ids = relink->ids;
    size_t kept = 0;
    if (relink->count > 0)
        qsort(ids, relink->count, sizeof(*ids), compare_ids);
    for (size_t i = 0; i < relink->count; i++) {
        if (ids[i].file->done && ids[i].file->refs[ids[i].row] == 0)
            continue;
        if (kept == 0 || compare_hashes(&ids[kept - 1], &ids[i]) != 0)
            ids[kept++] = ids[i];
        else if (ids[kept - 1].content != ids[i].content)
            ids[kept - 1].file = nullptr;
    }
    relink->count = kept;
}

void relink_done(struct relink *relink)
{
    free(relink->ids);
    managers_done(&relink->managers);
}

/* --- looking up ------------------------------------------------------------------------------- */

static const struct old_id *find(const struct relink *relink, enum item_type type, struct bytes id)
{
    if (relink->count == 0 || id.len == 0)
        return nullptr;
    struct old_id key = key_of(type, id);
    return bsearch(&key, relink->ids, relink->count, sizeof(key), compare_hashes);
}

struct relink_target relink_find(const struct relink *relink, enum item_type type, struct bytes id)
{
    const struct old_id *old = find(relink, type, id);
    if (old == nullptr || old->file == nullptr)
        return (struct relink_target){.is_lost = true};
    const uint64_t *ref = &old->file->refs[old->row];
    return (struct relink_target){ref, *ref == 0 && old->row < old->file->settled, old->file->done};
}

uint64_t relink_keepable(const struct relink *relink, const struct import_row *row)
{
    uint8_t store[RELINK_ID_BYTES];
    struct writer text = writer_of(store, sizeof(store));
    struct bytes id = relink_old_id(row, &text);
    uint64_t ref = id.len > 0 ? ref_read(id) : 0;
    bool fits = ref != 0 && ref_type(ref) == type_of(row) && ref_id(ref) <= USERS_KEPT_ID_MAX;
    return fits && relink_find(relink, type_of(row), id).ref != nullptr ? ref : 0;
}

/* Returns true if the element's `type` equals `type`, or its `$ref` contains `endpoint`. */
static bool says(struct bytes element, const char *type, const char *endpoint)
{
    char url[RELINK_ID_BYTES] = "";
    struct writer text = writer_of((uint8_t *)url, sizeof(url) - 1);
    (void)entity_text(entity_member(element, "$ref"), &text);
    return attribute_name_is(entity_member(element, "type"), type) ||
           strcasestr(url, endpoint) != nullptr;
}

struct relink_target relink_member(const struct relink *relink, struct bytes element)
{
    uint8_t store[RELINK_ID_BYTES];
    struct writer text = writer_of(store, sizeof(store));
    struct bytes id = entity_text(entity_link(element), &text);
    bool is_group =
        says(element, "\"Group\"", "Groups/") ||
        (find(relink, ITEM_USER, id) == nullptr && !says(element, "\"User\"", "Users/"));
    return relink_find(relink, is_group ? ITEM_GROUP : ITEM_USER, id);
}

bool relink_is_orphan(const struct relink *relink, const struct import_row *row)
{
    bool is_group = row->kind == ROW_GROUP, has_members = false;
    struct entity_list list =
        entity_list_of(is_group ? entity_member(row->resource, "members") : (struct bytes){0});
    for (struct bytes element; entity_next(&list, &element); has_members = true) {
        if (!relink_member(relink, element).is_lost)
            return false;
    }
    return has_members;
}

/* --- the manager ------------------------------------------------------------------------------ */

struct bytes relink_manager(const struct relink *relink, const struct import_row *row,
                            struct bytes document)
{
    uint8_t store[RELINK_ID_BYTES];
    struct writer text = writer_of(store, sizeof(store));
    struct bytes manager = managers_object(document);
    struct bytes id = entity_text(entity_member(manager, "value"), &text);
    bool is_id = id.len > 0 && (find(relink, ITEM_USER, id) != nullptr || ref_read(id) != 0);
    bool is_kept = !is_id || managers_use(&relink->managers, row, id) == MANAGER_KEPT;
    if (is_kept)
        return (struct bytes){0};
    return manager;
}

struct bytes relink_detach(const struct relink *relink, const struct import_row *row,
                           struct bytes document, struct writer *out)
{
    struct bytes manager = relink_manager(relink, row, document);
    if (manager.len == 0)
        return document;
    size_t offset = (size_t)(manager.at - document.at);
    put_raw(out, bytes_of(document.at, offset));
    put_text(out, "{\"value\":\"\"}");
    put_raw(out, bytes_from(document, offset + manager.len));
    return writer_bytes(out);
}
