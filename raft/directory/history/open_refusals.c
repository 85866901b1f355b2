#include "raft/directory/history/open_refusals.h"

#include "raft/base/json.h"
#include "raft/base/siphash.h"
#include "raft/directory/history/clues.h"
#include "raft/directory/history/history_private.h"
#include "raft/directory/history/recent.h"
#include "raft/directory/history/refusals.h"
#include "raft/directory/history/unsettled.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/values.h"

/* A target with this bit is the hash of a name. Such targets sort after all references. */
#define BY_NAME (UINT64_C(1) << 63)

/* The hash is stored, so it must not change. It ignores the case of ASCII letters. */
static uint64_t target_of_name(enum item_type type, struct bytes name)
{
    uint8_t lower[NOTE_SUBJECT_BYTES_MAX];
    name = json_utf8_cut(name, sizeof(lower));
    for (size_t i = 0; i < name.len; i++)
        lower[i] =
            (uint8_t)(name.at[i] >= 'A' && name.at[i] <= 'Z' ? name.at[i] | 0x20 : name.at[i]);
    return siphash((struct siphash_key){.low = type}, bytes_of(lower, name.len)) | BY_NAME;
}

static bool is_unsettled(const struct state_view *view, const struct refusal_row *row)
{
    return row->target != 0 && row->target < BY_NAME &&
           unsettled_has(view, row->directory, row->target);
}

static void settle(struct refusal_row *row)
{
    row->standing = refusal_cause_blocks(row->cause) ? STANDING_BLOCK : STANDING_NONE;
    row->target = 0;
}

/* --- opening ---------------------------------------------------------------------------------- */

static bool is_write(const struct refusal *refusal)
{
    bool creates = bytes_equal(refusal->method, bytes_of_text("POST")) &&
                   !note_path_names_search(refusal->path);
    return (creates || refusal_modifies(refusal)) && note_path_names_resources(refusal->path);
}

/* Returns the target of a refused write, or 0 if that names nobody. An id that was not found names
 * nobody, because the provider will create that user or group anew. */
static uint64_t target_of_write(const struct refusal_row *row)
{
    if (row->ref != 0 && row->status != 404)
        return row->ref;
    enum item_type type = note_path_names_groups(row->path) ? ITEM_GROUP : ITEM_USER;
    return row->subject.len > 0 ? target_of_name(type, row->subject) : 0;
}

/* A worker reports a refusal with a delay. Returns true if the provider has repeated the write in
 * the meantime. */
static bool is_overtaken(const struct state_view *view, const struct directory_row *directory,
                         const struct refusal_row *row, uint64_t index)
{
    if (directory->wrote_ms < row->time_ms || clues_current(view, row) != CLUE_NONE)
        return false;
    uint64_t ref = refusals_find_subject(view, row);
    struct row now = row_of_ref(row->directory, ref);
    if (!view_get(view, &now))
        return ref != 0;
    bool is_user = now.table == TABLE_USERS;
    return ((is_user ? now.user.version : now.group.version) > index &&
            (is_user ? now.user.modified_ms : now.group.modified_ms) >= row->time_ms) ||
           recent_has(view, row->directory, ref, index, row->time_ms);
}

void open_refusals_begin(const struct applying *entry, const struct directory_row *directory,
                         const struct note *note, struct note_facts facts, bool has_source,
                         struct refusal_row *row)
{
    const struct state_view *view = entry->view;
    const struct refusal *refusal = &note->refusal;
    settle(row);
    if (has_source || row->status < 400 ||
        recent_has(view, row->directory, RECENT_DISMISSAL, note->index, row->time_ms))
        return;
    uint64_t target = is_write(refusal) ? target_of_write(row) : 0;
    bool is_change =
        target != 0 || (is_write(refusal) && (row->status == 400 || row->status == 413));
    if (!is_change && row->standing == STANDING_NONE) {
        row->standing = STANDING_OTHER;
    } else if (!is_change || row->cause == REFUSED_WRONG_URL) {
        row->target = note_path_ref(row->path); /* Rule 4 may keep this block's row open. */
    } else if (unsettled_is_removal(refusal, facts) && target < BY_NAME &&
               unsettled_has(view, row->directory, target)) {
        row->standing = STANDING_REMOVAL;
        row->target = target;
    } else if (!is_overtaken(view, directory, row, note->index)) {
        row->standing = STANDING_CHANGE;
        row->target = target;
    }
}

void open_refusals_adopt(struct state_view *view, uint64_t directory)
{
    struct row row = ROW(TABLE_REFUSALS, refusal, .directory = directory);
    struct map_cursor cursor;
    if (!unsettled_any(view, directory))
        return;
    for (struct map_range range = view_range(view, &row, 1);
         view_first_row(view, range, &cursor, &row); range.first++) {
        struct refusal refusal = refusals_of_row(&row.refusal);
        row.refusal.standing = STANDING_REMOVAL;
        row.refusal.target = refusal_target(&refusal);
        if (is_unsettled(view, &row.refusal))
            view_put(view, &row);
    }
}

