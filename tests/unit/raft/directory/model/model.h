/*
 * The replicated state as plain lists, searched from end to end. raft/directory is compared with
 * it. It knows the rules (the order of checks, what is remembered and for how long), and nothing of
 * rows, keys or indexes. It borrows the texts of requests, which must live as long as it does.
 *
 * Of SCIM it knows documents with userName, displayName and `active`, in this order and without
 * escapes, and operations that replace one of these. Tombstones of groups never expire in it.
 */
#ifndef ROLLCALL_TESTS_USERS_MODEL_H
#define ROLLCALL_TESTS_USERS_MODEL_H

#include "raft/directory/state.h"

/* A list only grows at its end. Its items are at[first] to at[next - 1]. */
#define MODEL_LIST(type)      \
    struct {                  \
        type *at;             \
        uint64_t first, next; \
    }

struct model_reply {
    struct request_id id;
    bool forgotten;
    bool has_own_texts; /* Its texts are a row of their own, */
    uint64_t created;   /* in the directory that this entry made. */
    uint64_t command;   /* of a request: its digest */
    struct request_id fingerprint;
    uint64_t time_ms;
    struct users_answer answer;
};
typedef MODEL_LIST(struct model_reply) model_replies;

/* What a user has beside struct user. An empty `login` stands for the userName "user-N". */
struct model_person {
    struct bytes login;
    bool has_document; /* SCIM has written it. */
};

struct model_member {
    uint64_t ref, index; /* The entry `index` added it. */
};

struct model_group {
    uint64_t id, index;
    struct bytes name;
    MODEL_LIST(struct model_member) members; /* in no order */
};

struct model_part {
    struct request_id stage;
    uint32_t number;
    uint64_t time_ms;
};

/* There is one for each name that was ever used. A removed one keeps only its name and last ids. */
struct model_directory {
    struct bytes name;
    bool exists;
    uint64_t created, created_ms, modified_ms, quota_bytes, history_days, bytes;
    uint64_t last_id, last_group, changed, deleted_groups;
    uint64_t floor;                         /* 0: tombstones have not begun */
    MODEL_LIST(struct user) users;          /* ascending by id; `first` is 0 */
    MODEL_LIST(struct model_person) people; /* in the order of `users` */
    MODEL_LIST(struct model_group) groups;
    MODEL_LIST(struct model_part) parts;
    MODEL_LIST(struct tombstone) tombstones;
    model_replies by_key;
};

/* A token has one of these for each of its secrets. */
struct model_secret {
    struct bytes hash;
    struct token_info token;
    bool revoked;
};

struct model {
    uint64_t answers_max; /* 0 until model_init */
    uint64_t index, time_ms, last_token;
    uint64_t wall_ms; /* of the last request, with its lag */
    uint64_t id_base; /* new ids are above it; a restore sets it to the index */
    uint32_t format;
    MODEL_LIST(struct model_directory) directories; /* the first is `default` */
    MODEL_LIST(struct model_secret) secrets;
    model_replies by_request;
    uint64_t unscrubbed;        /* Answers below this one precede format 5, and await a SWEEP. */
    struct users_command whole; /* Before a FINISH, the caller sets the command that was cut. */
};

void model_init(struct model *model, uint64_t answers_max);
void model_done(struct model *model);
/* `copy` is a model already, or zeros. */
void model_copy(struct model *copy, const struct model *model);

/* These are state_apply and state_skip. */
struct users_answer model_apply(struct model *model, uint64_t index,
                                const struct users_request *request);
void model_skip(struct model *model, uint64_t index, uint32_t format);

/* These return nullptr if there is none. The empty name is `default`. */
struct model_directory *model_directory(const struct model *model, struct bytes name);
struct user *model_user(const struct model_directory *directory, uint64_t id);
struct model_group *model_group(const struct model_directory *directory, uint64_t id);
const struct model_member *model_member(const struct model_group *group, uint64_t ref);

static inline struct model_person *model_person(const struct model_directory *directory,
                                                const struct user *user)
{
    return &directory->people.at[user - directory->users.at];
}

/* The caller frees `members.at` of the copy. */
struct model_group model_group_copy(const struct model_group *group);

/* Writes the JSON members of a user's document. The last is empty if the user has no email. */
#define MODEL_ATTRIBUTES   4u
#define MODEL_MEMBER_BYTES (USER_NAME_BYTES_MAX + 32u)
void model_user_document(const struct user *user, struct bytes login,
                         char ret_members[MODEL_ATTRIBUTES][MODEL_MEMBER_BYTES]);

/* Decides a request that needs this role. A token expires by the log's time. */
enum denial model_authorize(const struct model *model, struct scope scope, enum token_role role,
                            bool global);

/* --- model_check.c ---------------------------------------------------------------------------- */

/* The model has no events, so `history_bytes` is not compared. */
bool model_same_answer(const struct users_answer *a, const struct users_answer *b);
bool model_same_email(struct bytes a, struct bytes b);
bool model_same_user(const struct user *a, const struct user *b);

/*
 * Both return nullptr, or the name of what differs from the model. The first compares the counters
 * of the state and of each directory. The second also compares all users, tombstones and secrets.
 */
const char *model_compare_counters(const struct model *model, const struct state_view *view);
const char *model_compare(const struct model *model, const struct state_view *view);

#endif
