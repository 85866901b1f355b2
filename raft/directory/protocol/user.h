/*
 * A user as /users shows it: a name, and an email that is empty if there is none. Released commands
 * and calls have exactly these texts, in this order. What the state stores of a user is in
 * tables.h.
 */
#ifndef ROLLCALL_DIRECTORY_USER_H
#define ROLLCALL_DIRECTORY_USER_H

#include "raft/base/json.h"
#include "raft/base/schema.h"

#define USER_NAME_BYTES_MAX 1024u
/* RFC 5321 §4.5.3.1.3: a path of 256 octets, less its angle brackets. */
#define USER_EMAIL_BYTES_MAX 254u

/*
 * True for what may be an email: HTML's rule for addresses (a valid e-mail address), extended to
 * letters beyond ASCII (RFC 6531). 64 bytes before the '@', labels of 1 to 63 bytes after it, 254
 * bytes in all. Beyond ASCII whatever is surely no letter is refused: controls, blanks, what has no
 * width or turns the direction of writing, punctuation, symbols, what is private or unassigned for
 * ever. By a table, so that every node of every version decides alike.
 */
bool user_email_valid(struct bytes email);

/* What an email that is refused must be, for people. */
#define USER_EMAIL_DEMAND                                                                  \
    "must be an address as name@host: up to 64 bytes, one `@`, labels with dots between; " \
    "letters of any script, no blanks, controls or quotes"

/* Largest id: what every JSON reader keeps exactly (RFC 8259 §6). */
#define USER_ID_MAX ((UINT64_C(1) << 53) - 1)

/* Patches and searches name a text by its number. */
enum user_text { USER_TEXT_name, USER_TEXT_email, USER_TEXTS_COUNT };

/* Of both texts together, and with a length of 32 bits before each. */
#define USER_TEXTS_BYTES_MAX     (USER_NAME_BYTES_MAX + USER_EMAIL_BYTES_MAX)
#define USER_TEXTS_PUT_BYTES_MAX (USER_TEXTS_BYTES_MAX + 8u)

struct user_texts {
    struct bytes name, email;
};

/* A user as the outside sees it: a borrowed view, valid while the state it came from is. */
struct user {
    uint64_t id;
    uint64_t index; /* raft index of the last change: the ETag */
    union {
        struct user_texts texts;
        struct {
            struct bytes name, email;
        };
    };
    bool inactive; /* SCIM has disabled it */
    bool is_tied;  /* in a feed: the next user has the same index */
};

/* Which users a list has. The last five are active ones: with and without an externalId, written or
 * not since the restore that the directory warns of, and announced by the caller. */
enum user_activity {
    ACTIVITY_ANY,
    ACTIVITY_ACTIVE,
    ACTIVITY_INACTIVE,
    ACTIVITY_CLAIMED,
    ACTIVITY_UNCLAIMED,
    ACTIVITY_CONFIRMED,
    ACTIVITY_UNCONFIRMED,
    ACTIVITY_ANNOUNCED
};

/* Returns true for UTF-8 of at most USER_NAME_BYTES_MAX, which may be empty. */
bool user_name_valid(struct bytes name);
/* Returns true if the name is valid, and the email is valid or empty. */
bool user_texts_valid(const struct user_texts *texts);
/* Within the limits: what a decoder of a node's answer asks. */
bool user_texts_fit(const struct user_texts *texts);

/* Of an ASCII letter. */
uint8_t user_text_lower(uint8_t byte);
/* As memcmp would compare them in lower case, ASCII's, and what is shorter first. */
int user_text_compare(struct bytes a, struct bytes b);

/* The texts as a field of schemas. */
#define SCHEMA_TYPE_texts struct user_texts
void put_texts(struct writer *out, struct user_texts texts);
struct user_texts get_texts(struct reader *in);
void print_texts(struct writer *out, const char *name, struct user_texts texts);

/* A user in a packed list: id, index, texts. The top byte of the id has the bit 1 if the user is
 * inactive, and 2 if it is tied. */
#define USER_PACKED_BYTES_MAX (16u + USER_TEXTS_PUT_BYTES_MAX)
size_t user_packed_bytes(const struct user *user);
void user_put(struct writer *out, const struct user *user);
/* The reader becomes bad at a tombstone, or if a text is over its limit. */
struct user user_get(struct reader *in);

/*
 * What is left of a user that was deleted: that it was, by which entry, and when by the clocks in
 * the log. In a packed list it stands where the user stood, with a top byte of the id that no user
 * has.
 */
struct tombstone {
    uint64_t id;
    uint64_t index;
    uint64_t time_ms;
};
#define TOMBSTONE_PACKED_BYTES 24u
void tombstone_put(struct writer *out, const struct tombstone *tombstone);
/* What comes next in a packed list is one. */
bool tombstone_is_next(const struct reader *in);
struct tombstone tombstone_get(struct reader *in);

#endif
