/* The reason why a file or one of its rows is refused, as a text for people. */
#ifndef ROLLCALL_SHARED_READER_WHY_H
#define ROLLCALL_SHARED_READER_WHY_H

#include "raft/base/bytes.h"

#include <stdio.h>

#define WHY_BYTES 512u

/* Formats a reason into `why`, and evaluates to false. */
#define WHY(why, ...) why_written(snprintf(why, WHY_BYTES, __VA_ARGS__))

static inline bool why_written(int len)
{
    (void)len;
    return false;
}

#endif
