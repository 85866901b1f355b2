/*
 * JSON text (RFC 8259), validated and written; no tree is built here.
 *
 * json_check is the strict reader that stands in front of any parser: one value, nothing after it
 * but white space, UTF-8 by RFC 3629, no raw control characters, surrogates in pairs, the number
 * grammar of RFC 8259 §6, bounded nesting.
 */
#ifndef ROLLCALL_BASE_JSON_H
#define ROLLCALL_BASE_JSON_H

#include "raft/base/bytes.h"

/* Deepest nesting of arrays and objects that is accepted. */
#define JSON_DEPTH_MAX 64

struct json_error {
    const char *what; /* static text: "expected a value", "trailing text follows the value" … */
    uint32_t line, column; /* counted from 1; columns are bytes */
};

/* 0 when `text` is exactly one JSON value; else -EBADMSG, and *ret_error says what and where. */
[[nodiscard]] int json_check(struct bytes text, struct json_error *ret_error);

/* True when `text` is valid UTF-8 (RFC 3629: no surrogates, no overlong forms, ≤ U+10FFFF). */
[[nodiscard]] bool json_utf8_valid(struct bytes text);
/* The same, and it has at most `max` bytes. */
[[nodiscard]] bool json_utf8_fits(struct bytes text, size_t max);
/* Returns the whole characters within the first `max` bytes of a valid text. */
struct bytes json_utf8_cut(struct bytes text, size_t max);

/*
 * The members of an object, in text that json_check has passed, one after the other: `key` with its
 * quotes and escapes.
 */
struct json_member {
    struct bytes key, value;
};
/* Into the object that the text is; false, and at its value, when it is none. */
bool json_open_object(struct reader *in);
/* False at its end. */
bool json_next_member(struct reader *in, struct json_member *ret_member);
/* The same for the elements of an array. */
bool json_open_array(struct reader *in);
bool json_next_element(struct reader *in, struct bytes *ret_element);
/* Returns "a string", "an array" and so on, by the first byte of a value. */
const char *json_kind(struct bytes value);
/* Escapes count as what they stand for: "na\u006de" is "name". Of a name of less than 64 bytes. */
bool json_key_is(struct bytes key, const char *name);

/*
 * Writes `text` as a JSON string with its quotes. Escaped are only '"', '\\' and what is below
 * 0x20 (\b \f \n \r \t, else \u00xx in lower case); everything else is written as it is.
 */
void json_put_string(struct writer *out, struct bytes text);

/* The most bytes that json_put_string writes for `len` bytes of text. */
#define JSON_STRING_BYTES_MAX(len) (6 * (size_t)(len) + 2)

/*
 * Objects and arrays, piece by piece: commas and colons come by themselves. `name` is the member's
 * in an object, and nullptr in an array. The outermost value is the first thing in its writer.
 */
void json_begin(struct writer *out, const char *name, char bracket); /* '{' or '[' */
void json_end(struct writer *out, char bracket);                     /* '}' or ']' */
void json_add_string(struct writer *out, const char *name, struct bytes text);
void json_add_u64(struct writer *out, const char *name, uint64_t value);
void json_add_bool(struct writer *out, const char *name, bool value);
void json_add_raw(struct writer *out, const char *name, struct bytes json);
void json_add_null(struct writer *out, const char *name);
void json_add_string_or_null(struct writer *out, const char *name,
                             struct bytes text); /* if empty */

/*
 * Reads one JSON string, quotes included, from the cursor, and writes its text in UTF-8 to `out`;
 * a string that is not strict JSON or does not fit makes the reader bad.
 */
void json_get_string(struct reader *in, struct writer *out);

/* Reads white space and one value of any type, and returns the text of the value. */
struct bytes json_get_value(struct reader *in);

/* Reads an unsigned integer in decimal without sign, point, exponent or leading zero. */
uint64_t json_get_u64(struct reader *in);

/* Reads exactly `text`. */
void json_get_literal(struct reader *in, const char *text);

#endif
