/* Compares each command's help with the options that it accepts. No command is run. */
int rollcallctl_main(int argc, char **argv);
#define main rollcallctl_main
#include "app/ctl/main.c" // NOLINT(bugprone-suspicious-include)
#undef main

#include <criterion/criterion.h>
#include <unistd.h>

static int output;

/* Leads stdout and stderr into one pipe, which holds more than any page of help. */
static void capture_output(void)
{
    int ends[2];
    cr_assert_eq(pipe(ends), 0);
    cr_assert(dup2(ends[1], STDOUT_FILENO) >= 0 && dup2(ends[1], STDERR_FILENO) >= 0);
    output = ends[0];
}

static void read_output(char *ret_text, size_t size)
{
    puts(""); /* The read does not block, even if nothing else was printed. */
    cr_assert(fflush(stdout) == 0 && fflush(stderr) == 0);
    ssize_t len = read(output, ret_text, size - 1);
    cr_assert(len > 0 && (size_t)len < size - 1);
    ret_text[len] = '\0';
}

static void check_option(const struct ctl_command *command, const char *help, enum option_row row)
{
    const struct setting *option = &ctl_options[row];
    bool is_choice = row == MATCH || row == MANAGER_BY;
    const char *value = is_choice ? "=userName" : option->argument != nullptr ? "=1" : "";
    char typed[64], line[64], refusal[128], said[256];
    snprintf(typed, sizeof(typed), "--%s%s", option->option, value);
    snprintf(refusal, sizeof(refusal), "--%s is not an option of this command", option->option);
    int len = snprintf(line, sizeof(line), "\n  --%s", option->option);
    bool is_described = false;
    for (const char *at = strstr(help, line); at != nullptr; at = strstr(at + len, line))
        is_described |= at[len] == ' ' || at[len] == '\n';

    struct ctl_arguments arguments = {.path = nullptr};
    char *argv[] = {(char[]){"rollcallctl"}, typed, nullptr};
    uint64_t given;
    cr_assert_eq(settings_read(&settings, 2, argv, &arguments, &given), SETTINGS_RUN, "%s", typed);
    enum ctl_exit code = validate(command, given | command->needs);
    read_output(said, sizeof(said));
    cr_assert_eq(code, is_described ? CTL_DONE : CTL_USAGE, "%s\n%s", typed, help);
    cr_assert(is_described || strstr(said, refusal) != nullptr, "%s: %s", typed, said);
}

Test(ctl_options, a_command_accepts_only_what_its_help_describes, .init = capture_output)
{
    for (const struct ctl_command *command = ctl_commands; command->run != nullptr; command++) {
        char first[32], second[32], help[8192];
        snprintf(first, sizeof(first), "%s", command->words[0]);
        snprintf(second, sizeof(second), "%s",
                 command->words[1] != nullptr ? command->words[1] : "");
        cr_assert(ctl_help(2, (char *[]){first, second}));
        read_output(help, sizeof(help));
        for (enum option_row row = 0; row < CTL_OPTIONS; row++)
            check_option(command, help, row);
    }
}
