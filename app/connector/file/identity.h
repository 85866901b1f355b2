/*
 * How a roster's ids and names are compared.
 *
 * An id is what a row says, such as `7`. A key is a user's externalId. HR systems give a leaver's
 * number to new people, so the second person with the id `7` gets the key `7~2`, and the third
 * gets `7~3`. That number is called the generation.
 */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_IDENTITY_H
#define ROLLCALL_APP_CONNECTOR_FILE_IDENTITY_H

#include "app/connector/record.h"

/* The rest of a key is left for `~` and a generation. */
#define IDENTITY_ID_BYTES_MAX 240u
/* This is room for identity_put_name() to write any name but a contrived one. */
#define IDENTITY_NAME_BYTES_MAX (4 * RECORD_FIELD_BYTES_MAX)

/*
 * Returns the id in a cell, which may point into `store`. It is empty if the cell has no usable id.
 * An id of digits loses its leading zeros, because a spreadsheet drops them. An id that is an email
 * or begins outside ASCII, as full-width digits do, is folded (fold.h).
 */
struct bytes identity_read_id(struct bytes cell, uint8_t store[static RECORD_KEY_BYTES_MAX]);
/* Returns 2 for the key `7~2`, and 1 for the key `7`. `*ret_id` is `7` in both cases. */
uint32_t identity_split_key(struct bytes key, struct bytes *ret_id);

/* Writes a name without case, accents and extra blanks. */
void identity_put_name(struct writer *out, struct bytes name);
/* Compares the display names in that form. Two people without names must have the same email. */
bool identity_same_name(const struct record_item *a, const struct record_item *b);
bool identity_same_email(const struct record_item *a, const struct record_item *b);
/* Returns a hash of the name and the email, in the forms in which they are compared. */
uint64_t identity_hash(uint64_t seed, const struct record_item *person);

#endif
