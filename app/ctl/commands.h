/* The commands of rollcallctl. The parser and --help read the same row. */
#ifndef ROLLCALL_CTL_COMMANDS_H
#define ROLLCALL_CTL_COMMANDS_H

#include "app/ctl/arguments.h"
#include "app/ctl/ctl.h"

struct ctl_command {
    const char *words[2];  /* The name. Commands that share the first word form a group. */
    const char *arguments; /* the words that must follow the name, or nullptr */
    uint64_t needs, takes; /* BIT() of each required option, and of each optional one */
    enum ctl_exit (*run)(const struct ctl_arguments *arguments);
    const char *summary; /* the command's line in a list */
    const char *details; /* further sentences, or nullptr */
    const char *example; /* what follows the name in the example, or nullptr */
    struct {
        enum option_row row;
        const char *text;
    } option_help[3]; /* for the options whose meaning depends on the command */
};

/* The commands of a group are adjacent. The table ends with a row whose `run` is nullptr. */
extern const struct ctl_command ctl_commands[];

/* Returns the command with the longest name that `words` begin with, or nullptr. */
const struct ctl_command *ctl_find_command(int count, char **words);

#endif
