#include "app/shared/reader/source.h"

#include "raft/base/csv.h"
#include "raft/base/json.h"
#include "raft/directory/protocol/user.h"

#include <errno.h>
#include <iconv.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CHUNK_BYTES (1u << 20)
#define SAVE_AS     "save it as CSV UTF-8"
#define UNPACK      "it is compressed: unpack it first"

struct bytes source_first_line(struct bytes text)
{
    size_t len = 0;
    while (len < text.len && text.at[len] != '\n' && text.at[len] != '\r')
        len++;
    return bytes_of(text.at, len);
}

uint64_t source_line_at(struct bytes text, size_t offset)
{
    return 1 + csv_count_line_ends(bytes_of(text.at, offset));
}

bool source_is_ascii(struct bytes text)
{
    size_t len = 0;
    while (len < text.len && text.at[len] < 0x80)
        len++;
    return len == text.len;
}

bool source_lacks_letters(struct bytes text)
{
    return text.len > 0 &&
           memmem(text.at, text.len, SOURCE_LOST_LETTER, strlen(SOURCE_LOST_LETTER)) != nullptr;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Returns true for LDIF, whose first line after the version and comments begins with `dn:`. */
static bool is_ldif(struct bytes text)
{
    struct bytes line = source_first_line(text);
    while (bytes_begin(line, "#") || bytes_begin(line, "version:"))
        line = source_first_line(text = csv_trim(bytes_from(text, line.len)));
    return line.len > 3 && user_text_compare(bytes_of(line.at, 3), bytes_of_text("dn:")) == 0;
}

/* Report tools save a table in HTML under a name that ends with .xls. */
static bool is_web_page(struct bytes text)
{
    static const char *const starts[] = {"<html",  "<!doctype", "<!--", "<head",  "<meta",
                                         "<style", "<body",     "<div", "<table", "mime-version:"};
    for (size_t i = 0; i < ARRAY_LEN(starts); i++) {
        size_t len = strlen(starts[i]);
        if (text.len >= len && strncasecmp((const char *)text.at, starts[i], len) == 0)
            return true;
    }
    return false;
}

static bool is_text(struct bytes bytes, char why[static WHY_BYTES])
{
    static const struct {
        const char *magic, *why;
    } kinds[] = {
        {"PK\3\4", "it is a workbook (.xlsx, .ods) or a zip archive: unpack it, or " SAVE_AS},
        {"\xd0\xcf\x11\xe0", "it is an Excel workbook (.xls): " SAVE_AS},
        {"\x1f\x8b", "it is compressed with gzip: unpack it first"},
        {"\x28\xb5\x2f\xfd", UNPACK},
        {"\3757zXZ", UNPACK},
        {"BZh9", UNPACK},
        {"7z\xbc\xaf", UNPACK},
        {"%PDF-", "it is a PDF document: export the users as CSV"},
        {"<?xml", "it is XML: " SAVE_AS},
        {"BEGIN:VCARD", "it is a vCard file: export the contacts as CSV"},
    };
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (bytes_begin(bytes, kinds[i].magic))
            return WHY(why, "%s", kinds[i].why);
    }
    if (bytes.len > 4 && bytes_begin(bytes_from(bytes, 4), "RBAK\1"))
        return WHY(why, "it is a backup of Rollcall: use rollcallctl restore");
    return true;
}

bool source_read(struct source *source, int fd, char why[static WHY_BYTES])
{
    size_t capacity = 0, len = 0, line = 0;
    for (ssize_t got = 1; got > 0;) {
        if (capacity - len < CHUNK_BYTES) {
            capacity += capacity / 2 + CHUNK_BYTES;
            uint8_t *more = realloc(source->memory, capacity);
            if (more == nullptr)
                return WHY(why, "%s: split the file", strerror(ENOMEM));
            source->memory = more;
        }
        got = read(fd, source->memory + len, CHUNK_BYTES);
        if (got < 0)
            return WHY(why, "%s", strerror(errno));
        /* For the line length limit, `}` ends a line too, because JSON may be one long line. */
        for (size_t end = len + (size_t)got; len < end; len++) {
            uint8_t byte = source->memory[len];
            line = byte == '\n' || byte == '\r' || byte == '}' ? len : line;
        }
        source->text = bytes_of(source->memory, len);
        if (!is_text(source->text, why))
            return false;
        if (len - line > SOURCE_LINE_BYTES_MAX)
            return WHY(why, "line %" PRIu64 " is far longer than %u bytes, the limit for a record",
                       source_line_at(source->text, len), CSV_RECORD_BYTES_MAX);
    }
    return true;
}

void source_done(struct source *source)
{
    free(source->memory);
    source->memory = nullptr;
}

/* --- encodings -------------------------------------------------------------------------------- */

