/* rollcall-connector ldap: its options, and the loop of runs. See docs/reference/ldap.md. */
#include "app/connector/commands.h"
#include "app/connector/display.h"
#include "app/connector/ldap/reader.h"
#include "app/connector/ldap/confirmation.h"
#include "app/connector/ldap/credentials.h"
#include "app/connector/ldap/environment.h"
#include "app/connector/run.h"
#include "raft/sys/settings.h"

#include <errno.h>
#include <getopt.h>
#include <openssl/bio.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

struct command {
    struct session_settings server;
    struct scim_target target;
    struct run_options run;
    const char *token_file, *to_ca, *settings_file;
    const char *base[2]; /* the last --base and --group-base, or their environment variables */
    struct credentials_secret token;
    char to_ca_copy[32];
};

#define AT(member)    offsetof(struct command, member)
#define REQUIRED_ROWS 6u /* This many options at the start of `rows` are required. */

static const struct setting rows[] = {
    {"url", "URL", "ROLLCALL_LDAP_URL", nullptr, SETTING_TEXT, AT(server.url), 1, 1000,
     "the server: ldaps://HOST, or ldap://HOST for StartTLS"},
    {"base", "DN", "ROLLCALL_LDAP_BASE", nullptr, SETTING_TEXT, AT(base[RECORD_USER]), 1, 64000,
     "an entry below which users and groups are read; may be repeated"},
    {"bind-dn", "DN", "ROLLCALL_LDAP_BIND_DN", nullptr, SETTING_TEXT, AT(server.bind_dn), 1, 1000,
     "the account that reads; in Active Directory also NAME@DOMAIN"},
    {"password-file", "FILE", "ROLLCALL_LDAP_PASSWORD_FILE", nullptr, SETTING_TEXT,
     AT(server.password_file), 1, 4000, "a file with that account's password"},
    {"to", "SCIM_URL", "ROLLCALL_LDAP_TO", nullptr, SETTING_TEXT, AT(target.url), 1, 1000,
     "the directory's SCIM URL, from the set-up page"},
    {"token-file", "FILE", "ROLLCALL_LDAP_TOKEN_FILE", nullptr, SETTING_TEXT, AT(token_file), 1,
     4000, "a file with the directory's token"},
    {"ca", "FILE", "ROLLCALL_LDAP_CA", nullptr, SETTING_TEXT, AT(server.ca), 1, 4000,
     "authorities to trust for the LDAP server, instead of the system's"},
    {"to-ca", "FILE", "ROLLCALL_LDAP_TO_CA", nullptr, SETTING_TEXT, AT(to_ca), 1, 4000,
     "authorities to trust for the SCIM URL, instead of the system's"},
    {"user-filter", "FILTER", "ROLLCALL_LDAP_USER_FILTER", nullptr, SETTING_TEXT,
     AT(server.filter[RECORD_USER]), 0, SESSION_FILTER_BYTES_MAX,
     "copy only the users that match this LDAP filter"},
    {"group-filter", "FILTER", "ROLLCALL_LDAP_GROUP_FILTER", nullptr, SETTING_TEXT,
     AT(server.filter[RECORD_GROUP]), 0, SESSION_FILTER_BYTES_MAX,
     "copy only the groups that match this LDAP filter"},
    {"settings", "FILE", nullptr, nullptr, SETTING_TEXT, AT(settings_file), 1, 4000,
     "take the variables from this ldap.conf, as the service does"},
    {"dry-run", nullptr, nullptr, nullptr, SETTING_YES_NO, AT(run.dry_run), 0, 0,
     "print the plan of one run, and write nothing"},
    {"every", "SECONDS", "ROLLCALL_LDAP_EVERY", nullptr, SETTING_U32, AT(run.every_s), 1, 604800,
     "keep running, with this pause between runs"},
    {"timeout", "SECONDS", "ROLLCALL_LDAP_TIMEOUT", "30", SETTING_U32, AT(server.timeout_s), 1,
     3600, "the longest wait for one answer or page of the LDAP server"},
    {"group-base", "DN", "ROLLCALL_LDAP_GROUP_BASE", nullptr, SETTING_TEXT, AT(base[RECORD_GROUP]),
     1, 64000, "read groups below this entry instead; may be repeated"},
    {"name-attribute", "NAME", "ROLLCALL_LDAP_NAME_ATTRIBUTE", nullptr, SETTING_NAME,
     AT(server.name[DIALECT_CHOSEN_NAME]), 1, 99, "the attribute that becomes a user's userName"},
    {"display-attribute", "NAME", "ROLLCALL_LDAP_DISPLAY_ATTRIBUTE", nullptr, SETTING_NAME,
     AT(server.name[DIALECT_DISPLAY_NAME]), 1, 99,
     "the attribute that becomes a user's displayName"},
    {"mail-attribute", "NAME", "ROLLCALL_LDAP_MAIL_ATTRIBUTE", nullptr, SETTING_NAME,
     AT(server.name[DIALECT_MAIL]), 1, 99, "the attribute that holds a user's email"},
    {"key-attribute", "NAME", "ROLLCALL_LDAP_KEY_ATTRIBUTE", nullptr, SETTING_NAME,
     AT(server.name[DIALECT_KEY]), 1, 99,
     "on 389 Directory Server: nsUniqueId, entryUUID or ipaUniqueID"},
};

static const struct settings settings = {
    .program = "rollcall-connector",
    .usage =
        "rollcall-connector: copies users and groups from Active Directory or LDAP\n\n"
        "usage: rollcall-connector ldap --url URL --base DN --bind-dn DN --password-file FILE\n"
        "                               --to SCIM_URL --token-file FILE [OPTION]…\n",
    .notes =
        "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 some records refused, 4 removals held.\n",
    .row = rows,
    .rows = ARRAY_LEN(rows),
};

