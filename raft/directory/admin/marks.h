/* Computes the marks of the overview, which say why a directory needs attention. The set-up page
 * applies the same rules for the customer, in stateOf of app/console/directory/connection.js. */
#ifndef ROLLCALL_DIRECTORY_MARKS_H
#define ROLLCALL_DIRECTORY_MARKS_H

#include "raft/directory/store/view.h"

/* Returns the directory's marks as a mask, with one bit per enum overview_mark. Marks that a token
 * with this role may not see are left out. */
uint32_t marks_of(const struct state_view *view, const struct directory_row *directory,
                  unsigned role, uint64_t now_ms);

#endif
