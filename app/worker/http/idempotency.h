/*
 * Idempotency-Key (draft-ietf-httpapi-idempotency-key-header-07): a client names a request, which
 * then happens once, however often it is sent. The key is quoted, as in the draft (a string of
 * RFC 8941 §3.3.3), or bare, as most clients send it: "8e03" and 8e03 are the same key. It has 1 to
 * 255 visible ASCII characters; in quotes also blanks.
 *
 * The log gets two digests: one of the key and its sender, so that clients do not share keys, and
 * one of the request: method, path, conditions and body.
 */
#ifndef ROLLCALL_APP_IDEMPOTENCY_H
#define ROLLCALL_APP_IDEMPOTENCY_H

#include "app/worker/http/request.h"
#include "raft/directory/protocol/command.h"

#define IDEMPOTENCY_KEY_BYTES_MAX 255u
#define IDEMPOTENCY_SCOPE_BYTES   16u

/*
 * The request id under which the node remembers the answer: the request's own id combined with its
 * sender, so that nobody gets the answer to a request with another token.
 */
struct request_id idempotency_scoped(const struct request_id *id,
                                     const uint8_t scope[static IDEMPOTENCY_SCOPE_BYTES]);

/* Turns a sender's scope into that of the sender in this directory. The empty name keeps it. */
void idempotency_narrow(uint8_t scope[static IDEMPOTENCY_SCOPE_BYTES], struct bytes directory);

/* Returns the first half of the SHA-256. */
struct request_id idempotency_digest(struct bytes bytes);

/* Reads the key of a request that has one. `scope`: its sender. nullptr, or what is wrong with it.
 */
const char *idempotency_read(const struct request *request,
                             const uint8_t scope[static IDEMPOTENCY_SCOPE_BYTES],
                             struct users_key *ret_key);

#endif
