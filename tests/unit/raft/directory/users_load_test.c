#include <errno.h>
#include <stdlib.h>

#include "raft/directory/fsm.h"
#include "raft/map/batch.h"
#include "tests/unit/raft/directory/people.h"
#include "tests/unit/raft/directory/script.h"

#define ANSWERS_MAX 128u

/* Applies commands of every kind. Returns a sum of their answers. */
static uint64_t play(struct script *s, uint64_t seed, unsigned steps)
{
    static const char *const names[] = {"default", "a", "b", "c"};
    static const char *const emails[] = {"", "", "a@b", "A@b", "c@d"};
    struct chance chance = {seed};
    uint64_t sum = 0;
    for (unsigned i = 0; i < steps; i++) {
        const char *name = s->directory = names[chance_below(&chance, ARRAY_LEN(names))];
        uint64_t id = 1 + chance_below(&chance, 20), what = chance_below(&chance, 100);
        s->key = chance_below(&chance, 2) * chance_below(&chance, 400);
        s->id = chance_below(&chance, 2) * chance_below(&chance, 1000);
        s->token = chance_below(&chance, 8) == 0 ? (uint8_t)id : 0;
        s->time_ms += chance_below(&chance, STATE_KEYS_MS / 200);
        struct users_add_token token = {.role = TOKEN_WRITE, T(name), 0, hash_of((uint8_t)id)};
        struct users_answer answer = what < 40   ? add_user(s, name, emails[id % 5])
                                     : what < 70 ? rename_user(s, id, emails[what % 5])
                                     : what < 80 ? delete_user(s, id)
                                     : what < 88 ? add_directory(s, name)
                                     : what < 90 ? remove_directory(s, name)
                                     : what < 96 ? add_token(s, token)
                                     : what < 98 ? RUN(s, USERS_REVOKE_TOKEN, revoke_token, id)
                                                 : RUN(s, USERS_SWEEP, sweep, 5);
        sum = sum * 31 + answer.kind + answer.index + answer.replayed;
    }
    return sum;
}

static struct script script_for_loading(void)
{
    struct state *state = state_new(ANSWERS_MAX);
    return (struct script){state, state_view(state), .time_ms = 1000, .directory = ""};
}

static struct fsm_version pin(struct script *s)
{
    struct fsm *fsm = state_fsm(s->state, nullptr);
    return fsm->ops->pin(fsm);
}

static struct row row_at(const struct map *rows, uint64_t rank, struct map_cursor *cursor)
{
    struct row row;
    map_seek(cursor, rows, (struct map_range){rank, rank + 1});
    must(view_next(cursor, &row));
    return row;
}

Test(users_load, rows_in_any_order_and_repeated_give_a_state_that_goes_on_alike,
     .description = "slow")
{
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct script s = script_begin(ANSWERS_MAX, FORMAT_ROWS), copy = script_for_loading();
        play(&s, seed, (unsigned)seed * 100);
        struct fsm_version version = pin(&s);
        struct fsm_summary summary = fsm_summary_of(&version);
        struct chance chance = {seed};
        struct map_cursor cursor;
        for (uint64_t left = summary.rows; left > 0; left--) {
            struct row any = row_at(&version.rows, chance_below(&chance, summary.rows), &cursor);
            must(state_load(copy.state, &any) == 0);
            struct row next = row_at(&version.rows, left - 1, &cursor);
            must(state_load(copy.state, &next) == 0);
        }
        struct fsm *fsm = state_fsm(copy.state, nullptr);
        must(fsm->ops->loaded(fsm, &summary) == 0);
        copy.time_ms = s.time_ms;
        must(play(&s, ~seed, 500) == play(&copy, ~seed, 500));
        must(s.view->rows.digest == copy.view->rows.digest);
        map_drop(&version.rows);
        script_end(&s);
        script_end(&copy);
    }
}

/* Loads the rows as a state of index 100, and returns the first error. */
static int load(const struct row *rows, size_t count)
{
    struct script s = script_for_loading();
    int result = 0;
    for (size_t i = 0; i < count && result == 0; i++)
        result = state_load(s.state, &rows[i]);
    if (result == 0)
        result = state_load_end(s.state, 100);
    state_free(s.state);
    return result;
}

#define LOAD(...) \
    load((struct row[]){__VA_ARGS__}, sizeof((struct row[]){__VA_ARGS__}) / sizeof(struct row))
#define COUNTERS(...)                               \
    {                                               \
        TABLE_COUNTERS, .counters = { __VA_ARGS__ } \
    }
