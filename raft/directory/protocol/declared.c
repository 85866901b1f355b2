#include "raft/directory/protocol/declared.h"

#include "raft/base/json.h"
#include "raft/directory/protocol/scope.h"

#include <string.h>

static uint8_t lowered(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte;
}

static bool is_same_name(const char *a, const char *b)
{
    while (*a != '\0' && lowered((uint8_t)*a) == lowered((uint8_t)*b)) {
        a++;
        b++;
    }
    return *a == *b;
}

static bool is_name(struct bytes name)
{
    for (size_t i = 0; i < name.len; i++) {
        uint8_t byte = lowered(name.at[i]);
        bool is_digit = byte >= '0' && byte <= '9';
        if (!(byte >= 'a' && byte <= 'z') && !(i > 0 && is_digit))
            return false;
    }
    return name.len > 0 && name.len <= DECLARED_NAME_BYTES_MAX;
}

static struct bytes trimmed(struct bytes text)
{
    while (text.len > 0 && text.at[0] == ' ')
        text = bytes_from(text, 1);
    while (text.len > 0 && text.at[text.len - 1] == ' ')
        text.len--;
    return text;
}

/* Moves the text before the first `separator` into `*ret_part`. Returns false if there is no
 * separator, and then moves all of the text. */
static bool take_until(struct bytes *text, char separator, struct bytes *ret_part)
{
    size_t len = 0;
    while (len < text->len && text->at[len] != (uint8_t)separator)
        len++;
    bool is_found = len < text->len;
    *ret_part = trimmed(bytes_of(text->at, len));
    *text = bytes_from(*text, len + is_found);
    return is_found;
}

static void find_place(struct declared_attribute *attribute)
{
    static const struct {
        const char *field;
        enum declared_place place;
    } standard[] = {
        {"title", DECLARED_IN_CORE},
        {"employeeNumber", DECLARED_IN_ENTERPRISE},
        {"costCenter", DECLARED_IN_ENTERPRISE},
        {"organization", DECLARED_IN_ENTERPRISE},
        {"division", DECLARED_IN_ENTERPRISE},
        {"department", DECLARED_IN_ENTERPRISE},
        {"manager", DECLARED_IN_ENTERPRISE},
    };
    const char *field = attribute->name;
    attribute->place = DECLARED_IN_CUSTOM;
    for (size_t i = 0; i < ARRAY_LEN(standard); i++) {
        if (is_same_name(attribute->name, standard[i].field)) {
            field = standard[i].field;
            attribute->place = standard[i].place;
        }
    }
    memcpy(attribute->field, field, strlen(field) + 1);
}

static const char *add_entry(struct declared *declared, struct bytes entry)
{
    struct declared_attribute attribute = {0};
    struct bytes name;
    struct bytes label = take_until(&entry, '=', &name) ? trimmed(entry) : name;
    if (declared->count == DECLARED_MAX)
        return "is one too many: at most 16 attributes can be declared";
    if (!is_name(name))
        return "needs a name of a letter and up to 39 letters or digits; commas separate entries";
    if (label.len == 0 || !json_utf8_fits(label, DECLARED_LABEL_BYTES_MAX) ||
        !directory_text_is_plain(label))
        return "needs a label of 1 to 60 bytes of UTF-8 after its =, without control characters";
    memcpy(attribute.name, name.at, name.len);
    memcpy(attribute.label, label.at, label.len);
    for (unsigned i = 0; i < declared->count; i++)
        if (is_same_name(declared->at[i].name, attribute.name))
            return "repeats an earlier name, apart from case";
    find_place(&attribute);
    declared->at[declared->count++] = attribute;
    return nullptr;
}

const char *declared_read(struct bytes setting, struct declared *declared)
{
    const char *fault = nullptr;
    declared->count = 0;
    for (bool has_entry = setting.len > 0; has_entry && fault == nullptr;) {
        struct bytes entry;
        has_entry = take_until(&setting, ',', &entry);
        fault = add_entry(declared, entry);
    }
    return fault;
}

const char *declared_extension(const struct declared_attribute *attribute)
{
    switch (attribute->place) {
    case DECLARED_IN_CORE:
        return nullptr;
    case DECLARED_IN_ENTERPRISE:
        return DECLARED_ENTERPRISE_URN;
    case DECLARED_IN_CUSTOM:
        return DECLARED_URN;
    }
    UNREACHABLE();
}

bool declared_is_manager(const struct declared_attribute *attribute)
{
    return is_same_name(attribute->name, "manager");
}
