/* The rows that a node finds for one directory are those that a filter keeps of the whole state. */
#include "raft/directory/excerpt.h"

#include "raft/directory/fsm.h"
#include "tests/unit/raft/directory/script.h"

#include <errno.h>

static uint64_t count_rows(struct bytes packed)
{
    uint64_t fields = 0;
    for (struct reader in = reader_of(packed); reader_left(&in) > 0; fields++)
        (void)get_bytes(&in);
    return fields / 2;
}

/* Returns how many rows the node sends, in pieces of `room` bytes. */
static uint64_t compare(const struct script *s, const char *name, size_t room)
{
    static uint8_t at[1 << 16];
    struct fsm *fsm = state_fsm(s->state, nullptr);
    struct state_view view = {.rows = fsm->ops->pin(fsm).rows,
                              .indexes = map_pin(&s->view->indexes)};
    struct excerpt found = {.state = state_new(64), T(name), s->view->index}, filtered = found;
    struct excerpt_walk walk = {.name = T(name)};
    struct writer out = writer_of(at, sizeof(at));
    uint64_t sent = 0;
    filtered.state = state_new(64);
    must(fsm_pack(&view.rows, 0, &out) == view.rows.count);
    must(excerpt_unpack(&filtered, writer_bytes(&out)) == 0);
    for (bool last = false; !last; sent += count_rows(writer_bytes(&out))) {
        out = writer_of(at, room);
        last = excerpt_pack(&walk, &view, &out);
        must(excerpt_unpack(&found, writer_bytes(&out)) == 0);
    }
    int expected = sent > 0 ? 0 : -ENOENT;
    must(excerpt_finish(&found) == expected && excerpt_finish(&filtered) == expected);
    must(map_equal(&state_view(found.state)->rows, &state_view(filtered.state)->rows));
    state_free(found.state);
    state_free(filtered.state);
    view_unpin(&view);
    return sent;
}

Test(excerpt, takes_only_the_rows_of_its_directory_wherever_a_piece_ends)
{
    static const char *const names[] = {"default", "acme", "acme-2", "beta"};
    struct script s = script_begin(64, FORMAT_NEWEST);
    for (size_t id = 1; id <= 3 * ARRAY_LEN(names); id++) {
        const char *name = names[id % ARRAY_LEN(names)];
        (void)add_directory(&s, name);
        (void)add_token(&s, (struct users_add_token){
                                .role = TOKEN_WRITE, .directory = T(name), .hash = hash_of(id)});
        s.token = id;
        must(RUN(&s, USERS_EXCHANGE, exchange, id, hash_of(100 + id)).kind == USERS_TOKEN);
        s.token = 0;
        s.directory = name;
        must(add_user(&s, "Ann", "").kind == USERS_CREATED);
        s.directory = "";
    }
    /* The counters and the directory; and three times a user, a token and its two secrets. */
    for (size_t room = 128; room < 400; room++)
        cr_assert(eq(u64, compare(&s, names[room % ARRAY_LEN(names)], room), 2 + 3 * 4));
    must(compare(&s, "acm", 128) == 0);
    script_end(&s);
}
