/*
 * The parts of scim_compile. Every `value` here is text that json_check has passed, without white
 * space around it.
 *
 * A group's body may have 16 MiB. So its operations and members are walked as text, and only the
 * other attributes become trees, each no larger than a document.
 */
#ifndef ROLLCALL_APP_SCIM_COMPILE_PRIVATE_H
#define ROLLCALL_APP_SCIM_COMPILE_PRIVATE_H

#include "app/shared/scim/compile.h"
#include "app/shared/scim/parse.h"
#include "raft/base/json.h"

#define COMPILE_OPERATIONS_BYTES_MAX (1u << 20)
/*
 * The budget for everything but the ids of members, which RESOURCE_MEMBERS_MAX bounds. It bounds
 * time and memory, and no body of 64 KiB reaches it.
 *
 *   a value            its length and COMPILE_VALUE_COST, at each depth
 *   an empty member    COMPILE_VALUE_COST
 *   a path             half its length, and COMPILE_SLOW_COST for each `(` and byte beyond ASCII
 *   its filter         its compiled length, unless it selects members
 */
#define COMPILE_COST_MAX   (4u << 20)
#define COMPILE_VALUE_COST 64u
#define COMPILE_SLOW_COST  32u
/* The longest accepted number. The smallest double takes 343 bytes without an exponent. */
#define COMPILE_NUMBER_BYTES_MAX 400u

/* The arguments of a "%.*s" that quotes a name in an error message. */
#define QUOTED(name) (int)((name).len < 160 ? (name).len : 160), (const char *)(name).at

struct member_list {
    struct listed_member *at; /* in the order of the request */
    uint32_t count, capacity;
    uint32_t seen, skipped;
    bool replaces;
    bool has_bare; /* The value that is being read has a string or an integer as an element. */
};

struct compiler {
    enum item_type type;
    uint64_t ref;
    struct writer change; /* the document, or the operations */
    struct member_list members;
    struct writer texts;       /* decoded strings; as large as the body */
    char *scratch;             /* room for a text of a document's size and its NUL */
    size_t cost;               /* see COMPILE_COST_MAX */
    size_t tree_bytes;         /* The tree that is being built has at least this size as text. */
    uint16_t position;         /* the number of the current PATCH operation from 1, or 0 */
    struct bytes attribute;    /* the attribute that is being read, for error messages */
    struct writer *role_texts; /* if not NULL, collects ,{"value":TEXT} per JSON-encoded role */
    unsigned manager_parts;    /* Bit i: this PATCH has set sub-attribute i of `manager`. */
    bool keeps_flat;           /* An unknown `URN:name` is stored as a top-level key. */
    bool has_conflict;         /* Two fields of the body gave one attribute different values. */
    bool failed;               /* Once set it stays set, and `fault` keeps the first error. */
    struct scim_fault fault;
};

/* Returns true if the attribute is known and has the flag. */
static inline bool compile_has(const struct attribute *attribute, enum attribute_flags flag)
{
    return attribute != NULL && (attribute->flags & flag) != 0;
}

/* --- compiler.c. The first three functions record an error and return false. ------------------ */

bool compile_refuse(struct compiler *c, const char *type, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* Fails with 413: "`what` exceeds `limit` `unit`", and the attribute at which it does. */
bool compile_exceed(struct compiler *c, const char *what, unsigned limit, const char *unit);
bool compile_lack_memory(struct compiler *c);
/* Charges work against COMPILE_COST_MAX. Returns false if the request has failed for any reason. */
bool compile_charge(struct compiler *c, size_t cost);
/* Returns true for null, [] and {}. */
bool compile_is_empty(struct bytes value);
/* Returns the text of a JSON string, which lies in `c->texts` with a NUL after it. */
struct bytes compile_text(struct compiler *c, struct bytes string);
/* Like compile_text, for an id or a keyword. A value that is not a string is returned unchanged,
 * and a string of more than 256 bytes yields the empty text. */
struct bytes compile_word(struct compiler *c, struct bytes string);
/* Looks up `count` fields of an object by name, ignoring case. A missing field yields an empty
 * value. Returns false if one of the fields occurs twice. */
bool compile_pick(struct compiler *c, struct bytes object, const char *const *names, size_t count,
                  struct bytes *ret_values);

/* --- compile_tree.c --------------------------------------------------------------------------- */

typedef void compile_visitor(struct compiler *c, struct bytes name, struct bytes value,
                             void *context);
/* Calls `visit` for each field except passwords. A duplicate key, or a NUL in a key, is an
 * error. */
void compile_each(struct compiler *c, struct bytes object, compile_visitor *visit, void *context);
/* Returns true if a name or a path leads to or through `password`. */
bool compile_is_password(struct bytes path);
/* Returns true if the value given for a schema's URN is an object. Any other value except null and
 * [] fails the request. */
bool compile_has_attributes(struct compiler *c, struct bytes value);
/* Writes the value for a path as compact JSON, or nothing if it is absent. For `replace`, null
 * fields are kept. For `remove`, numbers need not fit a double, because an earlier release may have
 * stored such numbers. */
void compile_value(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                   struct bytes value, struct writer *out);
void compile_resource(struct compiler *c, struct bytes body);

/* --- compile_patch.c -------------------------------------------------------------------------- */

void compile_patch(struct compiler *c, struct bytes body);

/* --- compile_members.c ------------------------------------------------------------------------ */

/* Returns true if this is the attribute `members` of a group. */
bool compile_is_members(const struct compiler *c, const struct scim_path *path);
/* Returns true for `members` of a user and `groups` of a group, which no document may have. */
bool compile_is_reserved(const struct scim_path *path);
/* Records an operation on a group's members. `value` is empty if the operation has none. */
void compile_members(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                     struct bytes value);
/* Collects the ids in a user's `groups` in c->members. The attribute is read-only and is not
 * applied, so a malformed value is no error. */
void compile_groups(struct compiler *c, struct bytes value);
/* Writes the net change of all member operations. It takes 1 byte, plus at most 9 per member. */
void compile_members_put(struct member_list *members, struct writer *out);

#endif
