/* Distinguished names in a form that can be compared, and an index from names to records. */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_DN_H
#define ROLLCALL_APP_CONNECTOR_LDAP_DN_H

#include "raft/base/bytes.h"

#define DN_BYTES_MAX       4096u
#define DN_INDEX_BYTES_MAX (256u << 20)

/*
 * A folded (normalised) name is in lower case, with single spaces. A comma or plus inside a value
 * is written \2c or \2b.
 */
struct dn_folded {
    char text[DN_BYTES_MAX];
};

/* These normalise a whole DN, or one value. They return "" if the input is invalid or too long. */
const char *dn_fold(const char *dn, struct dn_folded *ret_folded);
const char *dn_fold_value(struct bytes value, struct dn_folded *ret_folded);
/* Returns true if the name is the base or lies below it. */
bool dn_is_within(const char *dn, const char *base);
/* Returns the normalised value of the DN's first component if that is a cn or uid, or else nullptr.
 */
const char *dn_own_name(const char *dn, struct dn_folded *ret_folded);
/* Returns the name without its first component. */
const char *dn_parent(const char *dn);

struct dn_item {
    char *name;
    uint32_t record;
};

/*
 * An index starts as zeros, and may have duplicate names. The first search after an addition sorts
 * it, so add all names before searching.
 */
struct dn_index {
    struct dn_item *at;
    size_t count, capacity, bytes;
    bool sorted, full; /* `full` stays set once an addition has failed for lack of memory. */
};

/* Adds a copy of the name, and returns it. Returns "" if the name is empty or memory is short. */
const char *dn_index_add(struct dn_index *index, const char *name, uint32_t record);
/* Returns the number of items with that name. They are consecutive, starting at *ret_first. */
size_t dn_index_find(struct dn_index *index, const char *name, const struct dn_item **ret_first);
/* Returns true if the name is one of these bases, or lies below one. */
bool dn_index_covers(const struct dn_index *bases, const char *dn);
/* Adds a base DN unless an existing base contains it, and removes the bases that lie below it. */
void dn_index_add_base(struct dn_index *bases, const char *dn);
void dn_index_done(struct dn_index *index);

#endif