/* --- settling --------------------------------------------------------------------------------- */

/* Returns the lowest target above `after` that a refusal of the directory has, or 0. */
static uint64_t next_target(const struct state_view *view, uint64_t directory, uint64_t after)
{
    uint8_t buffer[MAP_KEY_MAX];
    return view_index_next(view, view_index_key(buffer, INDEX_AWAITED, directory), after);
}

static bool outlasts_write(const struct state_view *view, const struct refusal_row *row)
{
    if (row->target >= BY_NAME)
        return clues_current(view, row) != CLUE_NONE;
    return row->standing == STANDING_REMOVAL && is_unsettled(view, row);
}

static void settle_target(struct state_view *view, uint64_t directory, uint64_t target)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    uint64_t key[4] = {directory, target};
    for (uint64_t kept = 0;;) {
        struct map_range range =
            map_prefix(&view->indexes, change_index_key(buffer, INDEX_AWAITED, key, 2));
        if (range.first + kept == range.end)
            return;
        view_index_numbers(view, range.first + kept, key, ARRAY_LEN(key));
        struct row row = ROW(TABLE_REFUSALS, refusal, directory, key[2], .kind = key[3]);
        if (!view_get(view, &row) || outlasts_write(view, &row.refusal)) {
            kept++;
            continue;
        }
        settle(&row.refusal);
        view_put(view, &row);
    }
}

void open_refusals_settle(struct applying *entry, uint64_t ref)
{
    settle_target(entry->view, entry->directory.number, ref);
}

void open_refusals_follow_write(struct applying *entry, uint64_t ref)
{
    struct state_view *view = entry->view;
    uint64_t directory = entry->directory.number, next = next_target(view, directory, ref - 1);
    if (next == ref)
        settle_target(view, directory, ref);
    if (next == 0 || (next < BY_NAME && next_target(view, directory, BY_NAME - 1) == 0))
        return;
    uint8_t copy[NOTE_SUBJECT_BYTES_MAX];
    struct bytes name = refusals_name_of(view, directory, ref, copy);
    settle_target(view, directory, target_of_name(ref_type(ref), name));
    /* The subject of a creation that had no userName is its displayName. */
    struct row row = row_of_ref(directory, ref);
    if (ref_type(ref) == ITEM_USER && view_get(view, &row))
        settle_target(view, directory, target_of_name(ITEM_USER, row.user.name));
}

void open_refusals_dismiss(struct state_view *view, uint64_t directory)
{
    struct row row = ROW(TABLE_REFUSALS, refusal, .directory = directory);
    struct map_cursor cursor;
    for (struct map_range range = view_range(view, &row, 1);
         view_first_row(view, range, &cursor, &row); range.first++) {
        if (row.refusal.standing == STANDING_NONE)
            continue;
        settle(&row.refusal);
        view_put(view, &row);
    }
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool is_blocking(const struct state_view *view, const struct directory_row *directory,
                        const struct refusal_row *row)
{
    struct connection_row connection = directory_connection(view, directory->number);
    uint64_t passed_us = larger(connection.passed_us, 1000 * directory->wrote_ms);
    return connection.block != 0 &&
           (row->time_us > passed_us || row->time_us >= connection.block_us);
}

bool open_refusals_has(const struct state_view *view, const struct directory_row *directory,
                       const struct refusal_row *row, uint64_t now_ms)
{
    if (row->standing == STANDING_NONE)
        return false;
    if (is_unsettled(view, row) ||
        (refusal_cause_blocks(row->cause) && is_blocking(view, directory, row)))
        return true;
    if (row->standing == STANDING_BLOCK || now_ms >= row->time_ms + OPEN_REFUSALS_MS)
        return false;
    return row->standing != STANDING_OTHER || row->time_ms > directory->wrote_ms;
}

bool open_refusals_any(const struct state_view *view, const struct directory_row *directory,
                       uint64_t now_ms)
{
    struct row row = ROW(TABLE_REFUSALS, refusal, .directory = directory->number);
    struct map_cursor cursor;
    for (map_seek(&cursor, &view->rows, view_range(view, &row, 1)); view_next(&cursor, &row);)
        if (open_refusals_has(view, directory, &row.refusal, now_ms))
            return true;
    return false;
}

bool open_refusals_is_creation(const struct refusal_row *row, uint64_t now_ms)
{
    return row->target >= BY_NAME && now_ms < row->time_ms + OPEN_REFUSALS_MS &&
           bytes_equal(row->method, bytes_of_text("POST")) && !note_path_names_groups(row->path);
}
