/*
 * Writes FILE.refused, which holds the refused rows with the fields `line` and `reason` in front.
 * It is CSV for a CSV input, and NDJSON otherwise. The operator can correct it and import it.
 */
#ifndef ROLLCALL_CTL_IMPORT_REFUSED_H
#define ROLLCALL_CTL_IMPORT_REFUSED_H

#include "app/shared/reader/lines.h"

/* Writes the header, if the format has one. `marked` adds a byte order mark. */
void refused_put_head(FILE *out, const struct lines *lines, bool marked);
/* Returns the number of rows written. A malformed CSV record gives one row for each line. */
uint64_t refused_put(FILE *out, const struct lines *lines, const struct line *line);

#endif
