/* What identity providers send although the RFCs do not allow it. quirks.c names the sources. */
#ifndef ROLLCALL_APP_SCIM_QUIRKS_H
#define ROLLCALL_APP_SCIM_QUIRKS_H

#include "app/shared/scim/attributes.h"
#include "raft/directory/protocol/program.h"

/* --- names and filters ------------------------------------------------------------------------ */

/* Returns the URN of the extension that has this attribute, which came without it; else NULL. */
const char *quirk_extension_of(enum item_type type, struct bytes name);
/* Returns true if the text is "true" or "false" in any case. */
bool quirk_boolean(struct bytes text, bool *ret_value);
/* Returns the sub-attribute that stands for a complex attribute as a whole, or NULL. */
const struct attribute *quirk_compared(const struct attribute *complex);
/* Returns the length of the unquoted value that begins the rest of a filter. */
size_t quirk_unquoted(struct bytes rest);
/* Returns true if the rest of a filter, after a `]`, goes on with a sub-attribute. */
bool quirk_sub_follows(struct bytes rest);

/* The texts of a role that was sent as JSON inside a string. `display` may be empty. */
struct quirk_role {
    struct bytes value, display;
    size_t count;
    struct quirk_extra {
        struct bytes name, text; /* A NUL follows each. */
        enum filter_type type;
    } extras[16];
};
/* Returns true if this text, as the `value` of an element of the attribute, holds a role. The role
 * lies in `texts`, which has as much room as the text. */
bool quirk_role(const struct attribute *attribute, struct bytes text, struct writer *texts,
                struct quirk_role *ret_role);

/* --- bodies. `value` is valid JSON, and `attribute` is NULL if it is unknown. ----------------- */

/* Returns the verb that an `op` names, or 0. */
enum patch_verb quirk_verb(struct bytes op);
/* Returns true if the value may stand where a string is due: it is one, or an integer. */
bool quirk_is_text(struct bytes value);
/* Returns true if the value is one element, where an array belongs. */
bool quirk_lone_element(struct bytes value);
/* Returns the element of an array that has exactly one, and any other value as it is. */
struct bytes quirk_single(struct bytes value);
/* Returns true if an operation on `members` adds those whom the filter of its path names. */
bool quirk_adds_filtered(enum patch_verb verb, struct bytes filter, struct bytes value);
/* Returns the value without an array around it that does not belong there. */
struct bytes quirk_unwrapped(const struct attribute *attribute, struct bytes value);
/* Returns the sub-attribute that the value is meant for, if it is no object; else NULL. */
const struct attribute *quirk_bare_value(const struct attribute *attribute, struct bytes value);
/* Returns true for a single-valued attribute that refers to a resource, such as `manager`. */
bool quirk_is_reference(const struct attribute *attribute);
/* Returns true if the value, though it is not null, asks to remove the attribute. */
bool quirk_clears(const struct attribute *attribute, struct bytes value);
/* Returns true if a `remove` with this value removes only the elements that the value lists. */
bool quirk_removes_listed(const struct attribute *attribute, struct bytes value);
/* Returns true if a `replace` through a filter with this equality creates a missing element. */
bool quirk_creates(const struct filter_node *equality);
/* Returns true if a removal of the attribute is passed over. */
bool quirk_stays(const struct attribute *attribute);
/* Returns true if an operation on a read-only attribute of resource `ref` only repeats what is so.
 * `is_member` is true if the attribute is named in the value of the operation, not in its path. */
bool quirk_echoes(enum patch_verb verb, const struct attribute *attribute, struct bytes value,
                  bool is_member, uint64_t ref);
/* Returns true if this value of a sub-attribute is dropped, and not refused. */
bool quirk_is_ignored(const struct attribute *parent, const struct attribute *sub,
                      struct bytes value);

#endif
