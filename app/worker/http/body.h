/*
 * JSON bodies → users and other flat objects, read with raft/base/json.h.
 *
 * json-c is not used for these bodies, because its tree loses what the answers depend on: it keeps
 * only the last of repeated members, cuts a key at its first NUL, and up to version 0.18 replaces
 * some valid surrogate pairs, such as that of U+2D800, with U+FFFD.
 */
#ifndef ROLLCALL_APP_BODY_H
#define ROLLCALL_APP_BODY_H

#include "raft/base/json.h"
#include "raft/directory/protocol/command.h"

/* Enough for every message that is written here. */
#define BODY_FAULT_BYTES_MAX 256u

struct body_fault {
    bool malformed; /* invalid JSON: 400; else its members are not valid: 422 */
    char what[BODY_FAULT_BYTES_MAX];
};

/* Memory for the texts of a user. */
struct body_text {
    uint8_t name[USER_NAME_BYTES_MAX], email[USER_EMAIL_BYTES_MAX];
};

/* Borrowed from a struct body_text. */
struct body_user {
    uint8_t sets; /* which texts the body has: USERS_SETS */
    struct user_texts texts;
    struct bytes id; /* the value of `id` as JSON, borrowed from the body; empty if there is none */
};

/*
 * {"name":"Alice","email":"alice@example.org"}; optional members may be missing or null. Unknown
 * members are ignored. -EBADMSG and *ret_fault if the text is not JSON, or not a valid user.
 */
[[nodiscard]] int body_read_user(struct bytes text, struct body_text *store,
                                 struct body_user *ret_user, struct body_fault *ret_fault);

/*
 * A merge patch (RFC 7396) for a user: its members are set, null removes an optional text. -EBADMSG
 * and *ret_fault as above, also if the result would not be a valid user.
 */
[[nodiscard]] int body_read_patch(struct bytes text, struct body_text *store,
                                  struct body_user *ret_user, struct body_fault *ret_fault);

/* Adds `active` to the user's `sets`. -EBADMSG and *ret_fault unless it is a boolean or null. */
[[nodiscard]] int body_read_active(struct bytes text, struct body_user *user,
                                   struct body_fault *ret_fault);

/* The members of an object. Others are refused if the form is `closed`, and else ignored. */
struct body_form {
    size_t count;
    const char *names[16];
    bool closed;
    bool last_repeats; /* The member with the last name may be repeated: its last value counts. */
};

/* Sets one value for each name of the form: its JSON text, or nothing if the member is missing.
 * -EBADMSG and *ret_fault if the text is not an object of this form, or repeats a member. */
[[nodiscard]] int body_read_object(struct bytes text, const struct body_form *form,
                                   struct bytes *ret_values, struct body_fault *ret_fault);
/* Returns true if the value is neither missing nor null. */
bool body_has(struct bytes value);
/* Decodes a string into `store`. The result is empty if the value is no string or does not fit. */
struct bytes body_string(struct bytes value, struct writer *store);

#endif
