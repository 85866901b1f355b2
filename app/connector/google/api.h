/*
 * A client of Google's Directory API that acts as one administrator. It obtains and renews its
 * token, retries after temporary failures, and follows pagination.
 *
 * A call that fails sets api->error. It returns -ENOENT if Google says that the resource does not
 * exist, -EACCES if the administrator may not read it, -EINVAL if Google rejects its name, -EPERM
 * if Google grants no token for the administrator, and otherwise -EIO.
 *
 * A run continues after a failed request, and needs time left to write its changes. So after a few
 * failed requests the client retries only when it is throttled. Once failed requests have taken
 * five minutes in total, it sends no more requests.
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
    uint32_t failures;  /* the number of requests that failed on their last attempt */
    uint64_t failed_ms; /* the total time spent on failed requests */
    struct error_text error;
};

/* Identifies a collection of the API: all users, all groups, or the members of one group. */
struct google_list {
    enum record_class kind; /* ignored if `group` is set */
    const char *customer;   /* needed to list users or groups */
    const char *group;
};

/* Returns the text of a JSON string, or "" for a string that does not fit or a non-string. */
struct google_word google_word_of(struct bytes value);
struct google_word google_word_at(struct bytes object, const char *name);
/* Returns a cursor over a JSON array for json_next_element. Any other value is read as []. */
struct reader google_elements(struct bytes value);

/* Gets one user, group or member by id or email. The JSON row is valid until the next call. */
[[nodiscard]] int google_get(struct google_api *api, struct google_list list, const char *key,
                             struct bytes *ret_row);

/* A visitor may call the API. A result other than 0 stops google_each, which returns it. */
typedef int google_visitor(void *context, struct bytes row);
/* Visits all rows of all pages. A row may come more than once. */
[[nodiscard]] int google_each(struct google_api *api, struct google_list list,
                              google_visitor *visit, void *context);

/* Reports a malformed response: sets api->error to "Google sent <what>", and returns -EIO. */
int google_malformed(struct google_api *api, const char *what);

#endif
