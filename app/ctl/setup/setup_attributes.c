#include "app/ctl/setup/setup_attributes.h"

#include "app/shared/scim/attributes.h"
#include "raft/directory/protocol/declared.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static struct declared declared_of(const char *setting)
{
    struct declared declared = {.count = 0};
    if (setting != NULL)
        (void)declared_read(bytes_of_text(setting), &declared);
    return declared;
}

/* Returns the first `name=` that follows a blank, a no-break space or a semicolon, or NULL. */
static const char *find_entry(const char *label)
{
    for (const char *at = label; *at != '\0'; at++) {
        size_t separator_bytes = strncmp(at, "\xc2\xa0", 2) == 0 ? 2 : strspn(at, " ;");
        const char *name = at + separator_bytes, *end = name;
        while (isalnum((unsigned char)*end))
            end++;
        if (separator_bytes > 0 && isalpha((unsigned char)*name) && *end == '=')
            return name;
    }
    return NULL;
}

bool setup_attributes_check_labels(const char *setting, bool only_warns)
{
    struct declared declared = declared_of(setting);
    bool good = true;
    for (unsigned i = 0; i < declared.count; i++) {
        const char *label = declared.at[i].label, *entry = find_entry(label);
        if (entry == NULL)
            continue;
        fprintf(stderr,
                "rollcallctl: %sROLLCALL_ATTRIBUTES: entry %u has the label '%s', which does not "
                "declare '%.*s': separate entries with commas\n",
                only_warns ? "warning: " : "", i + 1, label, (int)strcspn(entry, "="), entry);
        good = false;
    }
    return good || only_warns;
}

/* Writes the path at which the core schema has this name. Returns false if it has none. */
static bool find_core_path(struct bytes name, char *path, size_t size)
{
    static const char *const parents[] = {"name", "addresses"};
    const struct attribute *core = scim_schemas[ITEM_USER].attributes;
    const struct attribute *found = attribute_find(core, name);
    if (found != NULL) {
        snprintf(path, size, "%s", found->name);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(parents); i++) {
        found = attribute_find(attribute_find(core, bytes_of_text(parents[i]))->sub, name);
        if (found != NULL) {
            snprintf(path, size, "%s.%s", parents[i], found->name);
            return true;
        }
    }
    return false;
}

void setup_attributes_warn_of_names(const char *setting)
{
    struct declared declared = declared_of(setting);
    for (unsigned i = 0; i < declared.count; i++) {
        const char *name = declared.at[i].name;
        char path[64];
        if (declared.at[i].place == DECLARED_IN_CUSTOM &&
            find_core_path(bytes_of_text(name), path, sizeof(path)))
            fprintf(stderr,
                    "rollcallctl: warning: ROLLCALL_ATTRIBUTES: '%s' is not read from SCIM's own "
                    "'%s', and is null until a customer maps it to " DECLARED_URN ":%s. Read the "
                    "standard attribute from the SCIM user, or choose another name\n",
                    name, path, name);
    }
}
