#include "app/ctl/setup/setup_attributes.h"

#include "app/shared/scim/attributes.h"
#include "raft/directory/protocol/declared.h"
#include "raft/sys/message.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static struct declared declared_of(const char *setting)
{
    struct declared declared = {.count = 0};
    if (setting != nullptr)
        (void)declared_read(bytes_of_text(setting), &declared);
    return declared;
}

/*
 * A forgotten comma puts an entry into a label, as in `Cost center floor=Floor`. But a label may
 * also have a legend, as in `Grade (A=junior; B=senior)`, and that must pass.
 */
enum label_doubt { LABEL_PLAIN, LABEL_DOUBTFUL, LABEL_HAS_ENTRY };

/* Returns true if the name is a standard attribute, or begins with its label's first word. */
static bool is_like_entry(const char *name, const char *label)
{
    size_t word = 0;
    while (isalpha((unsigned char)label[word]))
        word++;
    struct declared entry = declared_of(name);
    bool is_standard = entry.count > 0 && entry.at[0].place != DECLARED_IN_CUSTOM;
    return islower((unsigned char)*name) && word >= 3 &&
           (is_standard || strncasecmp(name, label, word) == 0);
}

/* Judges each `name=` that follows a blank, a no-break space or a semicolon, and gives the worst.
 */
static enum label_doubt find_entry(const char *label, const char **ret_entry)
{
    enum label_doubt worst = LABEL_PLAIN;
    bool has_colon = false;
    int brackets = 0;
    for (const char *at = label; *at != '\0'; at++) {
        brackets +=
            (strchr("([{", *at) != nullptr) - (brackets > 0 && strchr(")]}", *at) != nullptr);
        has_colon |= *at == ':' && at[1] == ' ';
        size_t separator_bytes = strncmp(at, "\xc2\xa0", 2) == 0 ? 2 : strspn(at, " ;");
        const char *name = at + separator_bytes, *end = name;
        while (isalnum((unsigned char)*end))
            end++;
        if (separator_bytes == 0 || !isalpha((unsigned char)*name) || *end != '=')
            continue;
        bool is_enclosed = brackets > 0 && strpbrk(end, ")]}") != nullptr;
        enum label_doubt doubt = is_enclosed                                  ? LABEL_PLAIN
                                 : !has_colon && is_like_entry(name, end + 1) ? LABEL_HAS_ENTRY
                                                                              : LABEL_DOUBTFUL;
        if (doubt > worst) {
            worst = doubt;
            *ret_entry = name;
        }
    }
    return worst;
}

/* Reports each label that is judged as `wanted`. Returns false if there is one. */
static bool report_labels(const char *setting, enum label_doubt wanted, bool only_warns)
{
    struct declared declared = declared_of(setting);
    bool good = true;
    for (unsigned i = 0; i < declared.count; i++) {
        const char *label = declared.at[i].label, *entry = "";
        if (find_entry(label, &entry) != wanted)
            continue;
        message_error(
            "rollcallctl: %sROLLCALL_ATTRIBUTES: entry %u has the label '%s', which does not "
            "declare '%.*s': %sseparate entries with commas\n",
            only_warns ? "warning: " : "", i + 1, label, (int)strcspn(entry, "="), entry,
            wanted == LABEL_DOUBTFUL ? "if it should, " : "");
        good = false;
    }
    return good;
}

bool setup_attributes_check_labels(const char *setting, bool only_warns)
{
    return report_labels(setting, LABEL_HAS_ENTRY, only_warns) || only_warns;
}

/* Writes the path at which the core schema has this name. Returns false if it has none. */
static bool find_core_path(struct bytes name, char *path, size_t size)
{
    static const char *const parents[] = {"name", "addresses"};
    const struct attribute *core = scim_schemas[ITEM_USER].attributes;
    const struct attribute *found = attribute_find(core, name);
    if (found != nullptr) {
        snprintf(path, size, "%s", found->name);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(parents); i++) {
        found = attribute_find(attribute_find(core, bytes_of_text(parents[i]))->sub, name);
        if (found != nullptr) {
            snprintf(path, size, "%s.%s", parents[i], found->name);
            return true;
        }
    }
    return false;
}

void setup_attributes_warn(const char *setting)
{
    struct declared declared = declared_of(setting);
    (void)report_labels(setting, LABEL_DOUBTFUL, true);
    for (unsigned i = 0; i < declared.count; i++) {
        const char *name = declared.at[i].name;
        char path[64];
        if (declared.at[i].place == DECLARED_IN_CUSTOM &&
            find_core_path(bytes_of_text(name), path, sizeof(path)))
            message_error(
                "rollcallctl: warning: ROLLCALL_ATTRIBUTES: '%s' is not read from SCIM's own "
                "'%s', and is null until a customer maps it to " DECLARED_URN ":%s. Read the "
                "standard attribute from the SCIM user, or choose another name\n",
                name, path, name);
    }
}
