/* Short ways to apply one command after another to a state, each as the next entry. */
#ifndef ROLLCALL_TESTS_DIRECTORY_SCRIPT_H
#define ROLLCALL_TESTS_DIRECTORY_SCRIPT_H

#include "raft/directory/webhooks/backlog.h"
#include "tests/unit/raft/directory/support.h"

#define T(text) bytes_of_text(text)

struct script {
    struct state *state;
    const struct state_view *view;
    uint64_t time_ms;
    /* The next requests have these. A token is named by a number; 0 is none, as it is for a key. */
    const char *directory;
    uint8_t token;
    uint64_t key;
    uint64_t id; /* of the next request alone; 0 gives it a new one */
};

static inline struct script script_begin(uint64_t answers_max, uint32_t format)
{
    struct state *state = state_new(answers_max);
    state_skip(state, 1, format);
    return (struct script){state, state_view(state), .time_ms = 1000, .directory = ""};
}

static inline void script_end(struct script *script)
{
    state_check(script->state);
    events_check(script->view);
    backlog_check(script->view);
    state_free(script->state);
}

static inline struct bytes hash_of(uint8_t token)
{
    static uint8_t hashes[256][TOKEN_HASH_BYTES];
    hashes[token][0] = token;
    return bytes_of(hashes[token], token != 0 ? TOKEN_HASH_BYTES : 0);
}

static inline struct users_answer run(struct script *script, struct users_command command)
{
    uint64_t index = script->view->index + 1;
    command.scope = (struct scope){T(script->directory), hash_of(script->token)};
    if (script->key != 0) {
        command.keyed = true;
        command.key = (struct users_key){request_id_of(script->key), request_id_of(command.kind)};
    }
    struct users_request request = {request_id_of(script->id != 0 ? script->id : ~index),
                                    script->time_ms, .command = command};
    script->id = 0;
    struct users_answer answer = state_apply(script->state, index, &request);
    if (script->view->rows.count < 500) { /* A larger state is checked at the end. */
        uint64_t work = work_meter;
        events_check(script->view);
        backlog_check(script->view);
        work_meter = work;
    }
    return answer;
}

#define RUN(script, KIND, arm, ...) \
    run(script, (struct users_command){.kind = (KIND), .arm = {__VA_ARGS__}})

static inline struct users_answer add_user(struct script *script, const char *name,
                                           const char *email)
{
    return RUN(script, USERS_CREATE, create, {.name = T(name), .email = T(email)});
}

static inline struct users_answer rename_user(struct script *script, uint64_t id, const char *name)
{
    return RUN(script, USERS_PATCH, patch, id, USERS_SETS(USER_TEXT_name), {.name = T(name)});
}

static inline struct users_answer delete_user(struct script *script, uint64_t id)
{
    return RUN(script, USERS_DELETE, delete, id);
}

static inline struct users_answer add_directory(struct script *script, const char *name)
{
    return RUN(script, USERS_ADD_DIRECTORY, add_directory, T(name), DIRECTORY_QUOTA_BYTES);
}

static inline struct users_answer remove_directory(struct script *script, const char *name)
{
    return RUN(script, USERS_REMOVE_DIRECTORY, remove_directory, T(name));
}

/* It has a key of its own, unless the script has one. */
static inline struct users_answer add_token(struct script *script, struct users_add_token token)
{
    token.name = T("okta");
    struct users_command command = {.keyed = true, .kind = USERS_ADD_TOKEN, .add_token = token};
    command.key.id = request_id_of(~script->view->index);
    return run(script, command);
}

static inline struct directory_row directory_of(const struct script *script, const char *name)
{
    struct directory_row directory;
    must(directory_find(script->view, T(name), &directory));
    return directory;
}

static inline uint64_t rows_in(const struct script *script, enum table table)
{
    struct map_range range = view_range(script->view, &(struct row){.table = table}, 0);
    return range.end - range.first;
}

static inline bool is_created(struct users_answer answer, uint64_t id)
{
    return answer.kind == USERS_CREATED && answer.created.id == id;
}

static inline bool is_denied(struct users_answer answer, enum denial denial)
{
    return answer.kind == USERS_DENIED && answer.denied.denial == denial;
}

#endif
