/*
 * Stores the lists of a file source's users, and lets them follow changes of those users.
 * admin/last_days.h has their rules. Functions that change a list invalidate borrowed rows.
 */
#ifndef ROLLCALL_DIRECTORY_DAY_LISTS_H
#define ROLLCALL_DIRECTORY_DAY_LISTS_H

#include "raft/directory/store/store_private.h"

/* The key of a row of TABLE_LAST_DAYS. The numbers are stored. */
enum last_days_list { LIST_DAYS, LIST_LAPSED, LIST_LAST_ROWS, LIST_APPROVED, LAST_DAYS_LISTS };

/* An empty list has no row. */
struct last_days_row day_lists_get(const struct state_view *view, uint64_t directory,
                                   enum last_days_list list);
/* Returns the first last day that did not fit into the list, or UINT64_MAX. */
uint64_t day_lists_until_ms(const struct state_view *view, uint64_t directory);
struct admin_object day_lists_describe(const struct state_view *view, uint64_t directory);
void day_lists_store(struct state_view *view, struct last_days_row list);
void day_lists_drop(const struct applying *entry, enum last_days_list list, uint64_t user);
void day_lists_forget(struct state_view *view, uint64_t directory);
bool day_lists_row_valid(const struct last_days_row *row);

/* Call this after a write has set a user's `active`, even if that has changed nothing. */
void day_lists_follow_decision(const struct applying *entry, uint64_t id, bool is_active);
void day_lists_follow_deletion(const struct applying *entry, uint64_t id);

#endif
