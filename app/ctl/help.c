#include "app/ctl/help.h"

#include "app/ctl/commands.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define SCREEN_COLUMNS 80
#define TEXT_COLUMN    26 /* where the description of a command or an option begins */

static const struct {
    const char *name, *summary;
} groups[] = {
    {"directory", "manage customers' directories, tokens and links"},
    {"domain", "manage and verify customers' email domains"},
    {"member", "list, add, replace and remove the cluster's nodes"},
    {"tls", "manage the certificates that nodes show each other"},
    {"wal", "verify, print or migrate a node's log"},
};

static const char exit_codes[] =
    "Exit code: 0 success; 1 the command was refused, which changes nothing, or it failed: then an "
    "import may have added users, and a change of nodes may still take effect, and stderr says "
    "so; 2 wrong arguments; 3 the log, file or settings are damaged or invalid, or import refused "
    "lines or lost links. Results and errors go to stderr, one event per line.";

/* Continues a line that has reached `column`, wraps at blanks, and ends the last line. What follows
 * a line feed stays on one line, so that a command can be pasted. */
static void print_wrapped(int column, int indent, const char *text)
{
    while (*text != '\0') {
        bool is_line = *text == '\n';
        text += is_line;
        int len = (int)strcspn(text, is_line ? "" : " \n");
        if (is_line || column + 1 + len > SCREEN_COLUMNS) {
            putchar('\n');
            column = 0;
        }
        int blanks = column <= indent ? indent - column : 1;
        column += printf("%*s%.*s", blanks, "", len, text);
        text += len + (text[len] == ' ');
    }
    putchar('\n');
}

/*
 * Prints the description of a command or option whose name was just printed and ends at `column`.
 * If the name is too long to leave a gap before TEXT_COLUMN, the description begins on a new line.
 */
static void print_description(int column, const char *text)
{
    print_wrapped(column + 2 > TEXT_COLUMN ? SCREEN_COLUMNS : column, TEXT_COLUMN, text);
}

/* Prints a blank and the text, unless that is nullptr. Returns the number of columns. */
static int print_optional(const char *text)
{
    return text != nullptr ? printf(" %s", text) : 0;
}

static int print_name(const char *before, const struct ctl_command *command)
{
    int column = printf("%s%s", before, command->words[0]);
    return column + print_optional(command->words[1]);
}

static void print_option(const struct ctl_command *command, enum option_row row)
{
    const struct setting *option = &ctl_options[row];
    const char *text = option->help;
    for (size_t i = 0; text == nullptr && i < ARRAY_LEN(command->option_help); i++) {
        if (command->option_help[i].row == row)
            text = command->option_help[i].text;
    }
    assert(text != nullptr);
    int column = printf("  --%s", option->option);
    print_description(column + print_optional(option->argument), text);
    if (option->help == nullptr || option->standard == nullptr || option->standard[0] == '\0')
        return;
    printf("%*s(", TEXT_COLUMN, "");
    if (option->environment != nullptr)
        printf("%s, ", option->environment);
    printf("default \"%s\")\n", option->standard);
}

static void print_command(const struct ctl_command *command)
{
    print_name("usage: rollcallctl ", command);
    print_optional(command->arguments);
    for (enum option_row row = 0; row < CTL_OPTIONS; row++) {
        if ((command->needs & BIT(row)) != 0)
            printf(" --%s %s", ctl_options[row].option, ctl_options[row].argument);
    }
    printf("%s\n\n", command->takes != 0 ? " [OPTION]…" : "");

    int column = printf("%c%s.", toupper((unsigned char)command->summary[0]), command->summary + 1);
    print_wrapped(column, 0, command->details != nullptr ? command->details : "");

    uint64_t accepted = command->needs | command->takes;
    if (accepted != 0)
        putchar('\n');
    for (enum option_row row = 0; row < CTL_OPTIONS; row++) {
        if ((accepted & BIT(row)) != 0)
            print_option(command, row);
    }
    print_name("\nExample:\nrollcallctl ", command);
    print_optional(command->example);
    putchar('\n');
}

/* Returns nullptr if there is no such group. */
static const char *group_summary(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
        if (strcmp(groups[i].name, name) == 0)
            return groups[i].summary;
    }
    return nullptr;
}

static void print_group(const char *name)
{
    printf("usage: rollcallctl %s COMMAND [OPTION]…\n\n", name);
    for (const struct ctl_command *command = ctl_commands; command->run != nullptr; command++) {
        if (strcmp(command->words[0], name) == 0)
            print_description(print_name("  ", command), command->summary);
    }
    printf("\n`rollcallctl %s COMMAND --help` has the options and an example.\n", name);
}

static void print_overview(void)
{
    puts("rollcallctl: sets up and manages hosts and nodes of a replicated user directory\n\n"
         "usage: rollcallctl COMMAND [OPTION]…\n");
    const char *previous = "";
    for (const struct ctl_command *command = ctl_commands; command->run != nullptr; command++) {
        const char *name = command->words[0], *group = group_summary(name);
        if (group == nullptr)
            print_description(print_name("  ", command), command->summary);
        else if (strcmp(name, previous) != 0)
            print_description(printf("  %s ...", name), group);
        previous = name;
    }
    putchar('\n');
    print_description(printf("  --help"), "describe COMMAND, with its options and an example");
    print_description(printf("  --help all"), "describe every command, and the exit codes");
    print_description(printf("  --version"), "show the version");
}

static void print_all(void)
{
    print_overview();
    putchar('\n');
    print_wrapped(0, 0, exit_codes);
    for (const struct ctl_command *command = ctl_commands; command->run != nullptr; command++) {
        putchar('\n');
        print_command(command);
    }
}

bool ctl_help(int count, char **words)
{
    const struct ctl_command *command = ctl_find_command(count, words);
    if (count == 0)
        print_overview();
    else if (command != nullptr)
        print_command(command);
    else if (count == 1 && group_summary(words[0]) != nullptr)
        print_group(words[0]);
    else if (count == 1 && strcmp(words[0], "all") == 0)
        print_all();
    else
        return false;
    return true;
}
