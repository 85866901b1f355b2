/* Computes the marks of the overview, which say why a directory needs attention. The set-up page
 * applies the same rules for the customer, in stateOf of app/console/connection.js. */
#ifndef ROLLCALL_DIRECTORY_MARKS_H
#define ROLLCALL_DIRECTORY_MARKS_H

#include "raft/directory/store/view.h"

/* Returns the bit 1 << mark for each enum overview_mark that a reader with this role may see. */
uint32_t marks_of(const struct state_view *view, const struct directory_row *directory,
                  unsigned role, uint64_t now_ms);

#endif
