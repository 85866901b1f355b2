/*
 * The settings of a program, as one table: each is what its option says, else its environment
 * variable, else its default. They are judged here, and --help and --version come from the same
 * rows. What is wrong is said on stderr, with what is wanted instead.
 */
#ifndef ROLLCALL_SYS_SETTINGS_H
#define ROLLCALL_SYS_SETTINGS_H

#include "raft/base/attr.h"

#define SETTINGS_ROWS_MAX         64u
#define SETTINGS_SOCKET_BYTES_MAX 107u /* the longest path that a unix socket can have */

enum setting_kind {
    SETTING_TEXT,   /* const char *, of `min` to `max` bytes */
    SETTING_NAME,   /* the same, of letters, digits, '-', '_' and '.' */
    SETTING_U64,    /* uint64_t, from `min` to `max` */
    SETTING_U32,    /* uint32_t, likewise */
    SETTING_YES_NO, /* bool */
    SETTING_CHOICE, /* uint32_t: which word of `argument`, "a|b|c", from 0 */
};

struct setting {
    const char *option;      /* without its dashes */
    const char *argument;    /* what --help calls its value; nullptr: it has none, and means yes */
    const char *environment; /* nullptr: no variable */
    const char *standard;    /* the default; nullptr: the member stays as it is */
    enum setting_kind kind;
    size_t offset; /* of the member, in the program's struct */
    uint64_t min, max;
    const char *help;
};

enum settings_result {
    SETTINGS_RUN = -1,
    /* The program is to end, with this status. */
    SETTINGS_SHOWN = 0,   /* --help or --version was printed */
    SETTINGS_REFUSED = 2, /* what is wrong was said */
};

struct settings {
    const char *program;
    const char *usage; /* what --help says before the settings */
    const char *notes; /* and after them */
    /* If set, this function answers --help. It gets the arguments that are not options. */
    enum settings_result (*show_help)(int count, char **words);
    const struct setting *row;
    uint32_t rows; /* at most SETTINGS_ROWS_MAX */
};

/*
 * Fills in `values`, the program's struct; after anything but SETTINGS_RUN it is of no use. Texts
 * are borrowed from argv and the environment.
 *
 * A program that takes words besides options finds them at argv + optind, and in ret_given the rows
 * whose options were typed: bit 0 for the first. With nullptr for it, a word is refused.
 */
[[nodiscard]] enum settings_result settings_read(const struct settings *settings, int argc,
                                                 char **argv, void *values, uint64_t *ret_given);

#endif
