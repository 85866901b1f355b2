#include "app/connector/ldap/dn.h"

#include <ldap.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

/*
 * Writes a value in lower case. It avoids full Unicode case folding, which would make Weiß equal to
 * Weiss, but LDAP servers treat them as different names.
 */
static void put_folded(struct writer *out, struct bytes value)
{
    int32_t codes[DN_BYTES_MAX];
    ssize_t count =
        utf8proc_decompose(value.at, (ssize_t)value.len, codes, DN_BYTES_MAX, UTF8PROC_DECOMPOSE);
    out->bad |= count < 0 || count > DN_BYTES_MAX;
    for (ssize_t i = 0; i < count && !out->bad; i++) {
        int32_t code = utf8proc_tolower(codes[i]);
        uint8_t text[4];
        if (code < ' ' || code == ',' || code == '+' || code == '\\') {
            put_u8(out, '\\');
            put_hex(out, (uint64_t)code, 2);
        } else if (code != ' ' || (i > 0 && codes[i - 1] != ' ')) {
            put_raw(out, bytes_of(text, (size_t)utf8proc_encode_char(code, text)));
        }
    }
}

static const char *finish(struct writer *out)
{
    put_u8(out, 0);
    if (out->bad)
        *out->start = 0;
    return (const char *)out->start;
}

const char *dn_fold_value(struct bytes value, struct dn_folded *ret_folded)
{
    struct writer out = writer_of(ret_folded->text, sizeof ret_folded->text);
    put_folded(&out, value);
    return finish(&out);
}

/*
 * The parts of a component such as cn=a+uid=b are not sorted here, because Active Directory and
 * OpenLDAP each send them in a fixed order.
 */
const char *dn_fold(const char *dn, struct dn_folded *ret_folded)
{
    struct writer out = writer_of(ret_folded->text, sizeof ret_folded->text);
    LDAPDN parts = nullptr;
    (void)ldap_str2dn(dn, &parts, LDAP_DN_FORMAT_LDAP);
    for (size_t i = 0; parts != nullptr && parts[i] != nullptr; i++) {
        for (size_t j = 0; parts[i][j] != nullptr; j++) {
            const LDAPAVA *part = parts[i][j];
            put_text(&out, j > 0 ? "+" : i > 0 ? "," : "");
            put_folded(&out, bytes_of(part->la_attr.bv_val, part->la_attr.bv_len));
            put_u8(&out, '=');
            put_folded(&out, bytes_of(part->la_value.bv_val, part->la_value.bv_len));
        }
    }
    ldap_dnfree(parts);
    return finish(&out);
}

const char *dn_own_name(const char *dn, struct dn_folded *ret_folded)
{
    ret_folded->text[strcspn(dn_fold(dn, ret_folded), ",+")] = '\0';
    struct bytes first = bytes_of_text(ret_folded->text);
    if (!bytes_begin(first, "cn=") && !bytes_begin(first, "uid="))
        return nullptr;
    return ret_folded->text + strcspn(ret_folded->text, "=") + 1;
}

const char *dn_parent(const char *dn)
{
    while (*dn != '\0' && *dn != ',')
        dn += dn[0] == '\\' && dn[1] != '\0' ? 2 : 1;
    return *dn == ',' ? dn + 1 : dn;
}

bool dn_is_within(const char *dn, const char *base)
{
    struct dn_folded inner, outer;
    dn_fold(base, &outer);
    for (const char *at = dn_fold(dn, &inner); *at != '\0'; at = dn_parent(at))
        if (strcmp(at, outer.text) == 0)
            return true;
    return false;
}

const char *dn_index_add(struct dn_index *index, const char *name, uint32_t record)
{
    if (*name == '\0')
        return "";
    if (index->count == index->capacity) {
        size_t capacity = 2 * index->capacity + 16;
        struct dn_item *at = reallocarray(index->at, capacity, sizeof *at);
        if (at != nullptr) {
            index->at = at;
            index->capacity = capacity;
        }
    }
    index->bytes += strlen(name) + sizeof(struct dn_item);
    char *copy = index->count < index->capacity && index->bytes <= DN_INDEX_BYTES_MAX ? strdup(name)
                                                                                      : nullptr;
    if (copy == nullptr) {
        index->full = true;
        return "";
    }
    index->at[index->count++] = (struct dn_item){copy, record};
    index->sorted = false;
    return copy;
}

static int compare_items(const void *left, const void *right)
{
    return strcmp(((const struct dn_item *)left)->name, ((const struct dn_item *)right)->name);
}

/* Counts the items that sort before the name, and with `includes_equal` also those that have it. */
static size_t count_before(const struct dn_index *index, const char *name, bool includes_equal)
{
    size_t low = 0, high = index->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(index->at[middle].name, name);
        if (order < 0 || (order == 0 && includes_equal))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

size_t dn_index_find(struct dn_index *index, const char *name, const struct dn_item **ret_first)
{
    if (index->count == 0)
        return 0;
    if (!index->sorted)
        qsort(index->at, index->count, sizeof *index->at, compare_items);
    index->sorted = true;
    size_t first = count_before(index, name, false);
    *ret_first = &index->at[first];
    return count_before(index, name, true) - first;
}

bool dn_index_covers(const struct dn_index *bases, const char *dn)
{
    for (size_t i = 0; i < bases->count; i++)
        if (dn_is_within(dn, bases->at[i].name))
            return true;
    return false;
}

void dn_index_add_base(struct dn_index *bases, const char *dn)
{
    if (dn_index_covers(bases, dn))
        return;
    size_t kept = 0;
    for (size_t i = 0; i < bases->count; i++) {
        if (dn_is_within(bases->at[i].name, dn))
            free(bases->at[i].name);
        else
            bases->at[kept++] = bases->at[i];
    }
    bases->count = kept;
    dn_index_add(bases, dn, 0);
}

void dn_index_done(struct dn_index *index)
{
    for (size_t i = 0; i < index->count; i++)
        free(index->at[i].name);
    free(index->at);
    *index = (struct dn_index){0};
}
