#include "app/shared/digest.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>

void digest_sha256(struct bytes bytes, uint8_t ret_digest[static DIGEST_BYTES])
{
    static EVP_MD *sha256; /* With EVP_sha256(), OpenSSL 3 would look it up for every digest. */
    static EVP_MD_CTX *context;
    if (context == nullptr) {
        sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
        context = EVP_MD_CTX_new();
    }
    unsigned len = 0;
    bool good = context != nullptr && EVP_DigestInit_ex(context, sha256, nullptr) == 1 &&
                EVP_DigestUpdate(context, bytes.at, bytes.len) == 1 &&
                EVP_DigestFinal_ex(context, ret_digest, &len) == 1;
    assert(good && len == DIGEST_BYTES);
}

void digest_hmac(struct bytes key, struct bytes head, struct bytes body,
                 uint8_t ret_digest[static DIGEST_BYTES])
{
    static EVP_MAC_CTX *hmac;
    static char sha256[] = "SHA256";
    const OSSL_PARAM parameters[] = {OSSL_PARAM_utf8_string("digest", sha256, sizeof(sha256) - 1),
                                     OSSL_PARAM_END};
    bool is_new = hmac == nullptr;
    if (is_new)
        hmac = EVP_MAC_CTX_new(EVP_MAC_fetch(nullptr, "HMAC", nullptr));
    size_t len = 0;
    bool good = hmac != nullptr &&
                EVP_MAC_init(hmac, key.at, key.len, is_new ? parameters : nullptr) == 1 &&
                EVP_MAC_update(hmac, head.at, head.len) == 1 &&
                EVP_MAC_update(hmac, body.at, body.len) == 1 &&
                EVP_MAC_final(hmac, ret_digest, &len, DIGEST_BYTES) == 1;
    assert(good && len == DIGEST_BYTES);
}

void digest_put_base64(struct writer *out, const uint8_t digest[static DIGEST_BYTES])
{
    uint8_t text[2 * DIGEST_BYTES];
    put_raw(out, bytes_of(text, (size_t)EVP_EncodeBlock(text, digest, DIGEST_BYTES)));
}

bool digest_equal(const uint8_t a[static DIGEST_BYTES], const uint8_t b[static DIGEST_BYTES])
{
    return CRYPTO_memcmp(a, b, DIGEST_BYTES) == 0;
}
