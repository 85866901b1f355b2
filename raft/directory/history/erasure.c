/*
 * Erasing a user's attributes from the rows that outlive it. INDEX_TRACES leads to them.
 *
 * Older copies of these rows are in logs and snapshots. `erased` in the counters tells each node
 * from which entry on its files may stay.
 */
#include "raft/directory/history/events.h"

#include "raft/directory/history/history_private.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/language/document.h"
#include "raft/directory/store/person.h"

static struct map_range traces_of(const struct state_view *view, uint64_t directory, uint64_t id)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    const uint64_t bare[] = {directory, ref_of(ITEM_USER, id), TRACE_BARE_EVENT};
    const struct map *indexes = &view->indexes;
    uint64_t first = map_prefix(indexes, change_index_key(buffer, INDEX_TRACES, bare, 3)).end;
    uint64_t end = map_prefix(indexes, change_index_key(buffer, INDEX_TRACES, bare, 2)).end;
    return (struct map_range){first, end};
}

uint64_t erasure_count(const struct state_view *view, uint64_t directory, uint64_t id)
{
    struct map_range range = traces_of(view, directory, id);
    return range.end - range.first;
}

static struct row key_of_trace(enum table table, uint64_t directory, uint64_t number, uint64_t id)
{
    if (table == TABLE_EVENTS)
        return ROW(table, event, directory, .sequence = number);
    if (table == TABLE_KEYS)
        return ROW(table, keyed, directory, .sequence = number);
    if (table == TABLE_TEXTS)
        return ROW(table, text, directory, .version = number);
    assert(table == TABLE_TOMBSTONES);
    return ROW(table, tombstone, directory, number, ITEM_USER, .id = id);
}

/* A retry under this key is told that the user is gone. */
static void erase_key(struct applying *entry, struct row *row, uint64_t id)
{
    uint8_t buffer[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct users_answer gone = ANSWER(USERS_NOT_FOUND, not_found, id);
    gone.index = replies_decode(row->keyed.answer).index;
    users_answer_put(&out, &gone);
    entry->directory.keys_bytes -= replies_text_bytes(row->keyed.answer);
    row->keyed.answer = writer_bytes(&out);
    view_put(entry->view, row);
}

/* Deletes the refusals that name a user by its id, or whose subject is one of its main names. */
static void erase_refusals(struct applying *entry, uint64_t id, struct bytes document)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX], texts[USER_TEXTS_BYTES_MAX];
    uint8_t copy[NOTE_SUBJECT_BYTES_MAX];
    struct state_view *view = entry->view;
    struct writer scratch = writer_of(buffer, sizeof(buffer));
    struct row row = ROW(TABLE_REFUSALS, refusal, .directory = entry->directory.number);
    struct map_range range = view_range(view, &row, 1);
    struct user_row user = {.document = document};
    struct map_cursor cursor;
    if (range.first == range.end)
        return;
    person_derive(&user, texts);
    struct writer login = writer_of(copy, sizeof(copy)); /* The document moves with the rows. */
    put_raw(&login, json_utf8_cut(document_text(document_member(document, "userName"), &scratch),
                                  sizeof(copy)));
    const struct bytes names[] = {writer_bytes(&login), user.name, user.email};
    while (view_first_row(view, range, &cursor, &row)) {
        bool is_named = row.refusal.ref == ref_of(ITEM_USER, id);
        for (size_t i = 0; i < ARRAY_LEN(names); i++)
            is_named |= names[i].len > 0 &&
                        user_text_compare(row.refusal.subject,
                                          json_utf8_cut(names[i], NOTE_SUBJECT_BYTES_MAX)) == 0;
        if (is_named)
            range.end -= view_delete(view, &row);
        else
            range.first++;
    }
}

bool erasure_next(struct applying *entry, uint64_t id)
{
    struct state_view *view = entry->view;
    uint64_t directory = entry->directory.number;
    struct map_range range = traces_of(view, directory, id);
    view->counters.erased = view->index;
    if (range.first == range.end) {
        struct row profile = {.table = TABLE_PROFILES,
                              .profile = directory_profile(view, directory)};
        profile.profile.erased = view->index;
        view_store(view, &profile);
        erase_refusals(entry, id, (struct bytes){0});
        return false;
    }
    uint64_t key[4]; /* directory, reference, table and number */
    view_index_numbers(view, range.first, key, ARRAY_LEN(key));
    struct row row = key_of_trace((enum table)key[2], directory, key[3], id);
    bool found = view_get(view, &row);
    assert(found);
    if (row.table == TABLE_EVENTS) {
        erase_refusals(entry, id, row.event.document);
        (void)view_get(view, &row); /* That may have moved what the row borrowed. */
    }
    if (row.table == TABLE_KEYS) {
        erase_key(entry, &row, id);
    } else if (row.table == TABLE_TEXTS) {
        (void)view_delete(view, &row);
    } else {
        *(row.table == TABLE_EVENTS ? &row.event.document : &row.tombstone.external_id) =
            (struct bytes){0};
        view_put(view, &row);
    }
    return true;
}
