/*
 * SCIM reads, checked against the ledger (ledger.h) at the version that a node shows:
 *
 *   whole    Documents, versions, members and the groups of users are exactly those after that
 *            entry. So no membership is lost, and no read shows a part of the next entry.
 *   unique   No two users of a directory have one userName, and no two groups one displayName.
 */
#ifndef ROLLCALL_TESTS_SIM_RESOURCES_H
#define ROLLCALL_TESTS_SIM_RESOURCES_H

#include "tests/sim/ledger.h"

/* Returns the version in the ledger that has this resource's number and document, or nullptr. */
const struct ledger_version *resources_find(const struct ledger *ledger,
                                            const struct resource *resource);
/* Reads one resource of a directory, or with `ref` 0 all its groups, with their links. */
void resources_check_read(struct world *world, const struct state_view *view, uint32_t directory,
                          uint64_t ref);
/* Reads all resources of a directory, and compares their names. */
void resources_check_all(struct world *world, const struct state_view *view, uint32_t directory);

#endif
