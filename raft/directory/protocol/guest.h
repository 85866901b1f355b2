/*
 * Recognises the names that Entra ID gives to guests, such as bo_home.example#EXT#@acme.example.
 * They look like emails, but receive no mail.
 */
#ifndef ROLLCALL_DIRECTORY_GUEST_H
#define ROLLCALL_DIRECTORY_GUEST_H

#include "raft/directory/protocol/user.h"

static inline bool guest_is_name(struct bytes address)
{
    struct bytes mark = bytes_of_text("#EXT#");
    for (size_t i = 0; i + mark.len <= address.len; i++)
        if (address.at[i] == '#' &&
            user_text_compare(bytes_of(address.at + i, mark.len), mark) == 0)
            return true;
    return false;
}

#endif