/* Recognizes UTF-16 and UTF-32 by a byte order mark, or by the zero bytes of ASCII letters. */
static const char *wide_encoding(struct bytes text)
{
    const uint8_t *at = text.at;
    if (text.len >= 4 && at[2] == 0 && at[3] == 0 && (at[1] == 0 || at[1] == 0xfe) && at[0] != 0)
        return "UTF-32LE";
    if (text.len >= 4 && at[0] == 0 && at[1] == 0 && at[3] != 0)
        return "UTF-32BE";
    if (text.len >= 2 && (bytes_begin(text, "\xff\xfe") || (at[0] != 0 && at[1] == 0)))
        return "UTF-16LE";
    if (text.len >= 2 && (bytes_begin(text, "\xfe\xff") || (at[0] == 0 && at[1] != 0)))
        return "UTF-16BE";
    return nullptr;
}

static void replace_text(struct source *source, uint8_t *memory, size_t len)
{
    free(source->memory);
    source->memory = memory;
    source->text = bytes_of(memory, len);
}

static bool convert(struct source *source, const char *encoding, char why[static WHY_BYTES])
{
    /* Refuse iconv's suffixes //IGNORE and //TRANSLIT, which would lose characters silently. */
    const char *setting = source->is_roster ? "encoding" : "--encoding";
    if (strchr(encoding, '/') != nullptr)
        return WHY(why, "%s takes a name without `/`", setting);
    iconv_t converter = iconv_open("UTF-8", encoding);
    if ((intptr_t)converter == -1)
        return WHY(why, "the encoding %s is unknown: %s", encoding,
                   source->is_roster ? "choose another one" : "`iconv -l` lists the names");
    /* Allocate for the worst case, four UTF-8 bytes per input byte. Unused pages cost nothing. */
    size_t left = source->text.len, capacity = 4 * left + 1, room = capacity;
    uint8_t *memory = malloc(capacity);
    char *in = (char *)source->text.at, *out = (char *)memory;
    bool good = memory != nullptr && iconv(converter, &in, &left, &out, &room) != (size_t)-1 &&
                iconv(converter, nullptr, nullptr, &out, &room) != (size_t)-1;
    iconv_close(converter);
    if (memory == nullptr)
        return WHY(why, "%s: split the file", strerror(ENOMEM));
    if (!good) {
        uint64_t line = source_line_at(bytes_of(memory, capacity - room), capacity - room);
        free(memory);
        return WHY(why, "line %" PRIu64 " is not %s: name another %s, or " SAVE_AS, line, encoding,
                   setting);
    }
    replace_text(source, memory, capacity - room);
    source->encoding = encoding;
    source->marked = true;
    return true;
}

/* Returns the offset of the first line that is not UTF-8. There must be one. */
static size_t find_other_line(struct bytes text)
{
    size_t at = 0;
    for (struct bytes line; json_utf8_valid(line = source_first_line(bytes_from(text, at)));)
        at += line.len + 1;
    return at;
}

static bool lose_letters(struct source *source, size_t from, char why[static WHY_BYTES])
{
    struct bytes text = source->text;
    size_t capacity = strlen(SOURCE_LOST_LETTER) * text.len;
    uint8_t *memory = malloc(capacity);
    if (memory == nullptr)
        return WHY(why, "%s: split the file", strerror(ENOMEM));
    struct writer out = writer_of(memory, capacity);
    put_raw(&out, bytes_of(text.at, from));
    for (size_t i = from; i < text.len; i++) {
        if (text.at[i] < 0x80)
            put_u8(&out, text.at[i]);
        else
            put_text(&out, SOURCE_LOST_LETTER);
    }
    replace_text(source, memory, writer_len(&out));
    source->has_lost_letters = true;
    why[0] = '\0';
    return true;
}

static bool check_kind(struct bytes text, char why[static WHY_BYTES])
{
    struct bytes content = csv_trim(text);
    if (is_ldif(content))
        return WHY(why, "it is LDIF: export the users from the LDAP server as CSV");
    if (is_web_page(content))
        return WHY(why, "it is a web page, which some programs save as a workbook (.xls): open it "
                        "in a spreadsheet, and " SAVE_AS);
    return is_text(text, why);
}

bool source_decode(struct source *source, const char *encoding, char why[static WHY_BYTES])
{
    struct bytes text = source->text;
    source->encoding = "UTF-8";
    if (wide_encoding(text) != nullptr)
        encoding = wide_encoding(text);
    else if (bytes_begin(text, SOURCE_MARK) || (!source_is_ascii(text) && json_utf8_valid(text)))
        encoding = nullptr;
    bool may_lose_letters =
        source->may_lose_letters && wide_encoding(text) == nullptr && !source_is_ascii(text);
    if (encoding != nullptr && !convert(source, encoding, why) && !may_lose_letters)
        return false;
    if (bytes_begin(source->text, SOURCE_MARK)) {
        source->text = bytes_from(source->text, strlen(SOURCE_MARK));
        source->marked = true;
    }
    if (!check_kind(source->text, why))
        return false;
    if (json_utf8_valid(source->text))
        return true;
    size_t other = find_other_line(source->text);
    if (may_lose_letters)
        return lose_letters(source, other, why);
    return WHY(why,
               "line %" PRIu64 " is not UTF-8: " SAVE_AS
               ", or name the file's encoding, such as %swindows-1252",
               source_line_at(source->text, other), source->is_roster ? "" : "--encoding ");
}
