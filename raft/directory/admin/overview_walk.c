/*
 * Lists directories or tokens page by page. A query with `search`, `person` or `filter` scans all
 * rows. Any other query jumps to its `offset`, and on the way reads only the directories with
 * warnings, which are listed first.
 */
#include "raft/directory/admin/overview_walk.h"

#include <string.h>

#include "raft/directory/admin/admin_private.h"
#include "raft/directory/admin/marks.h"
#include "raft/directory/admin/warnings.h"
#include "raft/directory/history/findings.h"
#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/key.h"

#define TEXTS_BYTES_MAX  (FOLD_GROWTH * 3 * DIRECTORY_TEXT_BYTES_MAX + OVERVIEW_MARKS_BYTES_MAX)
#define PEOPLE_BYTES_MAX (OVERVIEW_PEOPLE_MAX * FOUND_USER_BYTES_MAX)
#define ITEM_BYTES_MAX   (ADMIN_BYTES_MAX + 16 + PEOPLE_BYTES_MAX)

static_assert(OVERVIEW_SEARCH_BYTES_MAX == FOUND_TEXT_BYTES_MAX, "both searches share a field");

/* --- searching -------------------------------------------------------------------------------- */

static void put_folded(struct writer *out, struct bytes text)
{
    fold_put(out, text);
    put_u8(out, ' ');
}

static void put_names(struct writer *out, const struct state_view *view, const struct row *row)
{
    if (row->table == TABLE_TOKENS) {
        put_folded(out, row->token.name);
        put_folded(out, row->token.directory);
        return;
    }
    struct profile_row profile = directory_profile(view, row->directory.number);
    put_folded(out, row->directory.name);
    put_folded(out, profile.display_name);
    put_folded(out, profile.customer_id);
    put_text(out, profile.rehearses != 0 ? "rehearsal" : "");
}

/* Returns true if each search word occurs in `texts` (a row's names), or in the name of one of the
 * status marks in the bit mask `marks` (marks.h). */
static bool has_words(struct writer texts, uint32_t marks, struct bytes words)
{
    overview_put_marks(&texts, marks);
    for (size_t first = 0, end = 0; first < words.len; first = ++end) {
        while (end < words.len && words.at[end] > ' ')
            end++;
        work_meter += writer_len(&texts);
        if (memmem(texts.start, writer_len(&texts), words.at + first, end - first) == nullptr)
            return false;
    }
    return true;
}

static struct marks marks_of_row(const struct state_view *view, const struct overview_walk *walk,
                                 const struct row *row)
{
    return row->table == TABLE_DIRECTORIES
               ? marks_of(view, &row->directory, walk->query.role, walk->now_ms)
               : (struct marks){0};
}

/* Returns true if the row matches the search. A directory's status marks (marks.h) are expensive,
 * so they are computed only if they can change the result. */
static bool matches(const struct state_view *view, const struct overview_walk *walk,
                    const struct row *row, struct bytes words)
{
    uint8_t buffer[TEXTS_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    if (words.len > 0)
        put_names(&texts, view, row);
    if (!walk->query.only_marked && has_words(texts, 0, words))
        return true;
    uint32_t marks = has_words(texts, UINT32_MAX, words) ? marks_of_row(view, walk, row).mask : 0;
    return marks != 0 && has_words(texts, marks, words);
}

/* Returns true if the directory has or had the person. One user more than can be shown is sought,
 * to learn whether there are further ones. */
static bool has_person(const struct state_view *view, const struct directory_row *directory,
                       struct bytes text, struct findings *people)
{
    *people = (struct findings){text, directory->number, .most = OVERVIEW_PEOPLE_MAX + 1};
    findings_look_up(view, people);
    return people->count > 0;
}

static void put_people(struct writer *out, const struct state_view *view, struct findings *people)
{
    uint8_t buffer[PEOPLE_BYTES_MAX];
    struct writer users = writer_of(buffer, sizeof(buffer));
    bool has_more = people->count > OVERVIEW_PEOPLE_MAX;
    people->count -= has_more;
    findings_pack(view, people, &users);
    put_u8(out, has_more);
    put_bytes(out, writer_bytes(&users));
}

/* --- the order -------------------------------------------------------------------------------- */

static bool is_warned(const struct state_view *view, const struct row *row, uint64_t now_ms)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_WARNED, 0);
    struct bytes times;
    if (row->table != TABLE_DIRECTORIES)
        return false;
    put_raw(&key, row->directory.name);
    return map_get(&view->indexes, writer_bytes(&key), &times) &&
           warnings_any_stands(times, now_ms);
}

