/* Derives the index rows of each table's rows, and reads index keys. view.h lists the keys. */
#include "raft/directory/store/row_index.h"

#include "raft/directory/protocol/event.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/protocol/scope.h"
#include "raft/directory/protocol/user.h"
#include "raft/directory/protocol/warning.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/events_index.h"
#include "raft/directory/store/leaver_index.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/rule_index.h"
#include "raft/directory/store/scattered.h"
#include "raft/directory/store/value_index.h"
#include "raft/directory/store/view.h"

struct writer view_index_key(uint8_t buffer[MAP_KEY_MAX], enum view_index index, uint64_t first)
{
    struct writer key = writer_of(buffer, MAP_KEY_MAX);
    put_u8(&key, (uint8_t)index);
    key_put_number(&key, first);
    return key;
}

void view_index_numbers(const struct state_view *view, uint64_t rank, uint64_t *ret_numbers,
                        size_t count)
{
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, &view->indexes, (struct map_range){rank, rank + 1});
    bool found = map_next(&cursor, &row);
    assert(found);
    struct reader in = reader_of(row.key);
    (void)get_u8(&in);
    for (size_t i = 0; i < count; i++)
        ret_numbers[i] = key_get_number(&in);
}

uint64_t view_index_next(const struct state_view *view, struct writer key, uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct map_row next;
    size_t shared = writer_len(&key);
    key_put_number(&key, after + 1);
    if (after == UINT64_MAX ||
        !map_find_from(&view->indexes, writer_bytes(&key), shared, buffer, &next))
        return 0;
    struct reader in = reader_of(bytes_from(next.key, shared));
    return key_get_number(&in);
}

/* Adds or removes the index row with this key. Its value is `*number`, or empty for nullptr. */
static void index_one(struct map *indexes, bool add, const struct writer *key,
                      const uint64_t *number)
{
    if (number == nullptr) {
        scattered_set(indexes, add, writer_bytes(key));
        return;
    }
    uint8_t buffer[9];
    struct writer value = writer_of(buffer, sizeof(buffer));
    key_put_number(&value, *number);
    if (add)
        (void)map_put(indexes, writer_bytes(key), writer_bytes(&value));
    else
        (void)map_delete(indexes, writer_bytes(key));
}

static void index_text(struct map *indexes, bool add, enum view_index index,
                       const struct user_row *user, struct bytes text)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, index, user->directory);
    key_put_text(&key, text);
    key_put_number(&key, user->id);
    scattered_set(indexes, add, writer_bytes(&key));
}

static struct writer retained_key(uint8_t buffer[MAP_KEY_MAX], uint64_t directory, enum table table)
{
    struct writer key = view_index_key(buffer, INDEX_RETAINED, directory);
    key_put_number(&key, table);
    return key;
}

uint64_t view_retained_bytes(const struct state_view *view, uint64_t directory, enum table table)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = retained_key(buffer, directory, table);
    struct bytes sum;
    if (!map_get(&view->indexes, writer_bytes(&key), &sum))
        return 0;
    struct reader in = reader_of(sum);
    return get_u64(&in);
}

uint64_t view_retained_tables(const struct state_view *view, uint64_t directory)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer prefix = view_index_key(buffer, INDEX_RETAINED, directory);
    uint64_t tables = 0;
    for (uint64_t table = 0; (table = view_index_next(view, prefix, table)) != 0;)
        tables |= UINT64_C(1) << table;
    return tables;
}

static void index_retained(struct map *indexes, bool add, const struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = retained_key(buffer, row_directory(row), row->table);
    int64_t bytes = (int64_t)row_retained_bytes(row);
    map_add(indexes, writer_bytes(&key), add ? bytes : -bytes);
}

static void index_member(struct map *indexes, bool add, const struct member_row *link)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_MEMBERSHIPS, link->directory);
    key_put_number(&key, link->member);
    key_put_number(&key, link->group);
    scattered_set(indexes, add, writer_bytes(&key));
    if (ref_type(link->member) != ITEM_GROUP)
        return;
    key = view_index_key(buffer, INDEX_SUBGROUPS, link->directory);
    key_put_number(&key, link->group);
    key_put_number(&key, ref_id(link->member));
    index_one(indexes, add, &key, nullptr);
}

