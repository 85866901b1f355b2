#include "raft/directory/store/values.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/leaver_index.h"
#include "raft/directory/store/person.h"

/* --- finding ---------------------------------------------------------------------------------- */

/* Returns the lowest id above `after` among the index keys with the prefix `key`, or
 * VALUES_NONE. */
static uint64_t next_id(const struct state_view *view, struct writer key, uint64_t after)
{
    uint64_t id = view_index_next(view, key, after);
    return id != 0 ? id : VALUES_NONE;
}

static uint64_t next_active_id(const struct state_view *view, struct writer key, uint64_t after)
{
    uint64_t id = view_index_next(view, key, after);
    if (id != 0)
        id = leaver_index_pass(view, key, id);
    return id != 0 ? id : VALUES_NONE;
}

/*
 * Returns the key prefix in INDEX_EMAILS for plain users (those without a SCIM document) with this
 * email. key_put_text truncates long texts, but no email is that long. So every user found under
 * the prefix has this email apart from case, and callers need not compare it again.
 */
static struct writer plain_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory, struct bytes email)
{
    static_assert(FOLD_GROWTH * USER_EMAIL_BYTES_MAX < KEY_TEXT_BYTES_MAX, "no email is cut");
    struct writer key = view_index_key(buffer, INDEX_EMAILS, directory);
    key_put_text(&key, email);
    return key;
}

/* Advances `row` to the next plain user under this index key that lacks PERSON_NAMED_BY_ID. */
static bool next_unflagged(const struct state_view *view, struct writer key, struct row *row)
{
    while ((row->user.id = next_id(view, key, row->user.id)) != VALUES_NONE)
        if (view_get(view, row) && (row->user.flags & PERSON_NAMED_BY_ID) == 0)
            return true;
    return false;
}

/* Returns the id of the plain user whose userName is this email, or 0. */
static uint64_t plain_owner(const struct state_view *view, uint64_t directory, struct bytes email)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct row row = {.table = TABLE_USERS, .user = {.directory = directory}};
    return next_unflagged(view, plain_key(buffer, directory, email), &row) ? row.user.id : 0;
}

typedef uint64_t id_finder(const struct state_view *view, struct writer key, uint64_t after);

static uint64_t next_with_value(const struct state_view *view, uint64_t directory,
                                enum value_kind kind, struct bytes value, uint64_t after,
                                id_finder *next)
{
    uint8_t buffer[MAP_KEY_MAX];
    uint64_t reserved = kind == VALUE_USER_NAME ? person_reserved_for(value) : 0;
    if (reserved != 0)
        return reserved > after ? reserved : VALUES_NONE;
    uint64_t id = next(view, value_key(buffer, directory, kind, value), after);
    if (kind != VALUE_USER_NAME && kind != VALUE_EMAIL)
        return id;
    uint64_t plain = next(view, plain_key(buffer, directory, value), after);
    return plain < id ? plain : id;
}

uint64_t values_next(const struct state_view *view, uint64_t directory, enum value_kind kind,
                     struct bytes value, uint64_t after)
{
    return next_with_value(view, directory, kind, value, after, next_id);
}

uint64_t values_next_active(const struct state_view *view, uint64_t directory, enum value_kind kind,
                            struct bytes value, uint64_t after)
{
    return next_with_value(view, directory, kind, value, after, next_active_id);
}

static uint64_t next_with_main_email(const struct state_view *view, uint64_t directory,
                                     struct bytes email, uint64_t after, id_finder *next)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_SHOWN_EMAILS, directory);
    key_put_text(&key, email);
    uint64_t stored = next(view, key, after);
    uint64_t plain = next(view, plain_key(buffer, directory, email), after);
    return plain < stored ? plain : stored;
}

uint64_t values_next_by_main_email(const struct state_view *view, uint64_t directory,
                                   struct bytes email, uint64_t after)
{
    return next_with_main_email(view, directory, email, after, next_id);
}

uint64_t values_next_active_by_main_email(const struct state_view *view, uint64_t directory,
                                          struct bytes email, uint64_t after)
{
    return next_with_main_email(view, directory, email, after, next_active_id);
}

