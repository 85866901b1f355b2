#include "raft/directory/scim/takeover.h"

#include "raft/directory/history/history_private.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/roles/roles.h"
#include "raft/directory/scim/matching.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/values.h"

/* An iterator over the other groups that share a group's displayName, and optionally its
 * externalId. It stops after MATCHING_CANDIDATES_MAX groups. */
struct namesakes {
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key;
    uint64_t own, count;
    struct row row;
};

static void namesakes_begin(struct namesakes *walk, const struct group_row *group, bool with_key)
{
    walk->row = (struct row){TABLE_GROUPS, .group = *group};
    walk->key = with_key ? value_pair_key(walk->buffer, &walk->row)
                         : value_key(walk->buffer, group->directory, VALUE_GROUP_NAME,
                                     value_of_row(&walk->row, VALUE_GROUP_NAME));
    walk->own = group->id;
    walk->count = walk->row.group.id = 0;
}

static bool namesakes_next(const struct state_view *view, struct namesakes *walk)
{
    uint64_t *id = &walk->row.group.id;
    do {
        *id = view_index_next(view, walk->key, *id);
    } while (*id != 0 && *id == walk->own);
    return view_get(view, &walk->row) && ++walk->count <= MATCHING_CANDIDATES_MAX;
}

void takeover_release(struct applying *entry, const struct group_row *group)
{
    static uint8_t made[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer out = writer_of(made, sizeof(made));
    struct row old = {TABLE_GROUPS, .group = *group}, now = old;
    struct namesakes walk;
    if (group->mark == 0 || person_key(group->document).len > 0)
        now.group.mark = person_key_hash(group->document);
    now.group.writer = WRITER_NONE;
    namesakes_begin(&walk, group, false);
    struct bytes keyless = person_put_with(&out, group->document, "externalId", (struct bytes){0});
    if (keyless.len == group->document.len || !document_valid(keyless) ||
        (entry->command->admin.wanted.directory.is_of_ctl != 0 &&
         namesakes_next(entry->view, &walk))) {
        view_put(entry->view, &now);
        return;
    }
    now.group.document = keyless;
    change_apply(entry, &old, &now);
}

static bool gives_first_key(const struct group_row *group, struct bytes document)
{
    return person_key(group->document).len == 0 && person_key(document).len > 0;
}

/* Returns true if no identity provider has written the group, except perhaps the sender of this
 * request. WRITER_UNKNOWN counts as another provider. For example, a group has that value if it
 * predates format 8, or if a provider wrote it before its directory was loaded from a backup. */
static bool has_no_other_writer(const struct applying *entry, const struct group_row *group)
{
    return group->writer == WRITER_NONE ||
           (group->writer != WRITER_UNKNOWN && group->writer == WRITER_NONE + entry->token);
}

void takeover_note_write(const struct applying *entry, const struct users_scim *command,
                         struct bytes document, struct group_row *group)
{
    if (entry->is_bound || command->verb == SCIM_CREATE ||
        (group->mark != 0 && gives_first_key(group, document)))
        group->mark = 0;
    if (group->version == 0 && entry->view->counters.format >= FORMAT_EVIDENCE &&
        directory_profile(entry->view, group->directory).match == MATCH_EXTERNAL_ID)
        group->writer = WRITER_NONE;
    if (entry->is_bound)
        group->writer =
            has_no_other_writer(entry, group) ? WRITER_NONE + entry->token : WRITER_UNKNOWN;
}

uint64_t takeover_find(const struct state_view *view, const struct group_row *wanted)
{
    struct namesakes walk;
    const struct group_row *other = &walk.row.group;
    uint64_t first = 0, hash = person_key_hash(wanted->document);
    bool are_alike = true;
    for (namesakes_begin(&walk, wanted, false); namesakes_next(view, &walk);) {
        if (other->mark == hash)
            return other->id;
        if (other->mark == 0)
            continue;
        first = first != 0 ? first : other->id;
        are_alike &= bytes_equal(roles_of_mapping(view, wanted->directory, first),
                                 roles_of_mapping(view, wanted->directory, other->id));
    }
    return are_alike && walk.count <= MATCHING_CANDIDATES_MAX ? first : 0;
}

/* After takeover_release has removed their externalIds, several groups may have the same name. They
 * must stay writable, so a write that keeps a group's name does not conflict with them. */
uint64_t takeover_rival(const struct state_view *view, const struct group_row *wanted,
                        struct bytes old, bool ignores_marked)
{
    struct namesakes walk;
    const struct group_row *other = &walk.row.group;
    bool has_key = person_key(wanted->document).len > 0;
    bool keeps_name = (has_key || person_key(old).len == 0) &&
                      bytes_equal(document_member(old, "displayName"),
                                  document_member(wanted->document, "displayName"));
    for (namesakes_begin(&walk, wanted, false); !keeps_name && namesakes_next(view, &walk);) {
        if (ignores_marked && other->mark != 0)
            continue;
        if (!has_key || person_key(other->document).len == 0)
            return other->id;
        break;
    }
    namesakes_begin(&walk, wanted, true);
    return has_key && namesakes_next(view, &walk) ? other->id : 0;
}

/* Returns true if the directory has another `write` token. An expired token counts, because its
 * provider may be about to get a new one. */
static bool has_other_provider(const struct applying *entry)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_TOKENS, entry->directory.name.len);
    struct row row = ROW(TABLE_TOKENS, token, .id = 0);
    put_raw(&key, entry->directory.name);
    while ((row.token.id = view_index_next(entry->view, key, row.token.id)) != 0)
        if (row.token.id != entry->token && view_get(entry->view, &row) &&
            row.token.role == TOKEN_WRITE)
            return true;
    return false;
}

bool takeover_is_refused(const struct applying *entry, const struct group_row *group,
                         struct bytes document)
{
    const struct state_view *view = entry->view;
    if (view->counters.format < FORMAT_EVIDENCE || has_no_other_writer(entry, group) ||
        roles_of_mapping(view, group->directory, group->id).len == 0)
        return false;
    struct bytes old = person_key(group->document), key = person_key(document);
    return key.len > 0 && !bytes_equal(key, old) && (old.len == 0 || entry->is_bound) &&
           directory_profile(view, group->directory).rehearses == 0 && has_other_provider(entry);
}