static void index_token(struct map *indexes, bool add, const struct token_row *token)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_TOKENS, token->directory.len);
    put_raw(&key, token->directory);
    key_put_number(&key, token->id);
    if (token->directory.len > 0)
        index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_WRITERS, token->directory.len);
    put_raw(&key, token->directory);
    key_put_number(&key, token->id);
    if (token->directory.len > 0 && token->role == TOKEN_WRITE)
        index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_EXPIRIES, token->expires_ms);
    key_put_number(&key, token->id);
    if (token->expires_ms != 0 && token->used_ms != 0 && token->role != TOKEN_SETUP)
        index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_USED_TOKENS, token->directory.len);
    put_raw(&key, token->directory);
    key_put_number(&key, UINT64_MAX - token->used_ms);
    key_put_number(&key, UINT64_MAX - token->id);
    if (token->directory.len > 0 && token->used_ms != 0 && token->role == TOKEN_WRITE)
        index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_WORKING_TOKENS, token->directory.len);
    put_raw(&key, token->directory);
    key_put_number(&key, UINT64_MAX - token->worked_ms);
    key_put_number(&key, UINT64_MAX - token->id);
    if (token->worked_ms != 0)
        index_one(indexes, add, &key, &token->id);
    key = view_index_key(buffer, INDEX_LINKS, token->directory.len);
    put_raw(&key, token->directory);
    key_put_number(&key, token->expires_ms);
    key_put_number(&key, token->id);
    if (token->expires_ms != 0 && token->role == TOKEN_SETUP)
        index_one(indexes, add, &key, nullptr);
}

static void index_roles(struct map *indexes, bool add, uint64_t directory, struct bytes roles)
{
    uint8_t buffer[MAP_KEY_MAX];
    for (struct bytes name; role_list_next(&roles, &name);) {
        struct writer key = view_index_key(buffer, INDEX_ROLE_USES, name.len);
        put_raw(&key, name);
        key_put_number(&key, directory + 1);
        map_add(indexes, writer_bytes(&key), add ? 1 : -1);
    }
}

static void index_warnings(struct map *indexes, bool add, const struct profile_row *profile)
{
    uint8_t buffer[MAP_KEY_MAX];
    uint64_t last_ms = 0, next_ms = UINT64_MAX;
    /* The kinds from WARNING_KEYS on exist only in `warning_states`, which is often empty. */
    unsigned kinds = profile->warning_states.len > 0 ? WARNING_KINDS : WARNING_KEYS;
    for (unsigned kind = 0; kind < kinds; kind++) {
        struct warning_times times = WARNING_TIMES(*profile, kind);
        if (times.until_ms == 0)
            continue;
        struct writer key = view_index_key(buffer, INDEX_WARNINGS, kind);
        if (warning_may_expire(kind))
            last_ms = times.until_ms > last_ms ? times.until_ms : last_ms;
        else if (times.from_ms < next_ms)
            next_ms = times.from_ms;
        key_put_number(&key, warning_may_expire(kind) ? times.until_ms : times.from_ms);
        key_put_number(&key, profile->directory + 1);
        index_one(indexes, add, &key, nullptr);
    }
    struct writer key = view_index_key(buffer, INDEX_WARNED, 0);
    put_raw(&key, profile->listed_as);
    if ((last_ms == 0 && next_ms == UINT64_MAX) || profile->listed_as.len == 0)
        return;
    uint8_t times[2 * 9];
    struct writer value = writer_of(times, sizeof(times));
    key_put_number(&value, last_ms);
    key_put_number(&value, next_ms);
    if (add)
        (void)map_put(indexes, writer_bytes(&key), writer_bytes(&value));
    else
        (void)map_delete(indexes, writer_bytes(&key));
}

static void index_owner(struct map *indexes, bool add, enum view_index index, struct bytes text,
                        uint64_t directory)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, index, text.len);
    put_raw(&key, text);
    key_put_number(&key, directory + 1);
    if (text.len > 0)
        index_one(indexes, add, &key, nullptr);
}

/* Indexes a Google source. INDEX_DUE schedules its next run. No run is scheduled if the source's
 * administrator was erased. Until the customer has proved that it owns the Workspace, `workspace`
 * is empty, and runs are scheduled only before the deadline `proof_ms`. */
