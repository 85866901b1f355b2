/* The file to import: its bytes, and their conversion to UTF-8 text. */
#ifndef ROLLCALL_SHARED_READER_SOURCE_H
#define ROLLCALL_SHARED_READER_SOURCE_H

#include "app/shared/reader/why.h"

#define SOURCE_MARK "\xef\xbb\xbf"
/* U+FFFD stands for each byte whose letter is unknown. */
#define SOURCE_LOST_LETTER "\xef\xbf\xbd"
/* Reading stops at a line of this length, so that a wrong file cannot fill the memory. */
#define SOURCE_LINE_BYTES_MAX (16u << 20)

struct source {
    uint8_t *memory;      /* owned; nullptr if the text is borrowed */
    struct bytes text;    /* after source_decode: valid UTF-8, without a byte order mark */
    const char *encoding; /* the name of the file's original encoding */
    bool marked;          /* the file had a byte order mark, or another encoding than UTF-8 */
    bool is_roster;       /* The caller sets it, so that messages name no option (columns.h). */
    /*
     * If the caller sets `may_lose_letters`, an unknown encoding does not fail. From the first line
     * that is not UTF-8, all bytes beyond ASCII become SOURCE_LOST_LETTER.
     */
    bool may_lose_letters, has_lost_letters;
};

/* Reads to the end of `fd`, into a zeroed source. Call source_done() after a failure, too. */
[[nodiscard]] bool source_read(struct source *source, int fd, char why[static WHY_BYTES]);
/*
 * Converts the text to UTF-8. `encoding` is a name for iconv, or nullptr. It is ignored if the file
 * is recognizably UTF-8, UTF-16 or UTF-32.
 */
[[nodiscard]] bool source_decode(struct source *source, const char *encoding,
                                 char why[static WHY_BYTES]);
void source_done(struct source *source);

/* Returns the number of the line, from 1, that holds the byte at `offset`. */
uint64_t source_line_at(struct bytes text, size_t offset);
bool source_is_ascii(struct bytes text);
/* Returns true if the text has SOURCE_LOST_LETTER. */
bool source_lacks_letters(struct bytes text);
/* Returns the first line of a text, without its end. */
struct bytes source_first_line(struct bytes text);

#endif