static void add_lines(struct dn_index *bases, const char *text)
{
    while (text != nullptr && *(text += strspn(text, " \t\r\n")) != '\0') {
        char line[DN_BYTES_MAX];
        size_t len = strcspn(text, "\r\n");
        snprintf(line, sizeof line, "%.*s", (int)len, text);
        dn_index_add(bases, line, 0);
        text += len;
    }
}

static void list_options(struct option ret_options[ARRAY_LEN(rows) + 1])
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        ret_options[i] =
            (struct option){.name = rows[i].option, .has_arg = rows[i].argument != nullptr};
    ret_options[ARRAY_LEN(rows)] = (struct option){0};
}

/*
 * Returns the value of --settings, or nullptr. That file must be loaded before settings_read looks
 * at the environment. Wrong options are left to settings_read.
 */
static const char *find_settings_file(int argc, char **argv)
{
    struct option options[ARRAY_LEN(rows) + 1];
    const char *path = nullptr;
    list_options(options);
    optind = 0;
    for (int row, got; (got = getopt_long(argc, argv, "-:", options, &row)) != -1;)
        if (got == 0 && rows[row].offset == AT(settings_file))
            path = optarg;
    return path;
}

/*
 * Collects every --base, or every --group-base. It parses argv again, because settings_read keeps
 * only the last value of a repeated option.
 */
static void collect_bases(struct command *command, enum record_class kind, int argc, char **argv)
{
    struct option options[ARRAY_LEN(rows) + 1];
    list_options(options);
    struct dn_index *bases = &command->server.bases[kind];
    optind = 0;
    for (int row; getopt_long(argc, argv, "", options, &row) == 0;)
        if (rows[row].offset == AT(base) + kind * sizeof *command->base)
            add_lines(bases, optarg);
    if (bases->count == 0)
        add_lines(bases, command->base[kind]);
}

/*
 * Converts the --to-ca file to PEM, which libcurl requires. The result is an in-memory file that
 * stays open until the process exits.
 */
static int copy_to_ca(struct command *command, struct error_text *ret_error)
{
    int fd = memfd_create("to-ca", MFD_CLOEXEC);
    if (fd < 0)
        return error_set(ret_error, "--to-ca cannot be copied: %s.", strerror(errno));
    BIO *out = BIO_new_fd(fd, BIO_NOCLOSE);
    int result = credentials_certificates("--to-ca", command->to_ca, out, ret_error);
    BIO_free(out);
    snprintf(command->to_ca_copy, sizeof command->to_ca_copy, "/proc/self/fd/%d", fd);
    command->target.http.ca_file = command->to_ca_copy;
    return result;
}

/*
 * Validates the options and reads the token. Other errors, such as a wrong password, are left to
 * the run, which reports them to the directory.
 */
static int prepare(struct command *command, struct error_text *ret_error)
{
    for (const struct setting *row = rows; row < rows + REQUIRED_ROWS; row++)
        if (*(const char **)(void *)((char *)command + row->offset) == nullptr)
            return error_set(ret_error, "--%s (%s) is missing: %s.", row->option, row->environment,
                             row->help);
    const char *fault = tunnel_url_fault(command->server.url);
    if (fault != nullptr)
        return error_set(ret_error, "--url: %s.", fault);
    fault = target_fault(&command->target);
    if (fault != nullptr)
        return error_set(ret_error, "--to: %s.", fault);
    if (command->to_ca != nullptr && copy_to_ca(command, ret_error) != 0)
        return -EIO;
    command->target.token = command->token.text;
    return credentials_token(command->token_file, &command->token, ret_error);
}

int connector_ldap_main(int argc, char **argv)
{
    struct error_text error;
    const char *path = find_settings_file(argc, argv);
    if (path != nullptr && environment_load(&settings, path, &error) != 0) {
        display_error("%s", error.text);
        return RUN_USAGE;
    }
    /* LDAPNOINIT makes libldap ignore ldap.conf, ldaprc and its environment variables. */
    setenv("LDAPNOINIT", "1", 1);
    signal(SIGPIPE, SIG_IGN);
    struct command command = {.to_ca = nullptr};
    enum settings_result result = settings_read(&settings, argc, argv, &command, nullptr);
    if (result != SETTINGS_RUN)
        return (int)result;
    /* The variables are checked only now, because the error refers to --help, which must work. */
    if ((path == nullptr && environment_check(&settings, &error) != 0) ||
        prepare(&command, &error) != 0) {
        display_error("%s", error.text);
        return RUN_USAGE;
    }
    collect_bases(&command, RECORD_USER, argc, argv);
    collect_bases(&command, RECORD_GROUP, argc, argv);
    for (;;) {
        struct ldap_reader reader = {
            .settings = &command.server, .target = &command.target, .dry_run = command.run.dry_run};
        struct source_reader source = {.type = "ldap",
                                       .context = &reader,
                                       .read = ldap_reader_read,
                                       .confirm = confirmation_ask,
                                       .is_disabled = confirmation_is_disabled,
                                       .memo = &reader.memo};
        enum run_status status = run_once(&command.target, &source, &command.run);
        ldap_reader_done(&reader);
        if (command.run.every_s == 0 || command.run.dry_run) {
            http_close(&command.target.http);
            dn_index_done(&command.server.bases[RECORD_USER]);
            dn_index_done(&command.server.bases[RECORD_GROUP]);
            return (int)status;
        }
        run_wait(&command.target, command.run.every_s);
        if (credentials_token(command.token_file, &command.token, &error) != 0)
            display_error("%s The last token is used.", error.text);
    }
}