static void index_source(struct map *indexes, bool add, const struct source_row *source)
{
    uint8_t buffer[MAP_KEY_MAX];
    uint64_t due_ms = source->running != 0 ? 1 : source->run_ms + 1000 * source->every;
    due_ms = source->requested != 0 ? 0 : due_ms;
    struct writer key = view_index_key(buffer, INDEX_DUE, due_ms);
    key_put_number(&key, source->directory);
    if (source->admin.len > 0 && (source->workspace.len > 0 || due_ms < source->proof_ms))
        index_one(indexes, add, &key, nullptr);
    index_owner(indexes, add, INDEX_WORKSPACES, source->workspace, source->directory);
    index_owner(indexes, add, INDEX_RUNS, source->hash, source->directory);
}

static void index_own_role(struct map *indexes, bool add, const struct own_role_row *role)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_OWN_BYTES, role->directory);
    map_add(indexes, writer_bytes(&key), (add ? 1 : -1) * (int64_t)role->name.len);
    key = view_index_key(buffer, INDEX_OWN_SLOTS, role->directory);
    key_put_number(&key, role->slot);
    if (add)
        (void)map_put(indexes, writer_bytes(&key), role->name);
    else
        (void)map_delete(indexes, writer_bytes(&key));
}

void view_index_mask(struct map *indexes, bool add, uint64_t directory, uint64_t ref,
                     struct role_mask mask)
{
    uint8_t buffer[MAP_KEY_MAX];
    for (unsigned slot; ref_type(ref) == ITEM_USER && role_mask_next(&mask, &slot);) {
        struct writer key = view_index_key(buffer, INDEX_HOLDERS, directory);
        key_put_number(&key, slot);
        map_add(indexes, writer_bytes(&key), add ? 1 : -1);
    }
}

static void index_lacked(struct map *indexes, bool add, const struct user_row *user, unsigned slot)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_LACKED_ROLES, user->directory);
    key_put_number(&key, slot);
    key_put_number(&key, user->lost_ms);
    map_add(indexes, writer_bytes(&key), add ? 1 : -1);
}

void view_index_loss(struct map *indexes, bool add, const struct user_row *user)
{
    uint8_t buffer[MAP_KEY_MAX];
    if (user->lost_ms == 0 || (user->flags & PERSON_INACTIVE) != 0)
        return;
    struct writer key = view_index_key(buffer, INDEX_LOST_ROLES, user->directory);
    key_put_number(&key, user->lost_ms);
    key_put_number(&key, user->id);
    index_one(indexes, add, &key, nullptr);
    struct role_mask lost = MASK_GET(user->lost_mask);
    if (!role_mask_any(lost))
        index_lacked(indexes, add, user, ROLE_SLOTS);
    for (unsigned slot; role_mask_next(&lost, &slot);)
        index_lacked(indexes, add, user, slot);
}

static void index_audit(struct map *indexes, bool add, const struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    const struct audit_row *record = &row->audit;
    struct writer key = view_index_key(buffer, INDEX_BUDGETS, record->account);
    int64_t bytes = (int64_t)row_retained_bytes(row);
    map_add(indexes, writer_bytes(&key), add ? bytes : -bytes);
    key_put_number(&key, record->sequence);
    index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_AUDIT, 0);
    key_put_number(&key, record->sequence);
    index_one(indexes, add, &key, nullptr);
    key = view_index_key(buffer, INDEX_AUDIT, record->directory.len);
    put_raw(&key, record->directory);
    key_put_number(&key, record->sequence);
    if (record->directory.len > 0)
        index_one(indexes, add, &key, nullptr);
}

static void index_lane(struct map *indexes, bool add, const struct position_row *lane)
{
    uint8_t buffer[MAP_KEY_MAX];
    uint64_t index = lane->sought > lane->woken ? lane->sought : lane->woken;
    struct writer key = view_index_key(buffer, INDEX_WOKEN, lane->webhook);
    key_put_number(&key, index);
    put_raw(&key, lane->name);
    if (index != 0)
        index_one(indexes, add, &key, nullptr);
}

