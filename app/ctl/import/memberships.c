#include "app/ctl/import/memberships.h"

#include "app/shared/scim/attributes.h"
#include "raft/base/siphash.h"
#include "app/shared/reader/entity.h"
#include "raft/directory/protocol/fold.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

#define NAME_BYTES_MAX 1024u

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static void add(struct memberships *all, const uint64_t *group, uint64_t member)
{
    if (all->count == all->capacity) {
        struct group_member *more = reallocarray(all->at, 2 * all->count + 64, sizeof(*more));
        all->no_memory |= more == nullptr;
        if (more == nullptr)
            return;
        all->at = more;
        all->capacity = 2 * all->count + 64;
    }
    all->at[all->count++] = (struct group_member){group, member};
}

bool memberships_accept(struct row_links *links, struct relink_target target, struct bytes id)
{
    if (!target.is_lost)
        return !links->done || !target.done;
    for (size_t i = 0, len = 0; links->dropped == 0 && i < id.len && len < 60; i++) {
        if (id.at[i] > ' ' && id.at[i] <= '~' && id.at[i] != '"')
            links->first_dropped[len++] = (char)id.at[i];
    }
    links->dropped++;
    return false;
}

/* --- groups by name --------------------------------------------------------------------------- */

static uint64_t hash_of(struct bytes text)
{
    uint8_t store[FOLD_GROWTH * NAME_BYTES_MAX];
    struct writer folded = writer_of(store, sizeof(store));
    if (text.len == 0 || text.len > NAME_BYTES_MAX)
        return 0;
    fold_put(&folded, text);
    return siphash((struct siphash_key){0}, writer_bytes(&folded));
}

static int compare_groups(const void *a, const void *b)
{
    return compare(((const struct named_group *)a)->hash, ((const struct named_group *)b)->hash);
}

struct named_group *memberships_find_group(const struct memberships *all, struct bytes name)
{
    struct named_group key = {.hash = hash_of(name)};
    struct named_group **found = tfind(&key, &all->by_name, compare_groups);
    return found != nullptr ? *found : nullptr;
}

static struct named_group *add_group(struct memberships *all, struct bytes name,
                                     struct bytes external_id, uint64_t *lost)
{
    struct named_group *group = malloc(sizeof(*group) + name.len + external_id.len);
    if (group == nullptr)
        return nullptr;
    *group = (struct named_group){.hash = hash_of(name), .name = bytes_of(group + 1, name.len)};
    group->lost = lost;
    struct writer texts = writer_of((uint8_t *)(group + 1), name.len + external_id.len);
    put_raw(&texts, name);
    put_raw(&texts, external_id);
    group->external_id = bytes_from(writer_bytes(&texts), name.len);
    if (tsearch(group, &all->by_name, compare_groups) == nullptr) {
        free(group);
        return nullptr;
    }
    *(all->last != nullptr ? &all->last->next : &all->first) = group;
    return all->last = group;
}

/*
 * Adds the row's user to the group that has `id` in the imported files. If there is no such group,
 * the user is added to the group called `name`.
 */
static void join(struct memberships *all, struct row_links *links, struct bytes id,
                 struct bytes name, struct bytes external_id)
{
    struct relink_target target = relink_find(links->relink, ITEM_GROUP, id);
    if (target.ref != nullptr || hash_of(name) == 0 || external_id.len > NAME_BYTES_MAX) {
        if (memberships_accept(links, target, id))
            add(all, target.ref, *links->ref);
        return;
    }
    if (links->done)
        return;
    struct named_group *group = memberships_find_group(all, name);
    group = group != nullptr ? group : add_group(all, name, external_id, links->lost);
    all->no_memory |= group == nullptr;
    if (group == nullptr)
        return;
    uint64_t origin = bytes_equal(id, name) ? 0 : hash_of(id);
    group->is_shared |= origin != 0 && group->origin != 0 && origin != group->origin;
    group->origin = origin != 0 ? origin : group->origin;
    group->members++;
    add(all, &group->ref, *links->ref);
}

/* --- the formats of group lists --------------------------------------------------------------- */

static bool begins(struct bytes text, size_t at, const char *three)
{
    return at + 3 <= text.len &&
           user_text_compare(bytes_of(text.at + at, 3), bytes_of_text(three)) == 0;
}

/*
 * Adds the user to the group of the first LDAP name in `text`, such as `Admins` for
 * `CN=Admins,DC=example`. Returns the length of that LDAP name.
 */
static size_t join_ldap(struct memberships *all, struct row_links *links, struct bytes text)
{
    uint8_t store[NAME_BYTES_MAX];
    struct writer name = writer_of(store, sizeof(store));
    size_t at = strlen("cn=");
    for (; at < text.len && text.at[at] != ','; at++) {
        at += text.at[at] == '\\' && at + 1 < text.len;
        put_u8(&name, text.at[at]);
    }
    for (bool in_domain = false; at < text.len && !(in_domain && begins(text, at, "cn=")); at++)
        in_domain |= begins(text, at, "dc=");
    struct bytes whole = csv_trim(bytes_of(text.at, at));
    whole.len -= whole.at[whole.len - 1] == ',';
    join(all, links, whole, name.bad ? (struct bytes){0} : csv_trim(writer_bytes(&name)),
         bytes_of_text(""));
    return at;
}

/*
 * Some exporters write a placeholder such as `System.Object[]` instead of a list. Returns true for
 * such a text, and counts a dropped link.
 */
