/* Accepts input that identity providers send although the SCIM RFCs do not allow it. quirks.c says
 * which provider needs each exception. */
#ifndef ROLLCALL_APP_SCIM_QUIRKS_H
#define ROLLCALL_APP_SCIM_QUIRKS_H

#include "app/shared/scim/attributes.h"
#include "raft/directory/protocol/program.h"

/* --- names and filters ------------------------------------------------------------------------ */

/* For an attribute name without a URN, returns the URN of the extension that defines it, or
 * nullptr. */
const char *quirk_extension_of(enum item_type type, struct bytes name);
/* Returns the standard form of a PATCH's path. QUIRK_ENABLE stands for a user's `active`. */
#define QUIRK_ENABLE "__ENABLE__"
struct bytes quirk_path(enum item_type type, struct bytes path);
/* The parts of a path of the form `ATTRIBUTE[value eq "VALUE"]`. `raw` is the value as it stands,
 * and `decoded` is its text as a JSON string, or `raw` again if it is no valid one. */
struct quirk_valued {
    struct bytes attribute, raw, decoded;
};
/* Returns false if the path has another form. `texts` needs room for path.len bytes. */
bool quirk_valued_path(struct bytes path, struct writer *texts, struct quirk_valued *ret_parts);
/* Returns true if the text is "true" or "false" in any case. */
bool quirk_boolean(struct bytes text, bool *ret_value);
/* Returns the `value` sub-attribute of a complex attribute, or nullptr. A filter such as `manager
 * eq "7"` compares this sub-attribute. */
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
        struct bytes name, text; /* Both are NUL-terminated. */
        enum filter_type type;
    } extras[16];
};
/* Returns true if `text`, the `value` of an element of `roles` or `entitlements`, is a role encoded
 * as JSON. The decoded strings go to `texts`, which needs room for text.len bytes. */
bool quirk_role(const struct attribute *attribute, struct bytes text, struct writer *texts,
                struct quirk_role *ret_role);

/* --- bodies. `value` is valid JSON, and `attribute` is nullptr if it is unknown. -----------------
 */

/* Returns true if the body of a PATCH lacks `Operations`, and asks for no change. */
bool quirk_is_empty_patch(struct bytes body);
/* Returns the verb that an `op` names, or 0. */
enum patch_verb quirk_verb(struct bytes op);
/* Returns true if the value is accepted as a string, which means a string or an integer. */
bool quirk_is_text(struct bytes value);
/* Where an array is expected, returns true if the value is accepted as its only element. */
bool quirk_lone_element(struct bytes value);
/* Returns the element of an array that has exactly one, and any other value as it is. */
struct bytes quirk_single(struct bytes value);
/* Returns true for an `add` on `members` without a value, whose filter names the members to add. */
bool quirk_adds_filtered(enum patch_verb verb, struct bytes filter, struct bytes value);
/* If a single-valued attribute was sent as an array of one, returns the element; else the value. */
struct bytes quirk_unwrapped(const struct attribute *attribute, struct bytes value);
/* If a complex attribute was sent as a string or an integer, returns its `value` sub-attribute.
 * Otherwise returns nullptr. */
const struct attribute *quirk_bare_value(const struct attribute *attribute, struct bytes value);
/* Returns true for a single-valued attribute that refers to a resource, such as `manager`. */
bool quirk_is_reference(const struct attribute *attribute);
/* Returns true if the value sets `manager` to the empty id "", which removes the manager. */
bool quirk_clears(const struct attribute *attribute, struct bytes value);
/* Returns the id that the value of a removal of `manager` names, or empty text. */
struct bytes quirk_removed_id(struct bytes value, struct writer *texts);
/* Returns true if a `remove` with this value removes only the elements that the value lists. */
bool quirk_removes_listed(const struct attribute *attribute, struct bytes value);
/* If the filter of a `replace` matches no element, returns true if this `eq` comparison in it
 * allows the element to be created. */
bool quirk_creates(const struct filter_node *equality);
/* Returns true if requests to remove this attribute are ignored. */
bool quirk_stays(const struct attribute *attribute);
/* Returns true if a write to a read-only attribute of resource `ref` looks like an echo of what the
 * client has read, and is therefore ignored. `is_member` is true if the attribute is named in the
 * operation's value, and not in its path. */
bool quirk_echoes(enum patch_verb verb, const struct attribute *attribute, struct bytes value,
                  bool is_member, uint64_t ref);
/* Returns true if the value has the wrong type for `sub`, but is ignored without an error. */
bool quirk_is_ignored(const struct attribute *parent, const struct attribute *sub,
                      struct bytes value);

#endif
