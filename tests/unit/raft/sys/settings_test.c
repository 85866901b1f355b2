#include "raft/sys/settings.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>
#include <criterion/redirect.h>

struct values {
    const char *path, *name, *none;
    uint64_t wide;
    uint32_t narrow;
    bool open, quick;
};

#define AT(member) offsetof(struct values, member)

static const struct setting rows[] = {
    {"path", "PATH", "T_PATH", "/x", SETTING_TEXT, AT(path), 1, 5, "where"},
    {"name", "NAME", "T_NAME", "a", SETTING_NAME, AT(name), 1, 5, "who"},
    {"none", "FILE", nullptr, nullptr, SETTING_TEXT, AT(none), 0, 5, "nothing, if not said"},
    {"wide", "N", "T_WIDE", "7", SETTING_U64, AT(wide), 1, UINT64_MAX, "how many"},
    {"narrow", "N", "T_NARROW", "0", SETTING_U32, AT(narrow), 0, 9, "how few"},
    {"open", "yes|no", "T_OPEN", "yes", SETTING_YES_NO, AT(open), 0, 0, "whether"},
    {"quick", nullptr, "T_QUICK", "no", SETTING_YES_NO, AT(quick), 0, 0, "whether, by itself"},
};

static const struct settings settings = {.program = "prog",
                                         .usage = "usage\n",
                                         .notes = "notes\n",
                                         .row = rows,
                                         .rows = ARRAY_LEN(rows)};

static enum settings_result read_from(char *const *arguments, struct values *ret_values)
{
    static char *argv[16] = {"prog"};
    int argc = 1;
    for (; arguments[argc - 1] != nullptr; argc++)
        argv[argc] = arguments[argc - 1];
    argv[argc] = nullptr;
    *ret_values = (struct values){.path = nullptr};
    return settings_read(&settings, argc, argv, ret_values, nullptr);
}

#define ARGUMENTS(...) ((char *[]){__VA_ARGS__, nullptr})

Test(settings, are_what_the_option_says_else_the_environment_else_the_default)
{
    struct values values;
    cr_assert(eq(int, read_from(ARGUMENTS(nullptr), &values), SETTINGS_RUN));
    cr_assert(eq(str, (char *)values.path, "/x"));
    cr_assert(eq(u64, values.wide, 7));
    cr_assert(values.none == nullptr && values.open && !values.quick);
    setenv("T_WIDE", "18446744073709551615", 1);
    setenv("T_NARROW", "9", 1);
    setenv("T_QUICK", "yes", 1);
    char *const *arguments = ARGUMENTS("--narrow", "3", "--open=no", "--none", "");
    cr_assert(eq(int, read_from(arguments, &values), SETTINGS_RUN));
    cr_assert(eq(u64, values.wide, UINT64_MAX));
    cr_assert(eq(u32, values.narrow, 3));
    cr_assert(eq(str, (char *)values.none, ""));
    cr_assert(values.quick && !values.open);
}

Test(settings, name_what_is_wrong_and_what_is_wanted)
{
    struct values values;
    cr_redirect_stderr();
    setenv("T_NAME", "a b", 1);
    cr_assert(eq(int, read_from(ARGUMENTS(nullptr), &values), SETTINGS_REFUSED));
    unsetenv("T_NAME");
    cr_assert(eq(int, read_from(ARGUMENTS("--path", ""), &values), SETTINGS_REFUSED));
    cr_assert(eq(int, read_from(ARGUMENTS("--wide", "0"), &values), SETTINGS_REFUSED));
    cr_assert(eq(int, read_from(ARGUMENTS("--open", "ja"), &values), SETTINGS_REFUSED));
    cr_assert(eq(int, read_from(ARGUMENTS("word"), &values), SETTINGS_REFUSED));
    fflush(stderr);
    cr_assert_stderr_eq_str(
        "prog: T_NAME must be 1 to 5 letters, digits, '-', '_' or '.', not \"a b\"\n"
        "prog: --path must be 1 to 5 bytes, not \"\"\n"
        "prog: --wide must be a number from 1 to 18446744073709551615, not \"0\"\n"
        "prog: --open must be yes or no, not \"ja\"\n"
        "prog: \"word\" is not an option; see --help\n");
}

Test(settings, refuse_what_is_no_option_or_no_value)
{
    static char *const arguments[][2] = {
        {"--nonsense", nullptr},  {"--path", nullptr},      {"-p", "/y"},
        {"--quick=no", nullptr},  {"--version=1", nullptr}, {"--path", "/12345"},
        {"--name", "Zo\xc3\xab"}, {"--narrow", "10"},       {"--narrow", "-1"},
        {"--narrow", "+1"},       {"--narrow", " 1"},       {"--narrow", "1 "},
        {"--narrow", "0x1"},      {"--narrow", ""},         {"--wide", "18446744073709551616"},
    };
    cr_redirect_stderr();
    for (size_t i = 0; i < ARRAY_LEN(arguments); i++) {
        struct values values;
        char *const *row = ARGUMENTS(arguments[i][0], arguments[i][1]);
        cr_expect(eq(int, read_from(row, &values), SETTINGS_REFUSED), "%s %s", row[0], row[1]);
    }
}

Test(settings, tell_a_program_of_commands_its_words_and_which_options_were_typed)
{
    struct values values = {.path = nullptr};
    uint64_t given;
    setenv("T_WIDE", "8", 1);
    char *argv[] = {"prog", "copy", "--name", "b", "file", "--quick", nullptr};
    cr_assert(eq(int, settings_read(&settings, 6, argv, &values, &given), SETTINGS_RUN));
    cr_assert(eq(u64, given, 1u << 1 | 1u << 6));
    cr_assert(eq(int, optind, 4));
    cr_assert(eq(str, argv[4], "copy"));
    cr_assert(eq(str, argv[5], "file"));
}

Test(settings, are_shown_with_their_variables_ranges_and_defaults)
{
    struct values values;
    cr_redirect_stdout();
    cr_assert(eq(int, read_from(ARGUMENTS("--version"), &values), SETTINGS_SHOWN));
    cr_assert(eq(int, read_from(ARGUMENTS("--help"), &values), SETTINGS_SHOWN));
    fflush(stdout);
    cr_assert_stdout_eq_str(
        "prog " ROLLCALL_VERSION "\n"
        "usage\n"
        "\n"
        "  --path PATH                  where\n"
        "                                 (T_PATH, default \"/x\")\n"
        "  --name NAME                  who\n"
        "                                 (T_NAME, default \"a\")\n"
        "  --none FILE                  nothing, if not said\n"
        "  --wide N                     how many\n"
        "                                 (T_WIDE, a number from 1 to 18446744073709551615, "
        "default \"7\")\n"
        "  --narrow N                   how few\n"
        "                                 (T_NARROW, a number from 0 to 9, default \"0\")\n"
        "  --open yes|no                whether\n"
        "                                 (T_OPEN, default \"yes\")\n"
        "  --quick                      whether, by itself\n"
        "                                 (T_QUICK, default \"no\")\n"
        "  --help                       show this\n"
        "  --version                    show the version\n"
        "\n"
        "notes\n");
}