/* Finds the next directory that has a warning at `now_ms`. The search starts at position `*rank` of
 * INDEX_WARNED, and advances `*rank` past the result. */
static bool next_warned(const struct state_view *view, uint64_t now_ms, uint64_t *rank,
                        struct map_cursor *cursor, struct row *row)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_WARNED, 0);
    struct map_range range = map_prefix(&view->indexes, writer_bytes(&key));
    range.first += *rank;
    map_seek(cursor, &view->indexes, range);
    for (struct map_row found; row->table == TABLE_DIRECTORIES && map_next(cursor, &found);) {
        ++*rank;
        if (warnings_any_stands(found.value, now_ms) &&
            directory_find(view, bytes_from(found.key, writer_len(&key)), &row->directory))
            return true;
    }
    return false;
}

/* In an unfiltered listing, jumps to the table row at which the requested page starts. Directories
 * with warnings were already counted at the top of the listing, so the jump grows by one row for
 * each such directory that it passes. */
static void skip_to_page(const struct state_view *view, struct overview_walk *walk, struct row row)
{
    uint64_t first = view_range(view, &row, 0).first;
    struct map_cursor cursor;
    walk->rank = walk->query.offset - walk->total;
    walk->total = walk->query.offset;
    for (uint64_t rank = 0; next_warned(view, walk->now_ms, &rank, &cursor, &row) &&
                            view_range_after(view, &row, 0).first <= first + walk->rank;)
        walk->rank++;
}

bool overview_walk_next(const struct state_view *view, struct overview_walk *walk,
                        struct writer *out)
{
    const struct overview_query *query = &walk->query;
    uint8_t buffer[FOLD_GROWTH * OVERVIEW_SEARCH_BYTES_MAX];
    struct writer words = writer_of(buffer, sizeof(buffer));
    struct row row = {.table = query->type == ADMIN_TOKEN ? TABLE_TOKENS : TABLE_DIRECTORIES};
    struct map_range all = view_range(view, &row, 0);
    struct map_cursor cursor;
    struct findings people = {0};
    bool is_plain = query->search.len == 0 && !query->only_marked && !query->only_warned;
    fold_put(&words, query->search);
    for (uint64_t until = work_meter + WORK_MS; !is_plain || walk->limit > 0;) {
        if (work_meter >= until || writer_room(out) < ITEM_BYTES_MAX)
            return false;
        if (walk->is_past_warned) {
            struct map_range rest = {all.first + walk->rank++, all.end};
            if (query->only_warned || rest.first >= rest.end ||
                !view_first_row(view, rest, &cursor, &row))
                break;
            if (is_warned(view, &row, walk->now_ms))
                continue;
        } else if (!next_warned(view, walk->now_ms, &walk->rank, &cursor, &row)) {
            walk->is_past_warned = true;
            walk->rank = 0;
            if (is_plain && walk->total < query->offset)
                skip_to_page(view, walk, row);
            continue;
        }
        bool is_match = query->seeks_person
                            ? has_person(view, &row.directory, query->search, &people)
                            : matches(view, walk, &row, writer_bytes(&words));
        if (!is_match || walk->total++ < query->offset || walk->limit == 0)
            continue;
        walk->limit--;
        put_admin_object(
            out, (row.table == TABLE_TOKENS ? tokens_describe : directory_describe)(view, &row));
        struct marks marks = marks_of_row(view, walk, &row);
        put_u32(out, marks.mask | (uint32_t)marks.state << OVERVIEW_STATE_SHIFT);
        if (query->seeks_person)
            put_people(out, view, &people);
    }
    walk->total = is_plain ? all.end - all.first : walk->total;
    return true;
}
