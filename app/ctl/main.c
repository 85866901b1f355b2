/* rollcallctl: reads what was asked, and has it done. */
#include "app/ctl/ctl.h"

#include "app/ctl/commands.h"
#include "app/ctl/help.h"
#include "raft/sys/redact.h"
#include "raft/sys/streams.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

static enum ctl_exit refuse(const char *dashes, const char *what, const char *text)
{
    return ctl_report(CTL_USAGE, "%s%s %s; see --help", dashes, redact(what).text, text);
}

/* Where the word after this one begins; nullptr: there is none. */
static const char *next_word(const char *word)
{
    const char *blank = strchr(word, ' ');
    return blank != nullptr ? blank + 1 : nullptr;
}

/* An option that the command does not take, or misses. */
static enum ctl_exit validate(const struct ctl_command *command, uint64_t given)
{
    for (uint32_t row = 0; row < CTL_OPTIONS; row++) {
        if ((given & BIT(row) & ~(command->needs | command->takes)) != 0)
            return refuse("--", ctl_options[row].option, "is not an option of this command");
        if ((command->needs & BIT(row) & ~given) != 0)
            return refuse("--", ctl_options[row].option, "is missing");
    }
    return CTL_DONE;
}

/* What standard output did not take is not done: a token is said nowhere else. */
static enum ctl_exit written(enum ctl_exit code)
{
    if ((fflush(stdout) == 0 && ferror(stdout) == 0) || code != CTL_DONE)
        return code;
    return ctl_report(CTL_FAILED, "standard output: %s; the command ran, but its output is lost",
                      strerror(errno));
}

/* If the first word names a group of commands, such as `member`, the message lists them. */
static enum ctl_exit refuse_command(int count, char **words)
{
    char text[256] = "needs one of:";
    const char *comma = "";
    for (const struct ctl_command *command = ctl_commands; command->run != nullptr; command++) {
        if (command->words[1] == nullptr || strcmp(command->words[0], words[0]) != 0)
            continue;
        size_t len = strlen(text);
        snprintf(text + len, sizeof(text) - len, "%s %s", comma, command->words[1]);
        comma = ",";
    }
    if (comma[0] == '\0')
        return refuse("", words[0], "is not a command");
    if (count == 1)
        return refuse("", words[0], text);
    return ctl_report(CTL_USAGE, "%s %s is not a command; %s %s; see --help", words[0], words[1],
                      words[0], text);
}

static enum ctl_exit run(int count, char **words, struct ctl_arguments *arguments, uint64_t given)
{
    if (count == 0)
        return refuse("", "COMMAND", "is missing");
    const struct ctl_command *command = ctl_find_command(count, words);
    if (command == nullptr)
        return refuse_command(count, words);
    int len = command->words[1] != nullptr ? 2 : 1;
    const char *wanted = command->arguments;
    bool takes_many = wanted != nullptr && strstr(wanted, "...") != nullptr;
    arguments->paths = words + len;
    arguments->path_count = (size_t)(count - len);
    for (uint32_t word = 0; wanted != nullptr; wanted = next_word(wanted), word++) {
        if (len == count)
            return refuse("", wanted, "is missing");
        arguments->word[word] = words[len++];
    }
    if (len < count && !takes_many)
        return refuse("", words[len], "is an unexpected argument");
    enum ctl_exit code = validate(command, given);
    return code == CTL_DONE ? written(command->run(arguments)) : code;
}

static enum settings_result show_help(int count, char **words)
{
    if (ctl_help(count, words))
        return SETTINGS_SHOWN;
    refuse_command(count, words);
    return SETTINGS_REFUSED;
}

static const struct settings settings = {
    .program = "rollcallctl",
    .show_help = show_help,
    .row = ctl_options,
    .rows = CTL_OPTIONS,
};

int main(int argc, char **argv)
{
    struct ctl_arguments arguments = {.path = nullptr};
    uint64_t given;
    streams_open();
    umask(077);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* it would hold the directory */
    enum settings_result result = settings_read(&settings, argc, argv, &arguments, &given);
    if (result != SETTINGS_RUN)
        return (int)result;
    arguments.has_directory = (given & BIT(DIRECTORY)) != 0;
    arguments.has_since = (given & BIT(SINCE)) != 0;
    arguments.has_match = (given & BIT(MATCH)) != 0;
    arguments.has_manager_by = (given & BIT(MANAGER_BY)) != 0;
    return (int)run(argc - optind, argv + optind, &arguments, given);
}
