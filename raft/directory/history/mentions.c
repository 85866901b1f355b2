#include "raft/directory/history/mentions.h"

#include <string.h>

#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/fold.h"

/* Only this many bytes of a name are compared, because a refusal may have truncated the name. */
#define PHRASE_BYTES_MAX 64u
#define WORDS_BYTES_MAX  (FOLD_GROWTH * NOTE_DETAIL_BYTES_MAX + 1)
#define MATCHES_AT_ONCE  256u

/* If the folded text begins with a space or a punctuation mark, returns that character's length in
 * bytes, and otherwise 0. Outside ASCII, only U+2000 to U+203F count, which include the typographic
 * quotation marks. */
static size_t separator_len(struct bytes text)
{
    uint8_t byte = text.len > 0 ? text.at[0] : 0;
    if (bytes_begin(text, "\xe2\x80"))
        return 3;
    return byte < 0x80 && (byte < 'a' || byte > 'z') && (byte < '0' || byte > '9');
}

/* Returns the folded words of a text, each with a space after it. An email is one word. */
static struct bytes words_of(uint8_t buffer[WORDS_BYTES_MAX], struct bytes text)
{
    static const char joiners[] = {'.', '@', '-', '_', '+'};
    struct writer out = writer_of(buffer, WORDS_BYTES_MAX - 1);
    fold_put(&out, text);
    text = writer_bytes(&out);
    work_meter += 20 * text.len;
    size_t len = 0;
    for (size_t i = 0, skip; i <= text.len; i += larger(skip, 1)) {
        bool is_in_word = len > 0 && buffer[len - 1] != ' ';
        skip = separator_len(bytes_from(text, i));
        if (skip == 0 || (is_in_word && i < text.len &&
                          memchr(joiners, text.at[i], sizeof(joiners)) != nullptr &&
                          separator_len(bytes_from(text, i + 1)) == 0))
            buffer[len++] = text.at[i];
        else if (is_in_word)
            buffer[len++] = ' ';
    }
    return bytes_of(buffer, len);
}

static struct bytes phrase_of(struct bytes words)
{
    return bytes_of(words.at, words.len < PHRASE_BYTES_MAX ? words.len : PHRASE_BYTES_MAX);
}

static void index_text(struct map *phrases, const struct refusal_row *refusal, struct bytes text)
{
    uint8_t folded[WORDS_BYTES_MAX], buffer[MAP_KEY_MAX];
    struct bytes words = words_of(folded, text);
    for (size_t i = 0; i < words.len; i++) {
        if (i > 0 && words.at[i - 1] != ' ')
            continue;
        struct writer key = writer_of(buffer, sizeof(buffer));
        put_raw(&key, phrase_of(bytes_from(words, i)));
        put_u8(&key, 0);
        put_u64(&key, refusal->time_us);
        put_u64(&key, refusal->kind);
        (void)map_put(phrases, writer_bytes(&key), bytes_of_text(""));
    }
}

bool mentions_index_next(struct mentions *mentions, const struct applying *entry)
{
    struct row row = row_of_directory(TABLE_REFUSALS, entry->directory.number);
    struct map_range range = view_range(entry->view, &row, 1);
    struct map_cursor cursor;
    range.first += mentions->indexed;
    if (range.first >= range.end || !view_first_row(entry->view, range, &cursor, &row))
        return false;
    index_text(&mentions->phrases, &row.refusal, row.refusal.subject);
    index_text(&mentions->phrases, &row.refusal, row.refusal.path);
    index_text(&mentions->phrases, &row.refusal, row.refusal.detail);
    mentions->indexed++;
    return true;
}

struct matches {
    struct map *phrases;
    size_t count;
    struct {
        uint64_t time_us, kind;
    } at[MATCHES_AT_ONCE];
};

/* Adds the refusals that mention `name` to `matches`, and removes the matching phrases from the
 * index. */
static void match_text(struct matches *matches, struct bytes name)
{
    uint8_t folded[WORDS_BYTES_MAX], key[MAP_KEY_MAX];
    struct bytes phrase = phrase_of(words_of(folded, name));
    struct map_row found;
    while (phrase.len > 0 && matches->count < MATCHES_AT_ONCE &&
           map_find_from(matches->phrases, phrase, phrase.len, key, &found)) {
        struct reader in = reader_of(bytes_from(found.key, found.key.len - 2 * sizeof(uint64_t)));
        matches->at[matches->count].time_us = get_u64(&in);
        matches->at[matches->count++].kind = get_u64(&in);
        (void)map_delete(matches->phrases, found.key);
    }
}

/* Matches the name that consists of these two fields of a JSON object. `second` may be nullptr. */
static void match(struct matches *matches, struct bytes object, const char *first,
                  const char *second)
{
    static uint8_t plain[RESOURCE_DOCUMENT_BYTES_MAX], joined[RESOURCE_DOCUMENT_BYTES_MAX];
    struct writer texts = writer_of(plain, sizeof(plain)), name = writer_of(joined, sizeof(joined));
    put_raw(&name, document_text(document_member(object, first), &texts));
    put_u8(&name, ' ');
    if (second != nullptr)
        put_raw(&name, document_text(document_member(object, second), &texts));
    match_text(matches, writer_bytes(&name));
}

bool mentions_erase(struct mentions *mentions, struct applying *entry, struct bytes document)
{
    if (mentions->phrases.count == 0)
        return false;
    struct matches matches = {.phrases = &mentions->phrases};
    struct bytes name = document_member(document, "name"),
                 emails = document_member(document, "emails"), email;
    match(&matches, document, "userName", nullptr);
    match(&matches, document, "displayName", nullptr);
    match(&matches, document, "nickName", nullptr);
    if (document_member(document, "externalId").len >=
        sizeof("\"1234567\"")) /* A shorter externalId could match an unrelated id in a path. */
        match(&matches, document, "externalId", nullptr);
    match(&matches, name, "formatted", nullptr);
    match(&matches, name, "givenName", "familyName");
    match(&matches, name, "familyName", "givenName");
    for (struct reader in = reader_of(emails); document_next_element(&in, emails, &email);)
        match(&matches, email, "value", nullptr);
    for (size_t i = 0; i < matches.count; i++)
        (void)view_delete(entry->view, &ROW(TABLE_REFUSALS, refusal, entry->directory.number,
                                            matches.at[i].time_us, .kind = matches.at[i].kind));
    return matches.count > 0;
}
