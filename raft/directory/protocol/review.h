/*
 * A page of an access list or of an attribute's values, as a node sends it to a worker.
 *
 * A chunk begins with an enum review_state, and its `total` is the last id that was examined.
 * An item of an access list is a part of one user's answer (login.h): a byte of review_part flags,
 * and then the part as put_bytes writes it. An item of values is a u64 of users and such a text.
 */
#ifndef ROLLCALL_DIRECTORY_LANGUAGE_REVIEW_H
#define ROLLCALL_DIRECTORY_LANGUAGE_REVIEW_H

enum review_state {
    REVIEW_RUNS, /* Another chunk of this page follows. */
    REVIEW_MORE, /* The page has ended, and users remain to be examined. */
    REVIEW_DONE,
    REVIEW_UNKNOWN_ROLE,
};

enum review_part { REVIEW_FIRST_PART = 1, REVIEW_LAST_PART = 2 };

/* A page examines no further user once it has reached one of these limits. */
#define REVIEW_ITEMS_MAX  1000u
#define REVIEW_BYTES_MAX  (256u << 10) /* of packed answers */
#define REVIEW_CHUNKS_MAX 64u

#endif