bool values_next_by_email(const struct state_view *view, uint64_t directory, struct bytes email,
                          uint64_t after, struct user_row *ret_user)
{
    static uint8_t folded[VALUE_FOLDED_BYTES_MAX];
    uint64_t id = values_next(view, directory, VALUE_EMAIL, value_fold(folded, email), after);
    struct row row = row_of_ref(directory, ref_of(ITEM_USER, id));
    if (id == VALUES_NONE || !view_get(view, &row))
        return false;
    *ret_user = row.user;
    return true;
}

uint64_t values_owner(const struct state_view *view, uint64_t directory, enum item_type type,
                      struct bytes name, bool *ret_reserved)
{
    static uint8_t folded[VALUE_FOLDED_BYTES_MAX];
    uint8_t buffer[MAP_KEY_MAX];
    struct bytes sought = value_fold(folded, name);
    uint64_t id = type == ITEM_USER ? person_reserved_for(sought) : 0;
    *ret_reserved = id != 0;
    if (id != 0)
        return id;
    enum value_kind kind = type == ITEM_USER ? VALUE_USER_NAME : VALUE_GROUP_NAME;
    struct writer key = value_key(buffer, directory, kind, sought);
    while ((id = next_id(view, key, id)) != VALUES_NONE) {
        struct row row = row_of_ref(directory, ref_of(type, id));
        if (view_get(view, &row) && value_is(&row, kind, sought))
            return id;
    }
    return type == ITEM_USER ? plain_owner(view, directory, name) : 0;
}

static uint64_t other_id(const struct state_view *view, struct writer key, uint64_t own)
{
    uint64_t id = next_id(view, key, 0);
    id = id == own ? next_id(view, key, id) : id;
    return id != VALUES_NONE ? id : 0;
}

/* Stored groups share a name only if all of them have an externalId. So it is enough to read one
 * other group with this name: if any lacks an externalId, it is the only one. */
uint64_t values_rival(const struct state_view *view, const struct group_row *group)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct row row = {.table = TABLE_GROUPS, .group = *group}, other = row;
    struct bytes name = value_of_row(&row, VALUE_GROUP_NAME);
    other.group.id =
        other_id(view, value_key(buffer, group->directory, VALUE_GROUP_NAME, name), group->id);
    if (!view_get(view, &other) || value_of_row(&row, VALUE_GROUP_EXTERNAL_ID).len == 0 ||
        value_of_row(&other, VALUE_GROUP_EXTERNAL_ID).len == 0)
        return other.group.id;
    return other_id(view, value_pair_key(buffer, &row), group->id);
}

/* --- plain users ------------------------------------------------------------------------------ */

static bool may_be_named_by_email(const struct user_row *user)
{
    return user->document.len == 0 && user->email.len > 0 &&
           (user->flags & PERSON_NAMED_BY_ID) == 0;
}

struct bytes values_document(const struct state_view *view, const struct user_row *user,
                             struct writer *scratch)
{
    if (user->document.len > 0)
        return user->document;
    return person_put_plain(scratch, user,
                            may_be_named_by_email(user) &&
                                plain_owner(view, user->directory, user->email) == user->id);
}

/* In old data, several users without a document may have the same email apart from case. Only the
 * user with the lowest id has that email as its userName. This flags the others as
 * PERSON_NAMED_BY_ID, so that none inherits the userName when that user changes. Returns true if it
 * wrote any row. */
static bool settle_name(struct state_view *view, const struct user_row *user)
{
    uint8_t buffer[MAP_KEY_MAX];
    if (!may_be_named_by_email(user))
        return false;
    struct writer key = plain_key(buffer, user->directory, user->email);
    struct row row = {.table = TABLE_USERS, .user = {.directory = user->directory}};
    bool moved = false;
    for (bool has_owner = next_unflagged(view, key, &row);
         has_owner && next_unflagged(view, key, &row); moved = true) {
        row.user.flags |= PERSON_NAMED_BY_ID;
        view_put(view, &row);
    }
    return moved;
}

bool values_get_for_write(struct state_view *view, struct row *row)
{
    if (!view_get(view, row))
        return false;
    if (row->table == TABLE_USERS && view->counters.format >= FORMAT_ROWS &&
        settle_name(view, &row->user))
        (void)view_get(view, row);
    return true;
}
