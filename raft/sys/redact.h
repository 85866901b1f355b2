/* Hides the credentials in a value that a message quotes, such as a URL in the wrong setting. */
#ifndef ROLLCALL_SYS_REDACT_H
#define ROLLCALL_SYS_REDACT_H

struct redacted {
    char text[4096];
};

/*
 * Returns the value with "***" in place of a URL's user, password, query and fragment, and of all
 * that follows "password=". The value is often malformed, and a password may hold any character, so
 * everything up to the last '@' is hidden. `redact(value).text` lives until the statement ends.
 */
struct redacted redact(const char *value);

#endif
