#include "app/connector/file/identity.h"

#include "app/shared/reader/columns.h"
#include "app/shared/reader/damage.h"
#include "raft/directory/protocol/fold.h"

#include <string.h>
#include <utf8proc.h>

#define GENERATION_DIGITS_MAX 6u
/* Unicode decomposes no character into more than 18. */
#define POINTS_MAX 32

static bool is_digit(uint8_t byte)
{
    return byte >= '0' && byte <= '9';
}

uint32_t identity_split_key(struct bytes key, struct bytes *ret_id)
{
    uint32_t generation = 0;
    size_t len = key.len;
    for (uint32_t scale = 1;
         len > 0 && key.len - len < GENERATION_DIGITS_MAX && is_digit(key.at[len - 1]); scale *= 10)
        generation += scale * (uint32_t)(key.at[--len] - '0');
    bool has_generation = len > 1 && key.at[len - 1] == '~' && generation > 1;
    *ret_id = has_generation ? bytes_of(key.at, len - 1) : key;
    return has_generation ? generation : 1;
}

static struct bytes without_zeros(struct bytes id)
{
    for (size_t i = 0; i < id.len; i++) {
        if (!is_digit(id.at[i]))
            return id;
    }
    while (id.len > 1 && id.at[0] == '0')
        id = bytes_from(id, 1);
    return id;
}

static bool is_usable(struct bytes id)
{
    struct bytes plain;
    for (size_t i = 0; i < id.len; i++) {
        if (id.at[i] < ' ')
            return false;
    }
    return id.len <= IDENTITY_ID_BYTES_MAX && !damage_of_key(id) &&
           identity_split_key(id, &plain) == 1 && !bytes_equal(id, bytes_of_text("-")) &&
           !columns_is_among(id, " null \\n n/a nan none tbd ");
}

struct bytes identity_read_id(struct bytes cell, uint8_t store[static RECORD_KEY_BYTES_MAX])
{
    struct bytes id = csv_trim(cell);
    if (id.len == 0)
        return id;
    if (id.at[0] >= 0x80 || memchr(id.at, '@', id.len)) {
        struct writer out = writer_of(store, RECORD_KEY_BYTES_MAX);
        fold_put(&out, id);
        id = writer_bytes(&out);
    }
    id = without_zeros(id);
    return is_usable(id) ? id : bytes_of_text("");
}

/* Only Latin, Greek and Cyrillic accents are dropped. In other scripts, marks are vowels. */
static bool is_accent(int32_t point)
{
    return point >= 0x300 && point <= 0x36f;
}

/* Takes the first character from `*text`, and returns the number of its decomposed code points. */
static size_t take_character(struct bytes *text, int32_t ret_points[static POINTS_MAX])
{
    int32_t point = user_text_lower(text->at[0]);
    utf8proc_ssize_t len =
        point < 0x80 ? 1 : utf8proc_iterate(text->at, (utf8proc_ssize_t)text->len, &point);
    *text = bytes_from(*text, len > 0 ? (size_t)len : 1);
    ret_points[0] = point;
    if (len <= 1)
        return len == 1;
    utf8proc_ssize_t count = utf8proc_decompose_char(
        point, ret_points, POINTS_MAX,
        UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_IGNORE, nullptr);
    return count > 0 && count <= POINTS_MAX ? (size_t)count : 0;
}

void identity_put_name(struct writer *out, struct bytes name)
{
    bool has_word = false, needs_blank = false;
    while (name.len > 0) {
        int32_t points[POINTS_MAX];
        size_t count = take_character(&name, points);
        for (size_t i = 0; i < count; i++) {
            uint8_t encoded[4];
            if (points[i] <= ' ') {
                needs_blank = has_word;
            } else if (!is_accent(points[i])) {
                put_text(out, needs_blank ? " " : "");
                put_raw(out, bytes_of(encoded, (size_t)utf8proc_encode_char(points[i], encoded)));
                has_word = true;
                needs_blank = false;
            }
        }
    }
}

bool identity_same_email(const struct record_item *a, const struct record_item *b)
{
    return strcasecmp(a->field[RECORD_EMAIL], b->field[RECORD_EMAIL]) == 0;
}

bool identity_same_name(const struct record_item *a, const struct record_item *b)
{
    const char *first = a->field[RECORD_DISPLAY_NAME], *second = b->field[RECORD_DISPLAY_NAME];
    if (strcmp(first, second) == 0)
        return first[0] != '\0' || identity_same_email(a, b);
    uint8_t store[2][IDENTITY_NAME_BYTES_MAX];
    struct writer one = writer_of(store[0], sizeof store[0]);
    struct writer other = writer_of(store[1], sizeof store[1]);
    identity_put_name(&one, bytes_of_text(first));
    identity_put_name(&other, bytes_of_text(second));
    return !one.bad && !other.bad && writer_len(&one) > 0 &&
           bytes_equal(writer_bytes(&one), writer_bytes(&other));
}

uint64_t identity_hash(uint64_t seed, const struct record_item *person)
{
    uint8_t store[2 * IDENTITY_NAME_BYTES_MAX];
    struct writer out = writer_of(store, sizeof store);
    fold_put(&out, bytes_of_text(person->field[RECORD_EMAIL]));
    put_text(&out, " ");
    identity_put_name(&out, bytes_of_text(person->field[RECORD_DISPLAY_NAME]));
    return siphash((struct siphash_key){seed, 0}, writer_bytes(&out));
}
