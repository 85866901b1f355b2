/* An administrator's connection, for tests that set up the directory `acme` and its tokens. */
#ifndef ROLLCALL_TESTS_NODE_WORKERS_ADMIN_H
#define ROLLCALL_TESTS_NODE_WORKERS_ADMIN_H

#include "raft/node/calls/workers_state.h"
#include "tests/unit/raft/node/workers_rig.h"

#define ACME   bytes_of_text("acme")
#define SECRET bytes_of_text("0123456789abcdef0123456789abcdef")
#define BOUND  ((struct scope){ACME, SECRET})
#define OPEN   ((struct scope){.directory = ACME})

static struct worker admin;
static uint64_t requests;

static inline struct users_answer run(struct users_command command)
{
    struct users_answer answer;
    worker_command(&admin, 1, ++requests, command);
    must(users_answer_decode(worker_expect(&admin, CALL_WRITTEN).written.answer, &answer) == 0);
    return answer;
}

static inline void add_directory(struct bytes name)
{
    struct users_command command = {.kind = USERS_ADD_DIRECTORY, .add_directory = {.name = name}};
    must(run(command).kind == USERS_DIRECTORY);
}

static inline uint64_t add_token(struct bytes hash, enum token_role role, uint64_t expires_ms)
{
    struct users_answer answer = run((struct users_command){
        .kind = USERS_ADD_TOKEN,
        .keyed = true,
        .key = {.id = request_id_of(requests)},
        .add_token = {bytes_of_text("okta"), (uint8_t)role, ACME, expires_ms, hash}});
    must(answer.kind == USERS_TOKEN);
    return answer.token.info.id;
}

/* Holds an account for the rest of the test. */
static inline void workers_hold(struct workers_rig *held, struct bytes name)
{
    struct fair_account *account = fair_open(&held->workers->fair, name, clock_ms());
    account->due_ns = account->kept_ms = UINT64_MAX;
    fair_close(&held->workers->fair, account);
}

#endif
