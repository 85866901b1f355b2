/*
 * The base of every URL that the worker hands out (ROLLCALL_PUBLIC_URL). It is set once, before the
 * workers start. options_url_path has validated it, so it needs no escaping in a header, in JSON or
 * in HTML.
 */
#ifndef ROLLCALL_APP_PUBLIC_URL_H
#define ROLLCALL_APP_PUBLIC_URL_H

#include "raft/base/bytes.h"

/* Borrows `url` for the life of the process. nullptr means that there is none. */
void public_url_set(const char *url);

/* Returns the URL without a trailing slash; it is empty if there is none. */
struct bytes public_url(void);

/* Writes the URL of `path`, which begins with a slash. Without a public URL, that is `path`. */
void public_url_put(struct writer *out, const char *path);

#endif
