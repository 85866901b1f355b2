#include "app/worker/http/unknown_parameters.h"

#include <ctype.h>
#include <string.h>

#define EDITS_MAX 2u
/* Shorter names are not checked for misspellings: `foo` is only two edits away from `from`. */
#define MISSPELT_LETTERS_MIN 4u

#define PAGING               "limit after since"
#define FILTERING            "name email prefix"

/* `word` is a parameter that other APIs use for paging, filtering or sorting. `instead` lists the
 * Rollcall parameters to suggest in its place. */
static const struct {
    const char *word, *instead;
} usual[] = {
    {"offset", PAGING},    {"page", PAGING}, {"per_page", PAGING}, {"filter", FILTERING},
    {"search", FILTERING}, {"q", FILTERING}, {"sort", "prefix"},
};

/* Returns the next name in `*list`, and advances past it. Names are separated by spaces or
 * semicolons. At the end of the list, the result is empty. */
static struct bytes next_word(const char **list)
{
    struct bytes word = bytes_of(*list, strcspn(*list, "; "));
    *list += word.len;
    *list += strspn(*list, "; ");
    return word;
}

static bool is_among(struct bytes name, const char *list)
{
    while (*list != '\0')
        if (bytes_equal(next_word(&list), name))
            return true;
    return false;
}

/* Writes `name` in lower case, with one '?' for each character that is not printable ASCII. */
static void put_letters(struct writer *out, struct bytes name)
{
    for (size_t i = 0; i < name.len; i++)
        if ((name.at[i] & 0xc0) != 0x80) /* Skip UTF-8 continuation bytes. */
            put_u8(out, isgraph(name.at[i]) ? (uint8_t)tolower(name.at[i]) : '?');
}

/* Returns true if at most `edits` edits turn `a` into `b`. */
static bool is_near(struct bytes a, struct bytes b, unsigned edits)
{
    /* The bytes of `a` and `b` that each edit consumes: insert, delete, replace, swap. */
    static const struct {
        size_t a, b;
    } steps[] = {{0, 1}, {1, 0}, {1, 1}, {2, 2}};
    size_t same = 0;
    if (a.len > b.len + edits || b.len > a.len + edits)
        return false;
    while (same < a.len && same < b.len && a.at[same] == tolower(b.at[same]))
        same++;
    if (same == a.len || same == b.len)
        return true;
    bool swapped = same + 1 < a.len && same + 1 < b.len && a.at[same] == b.at[same + 1] &&
                   a.at[same + 1] == b.at[same];
    for (size_t i = 0; edits > 0 && i < ARRAY_LEN(steps) - !swapped; i++) {
        size_t from_a = same + steps[i].a, from_b = same + steps[i].b;
        if (is_near(bytes_of(a.at + from_a, a.len - from_a),
                    bytes_of(b.at + from_b, b.len - from_b), edits - 1))
            return true;
    }
    return false;
}

static struct bytes nearest(struct bytes letters, const char *known)
{
    unsigned edits_max = letters.len >= MISSPELT_LETTERS_MIN ? EDITS_MAX : 0;
    for (unsigned edits = 0; edits <= edits_max; edits++) {
        /* Only the names before the semicolon are compared. The others were added in a later
         * release, and existing programs that send a similar name must not start to get errors. */
        for (const char *list = known; list < known + strcspn(known, ";");) {
            struct bytes word = next_word(&list);
            if (is_near(letters, word, edits))
                return word;
        }
    }
    return bytes_of_text("");
}

static bool is_separator(uint8_t c)
{
    return c == '_' || c == '-' || c == '.' || c == ' ';
}

static bool is_same_but_for_separators(struct bytes a, struct bytes b)
{
    for (size_t i = 0, k = 0;; i++, k++) {
        while (i < a.len && is_separator(a.at[i]))
            i++;
        while (k < b.len && is_separator(b.at[k]))
            k++;
        if (i == a.len || k == b.len)
            return i == a.len && k == b.len;
        if (tolower(a.at[i]) != tolower(b.at[k]))
            return false;
    }
}

bool unknown_parameters_misspell(struct bytes name, const char *known)
{
    uint8_t folded[REQUEST_NAME_BYTES_MAX];
    struct writer letters = writer_of(folded, sizeof(folded));
    put_letters(&letters, name);
    if (letters.bad || nearest(writer_bytes(&letters), known).len == 0)
        return false;
    return is_near(writer_bytes(&letters), bytes_of_text(known), 1) ||
           is_same_but_for_separators(name, bytes_of_text(known));
}

/* Returns the names that the client may have meant, separated by blanks; empty for none. */
static struct bytes meant_by(struct bytes letters, const char *known)
{
    for (size_t i = 0; i < ARRAY_LEN(usual); i++)
        if (bytes_equal(letters, bytes_of_text(usual[i].word)))
            return bytes_of_text(usual[i].instead);
    return nearest(letters, known);
}

/* Suggests the names in `meant` that the endpoint accepts. If it accepts none of them, lists all of
 * its parameters (`known`). */
static void put_advice(struct writer *out, struct bytes meant, const char *known)
{
    unsigned count = 0;
    for (const char *list = (const char *)meant.at; list < (const char *)meant.at + meant.len;) {
        struct bytes word = next_word(&list);
        if (!is_among(word, known))
            continue;
        put_text(out, count++ == 0 ? "use `" : ", `");
        put_raw(out, word);
        put_text(out, "`");
    }
    if (count > 0) {
        put_text(out, " instead");
        return;
    }
    put_text(out, "leave it out: this request takes ");
    put_text(out, *known != '\0' ? "only " : "no parameters");
    put_text(out, known);
}

bool unknown_parameters_mislead(const struct request *request, const char *known,
                                char ret_detail[static UNKNOWN_PARAMETERS_DETAIL_BYTES])
{
    uint8_t decoded[REQUEST_NAME_BYTES_MAX], folded[REQUEST_NAME_BYTES_MAX];
    struct reader in = reader_of(request->query);
    struct bytes name;
    while (request_next_name(&in, decoded, &name)) {
        if (name.len > sizeof(folded) || is_among(name, known))
            continue;
        struct writer letters = writer_of(folded, sizeof(folded));
        put_letters(&letters, name);
        struct bytes meant = meant_by(writer_bytes(&letters), known);
        if (meant.len == 0)
            continue;
        struct writer out = writer_of(ret_detail, UNKNOWN_PARAMETERS_DETAIL_BYTES);
        put_text(&out, "unknown parameter `");
        for (size_t i = 0; i < name.len; i++)
            put_u8(&out, isgraph(name.at[i]) ? name.at[i] : '?');
        put_text(&out, "`; ");
        put_advice(&out, meant, known);
        put_u8(&out, '\0');
        assert(!out.bad);
        return true;
    }
    return false;
}
