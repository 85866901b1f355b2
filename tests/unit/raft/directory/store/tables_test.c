/* Rows as bytes and as text. The literal bytes here are stored on disks, so they never change. */
#include "raft/directory/store/tables.h"

#include <errno.h>
#include <string.h>

#include "raft/directory/protocol/key.h"
#include "tests/unit/raft/core/support.h"

#define RAW(text) bytes_of(text, sizeof(text) - 1)

static uint8_t key_buffer[MAP_KEY_MAX], value_buffer[4096], text_buffer[4096];

static struct map_row stored_of(const struct row *row)
{
    struct writer key = writer_of(key_buffer, sizeof(key_buffer));
    struct writer value = writer_of(value_buffer, sizeof(value_buffer));
    row_key_put(&key, row, ROW_WHOLE_KEY);
    row_value_put(&value, row);
    return (struct map_row){writer_bytes(&key), writer_bytes(&value)};
}

static struct bytes text_of(void (*put)(struct writer *, const struct row *), const struct row *row)
{
    struct writer out = writer_of(text_buffer, sizeof(text_buffer));
    put(&out, row);
    return writer_bytes(&out);
}

static struct row ann(uint64_t directory)
{
    return (struct row){
        .table = TABLE_USERS,
        .user = {.directory = directory, .id = 7, .name = RAW("Ann"), .version = 300}};
}

Test(tables, a_row_has_these_bytes_and_this_text)
{
    struct row row = ann(0);
    struct map_row stored = stored_of(&row);
    must(bytes_equal(stored.key, RAW("\6\0\1\7")));
    must(bytes_equal(stored.value, RAW("\1\3Ann\0\2\1\54")));
    must(bytes_equal(text_of(row_field_put, &row), RAW("7")));
    must(bytes_equal(text_of(row_json_put, &row),
                     RAW("{\"id\":7,\"name\":\"Ann\",\"version\":300}")));
    row = ann(12);
    must(bytes_equal(text_of(row_field_put, &row), RAW("12:7")));
}

Test(tables, every_type_of_field_comes_back_from_bytes_and_from_text)
{
    struct row rows[] = {
        {.table = TABLE_COUNTERS},
        {.table = TABLE_GARBAGE},
        {.table = TABLE_SECRETS, .secret = {RAW("\0\377\"\\"), .token = UINT64_MAX}},
        {.table = TABLE_DIRECTORIES, .directory = {.name = RAW("acme"), .keys_first = 9}},
        {.table = TABLE_USERS,
         .user = {.id = 1, .name = RAW("\0\"\n\303\266"), .document = RAW("{\"a\":[\"}\",1]}")}},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        uint8_t texts_buffer[256];
        struct writer texts = writer_of(texts_buffer, sizeof(texts_buffer));
        struct map_row stored = stored_of(&rows[i]);
        uint64_t hash = map_row_hash(stored.key, stored.value);
        struct row decoded = row_of(stored), parsed;
        must(row_is_well_formed(&decoded));
        must(row_json_read(decoded.table, text_of(row_json_put, &decoded), &texts, &parsed) == 0);
        stored = stored_of(&parsed);
        must(map_row_hash(stored.key, stored.value) == hash);
    }
}

Test(tables, what_a_later_version_wrote_is_told_from_damage)
{
    struct row row;
    struct writer texts = writer_of(text_buffer, sizeof(text_buffer));
    must(row_decode((struct map_row){RAW("\76\0"), RAW("")}, &row) == -EPROTONOSUPPORT);
    must(row_decode((struct map_row){RAW("\4h"), RAW("\1\1\1\1\1\1")}, &row) == -EPROTONOSUPPORT);
    must(row_json_read(TABLE_USERS, RAW("{\"phone\":1}"), &texts, &row) == -EPROTONOSUPPORT);

    must(row_decode((struct map_row){RAW(""), RAW("")}, &row) == -EBADMSG);
    must(row_decode((struct map_row){RAW("\6\0"), RAW("")}, &row) == -EBADMSG);
    must(row_decode((struct map_row){RAW("\6\0\1\7"), RAW("\1\4Ann")}, &row) == -EBADMSG);
    must(row_json_read(TABLE_USERS, RAW("{\"id\":\"7\"}"), &texts, &row) == -EBADMSG);
    must(row_json_read(TABLE_SECRETS, RAW("{\"hash\":\"abc\"}"), &texts, &row) == -EBADMSG);
}

