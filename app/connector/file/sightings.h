/*
 * An index of the places in which an email, a user name, a name or an id occurs: in which kinds of
 * rows, and in which kinds of users. Emails and user names are one kind of text, called logins.
 * The index stores keyed hashes instead of the texts.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_SIGHTINGS_H
#define ROLLCALL_APP_CONNECTOR_FILE_SIGHTINGS_H

#include "app/connector/file/roster.h"

enum sighting {
    SEEN_IN_ROW = 1,             /* any row */
    SEEN_IN_CURRENT_ROW = 2,     /* a row that counts, is not inactive, and has started */
    SEEN_IN_EARLY_ROW = 4,       /* such a row that starts after today */
    SEEN_WITHOUT_ID = 8,         /* a row without an id, other than a cut one */
    SEEN_IN_USER = 16,           /* any active user */
    SEEN_IN_KEYED_USER = 32,     /* an active user with a key */
    SEEN_IN_CLOSING_ROW = 64,    /* an inactive row that is closing a placeholder */
    SEEN_IN_SEVERAL_ROWS = 128,  /* at least two current or early rows */
    SEEN_IN_SEVERAL_USERS = 256, /* at least two active users */
};

#define SEEN_IN_ACTIVE_ROW (SEEN_IN_CURRENT_ROW | SEEN_IN_EARLY_ROW)

struct sightings {
    struct siphash_key seed;
    uint64_t *slot; /* The lowest bits have the sightings, and the others have the hash. */
    size_t slots;
};

/* Indexes the roster and the directory. Returns false if there is no memory. */
[[nodiscard]] bool sightings_init(struct sightings *index, const struct roster *roster,
                                  const struct records *directory);
void sightings_done(struct sightings *index);

/* These functions return a set of enum sighting. */
unsigned sightings_of_email(const struct sightings *index, const struct record_item *person);
unsigned sightings_of_logins(const struct sightings *index, const struct record_item *person);
/* A user is *found* by the email, or by the name if the user has no email. */
unsigned sightings_of_user(const struct sightings *index, const struct record_item *user);
/* Returns true if an active user's id is a word of a row whose cells do not fit the header. */
bool sightings_has_unread_id(const struct sightings *index, const struct record_item *user);

/* Adds sightings to the email and the user name of a row. */
void sightings_add_logins(struct sightings *index, const struct record_item *row, unsigned seen);

#endif
