#include "app/connector/file/sightings.h"

#include "app/connector/file/identity.h"
#include "raft/directory/protocol/fold.h"

#include <stdlib.h>
#include <string.h>

#define SEEN_BITS 9u
#define SEEN_MASK ((UINT64_C(1) << SEEN_BITS) - 1)
/* These characters may surround a cell in a row that could not be split. */
#define CELL_DELIMITERS ",;|\t\r\n\""

enum text_kind { TEXT_LOGIN, TEXT_NAME, TEXT_ID };

/* Returns the slot that has this text, or the free one where it belongs, or nullptr for no text. */
static uint64_t *slot_of(const struct sightings *index, enum text_kind kind, struct bytes text,
                         uint64_t *ret_hash)
{
    uint8_t store[IDENTITY_NAME_BYTES_MAX];
    struct writer out = writer_of(store, sizeof store);
    if (kind == TEXT_NAME)
        identity_put_name(&out, text);
    else
        fold_put(&out, text);
    if (writer_len(&out) == 0)
        return nullptr;
    struct siphash_key seed = {index->seed.low + kind, index->seed.high};
    *ret_hash = siphash(seed, writer_bytes(&out)) & ~SEEN_MASK;
    for (size_t i = (*ret_hash >> SEEN_BITS) % index->slots;; i = (i + 1) % index->slots) {
        if (index->slot[i] == 0 || (index->slot[i] & ~SEEN_MASK) == *ret_hash)
            return &index->slot[i];
    }
}

static unsigned find(const struct sightings *index, enum text_kind kind, struct bytes text)
{
    uint64_t hash;
    const uint64_t *slot = slot_of(index, kind, text, &hash);
    return slot ? (unsigned)(*slot & SEEN_MASK) : 0;
}

static void add(struct sightings *index, enum text_kind kind, struct bytes text, unsigned seen)
{
    uint64_t hash;
    uint64_t *slot = slot_of(index, kind, text, &hash);
    if (!slot)
        return;
    if ((seen & SEEN_IN_ACTIVE_ROW) && (*slot & SEEN_IN_ACTIVE_ROW))
        seen |= SEEN_IN_SEVERAL_ROWS;
    if (seen & *slot & SEEN_IN_USER)
        seen |= SEEN_IN_SEVERAL_USERS;
    *slot |= hash | seen;
}

/* Adds sightings only to a text that is in the index, so that the index does not grow. */
static void add_if_known(struct sightings *index, enum text_kind kind, struct bytes text,
                         unsigned seen)
{
    uint64_t hash;
    uint64_t *slot =
        text.len <= RECORD_FIELD_BYTES_MAX ? slot_of(index, kind, text, &hash) : nullptr;
    if (slot && *slot != 0)
        *slot |= seen;
}

static struct bytes field_of(const struct record_item *person, enum record_field field)
{
    return bytes_of_text(person->field[field]);
}

static bool is_named_by_email(const struct record_item *person)
{
    return strcasecmp(person->field[RECORD_NAME], person->field[RECORD_EMAIL]) == 0;
}

static struct bytes id_of(const struct record_item *user)
{
    struct bytes id;
    (void)identity_split_key(bytes_of_text(user->key), &id);
    return id;
}

void sightings_add_logins(struct sightings *index, const struct record_item *row, unsigned seen)
{
    add(index, TEXT_LOGIN, field_of(row, RECORD_EMAIL), seen);
    if (!is_named_by_email(row))
        add(index, TEXT_LOGIN, field_of(row, RECORD_NAME), seen);
}

static void add_rows(struct sightings *index, const struct roster *roster)
{
    for (uint32_t i = 0; i < roster->people.count; i++) {
        const struct record_item *row = &roster->people.at[i];
        if (row->kind != RECORD_USER)
            continue;
        unsigned seen = SEEN_IN_ROW | (roster->rows[i].lacks_id ? SEEN_WITHOUT_ID : 0);
        if (roster_counts(roster, i) && !row->disabled)
            seen |= roster->rows[i].standing.is_early ? SEEN_IN_EARLY_ROW : SEEN_IN_CURRENT_ROW;
        sightings_add_logins(index, row, seen);
        add(index, TEXT_NAME, field_of(row, RECORD_DISPLAY_NAME), seen);
    }
}

