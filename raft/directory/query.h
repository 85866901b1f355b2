/* Reading one version of the state: who may ask, lists, searches and the change feed. */
#ifndef ROLLCALL_DIRECTORY_QUERY_H
#define ROLLCALL_DIRECTORY_QUERY_H

#include "raft/base/work.h"
#include "raft/directory/command.h"
#include "raft/directory/view.h"

/*
 * Returns false only if the command cannot change what a read of this directory shows in this
 * version, nor who may read it. `ref` is the one user or group that is read, or 0 for any read.
 */
bool search_is_concerned(const struct state_view *view, struct bytes directory, uint64_t ref,
                         struct bytes command);

/* --- directories and tokens (search.c, directories.c, tokens.c) ------------------------------- */

/* Finds a directory. The empty name is `default`. The row borrows `name`. */
bool directory_find(const struct state_view *view, struct bytes name,
                    struct directory_row *ret_directory);
/* Gives the directory with this customer_id. The row borrows from the view. */
bool directory_find_customer(const struct state_view *view, struct bytes customer_id,
                             struct directory_row *ret_directory);
/* Returns the row of the directory with this number, or an empty one. */
struct profile_row directory_profile(const struct state_view *view, uint64_t directory);
struct directory_info directory_describe(const struct state_view *view,
                                         const struct directory_row *directory, bool details);
/* Returns the number of directories, `default` included, and of users in all of them. Both take
 * O(log n), the second also for each removed directory that is still to be swept. */
uint64_t directory_count(const struct state_view *view);
uint64_t directory_count_users(const struct state_view *view);
/* Returns true if a deleted directory or group has rows left, or after an erasure answers of an
 * earlier format have texts. The leader then proposes SWEEP. */
bool directory_has_garbage(const struct state_view *view);
/* Returns true if the directory has rows that are too old at this time, or too large together. The
 * leader then proposes EXPIRE (retention.c). */
bool retention_is_due(const struct state_view *view, const struct directory_row *directory,
                      uint64_t now_ms);

static inline uint64_t directory_history_days(const struct directory_row *directory)
{
    return directory->history_days != 0 ? directory->history_days : DIRECTORY_HISTORY_DAYS;
}

/* What a request wants to do. A request that is `global` concerns no single directory. If it needs
 * no role either, every valid token passes. */
struct need {
    enum token_role role;
    bool global;
};

/* What a request may use. `token.id` is 0 if the scope has no token. A token that has expired has
 * only its name and its directory. */
struct grant {
    struct token_info token;
    struct directory_row directory; /* unless the need is global */
};

/* Returns true if a write with this grant belongs to a frozen directory. A global one belongs to
 * that of its token. */
bool directory_is_frozen(const struct state_view *view, bool global, const struct grant *grant);

/*
 * Decides a request in this version. A scope without a token was accepted by the worker, so only
 * its directory is looked up. A token expires by the later of `now_ms` and the log's time.
 */
enum denial tokens_authorize(const struct state_view *view, struct scope scope, struct need need,
                             uint64_t now_ms, struct grant *ret_grant);

/*
 * Pack directories by name (put_directory_info) and tokens by id (put_token_info), after the one
 * given, as many as fit and at most `limit` (0: no limit). They return how many they packed, and
 * whether none is left.
 */
uint32_t directory_list(const struct state_view *view, struct bytes after, uint32_t limit,
                        bool details, struct writer *out, bool *ret_last);
uint32_t tokens_list(const struct state_view *view, uint64_t after, uint32_t limit,
                     struct writer *out, bool *ret_last);

/* The same with the time of their last use. If `directory` is not empty, only its tokens with the
 * role `write` are packed, as for a set-up link. If `out` is NULL, it only counts them. */
uint32_t tokens_list_details(const struct state_view *view, struct bytes directory, uint64_t after,
                             uint32_t limit, struct writer *out, bool *ret_last);
/* Returns the number of tokens that were used, and expire after the first time, up to the second.
 */
uint64_t tokens_count_expiring(const struct state_view *view, uint64_t from_ms, uint64_t to_ms);

/* Packs a directory's refusals (put_refusal), newest first, after the `*given` ones, which it
 * raises. Returns true if none is left. */
bool refusals_list(const struct state_view *view, uint64_t directory, uint64_t *given,
                   struct writer *out);

/* --- users (search.c). `directory` is the number of a directory. -------------------------------
 */

bool search_get(const struct state_view *view, uint64_t directory, uint64_t id,
                struct user *ret_user);
/* Returns the number of users in O(log n). */
uint64_t search_count(const struct state_view *view, uint64_t directory);

enum search_kind {
    SEARCH_ALL,    /* every user, by id */
    SEARCH_NAME,   /* those whose name is `sought`, by id */
    SEARCH_EMAIL,  /* those with any email that is `sought` apart from ASCII case, by id */
    SEARCH_PREFIX, /* those whose name or email begins with `sought` when all are folded (fold.h),
                      by that folded text and then by id. If both match, the name counts. */
};

struct search {
    enum search_kind kind;
    uint64_t directory;
    struct bytes sought;
    /* The search continues after this user; 0: it begins. */
    uint64_t id;
    struct bytes text;  /* SEARCH_PREFIX: the text by which that user was found */
    uint64_t etag_base; /* It is added to the index of each packed user. */
};

/*
 * Packs the next users (user_put), as many as fit and at most `limit` (0: no limit), and moves the
 * search past them, so that it then borrows from the view. If `out` is NULL it only counts them.
 * Returns how many, and whether none is left. A call examines at most SEARCH_ROWS_MAX users, and no
 * further one after SEARCH_WORK, so it may return 0 although more are left.
 */
#define SEARCH_ROWS_MAX 1024u
#define SEARCH_WORK     WORK_MS
uint32_t search_next(const struct state_view *view, struct search *search, uint32_t limit,
                     struct writer *out, bool *ret_last);

/* --- the change feed (feed.c) --------------------------------------------------------------------
 *
 * Every user has the index of its last change, and a deleted user has a tombstone with it. Sorted
 * by these indexes, a directory is a feed that contains each user once, in its current state.
 *
 * A position says that a client has all changes up to `after`, and began with the state of entry
 * `begin`. Zeros are the beginning. Any state that has applied both can continue from it. But until
 * the client reaches the end, no page may come from an older state than the page before: that one
 * left out users that changed in between, and the older state would not have them later either.
 */
struct feed_position {
    uint64_t after, begin;
    uint64_t id; /* Loaded users share one index: it also has those of `after` + 1 up to this id. */
};

/*
 * Packs the users and tombstones (tombstone_put) after this position, as many as fit and at most
 * `limit` (0: no limit), and moves the position past them; at the end, to the view's last entry.
 * Returns false, and moves nothing, if a tombstone after the position may be missing. Tombstones up
 * to `begin` are not needed, so a first copy may take longer than they are kept.
 */
NODISCARD bool feed_next(const struct state_view *view, const struct directory_row *directory,
                         struct feed_position *position, uint32_t limit, struct writer *out,
                         bool *ret_last);

#endif
