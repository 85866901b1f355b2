/* The users with which sizes and speeds are measured. Neighbours in an index share few bytes. */
#ifndef ROLLCALL_TESTS_DIRECTORY_PEOPLE_H
#define ROLLCALL_TESTS_DIRECTORY_PEOPLE_H

#include "raft/base/siphash.h"
#include "raft/directory/state.h"

static inline void people_put_letters(struct writer *out, uint64_t seed, unsigned count)
{
    uint64_t bits = siphash((struct siphash_key){seed, count}, bytes_of("", 0));
    for (; count > 0; count--, bits /= 26)
        put_u8(out, (uint8_t)('a' + bits % 26));
}

static inline void people_apply(struct state *state, struct users_command command,
                                enum users_answer_kind expected)
{
    uint64_t index = state_view(state)->index + 1;
    struct users_request request = {.time_ms = 1700000000000 + index, .command = command};
    struct writer id = writer_of(request.id.at, sizeof(request.id.at));
    put_u64(&id, index);
    struct users_answer answer = state_apply(state, index, &request);
    assert(answer.kind == expected);
}

/* Directory 0 is `default`. */
static inline struct bytes people_directory(struct writer *out, uint64_t number)
{
    const uint8_t *start = out->at;
    if (number > 0) {
        put_text(out, "customer-");
        put_decimal(out, number);
    }
    return writer_since(out, start);
}

/* Returns a state that remembers only 64 answers, and has so many directories. */
static inline struct state *people_state(uint64_t directories)
{
    struct state *state = state_new(64);
    state_skip(state, 1, FORMAT_ROWS);
    for (uint64_t number = 1; number < directories; number++) {
        uint8_t name[DIRECTORY_NAME_BYTES_MAX];
        struct writer out = writer_of(name, sizeof(name));
        struct users_add_directory add = {people_directory(&out, number), DIRECTORY_QUOTA_BYTES};
        people_apply(state,
                     (struct users_command){.kind = USERS_ADD_DIRECTORY, .add_directory = add},
                     USERS_DIRECTORY);
    }
    return state;
}

/* Creates users with names of 20 bytes and emails of 24, in the directories in turn. */
static inline void people_create(struct state *state, uint64_t users, uint64_t directories)
{
    for (uint64_t i = 0; i < users; i++) {
        uint8_t at[128];
        struct writer out = writer_of(at, sizeof(at));
        people_put_letters(&out, 2 * i, 10);
        people_put_letters(&out, 2 * i + 1, 10);
        people_put_letters(&out, i, 12);
        put_text(&out, "@example.org");
        struct users_command command = {
            .scope.directory = people_directory(&out, i % directories),
            .kind = USERS_CREATE,
            .create.texts = {.name = bytes_of(at, 20), .email = bytes_of(at + 20, 24)},
        };
        people_apply(state, command, USERS_CREATED);
    }
}

#endif
