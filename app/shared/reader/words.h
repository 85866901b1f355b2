/* The words that HR systems use for statuses, and the names of their columns. */
#ifndef ROLLCALL_SHARED_READER_WORDS_H
#define ROLLCALL_SHARED_READER_WORDS_H

#include "raft/base/bytes.h"

/* Names of columns, in the form for columns_is_among(). */
#define WORDS_STATUS_COLUMNS \
    " positionstatus employmentstatus employeestatus workerstatus lifecyclestatus activestatus "
#define WORDS_END_COLUMNS                                                                         \
    " terminationdate termdate enddate lastday lastworkingday lastdayofwork leavingdate exitdate" \
    " employmentenddate separationdate contractenddate contractends dateofleaving"                \
    " austrittsdatum vertragsende letzterarbeitstag "

enum words_status {
    WORDS_UNKNOWN,
    WORDS_ACTIVE,   /* such as `Hired` */
    WORDS_ON_LEAVE, /* such as `Parental leave` */
    /* It begins with a word such as `Resigned`, which is also said of people who still work. */
    WORDS_LEAVING,
    /* It begins with such a word and also has the word `leave`, as `Left on garden leave` does. */
    WORDS_LEAVING_OR_ON_LEAVE,
    WORDS_INACTIVE, /* It begins with an inactive word, as `Terminated - Voluntary` does. */
};

/* Reads a value of an `active` column that is neither yes or no, nor a word such as `Enabled`. */
enum words_status words_read_status(struct bytes text);
/* Returns true if `leave` is one of the words of a status. */
bool words_has_leave(struct bytes text);

#endif
