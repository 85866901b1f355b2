#include "app/connector/ldap/credentials.h"

#include "raft/sys/file.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#define FILE_BYTES_MAX (1u << 20)

struct contents {
    size_t raw_len, text_len;
    uint8_t raw[FILE_BYTES_MAX + 1];
    char text[2 * FILE_BYTES_MAX]; /* ends with a NUL */
};

static void discard(struct contents **contents)
{
    if (*contents == nullptr)
        return;
    explicit_bzero((*contents)->raw, (*contents)->raw_len);
    explicit_bzero((*contents)->text, (*contents)->text_len);
    free(*contents);
}

/* Decodes `raw` into `text` as UTF-8. It drops byte order marks, and turns each CR into LF. */
static void decode(struct contents *contents)
{
    const uint8_t *at = contents->raw, *end = at + contents->raw_len;
    bool big = at[0] == 0 || (at[0] == 0xfe && at[1] == 0xff);
    bool little = at[1] == 0 || (at[0] == 0xff && at[1] == 0xfe);
    bool wide = (big || little) && contents->raw_len % 2 == 0;
    uint8_t *out = (uint8_t *)contents->text;
    for (; wide && at < end; at += 2) {
        int32_t code = at[!big] << 8 | at[big];
        if ((code & 0xfc00) == 0xd800 && end - at >= 4) {
            at += 2;
            code = 0x10000 + ((code & 0x3ff) << 10 | (at[!big] & 3) << 8 | at[big]);
        }
        if (code != 0xfeff)
            out += utf8proc_encode_char(code == '\r' ? '\n' : code, out);
    }
    for (; at < end; at++) {
        if (end - at >= 3 && memcmp(at, "\xef\xbb\xbf", 3) == 0)
            at += 2;
        else
            *out++ = *at == '\r' ? '\n' : *at;
    }
    contents->text_len = (size_t)((char *)out - contents->text);
}

static struct contents *load(const char *option, const char *path, struct error_text *ret_error)
{
    struct contents *contents = calloc(1, sizeof *contents);
    ssize_t len =
        contents != nullptr ? file_read(path, contents->raw, sizeof contents->raw) : -ENOMEM;
    if (len < 0 || len > FILE_BYTES_MAX) {
        error_set(ret_error, "The file of %s cannot be read: %s.", option,
                  strerror(len < 0 ? (int)-len : EFBIG));
        free(contents);
        return nullptr;
    }
    contents->raw_len = (size_t)len;
    decode(contents);
    return contents;
}

static int read_line(const char *option, const char *path, const char *margin,
                     struct credentials_secret *ret_secret, struct error_text *ret_error)
{
    [[gnu::cleanup(discard)]] struct contents *contents = load(option, path, ret_error);
    if (contents == nullptr)
        return -EIO;
    const char *line = contents->text + strspn(contents->text, "\n \t"), *fault = nullptr;
    while (*line != '\0' && line > contents->text && line[-1] != '\n')
        line--;
    line += strspn(line, margin);
    size_t len = strcspn(line, "\n");
    const char *rest = line + len;
    while (len > 0 && strchr(margin, line[len - 1]) != nullptr)
        len--;
    if (strlen(contents->text) != contents->text_len ||
        utf8proc_decompose((const uint8_t *)line, (ssize_t)len, nullptr, 0, 0) < 0)
        fault = "is neither UTF-8 nor UTF-16";
    else if (len == 0)
        fault = "is empty";
    else if (rest[strspn(rest, "\n \t")] != '\0')
        fault = "has several lines";
    else if (len > CREDENTIALS_SECRET_BYTES_MAX)
        fault = "has over 1,024 bytes";
    if (fault != nullptr)
        return error_set(ret_error, "The file of %s %s. Save only the secret in it, as UTF-8.",
                         option, fault);
    memcpy(ret_secret->text, line, len);
    ret_secret->text[len] = '\0';
    return 0;
}

int credentials_password(const char *path, struct credentials_secret *ret_password,
                         struct error_text *ret_error)
{
    return read_line("--password-file", path, "", ret_password, ret_error);
}

int credentials_token(const char *path, struct credentials_secret *ret_token,
                      struct error_text *ret_error)
{
    struct credentials_secret token = {""};
    if (read_line("--token-file", path, " \t\"'", &token, ret_error) != 0)
        return -EIO;
    for (const char *at = token.text; *at != '\0'; at++)
        if (*at <= ' ' || *at > '~')
            return error_set(ret_error, "The file of --token-file has a blank or a character "
                                        "that no token has. Save only the token in it.");
    *ret_token = token;
    return 0;
}

/* Converts a DER certificate or PKCS #7 chain to PEM. Returns the number of certificates. */
static int put_der(const uint8_t *der, long len, BIO *out)
{
    const uint8_t *at = der;
    X509 *single = d2i_X509(nullptr, &at, len);
    PKCS7 *chain = d2i_PKCS7(nullptr, &der, len);
    int count = single != nullptr ? PEM_write_bio_X509(out, single) : 0;
    if (chain != nullptr && PKCS7_type_is_signed(chain) && chain->d.sign != nullptr)
        for (int i = 0; i < sk_X509_num(chain->d.sign->cert); i++)
            count += PEM_write_bio_X509(out, sk_X509_value(chain->d.sign->cert, i));
    X509_free(single);
    PKCS7_free(chain);
    return count;
}

int credentials_certificates(const char *option, const char *path, BIO *out,
                             struct error_text *ret_error)
{
    [[gnu::cleanup(discard)]] struct contents *contents = load(option, path, ret_error);
    if (contents == nullptr)
        return -EIO;
    int count = put_der(contents->raw, (long)contents->raw_len, out);
    /* OpenSSL's reader of PEM refuses indented and empty lines, so base64 is decoded directly. */
    EVP_ENCODE_CTX *base64 = EVP_ENCODE_CTX_new();
    char *rest = contents->text;
    while (base64 != nullptr && rest != nullptr) {
        const char *part = strsep(&rest, "-");
        int len = 0, part_len = (int)strnlen(part, FILE_BYTES_MAX);
        EVP_DecodeInit(base64);
        if (EVP_DecodeUpdate(base64, contents->raw, &len, (const uint8_t *)part, part_len) >= 0)
            count += put_der(contents->raw, len, out);
    }
    EVP_ENCODE_CTX_free(base64);
    ERR_clear_error();
    if (count > 0)
        return 0;
    return error_set(ret_error,
                     "The file of %s holds no certificate in PEM, DER or PKCS #7. "
                     "Export the authority's certificate, without its private key.",
                     option);
}
