#include <errno.h>

#include "raft/directory/fsm.h"
#include "tests/unit/raft/directory/script.h"

#define USER(...) ((struct row){TABLE_USERS, .user = {__VA_ARGS__}})

static int load_row(struct state *state, struct row row)
{
    static struct view_buffer buffer;
    struct map_row stored;
    struct fsm *fsm = state_fsm(state, nullptr);
    must(view_encode(&row, &buffer, &stored));
    return fsm->ops->load(fsm, stored);
}

/* Loads Alice and another row. Returns the number of index rows that they add, or the error. */
static int load_after_alice(bool is_bare, struct row row)
{
    struct state *state = state_new(STATE_ANSWERS_MAX);
    struct row home = {TABLE_DIRECTORIES, .directory = {T("default"), .last_id = 2, .changed = 9}};
    if (is_bare)
        state_load_bare(state);
    must(load_row(state, home) == 0);
    uint64_t before = state_view(state)->indexes.count;
    must(load_row(state, USER(.id = 1, T("Alice"), .version = 9)) == 0);
    int result = load_row(state, row);
    if (result == 0)
        result = state_load_end(state, 100);
    if (result == 0)
        result = (int)(state_view(state)->indexes.count - before);
    state_free(state);
    return result;
}

Test(bare_load, indexes_no_user)
{
    must(load_after_alice(true, USER(.id = 2, T("Bob"), .version = 8)) == 0);
    must(load_after_alice(false, USER(.id = 2, T("Bob"), .version = 8)) > 0);
}

Test(bare_load, refuses_what_a_load_with_indexes_refuses)
{
    for (int is_bare = 0; is_bare <= 1; is_bare++) {
        must(load_after_alice(is_bare, USER(.id = 1, T("Alice"), .version = 9)) >= 0);
        must(load_after_alice(is_bare, USER(.id = 1, T("Eve"), .version = 9)) == -EBADMSG);
        must(load_after_alice(is_bare, USER(.id = 0, T("Bob"), .version = 9)) == -EBADMSG);
        must(load_after_alice(is_bare, USER(.id = 3, T("Bob"), .version = 9)) == -EBADMSG);
    }
}