/* Users' names and ids are needed only for the search in unread rows. */
static void add_users(struct sightings *index, const struct records *directory, bool has_unread)
{
    for (uint32_t i = 0; i < directory->users; i++) {
        const struct record_item *user = &directory->at[i];
        if (user->disabled)
            continue;
        sightings_add_logins(index, user, SEEN_IN_USER | (user->key[0] ? SEEN_IN_KEYED_USER : 0));
        if (has_unread) {
            add(index, TEXT_NAME, field_of(user, RECORD_DISPLAY_NAME), SEEN_IN_USER);
            add(index, TEXT_ID, id_of(user), SEEN_IN_USER);
        }
    }
}

/* Takes the text before the next of `delimiters` from `*text`, without blanks around it. */
static struct bytes take_word(struct bytes *text, const char *delimiters)
{
    size_t len = 0;
    while (len < text->len && !strchr(delimiters, text->at[len]))
        len++;
    struct bytes word = csv_trim(bytes_of(text->at, len));
    *text = bytes_from(*text, len + (len < text->len));
    return word;
}

/* Any cell of a row that could not be split may be a name or an id, and any word an email. */
static void add_unread(struct sightings *index, struct bytes text)
{
    while (text.len > 0) {
        struct bytes cell = take_word(&text, CELL_DELIMITERS);
        add_if_known(index, TEXT_NAME, cell, SEEN_IN_ROW | SEEN_WITHOUT_ID);
        while (cell.len > 0) {
            uint8_t store[RECORD_KEY_BYTES_MAX];
            struct bytes word = take_word(&cell, ROW_WORD_DELIMITERS);
            if (word.len > 0 && memchr(word.at, '@', word.len))
                add_if_known(index, TEXT_LOGIN, word, SEEN_IN_ROW | SEEN_WITHOUT_ID);
            add_if_known(index, TEXT_ID, identity_read_id(word, store), SEEN_IN_ROW);
        }
    }
}

bool sightings_init(struct sightings *index, const struct roster *roster,
                    const struct records *directory)
{
    /* A row has at most three texts, and a user has four. A fifth of the slots stays free. */
    size_t slots = 5 * ((size_t)roster->people.users + directory->users) + 1;
    *index = (struct sightings){roster->people.seed, calloc(slots, sizeof *index->slot), slots};
    if (!index->slot)
        return false;
    struct bytes unread = writer_bytes(&roster->unread);
    add_rows(index, roster);
    add_users(index, directory, unread.len > 0);
    add_unread(index, unread);
    return true;
}

void sightings_done(struct sightings *index)
{
    free(index->slot);
    *index = (struct sightings){0};
}

unsigned sightings_of_email(const struct sightings *index, const struct record_item *person)
{
    return find(index, TEXT_LOGIN, field_of(person, RECORD_EMAIL));
}

unsigned sightings_of_logins(const struct sightings *index, const struct record_item *person)
{
    unsigned seen = sightings_of_email(index, person);
    return is_named_by_email(person)
               ? seen
               : seen | find(index, TEXT_LOGIN, field_of(person, RECORD_NAME));
}

unsigned sightings_of_user(const struct sightings *index, const struct record_item *user)
{
    return user->field[RECORD_EMAIL][0]
               ? sightings_of_email(index, user)
               : find(index, TEXT_NAME, field_of(user, RECORD_DISPLAY_NAME));
}

bool sightings_has_unread_id(const struct sightings *index, const struct record_item *user)
{
    return (find(index, TEXT_ID, id_of(user)) & SEEN_IN_ROW) != 0;
}
