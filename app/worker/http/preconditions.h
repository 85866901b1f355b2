/*
 * The header fields If-Match and If-None-Match → conditions (directory/protocol/condition.h). RFC
 * 9110 §13.1, §8.8.3: "*", or a list of entity tags, on one line or several, with W/ before weak
 * ones.
 *
 * Our tags are strong: the raft index of the last change, in decimal. If-Match uses the strong
 * comparison, where a weak tag never matches, and If-None-Match the weak one. A well-formed tag
 * that is not one of ours never matches. SCIM's tags are weak, and there If-Match compares weakly
 * too (RFC 7644 §3.14).
 */
#ifndef ROLLCALL_APP_PRECONDITIONS_H
#define ROLLCALL_APP_PRECONDITIONS_H

#include "app/worker/http/request.h"
#include "raft/directory/protocol/condition.h"

struct preconditions {
    struct condition if_match, if_none_match;
};

/* Room for the tags of both. */
#define PRECONDITIONS_BYTES (2 * CONDITION_BYTES_MAX)

/*
 * Reads the request's conditions. Their tags are stored in `store`, which must live as long as
 * they. Returns nullptr, or a sentence that says what is wrong.
 */
const char *preconditions_read(const struct request *request,
                               uint8_t store[static PRECONDITIONS_BYTES],
                               struct preconditions *ret_conditions);

#endif
