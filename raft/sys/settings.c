#include "raft/sys/settings.h"

#include "raft/sys/message.h"
#include "raft/sys/redact.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>

static_assert(SETTINGS_SOCKET_BYTES_MAX == sizeof(((struct sockaddr_un *)0)->sun_path) - 1,
              "with its NUL");

static bool is_number(const struct setting *s)
{
    return s->kind == SETTING_U64 || s->kind == SETTING_U32;
}

/* What a setting takes, in words. */
static const char *wanted(const struct setting *s, char ret_text[96])
{
    if (s->kind == SETTING_YES_NO)
        return "yes or no";
    if (s->kind == SETTING_CHOICE) {
        snprintf(ret_text, 96, "one of %s", s->argument);
        return ret_text;
    }
    snprintf(ret_text, 96, "%s%" PRIu64 " to %" PRIu64 "%s", is_number(s) ? "a number from " : "",
             s->min, s->max,
             is_number(s)              ? ""
             : s->kind == SETTING_NAME ? " letters, digits, '-', '_' or '.'"
                                       : " bytes");
    return ret_text;
}

static void show_help(const struct settings *settings)
{
    char text[96];
    fputs(settings->usage, stdout);
    putchar('\n');
    for (uint32_t i = 0; i < settings->rows; i++) {
        const struct setting *s = &settings->row[i];
        snprintf(text, sizeof(text), "--%s %s", s->option,
                 s->argument != nullptr ? s->argument : "");
        printf("  %-28s %s\n", text, s->help);
        if (s->environment != nullptr)
            printf("  %-28s   (%s%s%s, default \"%s\")\n", "", s->environment,
                   is_number(s) ? ", " : "", is_number(s) ? wanted(s, text) : "",
                   s->standard != nullptr ? s->standard : "");
    }
    printf("  %-28s show this\n  %-28s show the version\n\n%s", "--help", "--version",
           settings->notes);
}

static void refuse(const struct settings *settings, const struct setting *s, bool typed,
                   const char *value)
{
    char text[96];
    message_error("%s: %s%s must be %s, not \"%s\"\n", settings->program, typed ? "--" : "",
                  typed ? s->option : s->environment, wanted(s, text), redact(value).text);
}

static bool set_number(const struct setting *s, const char *value, void *member)
{
    char *end;
    errno = 0;
    unsigned long long number = strtoull(value, &end, 10);
    bool digits = value[0] >= '0' && value[0] <= '9' && *end == '\0';
    if (!digits || errno != 0 || number < s->min || number > s->max)
        return false;
    if (s->kind == SETTING_U64)
        *(uint64_t *)member = number;
    else
        *(uint32_t *)member = (uint32_t)number;
    return true;
}

