/*
 * A record is written by the log entry that makes its change. So there is none for a refused
 * request, for a retry with the same Idempotency-Key, or for a write that changes no setting.
 * `before` and `after` are equal if only a secret changed. These are the actions:
 *
 * directory.created, .updated, .deleted, .loaded, .reclaimed, .keys_released, .closed, .settled
 *     One record of a deletion stands for the tokens, mappings and source too, and one of a load
 *     for the mappings and source. When keys are released, each revoked token and a disconnected
 *     source get records of their own, and so they do when it is closed. `settled` is the dismissal
 *     of `refused` while that warning did not stand, but refusals were open or people unknown.
 * warning.dismissed
 *     `before` is the directory, with that warning in `warnings`.
 * token.created, .deleted, .loaded
 *     OAuth's access tokens and the further secret of a retry are not recorded.
 * webhook.created, .updated, .deleted, .rotated, .tested, .synced, .seeked, .paused
 *     After a seek, `after` has the `sequence`. After a pause, `paused_by` is 410 or name_reused.
 * role.created, .updated, .deleted
 *     If a custom role is deleted with `unmap`, `before` says so. Each rule that loses the role
 *     gets a record first, but mappings get none.
 * mapping.created, .updated, .deleted
 *     The record has the group's displayName and externalId. Deleting a group deletes its mapping,
 *     and provisioning the group again creates the mapping.
 * rule.created, .updated, .deleted
 *     Each rule that differs in a new list gets a record.
 * source.created, .updated, .deleted, .resumed, .approved, .proved
 *     Runs are not recorded, but the first run of an LDAP connector creates its source. For an
 *     approval, `held` has the id and the counts of the removals. For a proof, the actor is
 *     `google`, and `id` is the Workspace's customerId.
 * domain.created, .updated, .deleted
 *     An update is recorded if `verified` or `dns` changes. For a lookup, the actor is `dns`.
 * user.erased
 *     `before` has only the id.
 * cluster.restored
 *     The records after the backup are lost, together with their changes.
 */
#include "raft/directory/store/audit.h"

#include "raft/directory/protocol/key.h"
#include "raft/directory/store/store_private.h"

/* --- retention -------------------------------------------------------------------------------- */

enum { BUDGET_ADMINS, BUDGET_WRITERS, BUDGET_CUSTOMERS };
#define BUDGET_SUPPORT (UINT64_C(1) << 52) /* above the budget numbers of all directories */

static uint64_t budget_of(const struct applying *entry, enum users_audit audit)
{
    if (entry->is_of_support)
        return BUDGET_SUPPORT;
    if (entry->is_bound)
        return BUDGET_CUSTOMERS + 2 * entry->directory.number + entry->is_of_link;
    return audit == AUDITED_AS_ADMIN ? BUDGET_ADMINS : BUDGET_WRITERS;
}

static void trim(struct state_view *view, uint64_t budget)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_BUDGETS, budget);
    bool is_of_vendor = budget < BUDGET_CUSTOMERS || budget == BUDGET_SUPPORT;
    uint64_t most = is_of_vendor ? AUDIT_VENDOR_BYTES : AUDIT_CUSTOMER_BYTES;
    for (struct bytes sum; map_get(&view->indexes, writer_bytes(&key), &sum);) {
        struct reader in = reader_of(sum);
        if (get_u64(&in) <= most)
            return;
        (void)view_delete(view,
                          &ROW(TABLE_AUDIT, audit, .sequence = view_index_next(view, key, 0)));
        view->counters.evicted += view->counters.format >= FORMAT_SUPPORT;
    }
}

static bool find_expired(const struct state_view *view, uint64_t now_ms, struct row *oldest)
{
    *oldest = ROW(TABLE_AUDIT, audit, .sequence = 0);
    return view_find_from(view, oldest, 0) && now_ms >= oldest->audit.time_ms + AUDIT_AGE_MS;
}

bool audit_is_due(const struct state_view *view, uint64_t now_ms)
{
    struct row oldest;
    return find_expired(view, now_ms, &oldest);
}

