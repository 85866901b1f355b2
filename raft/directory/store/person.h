/*
 * A user has two representations: the SCIM document, and the name, email and `active` of /users.
 *
 * A "plain" user was never written by SCIM and has no stored document, so one is built from its row
 * on demand. For any other user, the row's name, email and flags are derived from the document.
 */
#ifndef ROLLCALL_DIRECTORY_PERSON_H
#define ROLLCALL_DIRECTORY_PERSON_H

#include "raft/directory/protocol/user.h"
#include "raft/directory/store/tables.h"

/* The `flags` of a user's row. The numbers are stored. */
enum person_flag {
    PERSON_INACTIVE = 1,    /* "active":false. A plain user can have it from FORMAT_ACTIVE on. */
    PERSON_NAMED_BY_ID = 2, /* The email of this plain user is another user's userName. */
};

/* If a plain user's email cannot be its userName, the userName is this prefix and the user's id. */
#define PERSON_NAME_PREFIX "user-"
/* The maximum size of the document that person_put_plain generates. */
#define PERSON_PLAIN_BYTES_MAX \
    (160u + JSON_STRING_BYTES_MAX(USER_TEXTS_BYTES_MAX + USER_EMAIL_BYTES_MAX))
/* The largest user document without `active`. Room for that field is reserved, so that the size
 * limit never prevents a deactivation. */
#define PERSON_BYTES_MAX (RESOURCE_DOCUMENT_BYTES_MAX - (sizeof(",\"active\":false") - 1))

/* Returns the user as /users shows it. */
struct user person_simple(const struct user_row *user);
/*
 * Derives the row's name, email and flags from its document. The strings borrow from `texts`. A row
 * from before FORMAT_WORK_EMAIL keeps its email until the user is written again, and one from
 * before FORMAT_FULL_NAMES keeps its name until the user changes.
 */
void person_derive_in(uint64_t format, struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX]);
/* Like person_derive_in, but chooses the email by the rules before FORMAT_WORK_EMAIL. */
void person_derive(struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX]);
/*
 * Like person_derive_in, for a write that replaces the row `old`.
 *
 * FORMAT_WORK_EMAIL changed which of a user's `emails` is shown, so any write to an older row may
 * switch its email (person_has_old_email). But the application may need the email that it knows to
 * find a deactivated user's account. So from FORMAT_PAST on, such a row stays with the older rules
 * if the user is inactive after the write.
 */
void person_derive_after(uint64_t format, const struct user_row *old, struct user_row *user,
                         uint8_t texts[USER_TEXTS_BYTES_MAX]);
/* Returns true if the row's email was chosen from `emails` by the rules before FORMAT_WORK_EMAIL,
 * and the current rules would choose differently. */
bool person_has_old_email(const struct user_row *user);
/* If the displayName repeats an email, the rules before FORMAT_FULL_NAMES make it the row's name,
 * and the current rules prefer the document's `name`. These return true if the two rules differ for
 * this user, and the row follows the old or the new one. */
bool person_has_old_name(const struct user_row *user);
bool person_has_new_name(const struct user_row *user);
/* These return the format by whose rules a user's name and email were derived. That is the
 * cluster's `format`, unless the user still follows older rules. */
uint64_t person_format(uint64_t format, bool has_old_email, bool has_old_name);
uint64_t person_format_of(uint64_t format, const struct user_row *user);
/* Returns true if the flags are valid, and the document, if any, is valid and matches the row. */
bool person_valid(const struct user_row *user);
/* Returns true if the row's name, email and flags are what this format derives from its
 * document. */
bool person_agrees(uint64_t format, const struct user_row *user);
/* Returns true if any email of the user is this one, apart from ASCII case. */
bool person_has_email(const struct user_row *user, struct bytes email);
/* Returns true if /users shows this email for the user, apart from ASCII case. If it shows none,
 * the userName is compared instead. */
bool person_has_main_email(const struct user_row *user, struct bytes email);
/* Returns the key (externalId) as a JSON string, or empty bytes if it is missing or empty. */
struct bytes person_key(struct bytes document);
/* Returns a hash of the externalId. It is never 0, even if the externalId is missing. */
uint64_t person_key_hash(struct bytes document);
/* Returns true if the externalId is merely a name, which another person or group could get later.
 * That is so if it equals the userName, an email, the part of either before the @, or a group's
 * displayName, ignoring ASCII case. */
bool person_key_is_name(struct bytes document);
/* Returns true if the user is active and has no externalId. */
bool person_is_unclaimed(const struct user_row *user);
/*
 * Returns true if the imported user `document` may share an email with an existing user, the
 * holder. The imported user needs a userName, and at least one of the two users must be inactive.
 *
 * There is one exception. If the inactive holder has an externalId, an active user without one is
 * refused: it may be the same person, from a file that predates the deactivation.
 */
bool person_may_share_email(struct bytes document, bool holder_left, bool holder_has_key);
/* Returns true if the displayName is a string that is empty or has only spaces. */
bool person_has_blank_name(struct bytes document);
/* Returns N if the name is "user-N", apart from ASCII case, and otherwise 0. */
uint64_t person_reserved_for(struct bytes name);
/* Returns the value of `active`, which is empty if there is none. */
struct bytes person_active(struct bytes document);
/* Returns the size of a document without `active`, to be compared with PERSON_BYTES_MAX. */
size_t person_bytes(struct bytes document);
/* Returns the user id of the document's `manager`, or 0 if that field lacks an id or a
 * displayName. */
uint64_t person_named_manager(struct bytes document);

/* The functions from here on write a document and return it. If it does not fit, the writer is
 * marked bad. */
struct bytes person_put_plain(struct writer *out, const struct user_row *user, bool named_by_email);
/* These set one field of an object, to a JSON value or to a text. An empty `value` removes it. */
struct bytes person_put_with(struct writer *out, struct bytes object, const char *name,
                             struct bytes value);
struct bytes person_put_with_text(struct writer *out, struct bytes object, const char *name,
                                  struct bytes text);
/* Writes the user's document with the name and email that a request to /users has set. */
struct bytes person_put_edited(struct writer *out, const struct user_row *user,
                               struct user_texts texts, uint64_t format);
/* Writes the document without its manager's displayName. The document must have that name. */
struct bytes person_put_without_manager_name(struct writer *out, struct bytes document);

#endif