static bool set_text(const struct setting *s, const char *value, void *member)
{
    static const char good[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    size_t len = strlen(value);
    if (len < s->min || len > s->max || (s->kind == SETTING_NAME && strspn(value, good) != len))
        return false;
    *(const char **)member = value;
    return true;
}

static bool set_choice(const struct setting *s, const char *value, void *member)
{
    size_t len = strcspn(value, "|");
    uint32_t choice = 0;
    for (const char *at = value[len] == '\0' ? s->argument : nullptr; at != nullptr; choice++) {
        const char *end = strchr(at, '|');
        if (strncmp(at, value, len) == 0 && (at[len] == '|' || at[len] == '\0')) {
            *(uint32_t *)member = choice;
            return true;
        }
        at = end != nullptr ? end + 1 : nullptr;
    }
    return false;
}

/* False when the value is not what the setting wants. */
static bool set(const struct setting *s, const char *value, void *values)
{
    void *member = (char *)values + s->offset;
    switch (s->kind) {
    case SETTING_TEXT:
    case SETTING_NAME:
        return set_text(s, value, member);
    case SETTING_U64:
    case SETTING_U32:
        return set_number(s, value, member);
    case SETTING_YES_NO:
        *(bool *)member = strcmp(value, "yes") == 0;
        return *(bool *)member || strcmp(value, "no") == 0;
    case SETTING_CHOICE:
        return set_choice(s, value, member);
    }
    UNREACHABLE();
}

static void set_standards(const struct settings *settings, void *values)
{
    for (uint32_t i = 0; i < settings->rows; i++) {
        const struct setting *s = &settings->row[i];
        if (s->standard != nullptr && !set(s, s->standard, values))
            UNREACHABLE();
    }
}

/* What the environment says of those that were not given. An empty variable is none, where none is
 * the default; elsewhere somebody forgot something. */
static bool set_from_environment(const struct settings *settings, uint64_t given, void *values)
{
    for (uint32_t i = 0; i < settings->rows; i++) {
        const struct setting *s = &settings->row[i];
        const char *value = s->environment != nullptr ? getenv(s->environment) : nullptr;
        bool none = value == nullptr || (*value == '\0' && s->standard == nullptr);
        if (none || (given & UINT64_C(1) << i) != 0)
            continue;
        if (!set(s, value, values)) {
            refuse(settings, s, false, value);
            return false;
        }
    }
    return true;
}

/* getopt_long quotes an unknown option with its value, which may be a password. So it parses in
 * silence, and here it explains the word that it refused, with the value hidden. */
static enum settings_result refuse_option(char **argv, const struct option *options)
{
    char word[128] = {'-', (char)optopt};
    if (optopt == 0) {
        const char *typed = argv[optind - 1];
        int len = (int)strcspn(typed, "= ");
        snprintf(word, sizeof(word), "%.*s%.1s%s", len, typed, typed + len,
                 typed[len] != '\0' ? "***" : "");
    }
    for (const char *at = word; *at != '\0'; at++) {
        if (*at >= ' ' && *at <= '~')
            continue;
        /* No option has such a byte, and getopt_long would print it raw. */
        message_error("%s: unrecognized option '%s'\n", argv[0], word);
        return SETTINGS_REFUSED;
    }
    optind = 0;
    (void)getopt_long(2, (char *[]){argv[0], word, nullptr}, "", options, nullptr);
    return SETTINGS_REFUSED;
}

enum settings_result settings_read(const struct settings *settings, int argc, char **argv,
                                   void *values, uint64_t *ret_given)
{
    struct option options[SETTINGS_ROWS_MAX + 3] = {{0}};
    int help = (int)settings->rows, version = help + 1, row, got;
    uint64_t given = 0;
    assert(settings->rows <= SETTINGS_ROWS_MAX);
    for (int i = 0; i < help; i++)
        options[i] = (struct option){.name = settings->row[i].option,
                                     .has_arg = settings->row[i].argument != nullptr};
    options[help].name = "help";
    options[version].name = "version";
    set_standards(settings, values);
    optind = 0; /* from the start, also when a test calls again */
    while ((got = getopt_long(argc, argv, ":", options, &row)) != -1) {
        if (got != 0)
            return refuse_option(argv, options);
        if (row == help && settings->show_help != nullptr) {
            /* Only at its end has getopt_long moved all other words behind the options. */
            while (getopt_long(argc, argv, ":", options, &row) != -1)
                continue;
            return settings->show_help(argc - optind, argv + optind);
        }
        if (row == help)
            show_help(settings);
        else if (row == version)
            printf("%s %s\n", settings->program, ROLLCALL_VERSION);
        if (row >= help)
            return SETTINGS_SHOWN;
        const char *value = optarg != nullptr ? optarg : "yes";
        if (!set(&settings->row[row], value, values)) {
            refuse(settings, &settings->row[row], true, value);
            return SETTINGS_REFUSED;
        }
        // NOLINTNEXTLINE(clang-analyzer-core.BitwiseShift): getopt_long has stored the row.
        given |= UINT64_C(1) << row;
    }
    if (ret_given == nullptr && optind < argc) {
        message_error("%s: \"%s\" is not an option; see --help\n", settings->program,
                      redact(argv[optind]).text);
        return SETTINGS_REFUSED;
    }
    if (!set_from_environment(settings, given, values))
        return SETTINGS_REFUSED;
    if (ret_given != nullptr)
        *ret_given = given;
    return SETTINGS_RUN;
}
