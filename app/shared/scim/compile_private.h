/*
 * Declarations that the source files of scim_compile share. Every `value` parameter is valid JSON
 * without surrounding white space.
 *
 * A group's body may be 16 MiB long. To save memory, operations and members are read directly from
 * the text. Only the other attributes are parsed into trees, each at most the size of a stored
 * resource.
 */
#ifndef ROLLCALL_APP_SCIM_COMPILE_PRIVATE_H
#define ROLLCALL_APP_SCIM_COMPILE_PRIVATE_H

#include "app/shared/scim/compile.h"
#include "app/shared/scim/parse.h"
#include "raft/base/json.h"

#define COMPILE_OPERATIONS_BYTES_MAX (1u << 20)
/*
 * COMPILE_COST_MAX limits the time and memory spent on one request. A body of up to 64 KiB never
 * reaches it. Member ids are not counted, because RESOURCE_MEMBERS_MAX limits them. Each other part
 * of the body adds this cost:
 *
 *   a value            its length plus COMPILE_VALUE_COST, again for each nested value
 *   an empty member    COMPILE_VALUE_COST
 *   a path             half its length, plus COMPILE_SLOW_COST per `(` and per non-ASCII byte
 *   a path's filter    its compiled length, unless it selects members
 */
#define COMPILE_COST_MAX   (4u << 20)
#define COMPILE_VALUE_COST 64u
#define COMPILE_SLOW_COST  32u
/* The maximum length of a JSON number. It leaves room for the smallest double, which takes 343
 * bytes when written without an exponent. */
#define COMPILE_NUMBER_BYTES_MAX 400u

/* The arguments of a "%.*s" that quotes a name in an error message. */
#define QUOTED(name) (int)((name).len < 160 ? (name).len : 160), (const char *)(name).at

struct member_list {
    struct listed_member *at; /* in the order of the request */
    uint32_t count, capacity;
    uint32_t seen, skipped;
    bool replaces;
    bool has_bare; /* The current list has a plain id, such as "7" instead of {"value":"7"}. */
};

struct compiler {
    enum item_type type;
    uint64_t ref;
    struct writer change; /* the output: a resource's document, or a PATCH's operations */
    struct member_list members;
    struct writer texts;    /* decoded strings; as large as the body */
    char *scratch;          /* a buffer of RESOURCE_DOCUMENT_BYTES_MAX + 1 bytes */
    size_t cost;            /* the work so far, which COMPILE_COST_MAX limits */
    size_t tree_bytes;      /* a lower bound on the current tree's size as JSON text */
    uint16_t position;      /* the current PATCH operation, counted from 1; 0 if none */
    struct bytes attribute; /* the attribute that is being read, for error messages */
    /* If this is not nullptr, read_role appends `,{"value":TEXT}` to it for each role that was sent
     * as JSON inside the string TEXT. */
    struct writer *role_texts;
    unsigned manager_parts; /* Bit i: this PATCH has set sub-attribute i of `manager`. */
    /* The known attributes that this PATCH has set. The attribute table has fewer rows. */
    const struct attribute *assigned[128];
    size_t assigned_count;
    bool keeps_flat;   /* An unknown `URN:name` is stored as a top-level key. */
    bool has_conflict; /* Two fields of the body gave one attribute different values. */
    bool failed;       /* Once set it stays set, and `fault` keeps the first error. */
    struct scim_fault fault;
};

/* Returns true if the attribute is known and has the flag. */
static inline bool compile_has(const struct attribute *attribute, enum attribute_flags flag)
{
    return attribute != nullptr && (attribute->flags & flag) != 0;
}

/* --- compiler.c. The first three functions record an error and return false. ------------------ */

[[gnu::format(printf, 3, 4)]] bool compile_refuse(struct compiler *c, const char *type,
                                                  const char *format, ...);
/* Fails the request with status 413 and the message "`what` exceeds `limit` `unit`". If an
 * attribute is being read, the message names it. */
bool compile_exceed(struct compiler *c, const char *what, unsigned limit, const char *unit);
bool compile_lack_memory(struct compiler *c);
/* Charges work against COMPILE_COST_MAX. Returns false if the request has failed for any reason. */
bool compile_charge(struct compiler *c, size_t cost);
/* Returns true for null, [] and {}. */
bool compile_is_empty(struct bytes value);
/* Decodes a JSON string into `c->texts`, and returns the text, which is NUL-terminated. */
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
/* Returns true if the attribute or a sub-attribute in this path is named `password`. */
bool compile_is_password(struct bytes path);
/* Returns true if the value given for a schema's URN is an object. Any other value except null and
 * [] fails the request. */
bool compile_has_attributes(struct compiler *c, struct bytes value);
/* Validates the value for `path` and writes it as compact JSON. Writes nothing for null, [] or {}.
 * For `replace`, an object's null fields are kept, because they remove the stored fields. For
 * `remove`, a number beyond the range of a double is accepted, so that a client can remove one that
 * an earlier release stored. */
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
