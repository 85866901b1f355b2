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
/* A number may be this long. The least double takes 343 bytes without an exponent. */
#define COMPILE_NUMBER_BYTES_MAX 400u

/* The arguments of a "%.*s" that quotes a name in a detail. */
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
    uint16_t position;         /* of the operation that is being read, or 0 */
    struct bytes attribute;    /* that is being read, for details */
    struct writer *role_texts; /* if not NULL, gets ,{"value":TEXT} for each role in JSON text */
    unsigned manager_parts;    /* Bit i is set once the PATCH has given sub-attribute i. */
    bool keeps_flat;           /* An unknown `URN:name` stays a member of the resource. */
    bool has_conflict; /* Two members of the resource gave one attribute different values. */
    bool failed;       /* It stays set, and `fault` keeps the first refusal. */
    struct scim_fault fault;
};

/* Returns true if the attribute is known and has the flag. */
static inline bool compile_has(const struct attribute *attribute, enum attribute_flags flag)
{
    return attribute != NULL && (attribute->flags & flag) != 0;
}

/* --- compiler.c. The three that fail return false. -------------------------------------------- */

bool compile_refuse(struct compiler *c, const char *type, const char *format, ...)
    PRINTF_LIKE(3, 4);
/* Fails with 413: "`what` exceeds `limit` `unit`", and the attribute at which it does. */
bool compile_exceed(struct compiler *c, const char *what, unsigned limit, const char *unit);
bool compile_lack_memory(struct compiler *c);
/* Adds to the cost. Returns false if the request has failed, by this cost or not. */
bool compile_charge(struct compiler *c, size_t cost);
/* Returns true for null, [] and {}. */
bool compile_is_empty(struct bytes value);
/* Returns the text of a JSON string, which lies in `c->texts` with a NUL after it. */
struct bytes compile_text(struct compiler *c, struct bytes string);
/* The same for an id or a keyword, which may also be an integer. A string that is too long for one
 * gives the empty text. */
struct bytes compile_word(struct compiler *c, struct bytes string);
/* Finds the members of an object that have these `count` names, in any case, and ignores others.
 * The value of a missing one is empty. */
bool compile_pick(struct compiler *c, struct bytes object, const char *const *names, size_t count,
                  struct bytes *ret_values);

/* --- compile_tree.c --------------------------------------------------------------------------- */

typedef void compile_visitor(struct compiler *c, struct bytes name, struct bytes value,
                             void *context);
/* Visits the members of an object but for passwords, and refuses a repeated name or a NUL in one.
 */
void compile_each(struct compiler *c, struct bytes object, compile_visitor *visit, void *context);
/* Returns true if a name or a path leads to or through `password`. */
bool compile_is_password(struct bytes path);
/* Returns true if the value for a schema's URN is an object. Else it must be empty. */
bool compile_has_attributes(struct compiler *c, struct bytes value);
/* Writes the value for a path as compact JSON, or nothing if it is absent. For `replace`, the null
 * members of its objects stay. For `remove`, it may have any number that a release has stored. */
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
/* Notes an operation on members. `value` is empty if there is none. */
void compile_members(struct compiler *c, enum patch_verb verb, const struct scim_path *path,
                     struct bytes value);
/* Lists the `groups` of a user like members. They are ignored, so no form of them is refused. */
void compile_groups(struct compiler *c, struct bytes value);
/* Writes what all operations amount to, in at most 1 + 9 bytes for each listed member. */
void compile_members_put(struct member_list *members, struct writer *out);

#endif