Test(tables, a_row_has_only_one_encoding)
{
    struct row row;
    must(row_decode((struct map_row){RAW("\6\0\2\0\7"), RAW("")}, &row) == -EBADMSG);
    must(row_decode((struct map_row){RAW("\6\0\1\7"), RAW("\1\1A\0")}, &row) == -EBADMSG);
}

Test(tables, keys_are_ordered_as_their_numbers)
{
    uint8_t before[9] = {0}, now[9];
    for (unsigned bit = 0; bit < 64; bit++) {
        struct writer out = writer_of(now, sizeof(now));
        key_put_number(&out, UINT64_C(1) << bit);
        struct reader in = reader_of(writer_bytes(&out));
        must(key_get_number(&in) == UINT64_C(1) << bit && reader_done(&in));
        must(memcmp(before, now, writer_len(&out)) < 0);
        memcpy(before, now, writer_len(&out));
    }
}

Test(tables, a_row_as_text_is_strict_json_with_members_in_any_order)
{
    static const char *const malformed[] = {"",
                                            "[]",
                                            "{",
                                            "{,}",
                                            "{}x",
                                            "{\"id\":1",
                                            "{\"id\":1,}",
                                            "{,\"id\":1}",
                                            "{\"id\"1}",
                                            "{\"id\":01}",
                                            "{\"id\":1.0}",
                                            "{\"id\":1\"flags\":1}",
                                            "{\"phone\":}",
                                            "{\"document\":{]}",
                                            "{\f}",
                                            "{\"name\":\"\xff\"}"};
    struct row row;
    struct writer texts = writer_of(text_buffer, sizeof(text_buffer));
    for (size_t i = 0; i < ARRAY_LEN(malformed); i++)
        must(row_json_read(TABLE_USERS, bytes_of_text(malformed[i]), &texts, &row) == -EBADMSG);
    must(row_json_read(TABLE_SECRETS, RAW("{\"hash\":\"ab"), &texts, &row) == -EBADMSG);
    must(row_json_read(TABLE_USERS, RAW(" { \"excess\" : 2 ,\r\n\t\"id\":7 } "), &texts, &row) ==
         0);
    must(row.user.id == 7 && row.user.excess == 2);
}

Test(tables, a_row_needs_room_for_the_fields_that_are_left_out)
{
    struct row row = {.table = TABLE_SECRETS, .secret = {.token = 7}};
    struct writer tight = writer_of(value_buffer, 2), wide = writer_of(value_buffer, 64);
    row_value_put(&tight, &row);
    row_value_put(&wide, &row);
    must(tight.bad && !wide.bad && writer_len(&wide) == 2);
}

Test(tables, a_number_is_read_alike_whatever_follows_it)
{
    for (uint64_t number = UINT64_C(0xf123456789abcdef); number > 0; number >>= 4) {
        uint8_t buffer[18];
        memset(buffer, 0xff, sizeof(buffer));
        struct writer out = writer_of(buffer, sizeof(buffer));
        key_put_number(&out, number);
        for (size_t more = 0; more < 9; more++) {
            struct reader in = reader_of(bytes_of(buffer, writer_len(&out) + more));
            cr_assert(key_get_number(&in) == number && reader_left(&in) == more);
        }
        buffer[1] = 0; /* No number has a leading zero. */
        struct reader in = reader_of(bytes_of(buffer, sizeof(buffer)));
        cr_assert(key_get_number(&in) == 0 && in.bad);
    }
}
