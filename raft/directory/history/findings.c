#include "raft/directory/history/findings.h"

#include <string.h>

#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/event.h"
#include "raft/directory/store/change_index.h"
#include "raft/directory/store/identifiers.h"
#include "raft/directory/store/person.h"
#include "raft/directory/store/store_private.h"
#include "raft/directory/store/values.h"

#define FOLDED_BYTES_MAX (FOLD_GROWTH * FOUND_TEXT_BYTES_MAX)

static struct identifier identifier_of(uint8_t buffer[FOLDED_BYTES_MAX], struct bytes text)
{
    struct writer folded = writer_of(buffer, (size_t)FOLDED_BYTES_MAX);
    fold_put(&folded, text);
    return (struct identifier){text, writer_bytes(&folded)};
}

/* Returns the user's position among the findings, or their count. */
static uint32_t position_of(const struct findings *findings, uint64_t id)
{
    uint32_t i = 0;
    while (i < findings->count && findings->at[i].id != id)
        i++;
    return i;
}

static void append(struct findings *findings, struct finding finding)
{
    if (findings->count < findings->most && position_of(findings, finding.id) == findings->count)
        findings->at[findings->count++] = finding;
}

/* --- by indexes ------------------------------------------------------------------------------- */

static void append_if_holder(const struct state_view *view, struct findings *findings,
                             struct identifier sought, uint64_t id)
{
    uint8_t buffer[PERSON_PLAIN_BYTES_MAX];
    struct writer scratch = writer_of(buffer, sizeof(buffer));
    struct row row = ROW(TABLE_USERS, user, findings->directory, .id = id);
    if (id != VALUES_NONE && view_get(view, &row) &&
        identifiers_include(values_document(view, &row.user, &scratch), sought))
        append(findings, (struct finding){.id = id});
}

/* Thousands of leavers can share an email or an external ID with one active user. That user is
 * looked up first, so that the leavers cannot crowd it out. */
static void find_holders(const struct state_view *view, struct findings *findings,
                         struct identifier sought)
{
    static const enum value_kind kinds[] = {VALUE_USER_NAME, VALUE_EMAIL, VALUE_USER_EXTERNAL_ID};
    uint64_t directory = findings->directory;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        bool is_key = kinds[i] == VALUE_USER_EXTERNAL_ID;
        struct bytes value = is_key ? sought.exact : sought.folded;
        uint64_t id = values_next(view, directory, kinds[i], value, 0);
        if (id != VALUES_NONE)
            append_if_holder(view, findings, sought,
                             is_key ? values_next_active(view, directory, kinds[i], value, 0)
                                    : values_next_active_by_main_email(view, directory, value, 0));
        for (; id != VALUES_NONE && findings->count < findings->most;
             id = values_next(view, directory, kinds[i], value, id))
            append_if_holder(view, findings, sought, id);
    }
    findings->holders = findings->count;
}

static void find_deletions(const struct state_view *view, struct findings *findings,
                           struct identifier sought, struct bytes value)
{
    struct row row = ROW(TABLE_EVENTS, event, findings->directory, .sequence = UINT64_MAX);
    while (findings->count < findings->most) {
        row.event.sequence =
            identifiers_previous_deletion(view, findings->directory, value, row.event.sequence);
        if (row.event.sequence == 0)
            return;
        if (view_get(view, &row) && identifiers_include(row.event.document, sought))
            append(findings, (struct finding){ref_id(row.event.ref), row.event.sequence});
    }
}

void findings_look_up(const struct state_view *view, struct findings *findings)
{
    uint8_t buffer[FOLDED_BYTES_MAX];
    struct identifier sought = identifier_of(buffer, findings->text);
    find_holders(view, findings, sought);
    find_deletions(view, findings, sought, sought.folded);
    if (!bytes_equal(sought.exact, sought.folded))
        find_deletions(view, findings, sought, sought.exact);
}

/* --- by reading the history ------------------------------------------------------------------- */

/* Writes the strings of a JSON value, folded, and each with a space after it. Of an element of a
 * list, such as an email, only the `value` counts. */
static void put_strings(struct writer *out, struct bytes json)
{
    static uint8_t plain[RESOURCE_DOCUMENT_BYTES_MAX];
    struct bytes element;
    for (struct reader in = reader_of(json); document_next_element(&in, json, &element);) {
        struct writer texts = writer_of(plain, sizeof(plain));
        element = bytes_begin(element, "{") ? document_member(element, "value") : element;
        fold_put(out, document_text(element, &texts));
        put_u8(out, ' ');
    }
}

/* Returns the length of the separator that begins the text, or 0. Apostrophes separate words, so
 * that it does not matter which kind a name has. */
static size_t separator_len(struct bytes text)
{
    static const char *const separators[] = {" ", "\t", ",", "'", "\u2018", "\u2019", "\u02bc"};
    for (size_t i = 0; i < ARRAY_LEN(separators); i++)
        if (bytes_begin(text, separators[i]))
            return strlen(separators[i]);
    return 0;
}

