/*
 * An excerpt is a state that holds one directory and its tokens, without history. The node collects
 * the rows without reading other directories, and rollcallctl builds the state from them.
 */
#ifndef ROLLCALL_DIRECTORY_EXCERPT_H
#define ROLLCALL_DIRECTORY_EXCERPT_H

#include "raft/directory/state.h"

/* The node's progress in collecting the rows. Set `name`, which is borrowed, and zero the rest. */
struct excerpt_walk {
    struct bytes name;
    unsigned step;         /* the next step */
    uint64_t token;        /* the id of the token whose secrets are being read */
    struct map_range left; /* what the current step has yet to read: rows, or an index of secrets */
    bool is_index;
};

/* Packs as many further rows as fit, as fsm_pack does, and returns true after the last. The rows of
 * `view` must be those of a pinned fsm_version. A directory that does not exist has no rows. */
bool excerpt_pack(struct excerpt_walk *walk, const struct state_view *view, struct writer *out);

/* An excerpt that is being built. Initialise it with a new state, the directory's name, and the log
 * index of the version that the rows come from. */
struct excerpt {
    struct state *state;
    struct bytes name;
    uint64_t index;
    bool has_directory;
    uint64_t number;
};

/* Adds rows to the excerpt: the output of excerpt_pack, or all rows of the version in key order. */
[[nodiscard]] int excerpt_unpack(struct excerpt *excerpt, struct bytes packed);
/* Completes the state, which lacks indexes and so can only be saved. Returns -ENOENT if the
 * directory was not among the rows. */
[[nodiscard]] int excerpt_finish(struct excerpt *excerpt);

#endif
