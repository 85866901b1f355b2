/*
 * A client of Google's Directory API that acts as one administrator. It obtains and renews its
 * token, repeats requests that fail for a while, and follows pages.
 *
 * A call that fails sets the error. It returns -ENOENT if Google says that the thing does not
 * exist, -EACCES if the administrator may not read it, -EINVAL if Google rejects its name, -EPERM
 * if Google grants no token for the administrator, and otherwise -EIO.
 *
 * A run goes on after a failed request, but must reach its writes in time. So the client stops
 * repeating after a few failures, and stops asking once failures have taken minutes.
 */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_API_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_API_H

#include "app/connector/google/key.h"
#include "app/connector/http.h"
#include "app/connector/record.h"

/* An id, an email or a similar short string. */
struct google_word {
    char text[RECORD_KEY_BYTES_MAX + 1];
};

/* The caller sets the fields from `key` to `seed`, and ends with http_close(&api->http). */
struct google_api {
    const struct google_key *key;
    const char *url;
    struct google_word admin;
    struct siphash_key seed;

    struct http_client http;
    char token[4096];
    uint64_t renew_ms;
    uint32_t failures;  /* requests that were given up */
    uint64_t failed_ms; /* the time that they took */
    struct error_text error;
};

/* Names users, groups, or the members of one group. */
struct google_list {
    enum record_class kind; /* ignored if `group` is set */
    const char *customer;   /* needed to list users or groups */
    const char *group;
};

/* Returns the text of a JSON string, or "" for a long string or any other value. */
struct google_word google_word_of(struct bytes value);
struct google_word google_word_at(struct bytes object, const char *name);
/* Returns a cursor for json_next_element. It has no elements unless the value is an array. */
struct reader google_elements(struct bytes value);

/* Gets one user, group or member by id or email. The JSON row is valid until the next call. */
NODISCARD int google_get(struct google_api *api, struct google_list list, const char *key,
                         struct bytes *ret_row);

/* A visitor may call the API. A result other than 0 stops google_each, which returns it. */
typedef int google_visitor(void *context, struct bytes row);
/* Visits all rows of all pages. A row may come more than once. */
NODISCARD int google_each(struct google_api *api, struct google_list list, google_visitor *visit,
                          void *context);

/* Sets the error for an answer that breaks the API's description, and returns -EIO. */
int google_malformed(struct google_api *api, const char *what);

#endif