/* Returns true if there are words, and each occurs in the user's names or identifiers. */
static bool has_words(struct bytes document, struct bytes words)
{
    static const char *const attributes[] = {"userName", "displayName", "emails", "externalId"};
    static const char *const parts[] = {"formatted", "givenName", "familyName"};
    static uint8_t buffer[VALUE_FOLDED_BYTES_MAX];
    struct writer texts = writer_of(buffer, sizeof(buffer));
    struct bytes name = document_member(document, "name");
    bool has_any = false;
    for (size_t i = 0; i < ARRAY_LEN(attributes); i++)
        put_strings(&texts, document_member(document, attributes[i]));
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        put_strings(&texts, document_member(name, parts[i]));
    while (words.len > 0) {
        size_t len = 0;
        while (len < words.len && separator_len(bytes_from(words, len)) == 0)
            len++;
        work_meter += writer_len(&texts);
        if (memmem(buffer, writer_len(&texts), words.at, len) == nullptr)
            return false;
        has_any |= len > 0;
        words = bytes_from(words, len + separator_len(bytes_from(words, len)));
    }
    return has_any;
}

static bool is_match(const struct event_row *event, struct identifier sought)
{
    if (event->document.len == 0 || ref_type(event->ref) != ITEM_USER)
        return false;
    if (event->type != EVENT_USER_DELETED)
        return identifiers_include(event->document, sought);
    return event->ref == ref_read(sought.exact) || has_words(event->document, sought.folded);
}

/* Puts the user first among those who are no holders. That replaces the user's earlier finding, or
 * else the oldest one if there is no room. */
static void promote(struct findings *findings, struct finding finding)
{
    uint32_t old = position_of(findings, finding.id), first = findings->holders;
    if (old < first || first == findings->most)
        return;
    if (old == findings->most)
        old--;
    else if (old == findings->count)
        findings->count++;
    memmove(&findings->at[first + 1], &findings->at[first], (old - first) * sizeof(finding));
    findings->at[first] = finding;
}

bool findings_scan(const struct state_view *view, struct findings *findings)
{
    uint8_t buffer[FOLDED_BYTES_MAX];
    struct identifier sought = identifier_of(buffer, findings->text);
    struct row row = row_of_directory(TABLE_EVENTS, findings->directory);
    struct map_range range = view_range(view, &row, 1);
    struct map_cursor cursor;
    if (findings->scanned == 0)
        find_holders(view, findings, sought);
    range.first += findings->scanned;
    map_seek(&cursor, &view->rows, range);
    for (uint64_t until = work_meter + WORK_MS; work_meter < until; findings->scanned++) {
        if (!view_next(&cursor, &row))
            return true;
        work_meter += 50;
        if (is_match(&row.event, sought))
            promote(findings, (struct finding){ref_id(row.event.ref), row.event.sequence});
    }
    return false;
}

/* --- packing ---------------------------------------------------------------------------------- */

/* Returns the sequence number of the user's last update or deletion. There must be one. */
static uint64_t last_change_of(const struct state_view *view, uint64_t directory, uint64_t ref)
{
    uint8_t buffer[CHANGE_KEY_BYTES_MAX];
    uint64_t key[4]; /* directory, user, table and sequence number */
    struct map_range range =
        map_prefix(&view->indexes,
                   change_index_key(buffer, INDEX_TRACES, NUMBERS(directory, ref, TABLE_EVENTS)));
    assert(range.first < range.end);
    view_index_numbers(view, range.end - 1, key, ARRAY_LEN(key));
    return key[3];
}

static void pack(const struct state_view *view, uint64_t directory, struct finding finding,
                 struct writer *out)
{
    uint8_t texts[USER_TEXTS_BYTES_MAX];
    struct row user = ROW(TABLE_USERS, user, directory, .id = finding.id);
    struct row change = ROW(TABLE_EVENTS, event, directory, .sequence = finding.sequence);
    bool exists = view_get(view, &user);
    if (!exists) /* The event that has matched may be an update before the deletion. */
        change.event.sequence = last_change_of(view, directory, ref_of(ITEM_USER, finding.id));
    enum found_match match = !view_get(view, &change)      ? FOUND_CURRENT
                             : exists                      ? FOUND_FORMER
                             : change.event.withdraws != 0 ? FOUND_WITHDRAWN
                                                           : FOUND_DELETED;
    if (!exists) {
        user.user.document = change.event.document;
        person_derive_in(view->counters.format, &user.user, texts);
    }
    struct found_user found = {.id = finding.id,
                               .match = (uint8_t)match,
                               .is_active = exists && (user.user.flags & PERSON_INACTIVE) == 0,
                               .name = json_utf8_cut(user.user.name, FOUND_NAME_BYTES_MAX),
                               .email = user.user.email,
                               .time_ms = change.event.time_ms,
                               .actor = change.event.actor};
    put_found_user(out, found);
}

void findings_pack(const struct state_view *view, const struct findings *findings,
                   struct writer *out)
{
    for (uint32_t i = 0; i < findings->count; i++)
        pack(view, findings->directory, findings->at[i], out);
}
