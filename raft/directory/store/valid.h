/* Validation of untrusted rows, used when loading a whole state or a single directory. */
#ifndef ROLLCALL_DIRECTORY_VALID_H
#define ROLLCALL_DIRECTORY_VALID_H

#include "raft/base/json.h"
#include "raft/directory/protocol/scope.h"
#include "raft/directory/store/person.h"

static inline bool valid_id(uint64_t id)
{
    return id >= 1 && id <= USER_ID_MAX;
}

static inline bool valid_token(struct bytes name, uint64_t role, struct bytes directory)
{
    char text[TOKEN_NAME_MAX + 1];
    return token_name_read(name, text) && role >= TOKEN_READ &&
           role <= (directory.len == 0 ? TOKEN_SUPPORT : TOKEN_SETUP) &&
           ((directory.len == 0 && role != TOKEN_SETUP) || directory_name_valid(directory));
}

/* Emails are not validated, because an earlier release stored some that are refused today. */
static inline bool valid_user(const struct user_row *user)
{
    return valid_id(user->id) && user->version != 0 && person_valid(user) &&
           user->gained_slot < ROLE_SLOTS && user_name_valid(user->name) &&
           user->email.len <= USER_EMAIL_BYTES_MAX && json_utf8_valid(user->email);
}

static inline bool valid_guest(const struct guest_row *guest)
{
    return valid_id(guest->id) && guest->hash.len == TOKEN_HASH_BYTES &&
           valid_token(guest->name, guest->role, bytes_of_text(DIRECTORY_DEFAULT));
}

#endif
