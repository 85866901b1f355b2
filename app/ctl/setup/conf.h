/*
 * The file of a host's settings, /etc/rollcall/rollcall.conf, as text: deploy/rollcall.conf, which
 * explains every key, with the values that were given. A line is KEY=value; `#KEY=value` says what
 * holds without it. Whatever else stands there stays.
 *
 * systemd reads the same lines (EnvironmentFile=). It would take quotes and backslashes for more
 * than what they are, so conf_next refuses them, and both read the same. Only a brand and a label
 * may have quotes, where systemd keeps them. Like systemd, conf_next ends a line at LF or CR, and
 * passes over blanks around keys and values, and comments after `#` or `;`.
 */
#ifndef ROLLCALL_CTL_CONF_H
#define ROLLCALL_CTL_CONF_H

#include "raft/base/bytes.h"

#define CONF_BYTES_MAX (64u << 10)
#define CONF_VALUE_MAX 4096u

struct conf {
    size_t len;
    char text[CONF_BYTES_MAX];
};

/* As it is before anything was said: every key explained, none set. */
void conf_init(struct conf *conf);
/* −errno. */
[[nodiscard]] int conf_read(struct conf *conf, const char *path);
/* The key has this value from now on, where it stood, or at the end; nullptr: none. False: no room.
 */
[[nodiscard]] bool conf_set(struct conf *conf, const char *key, const char *value);

struct conf_line {
    unsigned number; /* 0 before the first */
    size_t next;     /* where the next line begins */
    char key[64], value[CONF_VALUE_MAX];
    const char *fault; /* what is wrong with the line; nullptr: nothing */
};
/* What the key is set to; false: it is not. */
[[nodiscard]] bool conf_get(const struct conf *conf, const char *key,
                            char ret_value[CONF_VALUE_MAX]);

/* The next line that sets something, or cannot be read; false at the end. Begin with {0}. */
bool conf_next(const struct conf *conf, struct conf_line *line);

#endif