#define DIRECTORY(...)                                  \
    {                                                   \
        TABLE_DIRECTORIES, .directory = { __VA_ARGS__ } \
    }
#define USER(...)                            \
    {                                        \
        TABLE_USERS, .user = { __VA_ARGS__ } \
    }

Test(users_load, refuses_users_and_directories_that_do_not_fit_together)
{
    const struct row home = DIRECTORY(T("default"), .last_id = 2, .changed = 9);
    const struct row alice = USER(.id = 1, T("Alice"), T("a b@c"), 9);
    const struct row one = COUNTERS(.directories = 1), acme = DIRECTORY(T("acme"), .number = 1);
    must(LOAD(alice, home, one, acme) == 0);
    must(LOAD(home, alice, USER(.id = 1, T("Eve"), .version = 9)) == -EBADMSG);
    must(LOAD(home, USER(.id = 0, .version = 9)) == -EBADMSG);
    must(LOAD(home, USER(.id = 3, .version = 9)) == -EBADMSG);
    must(LOAD(home, USER(.id = 1, .version = 10)) == -EBADMSG);
    must(LOAD(home, USER(.id = 1, T("\xff"), .version = 9)) == -EBADMSG);
    must(LOAD(home, one, USER(.directory = 1, .id = 1, .version = 9)) == -EBADMSG);
    must(LOAD(acme) == -EBADMSG);
    must(LOAD(one, acme, DIRECTORY(T("twin"), .number = 1)) == -EBADMSG);
    must(LOAD(one, acme, {TABLE_GARBAGE, .garbage = {1}}) == -EBADMSG);
    must(LOAD(one, DIRECTORY(T("default"), .number = 1)) == -EBADMSG);
    must(LOAD(one, DIRECTORY(T("Acme"), .number = 1)) == -EBADMSG);
    must(LOAD(DIRECTORY(T("default"), .changed = 101)) == -EBADMSG);
}

Test(users_load, refuses_answers_and_keys_that_do_not_fit_together)
{
    uint8_t at[USERS_ANSWER_BYTES_MAX];
    struct writer out = writer_of(at, sizeof(at));
    users_answer_put(&out, &(struct users_answer){.index = 5, .kind = USERS_NOT_FOUND});
    const struct bytes answer = writer_bytes(&out), a = T("aaaaaaaaaaaaaaaa"),
                       b = T("bbbbbbbbbbbbbbbb");
    const struct row first = {TABLE_ANSWERS, .answer = {0, a, 1, answer}};
    const struct row key = {TABLE_KEYS, .keyed = {0, 0, a, a, 1, answer}};
    const struct row two = COUNTERS(.answers = 2), home = DIRECTORY(T("default"), .keys = 2);
    must(LOAD(two, first, {TABLE_ANSWERS, .answer = {1, b, 1, answer}}, home, key) == 0);
    must(LOAD(two, first) == -EBADMSG);
    must(LOAD(two, first, {TABLE_ANSWERS, .answer = {1, a, 1, answer}}) == -EBADMSG);
    must(LOAD(two, first, {TABLE_ANSWERS, .answer = {1, b, 1, b}}) == -EBADMSG);
    must(LOAD(COUNTERS(.answers = 3), first, {TABLE_ANSWERS, .answer = {2, b, 1, answer}}) != 0);
    must(LOAD(first, {TABLE_ANSWERS, .answer = {ANSWERS_MAX + 64, b, 1, answer}}) == -EBADMSG);
    must(LOAD(key) == -EBADMSG);
    must(LOAD(home, key, {TABLE_KEYS, .keyed = {0, 1, a, a, 1, answer}}) == -EBADMSG);
    must(LOAD(key, DIRECTORY(T("default"), .keys = 2, .keys_first = 1)) == -EBADMSG);
}

Test(users_load, the_last_id_is_given_once)
{
    struct script s = script_for_loading();
    struct row home = DIRECTORY(T("default"), .last_id = USER_ID_MAX - 1);
    must(state_load(s.state, &home) == 0 && state_load_end(s.state, USER_ID_MAX) == 0);
    must(is_created(add_user(&s, "last", ""), USER_ID_MAX));
    must(add_user(&s, "too late", "").kind == USERS_REJECTED);
    script_end(&s);
}