void audit_expire(struct state_view *view, unsigned rows)
{
    for (struct row oldest; rows > 0 && find_expired(view, view->counters.time_ms, &oldest); rows--)
        (void)view_delete(view, &oldest);
}

/* --- writing ---------------------------------------------------------------------------------- */

static void append(struct state_view *view, struct audit_row record)
{
    view->counters.audited = larger(view->counters.audited, view->counters.id_base) + 1;
    record.sequence = view->counters.audited;
    view_add(view, &(struct row){TABLE_AUDIT, .audit = record});
    trim(view, record.account);
}

static struct bytes encode(struct writer *out, const struct admin_object *object, uint64_t more,
                           uint64_t format)
{
    const uint8_t *start = out->at;
    if (object != nullptr)
        audit_record_put_object(out, *object, more & admin_tags(object), format);
    assert(!out->bad);
    return writer_since(out, start);
}

void audit_add(const struct applying *entry, struct audit_act act)
{
    static uint8_t buffer[AUDIT_RECORD_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    enum users_audit audit = users_command_traits(entry->command->kind).audit;
    if (audit == AUDITED_NEVER || entry->view->counters.format < FORMAT_ADMIN)
        return;
    put_text(&out, act.noun);
    put_text(&out, ".");
    put_text(&out, act.verb);
    struct audit_row record = {.time_ms = entry->time_ms,
                               .account = budget_of(entry, audit),
                               .action = writer_bytes(&out),
                               .actor = entry->actor,
                               .token = entry->token != SOURCE_TOKEN_ID ? entry->token : 0,
                               .directory = act.directory,
                               .user = act.user};
    record.before = encode(&out, act.before, act.more, entry->view->counters.format);
    record.after = encode(&out, act.after, act.more, entry->view->counters.format);
    append(entry->view, record);
}

void audit_add_restored(struct state_view *view)
{
    append(view, (struct audit_row){.time_ms = view->counters.time_ms,
                                    .account = BUDGET_ADMINS,
                                    .action = bytes_of_text("cluster.restored"),
                                    .actor = bytes_of_text("rollcallctl")});
}

void audit_date_restored(struct state_view *view, uint64_t time_ms)
{
    struct row last = ROW(TABLE_AUDIT, audit, .sequence = view->counters.audited);
    if (!view_get(view, &last))
        return;
    last.audit.time_ms = time_ms;
    view_store(view, &last);
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns the record at this rank of INDEX_AUDIT. The index key has the record's sequence number
 * after its first `prefix` bytes. */
static struct audit_record record_at(const struct state_view *view, uint64_t rank, size_t prefix)
{
    struct map_cursor cursor;
    struct map_row indexed;
    map_seek(&cursor, &view->indexes, (struct map_range){rank, rank + 1});
    bool found = map_next(&cursor, &indexed);
    assert(found);
    struct reader in = reader_of(bytes_from(indexed.key, prefix));
    struct row row = ROW(TABLE_AUDIT, audit, .sequence = key_get_number(&in));
    found = view_get(view, &row);
    assert(found);
#define COPY(type, name) .name = row.audit.name,
    return (struct audit_record){AUDIT_RECORD_FIELDS(COPY)};
}

bool audit_read(const struct state_view *view, struct audit_reader *reader, struct writer *out)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_AUDIT, reader->directory.len);
    put_raw(&key, reader->directory);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    size_t prefix = writer_len(&key);
    if (reader->cursor > view->counters.audited)
        reader->cursor = view->counters.audited;
    key_put_number(&key, reader->cursor);
    *(reader->descends ? &range.end : &range.first) =
        map_rank_after(&view->indexes, writer_bytes(&key));
    for (uint32_t packed = 0; range.first < range.end; packed++) {
        if (packed == reader->limit || writer_room(out) < AUDIT_RECORD_BYTES_MAX)
            return true;
        struct audit_record record =
            record_at(view, reader->descends ? --range.end : range.first++, prefix);
        put_audit_record(out, record);
        reader->cursor = record.sequence - reader->descends;
    }
    return false;
}