static void index_pair(struct map *indexes, bool add, enum view_index index, const struct row *row,
                       uint64_t first, uint64_t second)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, index, row_directory(row));
    key_put_number(&key, first);
    key_put_number(&key, second);
    index_one(indexes, add, &key, nullptr);
}

static void index_rules(struct map *indexes, bool add, const struct rules_row *row)
{
    struct bytes list = row->list;
    rule_index(indexes, add, row);
    for (struct role_rule rule; rule_list_next(&list, &rule);)
        index_roles(indexes, add, row->directory, rule.roles);
}

static void index_domain(struct map *indexes, bool add, const struct domain_row *claim)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_DOMAINS, claim->name.len);
    put_raw(&key, claim->name);
    key_put_number(&key, claim->directory + 1);
    if (claim->verified != 0)
        index_one(indexes, add, &key, nullptr);
    enum domain_list queue = domain_queue(claim->verified, claim->dns, claim->checking);
    key = view_index_key(buffer, INDEX_LOOKUPS, queue);
    key_put_number(&key, claim->directory);
    put_raw(&key, claim->name);
    if (queue != DOMAINS_OWN)
        index_one(indexes, add, &key, nullptr);
}

static void index_mapping(struct map *indexes, bool add, const struct row *row)
{
    const struct mapping_row *mapping = &row->mapping;
    index_roles(indexes, add, mapping->directory, mapping->roles);
    if (mapping->replaced_round != 0)
        index_pair(indexes, add, INDEX_REPLACED, row, mapping->replaced_round, mapping->group);
}

static void index_group(struct map *indexes, bool add, const struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    const struct group_row *group = &row->group;
    if (group->mark != 0)
        index_pair(indexes, add, INDEX_UNLISTED, row, ITEM_GROUP, group->id);
    if (group->held_round == 0)
        return;
    struct writer key = view_index_key(buffer, INDEX_REPLACED, group->directory);
    key_put_number(&key, group->held_round);
    key_put_number(&key, group->id);
    key_put_number(&key, 1); /* The key must differ from any that the group's mapping has. */
    index_one(indexes, add, &key, nullptr);
}

static enum view_index email_index_of(const struct user_row *user)
{
    return user->document.len > 0 ? INDEX_SHOWN_EMAILS : INDEX_EMAILS;
}

/* Indexes the names, emails and external ID of a user or a group. row_index_has_same_texts must
 * compare all that this function reads, except the employee number, which view_put updates. */
static void index_texts(struct map *indexes, bool add, const struct row *row)
{
    value_index(indexes, add, row);
    if (row->table != TABLE_USERS)
        return;
    const struct user_row *user = &row->user;
    index_text(indexes, add, INDEX_NAMES, user, user->name);
    if (user->email.len > 0)
        index_text(indexes, add, email_index_of(user), user, user->email);
}

bool row_index_has_same_texts(const struct row *a, const struct row *b)
{
    if (a->table == TABLE_GROUPS)
        return bytes_equal(a->group.document, b->group.document);
    return a->table == TABLE_USERS && bytes_equal(a->user.name, b->user.name) &&
           bytes_equal(a->user.email, b->user.email) &&
           email_index_of(&a->user) == email_index_of(&b->user) && value_index_is_same(a, b);
}

static void index_leaver(struct map *indexes, bool add, const struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    const struct user_row *user = &row->user;
    struct writer key = view_index_key(buffer, email_index_of(user), user->directory);
    key_put_text(&key, user->email);
    if (user->email.len > 0)
        leaver_index(indexes, add, key, user->id);
    if (person_key(user->document).len == 0)
        return;
    key = value_key(buffer, user->directory, VALUE_USER_EXTERNAL_ID,
                    value_of_row(row, VALUE_USER_EXTERNAL_ID));
    leaver_index(indexes, add, key, user->id);
}

