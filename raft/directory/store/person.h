/*
 * A user's two views: the document that SCIM shows, and the name, email and `active` of /users.
 *
 * A plain user was never written by SCIM and has no document; one is made from its row on demand.
 * For any other user the document is the truth, and the row's texts and flags follow from it.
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

/* With its id, this is the userName of a plain user that is not named by its email. */
#define PERSON_NAME_PREFIX "user-"
/* No document of a plain user is larger. */
#define PERSON_PLAIN_BYTES_MAX \
    (160u + JSON_STRING_BYTES_MAX(USER_TEXTS_BYTES_MAX + USER_EMAIL_BYTES_MAX))
/* A user's document always has room for `active`, so that its size never prevents disabling it. */
#define PERSON_BYTES_MAX (RESOURCE_DOCUMENT_BYTES_MAX - (sizeof(",\"active\":false") - 1))

/* Returns the user as /users shows it. */
struct user person_simple(const struct user_row *user);
/* Sets the name, the email and the flags from the document. They borrow from `texts`. A row from
 * before FORMAT_WORK_EMAIL keeps its email until a write. */
void person_derive_in(uint64_t format, struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX]);
/* The same, as before FORMAT_WORK_EMAIL. */
void person_derive(struct user_row *user, uint8_t texts[USER_TEXTS_BYTES_MAX]);
/* The same, for a write that replaces `old`. From FORMAT_PAST on, a user who is or becomes inactive
 * keeps an old email, because an application may find the leaver's account by it. */
void person_derive_after(uint64_t format, const struct user_row *old, struct user_row *user,
                         uint8_t texts[USER_TEXTS_BYTES_MAX]);
/* Returns true if the row shows an email that FORMAT_WORK_EMAIL would not choose. */
bool person_has_old_email(const struct user_row *user);
/* Returns true if the flags are possible, and a document is valid and agrees with the row. */
bool person_valid(const struct user_row *user);
/* Returns true if a write in this format derives the row's texts and flags from its document. */
bool person_agrees(uint64_t format, const struct user_row *user);
/* Returns true if any email of the user is this one, apart from ASCII case. */
bool person_has_email(const struct user_row *user, struct bytes email);
/* Does the same for the email that /users shows, or without one for the userName. */
bool person_has_main_email(const struct user_row *user, struct bytes email);
/* Returns the externalId as a JSON string, or nothing if it is missing or empty. */
struct bytes person_key(struct bytes document);
/* Returns a hash of the key, also of a missing one. It is never 0. */
uint64_t person_key_hash(struct bytes document);
/* Returns true if the key is just a name, which may pass to another person or group. Apart from
 * ASCII case, it is then the userName, an email, the part of these before the @, or the displayName
 * of a group. */
bool person_key_is_name(struct bytes document);
/* Returns true if the user is active and has no externalId. */
bool person_is_unclaimed(const struct user_row *user);
/* Returns true if an imported user may have an email that another user holds. It needs a userName,
 * and one of the two must be inactive. An active user without a key may be an outdated copy of a
 * leaver who has one, so these two share nothing. */
bool person_may_share_email(struct bytes document, bool holder_left, bool holder_has_key);
/* Returns true if the displayName is a string that is empty or has only spaces. */
bool person_has_blank_name(struct bytes document);
/* Returns N if the name is "user-N", apart from ASCII case, and otherwise 0. */
uint64_t person_reserved_for(struct bytes name);
/* Returns the value of `active`, which is empty if there is none. */
struct bytes person_active(struct bytes document);
/* Returns the size of a document without `active`, to be compared with PERSON_BYTES_MAX. */
size_t person_bytes(struct bytes document);
/* Returns the id of the user who is the `manager`, if that has a `displayName`; otherwise 0. */
uint64_t person_named_manager(struct bytes document);

/* These write a document and return it. If it does not fit, the writer becomes bad. */
struct bytes person_put_plain(struct writer *out, const struct user_row *user, bool named_by_email);
/* These set one member of an object, to a JSON value or to a text. An empty value removes it. */
struct bytes person_put_with(struct writer *out, struct bytes object, const char *name,
                             struct bytes value);
struct bytes person_put_with_text(struct writer *out, struct bytes object, const char *name,
                                  struct bytes text);
/* Writes the user's document as it is after /users has set these texts. */
struct bytes person_put_edited(struct writer *out, const struct user_row *user,
                               struct user_texts texts, uint64_t format);
/* Writes a document that has a named manager without that name. */
struct bytes person_put_without_manager_name(struct writer *out, struct bytes document);

#endif
