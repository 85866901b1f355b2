/*
 * An index that finds the role rules that match a user. All rules of a directory are stored in one
 * row of TABLE_RULES, from which INDEX_RULES derives two kinds of keys and values:
 *
 *   directory                                       → the attributes that the rules read
 *   directory, number of an attribute, folded value → the rule's position, and the rule
 */
#ifndef ROLLCALL_DIRECTORY_RULE_INDEX_H
#define ROLLCALL_DIRECTORY_RULE_INDEX_H

#include "raft/directory/store/view.h"

void rule_index(struct map *indexes, bool add, const struct rules_row *row);

/* Returns the attributes that the directory's rules read. They borrow from the indexes. */
struct rule_attributes rule_index_attributes(const struct state_view *view, uint64_t directory);
/* Packs the rules that apply to a user, in their order, and returns them. The work is one lookup
 * for each of the user's values. */
struct bytes rule_index_match(const struct state_view *view, const struct user_row *user,
                              uint8_t buffer[static RULES_BYTES_MAX]);

#endif
