/* SHA-256, its HMAC, base64, and a comparison whose time says nothing. The only file of the workers
 * and the sender that knows OpenSSL. */
#ifndef ROLLCALL_APP_DIGEST_H
#define ROLLCALL_APP_DIGEST_H

#include "raft/base/bytes.h"

#define DIGEST_BYTES 32u

void digest_sha256(struct bytes bytes, uint8_t ret_digest[static DIGEST_BYTES]);
/* The message is the two parts, one after the other. */
void digest_hmac(struct bytes key, struct bytes head, struct bytes body,
                 uint8_t ret_digest[static DIGEST_BYTES]);
void digest_put_base64(struct writer *out, const uint8_t digest[static DIGEST_BYTES]);
bool digest_equal(const uint8_t a[static DIGEST_BYTES], const uint8_t b[static DIGEST_BYTES]);

#endif
