/*
 * Handles marks, such as a leading apostrophe, that make a spreadsheet treat a cell as text.
 *
 * A formula can hide inside a cell. A spreadsheet that splits a comma-separated file at semicolons
 * cuts `a;=1` in two, despite any quotes, and runs `=1`. So a formula can begin after any separator
 * or line end, even with blanks or quotes in between. Import guards each such formula in its file
 * of refused rows (FILE.refused): `a;=1` becomes `a;'=1`.
 */
#ifndef ROLLCALL_SHARED_READER_MARKS_H
#define ROLLCALL_SHARED_READER_MARKS_H

#include "app/shared/reader/columns.h"

/*
 * Returns the offset of the sign (such as `=`) that begins the next formula, or the text's length.
 * `from` is 0, or the offset after the previous sign. A formula behind an apostrophe counts too.
 */
size_t marks_find_formula(struct bytes text, size_t from, char separator);
/* Returns true if an apostrophe stands directly before this offset. */
bool marks_is_guarded(struct bytes text, size_t sign);
/* Appends the text to `store` with one apostrophe less before each formula. Returns the copy. */
struct bytes marks_unguard(struct bytes text, char separator, struct writer *store);

/* Returns `00417` for `="00417"`, and any other text as it is. */
struct bytes marks_unwrap(struct bytes text);
/* Removes a spreadsheet's text mark: `'007` and `="007"` become `007`, and `'=1` becomes `=1`. */
struct bytes marks_remove(struct bytes text, const struct column *column);

#endif
