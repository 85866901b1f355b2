/*
 * What the connector parses itself: the directory's resources, hold and memo, Google's words, LDAP
 * names and values, and the files of credentials. Each line of the input is one value. Whatever it
 * holds, the request that copies it is valid JSON, and a message has no control character.
 */
#include "app/connector/display.h"
#include "app/connector/google/api.h"
#include "app/connector/inventory.h"
#include "app/connector/ldap/credentials.h"
#include "app/connector/ldap/dialect.h"
#include "app/connector/ldap/dn.h"
#include "raft/base/json.h"

#include <openssl/bio.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_records(struct records *records)
{
    static struct step_request request;
    struct json_error error;
    for (uint32_t i = 0; i < records->count; i++) {
        struct display_label label = display_label(&records->at[i]);
        step_to_request(&(struct plan_step){STEP_CREATE, .subject = {&records->at[i], 0}},
                        &request);
        if (json_check(request.body, &error) != 0 || strpbrk(label.text, "\033\r\n"))
            abort();
    }
    records_done(records);
}

static void check_json(struct records *directory, struct bytes text)
{
    struct json_error error;
    struct doubt doubt = {0};
    if (json_check(text, &error) != 0)
        return;
    struct reader elements = google_elements(text);
    for (struct bytes element; json_next_element(&elements, &element);)
        (void)google_word_at(element, "id");
    if (!inventory_add(directory, text))
        inventory_list_held(directory, text, &doubt);
    for (uint32_t i = 0; i < doubt.listed_count; i++) {
        if (doubt.listed[i] >= directory->count)
            abort();
    }
}

static void check_memo(struct bytes text)
{
    uint8_t buffer[MEMO_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof buffer);
    struct source_memo memo, again;
    memo_init(&memo, text);
    memo.seen = memo.stored;
    memo_put(&out, &memo, true);
    memo_init(&again, writer_bytes(&out));
    again.seen = memo.stored;
    if (out.bad || memo_hash_unapproved(&again) != 0)
        abort();
}

static void check_entry(const struct dialect *dialect, const struct dialect_entry *entry)
{
    char key[DIALECT_KEY_BYTES], number[24];
    struct records records = {.declared = UINT32_MAX};
    struct record_input input = dialect_record(dialect, entry, RECORD_USER, key);
    dialect_number(dialect, entry, number, sizeof number);
    records_add_stored(&records, &input, 1);
    check_records(&records);
}

static void check_file(struct bytes text)
{
    char path[32];
    struct credentials_secret secret;
    struct error_text error;
    BIO *out = BIO_new(BIO_s_mem());
    int fd = memfd_create("credentials", 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (write(fd, text.at, text.len) != (ssize_t)text.len ||
        (credentials_token(path, &secret, &error) == 0 && strpbrk(secret.text, "\r\n")) ||
        (credentials_certificates("--ca", path, out, &error) == 0 && BIO_pending(out) == 0))
        abort();
    BIO_free(out);
    close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct berval values[DIALECT_ATTRIBUTES][2] = {0};
    struct dialect_entry entry = {.dn = ""};
    struct records directory = {.declared = UINT32_MAX};
    struct dn_folded folded;
    for (size_t i = 0, at = 0; i < DIALECT_ATTRIBUTES && at < size; i++) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        struct bytes line = bytes_of(data + at, (end ? (size_t)(end - data) : size) - at);
        char *text = calloc(line.len + 1, 1);
        if (text == nullptr)
            abort();
        values[i][0] = (struct berval){line.len, memcpy(text, line.at, line.len)};
        entry.values[i] = values[i];
        at += line.len + 1;
        check_json(&directory, line);
        check_memo(line);
        (void)dn_fold_value(line, &folded);
        (void)dn_is_within(text, dn_parent(text));
    }
    check_records(&directory);
    check_entry(&dialect_active_directory, &entry);
    check_entry(&dialect_openldap, &entry);
    check_file(bytes_of(data, size));
    for (size_t i = 0; i < DIALECT_ATTRIBUTES; i++)
        free(values[i][0].bv_val);
    return 0;
}
