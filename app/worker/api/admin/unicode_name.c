#include "app/worker/api/admin/unicode_name.h"

#include "raft/directory/protocol/fold.h"

#include <idn2.h>
#include <string.h>

/* The encoder first applies the mapping of UTS #46, which includes case folding and NFKC. So only a
 * spelling that this mapping leaves unchanged encodes to the name again. */
static bool encodes_to(const char *unicode, const char *name)
{
    char *encoded = nullptr;
    bool is_same = idn2_to_ascii_8z(unicode, &encoded, IDN2_NONTRANSITIONAL) == IDN2_OK &&
                   strcmp(encoded, name) == 0;
    idn2_free(encoded);
    return is_same;
}

bool unicode_name_put(struct writer *out, struct bytes name)
{
    char text[DOMAIN_NAME_BYTES_MAX + 1] = "", *unicode = nullptr;
    if (name.len == 0 || name.len > DOMAIN_NAME_BYTES_MAX)
        return false;
    memcpy(text, name.at, name.len);
    if (strstr(text, "xn--") == nullptr)
        return false;
    /* Case folding keeps the capitals of Cherokee, but lower-casing changes them. */
    bool is_safe = idn2_to_unicode_8z8z(text, &unicode, 0) == IDN2_OK &&
                   strcmp(unicode, text) != 0 && encodes_to(unicode, text) &&
                   !fold_has_capital(bytes_of_text(unicode));
    if (is_safe)
        put_text(out, unicode);
    idn2_free(unicode);
    return is_safe && !out->bad;
}
