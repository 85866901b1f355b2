/* CSV: what is written comes back, what spreadsheets write is taken, and what is neither costs a
 * record. */
#include "raft/base/csv.h"

#include <criterion/criterion.h>
#include <criterion/new/assert.h>
#include <string.h>

static uint8_t store[CSV_RECORD_BYTES_MAX];

static uint64_t lines_of(const char *text, const struct csv_record *record)
{
    return csv_count_line_ends(bytes_of(text, record->len)) +
           (strchr("\r\n", text[record->len - 1]) == nullptr);
}

/* Fields with | between them; or what is wrong. */
static const char *read_all(struct bytes text, char separator, struct csv_record *ret_record)
{
    static char joined[512];
    struct writer out = writer_of(joined, sizeof(joined) - 1);
    csv_read(text, separator, store, ret_record);
    if (ret_record->wrong != nullptr)
        return ret_record->wrong;
    for (uint32_t i = 0; i < ret_record->fields; i++) {
        put_text(&out, i > 0 ? "|" : "");
        put_raw(&out, ret_record->field[i]);
    }
    joined[writer_len(&out)] = '\0';
    return joined;
}

Test(csv, reads_what_spreadsheets_write)
{
    static const struct {
        const char *text;
        char separator;
        const char *fields;
        size_t len;
        uint32_t lines;
    } rows[] = {
        {"a,b\r\nc", ',', "a|b", 5, 1},
        {"a,b\nc", ',', "a|b", 4, 1},
        {"a,b", ',', "a|b", 3, 1},
        {"a;b,c;\n", ';', "a|b,c|", 7, 1},
        {"a\t\tb\n", '\t', "a||b", 5, 1},
        {"\n", ',', "", 1, 1},
        {",\n", ',', "|", 2, 1},
        {"\"a,b\",\"c\r\nd\n\"\r\ne", ',', "a,b|c\r\nd\n", 15, 3},
        {"\"say \"\"hi\"\"\",\"\"\"\"\n", ',', "say \"hi\"|\"", 18, 1},
        {"\"\",\"\"\n", ',', "|", 6, 1},
        {" a , b \n", ',', " a | b ", 8, 1},
        {"\"last\"", ',', "last", 6, 1},
        {"a,b\rc", ',', "a|b", 4, 1},
        {"a,b\r\r\nc", ',', "a|b", 6, 1},
        {"a \"b\" c,\"d\" e\n", ',', "a \"b\" c|\"d\" e", 14, 1},
        {"a, \"b,c\" ,d\n", ',', "a|b,c|d", 12, 1},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct csv_record record;
        const char *fields = read_all(bytes_of_text(rows[i].text), rows[i].separator, &record);
        cr_expect(eq(str, (char *)fields, (char *)rows[i].fields), "%s", rows[i].text);
        cr_expect(record.len == rows[i].len && lines_of(rows[i].text, &record) == rows[i].lines,
                  "%s: %zu", rows[i].text, record.len);
    }
}

/* What is lost ends where the record does; lines in a field in quotes are none. */
Test(csv, refuses_a_record_and_not_what_follows)
{
    static const struct {
        const char *text;
        size_t len;
        uint32_t lines;
    } rows[] = {
        {"\"a\"b\",c\n\"next\"\n", 8, 1},    {"\"a,b\"c\nnext\n", 7, 1},
        {"\"a\nx,y\nb\"z,c\nnext\n", 13, 3}, {"\"a\"b\",\"c\nx,y\n\"\"\n\"\nnext\n", 18, 4},
        {"\"open,b\nnext,line\n", 18, 2}, /* whether these are records nobody knows */
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct csv_record record;
        csv_read(bytes_of_text(rows[i].text), ',', store, &record);
        cr_expect(record.wrong != nullptr, "%s", rows[i].text);
        cr_expect(record.len == rows[i].len && lines_of(rows[i].text, &record) == rows[i].lines,
                  "%s: %zu", rows[i].text, record.len);
    }
}

Test(csv, takes_no_more_than_a_record_may_have)
{
    static char text[2 * CSV_RECORD_BYTES_MAX];
    struct csv_record record;
    memset(text, 'a', sizeof(text));
    text[CSV_RECORD_BYTES_MAX - 1] = '\n';
    csv_read(bytes_of(text, sizeof(text)), ',', store, &record);
    cr_expect(record.wrong == nullptr && record.len == CSV_RECORD_BYTES_MAX);
    text[CSV_RECORD_BYTES_MAX - 1] = 'a';
    csv_read(bytes_of(text, sizeof(text)), ',', store, &record);
    cr_expect(record.wrong != nullptr && record.len == sizeof(text));
    text[0] = '"';
    text[100] = '\n';
    text[sizeof(text) - 11] = '"';
    text[sizeof(text) - 10] = '\n';
    csv_read(bytes_of(text, sizeof(text)), ',', store, &record);
    cr_expect(record.wrong != nullptr && record.len == sizeof(text) - 9 &&
              lines_of(text, &record) == 2);
}

Test(csv, comes_back_as_it_was_written)
{
    static const char *const fields[] = {"",     "a",  "a,b",     "\"",       "a\"\"b", "\r",
                                         "\r\n", "\n", "a b ; c", "\xc3\xa9", "=1+1"};
    char text[256];
    struct writer out = writer_of(text, sizeof(text));
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        put_text(&out, i > 0 ? "," : "");
        csv_put_field(&out, bytes_of_text(fields[i]), CSV_EXACT);
    }
    put_text(&out, "\r\n");
    struct csv_record record;
    csv_read(writer_bytes(&out), ',', store, &record);
    cr_assert(record.wrong == nullptr && record.fields == ARRAY_LEN(fields));
    cr_assert(eq(sz, record.len, writer_len(&out)));
    for (size_t i = 0; i < ARRAY_LEN(fields); i++)
        cr_expect(bytes_equal(record.field[i], bytes_of_text(fields[i])), "%s", fields[i]);
}

Test(csv, guards_formulas_so_that_the_guard_can_be_removed)
{
    static const struct {
        const char *text, *written;
    } rows[] = {
        {"=1+1", "'=1+1"},
        {"+49 30", "'+49 30"},
        {"-", "'-"},
        {"@ann", "'@ann"},
        {"\tx", "\"'\tx\""},
        {"\rx", "\"'\rx\""},
        {"=\"a\"", "\"'=\"\"a\"\"\""},
        {"\xef\xbc\x9dx", "'\xef\xbc\x9dx"},
        {" =1", "\"' =1\""},
        {"'=1", "''=1"},
        {"'' -", "''' -"},
        {"'t Hart", "'t Hart"},
        {"'", "'"},
        {"", ""},
        {"Ann-Marie", "Ann-Marie"},
        {"a;b", "\"a;b\""},
        {" Ann", "\" Ann\""},
        {"Ann\xc2\xa0", "\"Ann\xc2\xa0\""},
        {"Ann\xe3\x80\x80", "\"Ann\xe3\x80\x80\""},
        {"Zo\xc3\xa0", "Zo\xc3\xa0"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        char text[32];
        struct csv_record record;
        struct writer out = writer_of(text, sizeof(text));
        csv_put_field(&out, bytes_of_text(rows[i].text), CSV_GUARDED);
        cr_expect(bytes_equal(writer_bytes(&out), bytes_of_text(rows[i].written)), "row %zu", i);
        put_text(&out, "\r\n");
        csv_read(writer_bytes(&out), ',', store, &record);
        cr_expect(bytes_equal(csv_unguard(record.field[0]), bytes_of_text(rows[i].text)), "row %zu",
                  i);
    }
}