/* Changes one byte of a row, or leaves the row out. Returns false if the rest does not load. */
static bool load_damaged(struct script *s, const struct fsm_version *version, struct chance *chance)
{
    struct fsm *fsm = state_fsm(s->state, nullptr);
    uint64_t few = 1 + chance_below(chance, version->rows.count); /* The small tables are first. */
    uint64_t damaged = chance_below(chance, few);
    struct map_cursor cursor;
    struct map_row row;
    map_seek(&cursor, &version->rows, (struct map_range){0, version->rows.count});
    for (uint64_t rank = 0; map_next(&cursor, &row); rank++) {
        uint8_t at[1024];
        size_t len = row.key.len + row.value.len;
        memcpy(at, row.key.at, row.key.len);
        memcpy(at + row.key.len, row.value.at, row.value.len);
        if (rank == damaged && chance_below(chance, 8) == 0)
            continue;
        if (rank == damaged)
            at[chance_below(chance, len)] ^= (uint8_t)(1u << chance_below(chance, 8));
        row = (struct map_row){{at, row.key.len}, {at + row.key.len, row.value.len}};
        if (fsm->ops->load(fsm, row) != 0)
            return false;
    }
    return state_load_end(s->state, version->index) == 0;
}

/* The digest is not compared here, because whoever changes a row can change that too. */
Test(users_load, a_damaged_state_is_refused_or_keeps_working, .description = "slow")
{
    struct script s = script_begin(ANSWERS_MAX, FORMAT_ROWS);
    play(&s, 1, 300);
    struct fsm_version version = pin(&s);
    struct chance chance = {1};
    unsigned loaded = 0, tries = 400;
    for (unsigned i = 0; i < tries; i++) {
        struct script copy = script_for_loading();
        if (load_damaged(&copy, &version, &chance)) {
            copy.time_ms = s.time_ms;
            play(&copy, i, 300);
            loaded++;
        }
        state_free(copy.state);
    }
    must(loaded > 0 && loaded < tries);
    map_drop(&version.rows);
    script_end(&s);
}

static int load_unsorted(struct state *state, const struct row *row)
{
    static struct view_buffer buffer;
    struct map_row stored;
    must(view_encode(row, &buffer, &stored));
    return state_load_unsorted(state, stored);
}

/* Loads large tombstones, of which more than a batch holds, and then the first one again. */
static int load_history(uint64_t repeated_ms)
{
    static uint8_t text[16384];
    const uint64_t count = MAP_BATCH_BYTES / sizeof(text) + 10;
    struct script s = script_for_loading();
    struct row home = DIRECTORY(T("default"), .last_id = count, .changed = count);
    struct row row = {
        TABLE_TOMBSTONES,
        .tombstone = {.type = ITEM_USER,
                      .external_id = {memset(text, 'x', sizeof(text)), sizeof(text)}}};
    must(load_unsorted(s.state, &home) == 0);
    for (uint64_t i = 0; i <= count; i++) {
        row.tombstone.id = row.tombstone.version = count - i % count;
        row.tombstone.time_ms = i == count ? repeated_ms : 0;
        must(load_unsorted(s.state, &row) == 0);
    }
    int result = state_load_end(s.state, count);
    must(view_retained_bytes(s.view, 0, TABLE_TOMBSTONES) == count * row_retained_bytes(&row));
    state_free(s.state);
    return result;
}

Test(users_load, history_is_stored_in_batches_and_a_repeated_row_must_be_the_same,
     .description = "slow")
{
    must(load_history(0) == 0);
    must(load_history(1) == -EBADMSG);
}

Test(users_load, unsorted_rows_are_validated_at_the_end)
{
    for (uint64_t id = 0; id < 2; id++) {
        struct script s = script_for_loading();
        struct row home = DIRECTORY(T("default"), .last_id = 1, .changed = 1);
        struct row row = {TABLE_TOMBSTONES,
                          .tombstone = {.version = 1, .type = ITEM_USER, .id = id}};
        must(load_unsorted(s.state, &home) == 0 && load_unsorted(s.state, &row) == 0);
        must(state_load_end(s.state, 1) == (id == 0 ? -EBADMSG : 0));
        state_free(s.state);
    }
}

/* The last users are too few for their batch to be flushed before the end. */
Test(users_load, a_load_in_several_slices_gives_all_index_rows)
{
    struct state *state = people_state(1), *copy = state_new(64);
    people_create(state, 2 * 4096 + 10, 1);
    const struct state_view *view = state_view(state);
    struct map_cursor cursor;
    must(state_load(copy, &(struct row){.table = TABLE_COUNTERS, .counters = view->counters}) == 0);
    map_seek(&cursor, &view->rows, (struct map_range){0, view->rows.count});
    for (struct map_row row; map_next(&cursor, &row);)
        must(state_load_unsorted(copy, row) == 0);
    must(state_load_end(copy, view->index) == 0);
    must(map_equal(&state_view(copy)->indexes, &view->indexes));
    state_free(copy);
    state_free(state);
}
