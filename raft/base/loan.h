/*
 * Poisons borrowed bytes, so that a late use is noticed. The owner of a reused buffer overwrites
 * the bytes that it lent, as soon as the borrower may no longer read them. A pointer that was kept
 * too long then reads the pattern in every run, instead of another request's bytes in a rare one.
 * All builds do this, so that the tests run what is shipped.
 */
#ifndef ROLLCALL_BASE_LOAN_H
#define ROLLCALL_BASE_LOAN_H

#include "raft/base/bytes.h"

#include <string.h>

/* This byte is invalid in UTF-8, and a length field filled with it exceeds every limit. */
#define LOAN_PATTERN 0xfd

/* Overwrites bytes that a borrower may no longer read. `at` may be nullptr if `len` is 0. */
static inline void loan_end(void *at, size_t len)
{
    if (len > 0)
        memset(at, LOAN_PATTERN, len);
}

static inline void loan_end_writer(const struct writer *out)
{
    loan_end(out->start, writer_len(out));
}

/* Marks a local writer whose bytes are overwritten with LOAN_PATTERN when it goes out of scope. */
#define LENT [[gnu::cleanup(loan_end_writer)]]

#endif
