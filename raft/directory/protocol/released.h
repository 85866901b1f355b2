/*
 * The encodings of administrative commands and answers in releases up to 0.4.0, called "released"
 * here. Stored logs and cached answers have them, and the stored digest of a request is computed
 * from them. Add nothing to this file.
 */
#ifndef ROLLCALL_DIRECTORY_PROTOCOL_RELEASED_H
#define ROLLCALL_DIRECTORY_PROTOCOL_RELEASED_H

#include "raft/directory/protocol/admin.h"

/* clang-format off */
/* The old commands, as rows of the table USERS_COMMANDS in command.h. */
#define RELEASED_COMMANDS(M) \
    M(USERS_ADD_DIRECTORY, users_add_directory, add_directory, 6, \
        ADMIN, true, 4, ALL, 10, DIRECTORY, AS_ADMIN) \
    M(USERS_SET_QUOTA, users_set_quota, set_quota, 7, \
        ADMIN, true, 4, ALL, 10, DIRECTORY, AS_ADMIN) \
    M(USERS_REMOVE_DIRECTORY, users_remove_directory, remove_directory, 8, \
        ADMIN, true, 4, ALL, 100, DONE, AS_ADMIN) \
    M(USERS_ADD_TOKEN, users_add_token, add_token, 9, \
        SETUP, true, 4, ALL, 10, TOKEN, AS_ADMIN) \
    M(USERS_REVOKE_TOKEN, users_revoke_token, revoke_token, 10, \
        SETUP, true, 4, ALL, 10, DONE, AS_ADMIN) \
    M(USERS_CONFIGURE, users_configure, configure, 17, \
        ADMIN, true, 5, ALL, 10, DIRECTORY, AS_ADMIN) \
    M(USERS_WEBHOOK, users_webhook, webhook, 20, \
        ADMIN, true, 5, ALL, 10, DONE, AS_ADMIN) \
    M(USERS_LOAD, users_load, load, 24, \
        ADMIN, true, 5, ALL, 1000, SCIM_DONE, AS_ADMIN)
#define RELEASED_CASE(KIND, ...) case KIND:

#define USERS_ADD_DIRECTORY_FIELDS(F)    F(bytes, name) F(u64, quota_bytes)
#define USERS_SET_QUOTA_FIELDS(F)        F(bytes, name) F(u64, quota_bytes)
#define USERS_REMOVE_DIRECTORY_FIELDS(F) F(bytes, name)
#define USERS_ADD_TOKEN_FIELDS(F) \
    F(bytes, name) F(u8, role) F(bytes, directory) F(u64, expires_ms) F(bytes, hash)
#define USERS_REVOKE_TOKEN_FIELDS(F)     F(u64, id)
#define USERS_CONFIGURE_FIELDS(F)        F(bytes, name) F(u8, sets) RELEASED_SETTINGS(F)
#define RELEASED_SETTINGS(F) \
    F(u64, quota_bytes) F(u64, history_days) F(bytes, display_name) F(bytes, customer_id) \
    F(u8, frozen)
#define USERS_WEBHOOK_FIELDS(F) \
    F(u8, verb) F(u64, id) F(u8, sets) F(bytes, url) F(u64, types) F(bytes, directory) \
    F(u32, batch) F(u8, paused) F(u64, since) F(u64, sequence) F(bytes, secret)
#define USERS_LOAD_FIELDS(F) \
    F(u8, finishes) F(u64, load) F(u64, digest) F(u64, last_id) F(u64, last_group) \
    F(u64, last_event) F(directory_info, info)

/* The first two enums are the bits of `sets`, which says which fields a USERS_CONFIGURE or
 * USERS_WEBHOOK changes. The third has the webhook verbs, numbered as in enum admin_verb. */
enum { CONFIGURE_CREATE = 1, CONFIGURE_QUOTA = 2, CONFIGURE_HISTORY = 4,
       CONFIGURE_DISPLAY_NAME = 8, CONFIGURE_CUSTOMER_ID = 16, CONFIGURE_FROZEN = 32 };
enum { WEBHOOK_URL = 1, WEBHOOK_TYPES = 2, WEBHOOK_BATCH = 4, WEBHOOK_PAUSED = 8,
       WEBHOOK_SINCE = 16 };
enum { WEBHOOK_CREATE = 1, WEBHOOK_CHANGE, WEBHOOK_DELETE, WEBHOOK_ROTATE, WEBHOOK_TEST,
       WEBHOOK_SEEK };
/* clang-format on */

struct users_command;
struct users_answer;

/* Returns true if release 0.4.0 knows all fields and types of events that the object has. */
bool released_knows(const struct admin_object *object);

/* released_upgrade converts a command of release 0.4.0 or earlier to USERS_ADMIN.
 * released_downgrade converts a USERS_ADMIN to exactly the command that 0.4.0 sends for that
 * request, if there is one. Both leave other commands unchanged. */
void released_upgrade(struct users_command *command);
void released_downgrade(struct users_command *command);

/* released_upgrade_answer converts an answer with a directory or a token to USERS_OBJECT.
 * released_downgrade_answer converts a USERS_OBJECT to the answer that the command `sent` gets in a
 * cluster of this format. */
void released_upgrade_answer(struct users_answer *answer);
void released_downgrade_answer(struct users_answer *answer, const struct users_command *sent,
                               uint64_t format);

#endif
