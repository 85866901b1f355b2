/*
 * Checks whether a user, group or membership that Google did not list is really gone. Google's
 * lists sometimes omit rows, so each missing row is fetched with its own GET.
 *
 * If the customer has selected groups, the scope is those groups and the groups nested in them. An
 * existing user or group is then gone if no group in scope has it as a member. The scope itself is
 * rechecked first. For example, `staff` is selected and contains `bakers`, which contains Noor. If
 * the list of `staff` omits `bakers`, both `bakers` and Noor are absent. A GET of
 * staff/members/bakers returns `bakers` to the scope, and bakers/members/noor then keeps Noor.
 *
 * A group that cannot be read or confirmed stays in the scope, in doubt. Anybody may have joined
 * it, so while it is in doubt, no existing user is confirmed to have left the scope.
 */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_RECHECK_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_RECHECK_H

#include "app/connector/google/workspace.h"
#include "app/connector/source.h"

/* The caller sets `workspace`, and the other fields start as zeros. */
struct recheck {
    struct workspace *workspace;
    const struct records *directory;
    bool has_scope; /* `scope` and `outside` have been filled, which happens on first use. */
    struct records scope;
    struct records outside; /* the Rollcall directory's groups that are not in `scope` */
    bool scope_has_everybody;
    bool scope_is_uncertain; /* Google refused to show a group that the directory has. */
    uint32_t guesses;        /* requests for memberships that the directory does not have */
    /*
     * Caches has_everybody's last result: the group's id, and whether the group has a member of
     * type CUSTOMER, which stands for all users of the Workspace.
     */
    struct google_word group;
    bool group_has_everybody;
};

void recheck_done(struct recheck *recheck);
/*
 * Confirms one absence. After a failure or PRESENCE_DOUBTFUL, workspace->api.error has the reason.
 */
[[nodiscard]] int recheck_absence(struct recheck *recheck, const struct absence *absence,
                                  enum presence *ret_presence);

#endif
