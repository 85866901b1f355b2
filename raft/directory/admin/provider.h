/*
 * Who a directory's identity provider is, from FORMAT_CONNECTION on. It is the holder of:
 *
 *  - a `write` token that is bound to the directory, also when that has expired or was revoked, or
 *    of one of its access tokens;
 *  - the token of a Google run;
 *  - an unbound `write` token, also of the token file, but only if the directory matches by
 *    userName and has no bound `write` token. The console's session token does not count.
 *
 * A closed directory has no provider.
 */
#ifndef ROLLCALL_DIRECTORY_PROVIDER_H
#define ROLLCALL_DIRECTORY_PROVIDER_H

#include "raft/directory/store/store_private.h"

/* The kinds of tokens that a provider can have. The numbers are stored. */
enum provider_kind {
    PROVIDER_NONE,
    PROVIDER_BOUND,
    PROVIDER_UNBOUND,
    PROVIDER_OF_FILE,   /* It is in the token file. */
    PROVIDER_TEMPORARY, /* It lasts for one Google run, or for one upload on the set-up page. */
    PROVIDER_KINDS
};

/* The token of a request. `id` is 0 for one of the token file. */
struct provider_token {
    uint64_t id;
    struct bytes name;
    uint64_t role;
    bool is_bound;
};

/* Returns the kind of token that this is, or PROVIDER_NONE if it is not the provider's. */
enum provider_kind provider_kind_of(const struct state_view *view,
                                    const struct directory_row *directory,
                                    struct provider_token token);

/* Returns true if the provider of the entry's directory has sent the command. `role` is that of the
 * command's replicated token. */
bool provider_sent_command(const struct applying *entry, unsigned role);

/* Returns the lowest id above `after` of a `write` token that is bound to this directory, or 0. */
uint64_t provider_next_bound(const struct state_view *view, struct bytes directory, uint64_t after);

#endif
