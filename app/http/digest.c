#include "app/http/digest.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

void digest_sha256(struct bytes bytes, uint8_t ret_digest[static DIGEST_BYTES])
{
    static EVP_MD *sha256; /* With EVP_sha256(), OpenSSL 3 would look it up for every digest. */
    if (sha256 == NULL)
        sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
    unsigned len = 0;
    int good = EVP_Digest(bytes.at, bytes.len, ret_digest, &len, sha256, NULL);
    assert(good == 1 && len == DIGEST_BYTES);
}

bool digest_equal(const uint8_t a[static DIGEST_BYTES], const uint8_t b[static DIGEST_BYTES])
{
    return CRYPTO_memcmp(a, b, DIGEST_BYTES) == 0;
}