static bool drop_placeholder(struct row_links *links, struct bytes text)
{
    static const char *const starts[] = {"System.Object",
                                         "System.String",
                                         "System.Collections.",
                                         "System.Linq.",
                                         "System.DirectoryServices.",
                                         "Microsoft.ActiveDirectory.",
                                         "Microsoft.Graph.",
                                         "Microsoft.Exchange.",
                                         "Microsoft.Open.",
                                         "Microsoft.Online.",
                                         "[object ",
                                         "[Object",
                                         "[Array]",
                                         "[List]",
                                         "[Record]",
                                         "[Table]",
                                         "[Ljava.",
                                         "java.util.",
                                         "ARRAY(0x",
                                         "#<",
                                         "<",
                                         "#N/A",
                                         "#REF!",
                                         "#VALUE!",
                                         "#NAME?"};
    bool found = bytes_equal(text, bytes_of_text("Array")) ||
                 (text.len > 4 && (bytes_begin(bytes_from(text, text.len - 2), "[]") ||
                                   bytes_begin(bytes_from(text, text.len - 4), "...}")));
    for (size_t i = 0; i < ARRAY_LEN(starts); i++)
        found |= bytes_begin(text, starts[i]);
    links->has_placeholder |= found;
    return found && !memberships_accept(links, (struct relink_target){.is_lost = true}, text);
}

/*
 * Adds the user to the groups in `text`, which is a group name, a sequence of LDAP distinguished
 * names, or a Keycloak path such as `/Admins`.
 */
static void join_text(struct memberships *all, struct row_links *links, struct bytes text)
{
    text = csv_trim(text);
    if (drop_placeholder(links, text))
        return;
    while (begins(text, 0, "cn="))
        text = bytes_from(text, join_ldap(all, links, text));
    text = bytes_from(text, bytes_begin(text, "/"));
    if (text.len > 0)
        join(all, links, text, text, bytes_of_text(""));
}

/*
 * Adds the user to the groups of a JSON list. A SCIM reference such as
 * {"value":"g7","display":"Admins"} is resolved only by its id. Creating a group `Admins` from it
 * could collide with the group's own resource, which may be imported later.
 */
static void join_json(struct memberships *all, struct row_links *links, struct bytes json,
                      bool is_scim)
{
    static const char *const names[] = {"name", "displayName", "display"};
    static uint8_t store[CSV_RECORD_BYTES_MAX];
    struct entity_list list = entity_list_of(json);
    for (struct bytes element; entity_next(&list, &element);) {
        struct writer texts = writer_of(store, sizeof(store));
        struct bytes link = entity_link(element), name = {0};
        struct bytes id = entity_text(link.len > 0 ? link : entity_member(element, "id"), &texts);
        for (size_t i = 0; i < ARRAY_LEN(names) && name.len == 0 && !(is_scim && link.len > 0); i++)
            name = entity_text(entity_member(element, names[i]), &texts);
        if (element.at[0] == '"')
            join_text(all, links, id);
        else if (!attribute_name_is(entity_member(element, "type"), "\"indirect\""))
            join(all, links, id, csv_trim(name),
                 entity_text(entity_member(element, "idp_id"), &texts));
    }
}

static void join_cell(struct memberships *all, struct row_links *links, const struct cell *cell)
{
    struct json_error error;
    struct bytes text = csv_trim(cell->text);
    if (!cell->string || (bytes_begin(text, "[") && json_check(text, &error) == 0)) {
        join_json(all, links, text, false);
        return;
    }
    if (drop_placeholder(links, text) || bytes_equal(text, bytes_of_text("-")) ||
        columns_is_among(text, " null \\n n/a nan undefined {} "))
        return;
    bool has_commas = !cell->column->holds_lists && !begins(text, 0, "cn=");
    const char *separators = has_commas ? "," : LINES_GROUP_SEPARATORS;
    for (size_t begin = 0, end = 0; text.len > 0 && end <= text.len; end++) {
        if (end < text.len && strchr(separators, text.at[end]) == nullptr)
            continue;
        join_text(all, links, bytes_of(text.at + begin, end - begin));
        begin = end + 1;
    }
}

void memberships_add_row(struct memberships *all, struct row_links *links,
                         const struct import_row *row)
{
    if (row->kind == ROW_USER)
        join_json(all, links, entity_member(row->resource, "groups"), true);
    for (const struct cell *cell = row->cell; cell < row->cell + row->cells; cell++) {
        if (cell->column->field == COLUMN_GROUPS)
            join_cell(all, links, cell);
    }
    struct bytes members =
        row->kind == ROW_GROUP ? entity_member(row->resource, "members") : (struct bytes){0};
    struct entity_list list = entity_list_of(members);
    for (struct bytes element; entity_next(&list, &element);) {
        struct relink_target member = relink_member(links->relink, element);
        if (memberships_accept(links, member, entity_link(element)))
            add(all, links->ref, *member.ref);
    }
}

/* --- sorting and freeing ---------------------------------------------------------------------- */

static int compare_memberships(const void *left, const void *right)
{
    const struct group_member *a = left, *b = right;
    return *a->group != *b->group ? compare(*a->group, *b->group) : compare(a->member, b->member);
}

void memberships_sort(struct memberships *all)
{
    if (all->count > 0)
        qsort(all->at, all->count, sizeof(*all->at), compare_memberships);
}

void memberships_done(struct memberships *all)
{
    tdestroy(all->by_name, free);
    free(all->at);
}
