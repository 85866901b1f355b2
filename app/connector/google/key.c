#include "app/connector/google/key.h"

#include "app/connector/http.h"
#include "app/connector/pick.h"
#include "raft/sys/file.h"

#include <errno.h>
#include <openssl/pem.h>
#include <sodium/utils.h>
#include <string.h>

#define SCOPES                                                       \
    "https://www.googleapis.com/auth/admin.directory.user.readonly " \
    "https://www.googleapis.com/auth/admin.directory.group.readonly"

enum {
    FILE_MAX_BYTES = 32 * 1024,
    SIGNATURE_MAX_BYTES = 1024,
    ASSERTION_MAX_BYTES = 8192,
    ASSERTION_LIFE_S = 3600, /* the longest lifetime that Google accepts */
};

/*
 * Converts the key file to ASCII in place. Notepad adds a byte order mark, and PowerShell writes
 * UTF-16. All fields that are used are ASCII, so other characters become spaces.
 */
static struct bytes reduce_to_ascii(uint8_t *text, size_t len)
{
    bool big = len >= 2 && text[0] == 0xfe && text[1] == 0xff;
    bool wide = big || (len >= 2 && text[0] == 0xff && text[1] == 0xfe);
    size_t count = wide ? len / 2 : len;

    for (size_t i = 0; i < count; i++) {
        int unit = wide ? text[2 * i + big] | text[2 * i + !big] << 8 : text[i];

        text[i] = unit < 0x80 ? (uint8_t)unit : ' ';
    }
    return bytes_of(text, count);
}

/* Copies a string field. Returns false if it is empty, contains whitespace or does not fit. */
static bool copy_word(struct bytes file, const char *name, char *ret_word, size_t size)
{
    struct writer out = writer_of(ret_word, size);
    size_t len = pick_text(pick_member(file, name), &out).len;

    ret_word[len] = '\0';
    return len > 0 && strcspn(ret_word, " \t\r\n") == len;
}

static EVP_PKEY *decode_secret(struct bytes value)
{
    char no_password[] = ""; /* Without a password, OpenSSL would prompt on the terminal. */
    char room[FILE_MAX_BYTES];
    struct writer out = writer_of(room, sizeof room);
    struct bytes pem = pick_text(value, &out);
    BIO *in = BIO_new_mem_buf(pem.at, (int)pem.len);
    EVP_PKEY *secret = in ? PEM_read_bio_PrivateKey(in, nullptr, nullptr, no_password) : nullptr;

    BIO_free(in);
    if (secret && EVP_PKEY_is_a(secret, "RSA") && EVP_PKEY_get_size(secret) <= SIGNATURE_MAX_BYTES)
        return secret;
    EVP_PKEY_free(secret);
    return nullptr;
}

/* Parses the JSON key file into `key`. Returns an error message, or nullptr on success. */
static const char *decode(struct bytes file, struct google_key *key)
{
    char type[32];

    if (!copy_word(file, "type", type, sizeof type) || strcmp(type, "service_account") != 0)
        return "does not have the type service_account";
    if (!copy_word(file, "client_id", key->client_id, sizeof key->client_id) ||
        key->client_id[strspn(key->client_id, "0123456789")])
        return "has no client_id that is a string of digits";
    if (!copy_word(file, "client_email", key->client_email, sizeof key->client_email))
        return "has no valid client_email";
    if (!copy_word(file, "token_uri", key->token_uri, sizeof key->token_uri) ||
        http_url_fault(key->token_uri, false))
        return "has no token_uri with https, or with http on loopback";
    copy_word(file, "private_key_id", key->id, sizeof key->id);
    key->secret = decode_secret(pick_member(file, "private_key"));
    return key->secret ? nullptr : "has no private_key that is an unencrypted RSA key in PEM";
}

int google_key_open(const char *path, struct google_key *ret_key,
                    char ret_fault[GOOGLE_KEY_FAULT_BYTES])
{
    uint8_t text[FILE_MAX_BYTES + 1];
    ssize_t len = file_read(path, text, sizeof text);

    if (len < 0) {
        snprintf(ret_fault, GOOGLE_KEY_FAULT_BYTES, "cannot be read: %s", strerror((int)-len));
        return (int)len;
    }

    struct google_key key = {0};
    struct bytes file = reduce_to_ascii(text, (size_t)len);
    struct json_error error;
    char syntax[128];
    const char *fault = syntax;

    if (len == 0 || len > FILE_MAX_BYTES)
        fault = len == 0 ? "is empty" : "is larger than 32 KiB";
    else if (json_check(file, &error) < 0)
        snprintf(syntax, sizeof syntax, "is not valid JSON (line %u: %s)", error.line, error.what);
    else
        fault = decode(file, &key);
    if (fault) {
        snprintf(ret_fault, GOOGLE_KEY_FAULT_BYTES,
                 "%s; use a service account's JSON key as Google Cloud issued it", fault);
        return -EINVAL;
    }
    *ret_key = key;
    return 0;
}

void google_key_close(struct google_key *key)
{
    EVP_PKEY_free(key->secret);
    key->secret = nullptr;
}

static void put_base64url(struct writer *out, struct bytes value)
{
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    char text[sodium_base64_ENCODED_LEN(ASSERTION_MAX_BYTES, sodium_base64_VARIANT_URLSAFE)];

    assert(value.len <= ASSERTION_MAX_BYTES);
    put_text(out, sodium_bin2base64(text, sizeof text, value.at, value.len, variant));
}

static void put_object(struct writer *out, struct writer *object)
{
    json_end(object, '}');
    out->bad |= object->bad;
    put_base64url(out, writer_bytes(object));
}

char *google_key_assertion(const struct google_key *key, const char *admin, uint64_t now_s)
{
    char jwt[ASSERTION_MAX_BYTES], room[ASSERTION_MAX_BYTES];
    struct writer out = writer_of(jwt, sizeof jwt);
    struct writer header = writer_of(room, sizeof room), claims = header;

    json_begin(&header, nullptr, '{');
    json_add_string(&header, "alg", bytes_of_text("RS256"));
    json_add_string(&header, "typ", bytes_of_text("JWT"));
    if (key->id[0])
        json_add_string(&header, "kid", bytes_of_text(key->id));
    put_object(&out, &header);
    put_u8(&out, '.');

    json_begin(&claims, nullptr, '{');
    json_add_string(&claims, "iss", bytes_of_text(key->client_email));
    json_add_string(&claims, "sub", bytes_of_text(admin));
    json_add_string(&claims, "scope", bytes_of_text(SCOPES));
    json_add_string(&claims, "aud", bytes_of_text(key->token_uri));
    json_add_u64(&claims, "iat", now_s);
    json_add_u64(&claims, "exp", now_s + ASSERTION_LIFE_S);
    put_object(&out, &claims);

    uint8_t signature[SIGNATURE_MAX_BYTES];
    size_t len = sizeof signature;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool ok = context &&
              EVP_DigestSignInit(context, nullptr, EVP_sha256(), nullptr, key->secret) == 1 &&
              EVP_DigestSign(context, signature, &len, out.start, writer_len(&out)) == 1;

    EVP_MD_CTX_free(context);
    if (!ok)
        return nullptr;
    put_u8(&out, '.');
    put_base64url(&out, bytes_of(signature, len));
    put_u8(&out, 0);
    return out.bad ? nullptr : strdup(jwt);
}