static void index_user(struct map *indexes, bool add, const struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    const struct user_row *user = &row->user;
    bool is_inactive = (user->flags & PERSON_INACTIVE) != 0;
    struct writer key =
        view_index_key(buffer, is_inactive ? INDEX_INACTIVE : INDEX_UNCLAIMED, user->directory);
    key_put_number(&key, user->id);
    if (is_inactive || person_is_unclaimed(user))
        index_one(indexes, add, &key, nullptr);
    if (is_inactive)
        index_leaver(indexes, add, row);
    if (is_inactive && person_key(user->document).len == 0)
        index_pair(indexes, add, INDEX_UNLISTED, row, ITEM_USER, user->id);
    if (!is_inactive && user->kept_mark != 0)
        index_pair(indexes, add, INDEX_KEPT_ROLES, row, user->kept_mark, user->id);
    if (!is_inactive && user->document.len > 0 && person_key_is_name(user->document))
        map_add(indexes, change_index_key(buffer, INDEX_NAMED_KEYS, &user->directory, 1),
                add ? 1 : -1);
    view_index_loss(indexes, add, user);
}

void row_index(struct map *indexes, bool add, const struct row *row, bool texts)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key;
    change_index(indexes, add, row);
    events_index(indexes, add, row);
    if (table_retention(row->table).rows > 0 && table_is_per_directory(row->table) &&
        !(row->table == TABLE_EVENTS && row->event.type == EVENT_LOST))
        index_retained(indexes, add, row);
    if (texts && (row->table == TABLE_USERS || row->table == TABLE_GROUPS))
        index_texts(indexes, add, row);
    if (row->table == TABLE_PROFILES)
        index_roles(indexes, add, row->profile.directory, row->profile.default_role);
    if (row->table == TABLE_PROFILES)
        index_warnings(indexes, add, &row->profile);
    if (row->table == TABLE_USERS) {
        index_user(indexes, add, row);
    } else if (row->table == TABLE_GROUPS) {
        index_group(indexes, add, row);
    } else if (row->table == TABLE_WAITING) {
        const struct waiting_row *waiting = &row->waiting;
        index_pair(indexes, add, INDEX_WAITING_KEYS, row, waiting->key_hash, waiting->group);
        index_pair(indexes, add, INDEX_WAITING_TIMES, row, waiting->time_ms, waiting->group);
    } else if (row->table == TABLE_MASKS) {
        view_index_mask(indexes, add, row->role_mask.directory, row->role_mask.ref,
                        MASK_GET(row->role_mask.mask));
    } else if (row->table == TABLE_OWN_ROLES) {
        index_own_role(indexes, add, &row->own_role);
    } else if (row->table == TABLE_MEMBERS) {
        index_member(indexes, add, &row->member);
    } else if (row->table == TABLE_KEYS) {
        key = view_index_key(buffer, INDEX_KEYS, row->keyed.directory);
        put_raw(&key, row->keyed.key);
        index_one(indexes, add, &key, &row->keyed.sequence);
    } else if (row->table == TABLE_PROFILES && row->profile.customer_id.len > 0) {
        key = view_index_key(buffer, INDEX_CUSTOMERS, row->profile.customer_id.len);
        put_raw(&key, row->profile.customer_id);
        index_one(indexes, add, &key, &row->profile.directory);
    } else if (row->table == TABLE_MAPPINGS) {
        index_mapping(indexes, add, row);
    } else if (row->table == TABLE_RULES) {
        index_rules(indexes, add, &row->rules);
    } else if (row->table == TABLE_DOMAINS) {
        index_domain(indexes, add, &row->domain);
    } else if (row->table == TABLE_POSITIONS) {
        index_lane(indexes, add, &row->position);
    } else if (row->table == TABLE_SOURCES) {
        index_source(indexes, add, &row->source);
    } else if (row->table == TABLE_AUDIT) {
        index_audit(indexes, add, row);
    } else if (row->table == TABLE_TOKENS) {
        index_token(indexes, add, &row->token);
    } else if (row->table == TABLE_REVOKED) {
        key = view_index_key(buffer, INDEX_REVOKED, 0);
        put_raw(&key, row->revoked.hash);
        key_put_number(&key, UINT64_MAX - row->revoked.version);
        key_put_number(&key, row->revoked.directory);
        index_one(indexes, add, &key, nullptr);
    } else if (row->table == TABLE_SECRETS) {
        bool expires = row->secret.expires_ms != 0;
        key = view_index_key(buffer, expires ? INDEX_ACCESS : INDEX_SECRETS, row->secret.token);
        if (expires)
            key_put_number(&key, row->secret.expires_ms);
        put_raw(&key, row->secret.hash);
        index_one(indexes, add, &key, nullptr);
    }
}
