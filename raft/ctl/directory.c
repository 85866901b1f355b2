/* The commands for directories, their replicated tokens and their set-up links. */
#include "raft/ctl/ctl.h"

#include "raft/base/json.h"
#include "raft/ctl/caller.h"
#include "raft/ctl/setup/conf.h"
#include "raft/ctl/import/pipeline.h"
#include "raft/ctl/setup/issue.h"
#include "raft/directory/state.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define SHOWN(text) (int)(text).len, (const char *)(text).at

static enum ctl_exit fail(const struct ctl_arguments *arguments, const char *why)
{
    log_event("directory_failed", "socket=%s text=\"%s\"", arguments->socket, why);
    return CTL_FAILED;
}

static const char *refusal_of(const struct users_command *command, enum users_answer_kind kind)
{
    if (kind == USERS_DIRECTORY_EXISTS)
        return "this directory exists; `directory token NAME` makes another token for it";
    if (kind == USERS_CUSTOMER_TAKEN)
        return "another directory has this customer id; see `directory list`";
    if (kind == USERS_OVER_LIMIT)
        return "the directory has too many tokens: revoke some";
    return command->kind == USERS_REVOKE_TOKEN ? "there is no such token; see `directory list`"
                                               : "there is no such directory; see `directory list`";
}

/* Connects, and finds out whether the cluster's format has links and the texts of directories. */
static int open_node(struct caller *caller, const char *socket, bool *ret_has_profiles)
{
    struct call call = {.kind = CALL_STATUS, .status = {.call = 1}};
    int result = caller_open(caller, socket);
    if (result == 0)
        result = caller_ask(caller, call, CALL_STATUS_RESPONSE, &call);
    if (result == 0)
        *ret_has_profiles = call.status_response.format >= STATE_FORMAT_BOUNDS;
    return result;
}

const char *ctl_why_not(const char *socket, bool needs_format_5)
{
    static struct caller caller;
    bool has_profiles = false;
    int result = open_node(&caller, socket, &has_profiles);
    caller_close(&caller);
    if (result != 0)
        return caller_text(&caller, result);
    return needs_format_5 && !has_profiles ? "this needs cluster format 5: wait for a leader, or "
                                             "finish the upgrade; see `status`"
                                           : NULL;
}

/* Sends the command until it is answered. It happens once. `*ret_id` is that of a new token. */
static enum ctl_exit execute(const struct ctl_arguments *arguments, struct users_command command,
                             uint64_t *ret_id)
{
    struct users_answer answer;
    command.keyed = command.kind == USERS_ADD_TOKEN;
    if (!users_command_valid(&command))
        return ctl_report(CTL_USAGE,
                          "NAME has 1 to 63 lower case letters, digits and '-', and begins with no "
                          "'-'; `default` cannot be removed; --role is read or write");
    bool is_link = command.kind == USERS_ADD_TOKEN && command.add_token.role == TOKEN_SETUP;
    const char *why = ctl_why_not(arguments->socket, is_link || command.kind == USERS_CONFIGURE);
    struct pipeline *pipeline = pipeline_new(arguments->socket);
    if (why == NULL && (pipeline == NULL || getrandom(&command.key, sizeof(command.key), 0) < 0))
        why = "there is no memory, or no random number";
    if (why == NULL)
        pipeline_add(pipeline, &command.key.id, &command);
    while (why == NULL && !pipeline_take(pipeline, &answer)) {
        if (pipeline_turn(pipeline) != 0)
            why = pipeline_trouble(pipeline) != NULL
                      ? pipeline_trouble(pipeline)
                      : "the node does not answer; the change may still take effect";
    }
    pipeline_free(pipeline);
    if (why == NULL && answer.kind == USERS_TOKEN && ret_id != NULL)
        *ret_id = answer.token.info.id;
    else if (why == NULL && answer.kind != USERS_DIRECTORY && answer.kind != USERS_DONE)
        why = refusal_of(&command, answer.kind);
    return why == NULL ? CTL_DONE : fail(arguments, why);
}

/* --- how this host is set up ------------------------------------------------------------------ */

/* Returns true if the environment, or else the file of settings, gives this key a value. */
static bool setting(const struct ctl_arguments *arguments, const char *key,
                    char ret_value[CONF_VALUE_MAX])
{
    static struct conf conf;
    const char *value = getenv(key);
    snprintf(ret_value, CONF_VALUE_MAX, "%s", value != NULL ? value : "");
    return (value != NULL ||
            (conf_read(&conf, arguments->config) == 0 && conf_get(&conf, key, ret_value))) &&
           ret_value[0] != '\0';
}

/* Opens a file in the folder of the node's socket, where deploy/node keeps its settings. */
static FILE *open_beside_socket(const struct ctl_arguments *arguments, const char *name)
{
    char socket[CONF_VALUE_MAX], path[2 * CONF_VALUE_MAX];
    snprintf(socket, sizeof(socket), "%s", arguments->socket);
    snprintf(path, sizeof(path), "%s/%s", dirname(socket), name);
    return fopen(path, "re");
}

static bool has_token_file(const struct ctl_arguments *arguments)
{
    char value[CONF_VALUE_MAX];
    FILE *file = open_beside_socket(arguments, "tokens");
    if (file == NULL)
        file = open_beside_socket(arguments, "../tokens");
    return file != NULL ? fclose(file) == 0 : setting(arguments, "ROLLCALL_TOKENS", value);
}

static void put_base_url(struct writer *out, const struct ctl_arguments *arguments)
{
    char base[CONF_VALUE_MAX] = "", line[256];
    if (!setting(arguments, "ROLLCALL_PUBLIC_URL", base)) {
        FILE *listen = open_beside_socket(arguments, "listen.conf");
        while (listen != NULL && fgets(line, sizeof(line), listen) != NULL &&
               sscanf(line, "listen %200[^ ;]", base) != 1)
            continue;
        if (listen != NULL)
            fclose(listen);
        bool tls = base[0] == '\0' && setting(arguments, "ROLLCALL_HTTPS", base);
        if (base[0] == '\0' && !setting(arguments, "ROLLCALL_HTTP", base))
            snprintf(base, sizeof(base), "127.0.0.1:8080");
        put_text(out, tls ? "https://" : "http://");
        log_event("no_public_url", "text=\"the URL has the address that this host listens on; set "
                                   "ROLLCALL_PUBLIC_URL to the one that providers reach\"");
    }
    put_raw(out, bytes_of(base, strlen(base) - (base[strlen(base) - 1] == '/')));
}

/* --- the commands ----------------------------------------------------------------------------- */

/* Creates a token or a link, and prints it. */
static enum ctl_exit issue(const struct ctl_arguments *arguments, enum token_role role)
{
    char secret[TOKEN_SECRET_BYTES], url[2 * CONF_VALUE_MAX];
    uint8_t hash[TOKEN_HASH_BYTES];
    uint64_t id = 0, life_ms = arguments->days * UINT64_C(24) * 3600 * 1000;
    if (!issue_secret(TOKEN_PREFIX, secret, hash))
        return CTL_FAILED;
    struct bytes name = bytes_of_text(arguments->word[0]);
    struct users_command command = {.kind = USERS_ADD_TOKEN,
                                    .add_token = {name, (uint8_t)role, name,
                                                  life_ms != 0 ? clock_wall_ms() + life_ms : 0,
                                                  bytes_of(hash, sizeof(hash))}};
    enum ctl_exit code = execute(arguments, command, &id);
    if (code != CTL_DONE)
        return code;
    struct writer out = writer_of(url, sizeof(url));
    put_base_url(&out, arguments);
    log_event("token_added", "directory=%s id=%" PRIu64 " role=%s text=\"it is shown only now\"",
              arguments->word[0], id, token_role_text(role));
    if (!has_token_file(arguments))
        log_event("no_token_file",
                  "text=\"no token file was found, so whoever connects from this host can read and "
                  "change every directory: put the second line of `rollcallctl token admin --role "
                  "admin` into a file, and name that file in ROLLCALL_TOKENS\"");
    if (role == TOKEN_SETUP)
        printf("%.*s/setup/#%s\n", SHOWN(writer_bytes(&out)), secret);
    else
        printf("SCIM URL: %.*s/directories/%s/scim/v2\nToken:    %s\n", SHOWN(writer_bytes(&out)),
               arguments->word[0], secret);
    return CTL_DONE;
}

enum ctl_exit ctl_directory_token(const struct ctl_arguments *arguments)
{
    enum token_role role = TOKEN_WRITE;
    if (arguments->role != NULL && !token_role_read(bytes_of_text(arguments->role), &role))
        role = TOKEN_NONE;
    return issue(arguments, role);
}

enum ctl_exit ctl_directory_link(const struct ctl_arguments *arguments)
{
    return issue(arguments, TOKEN_SETUP);
}

/* Sets the texts that were given, and what `sets` names. */
static enum ctl_exit configure(const struct ctl_arguments *arguments, uint8_t sets)
{
    const char *shown = arguments->display_name, *customer = arguments->customer_id;
    struct users_configure wanted = {
        .name = bytes_of_text(arguments->word[0]),
        .sets = (uint8_t)(sets | (shown != NULL ? CONFIGURE_DISPLAY_NAME : 0) |
                          (customer != NULL ? CONFIGURE_CUSTOMER_ID : 0)),
        .quota_bytes = DIRECTORY_QUOTA_BYTES,
        .display_name = bytes_of_text(shown != NULL ? shown : ""),
        .customer_id = bytes_of_text(customer != NULL ? customer : "")};
    if (wanted.sets == 0)
        return ctl_report(CTL_USAGE, "--display-name or --customer-id is missing; see --help");
    if (!directory_text_valid(wanted.display_name) || !directory_text_valid(wanted.customer_id))
        return ctl_report(CTL_USAGE, "TEXT must be UTF-8 without control characters");
    return execute(arguments, (struct users_command){.kind = USERS_CONFIGURE, .configure = wanted},
                   NULL);
}

/* Without texts it sends the command that every format has. */
enum ctl_exit ctl_directory_add(const struct ctl_arguments *arguments)
{
    struct users_command command = {
        .kind = USERS_ADD_DIRECTORY,
        .add_directory = {bytes_of_text(arguments->word[0]), DIRECTORY_QUOTA_BYTES}};
    enum ctl_exit code = arguments->display_name == NULL && arguments->customer_id == NULL
                             ? execute(arguments, command, NULL)
                             : configure(arguments, CONFIGURE_CREATE | CONFIGURE_QUOTA);
    return code == CTL_DONE ? ctl_directory_token(arguments) : code;
}

enum ctl_exit ctl_directory_set(const struct ctl_arguments *arguments)
{
    return configure(arguments, 0);
}

static enum ctl_exit set_frozen(const struct ctl_arguments *arguments, bool frozen)
{
    struct users_configure wanted = {bytes_of_text(arguments->word[0]), CONFIGURE_FROZEN,
                                     .frozen = frozen};
    return execute(arguments, (struct users_command){.kind = USERS_CONFIGURE, .configure = wanted},
                   NULL);
}

enum ctl_exit ctl_directory_freeze(const struct ctl_arguments *arguments)
{
    return set_frozen(arguments, true);
}

enum ctl_exit ctl_directory_thaw(const struct ctl_arguments *arguments)
{
    return set_frozen(arguments, false);
}

enum ctl_exit ctl_directory_remove(const struct ctl_arguments *arguments)
{
    char typed[DIRECTORY_NAME_BYTES_MAX + 2];
    if (isatty(STDIN_FILENO)) {
        fputs("This deletes all its users, groups and tokens. Only a backup brings them back.\n"
              "Type its name again: ",
              stderr);
        if (scanf("%64s", typed) != 1 || strcmp(typed, arguments->word[0]) != 0)
            return fail(arguments, "the names differ, so nothing was removed");
    }
    struct users_command command = {.kind = USERS_REMOVE_DIRECTORY,
                                    .remove_directory = {bytes_of_text(arguments->word[0])}};
    return execute(arguments, command, NULL);
}

enum ctl_exit ctl_directory_revoke(const struct ctl_arguments *arguments)
{
    struct reader in = reader_of(bytes_of_text(arguments->word[0]));
    struct users_command command = {.kind = USERS_REVOKE_TOKEN,
                                    .revoke_token = {json_get_u64(&in)}};
    if (reader_done(&in))
        return execute(arguments, command, NULL);
    return ctl_report(CTL_USAGE, "ID is the number of a token; see `directory list`");
}

/* Prints a text as a JSON string, unless it is empty. It has no C0 controls, but may have C1. */
static void print_text(const char *key, struct bytes text)
{
    if (text.len == 0)
        return;
    printf(" %s=\"", key);
    for (size_t i = 0; i < text.len; i++) {
        if (text.at[i] == 0xc2 && i + 1 < text.len && text.at[i + 1] < 0xa0)
            printf("\\u%04x", text.at[++i]);
        else
            printf(text.at[i] == '"' || text.at[i] == '\\' ? "\\%c" : "%c", text.at[i]);
    }
    putchar('"');
}

static int print_directory(void *context, struct reader *in)
{
    struct directory_info info = get_directory_info(in);
    (void)context;
    printf("directory=%.*s users=%" PRIu64 " groups=%" PRIu64 " bytes=%" PRIu64
           " quota_bytes=%" PRIu64,
           SHOWN(info.name), info.users, info.groups, info.bytes, info.quota_bytes);
    print_text("display_name", info.display_name);
    print_text("customer_id", info.customer_id);
    puts(info.frozen != 0 ? " frozen=yes" : "");
    return 0;
}

static int print_token(void *context, struct reader *in)
{
    struct token_info info = get_token_info(in);
    (void)context;
    printf("token=%" PRIu64 " name=%.*s role=%s directory=%.*s expires_ms=%" PRIu64 "\n", info.id,
           SHOWN(info.name), token_role_text((enum token_role)info.role), SHOWN(info.directory),
           info.expires_ms);
    return 0;
}

enum ctl_exit ctl_directory_list(const struct ctl_arguments *arguments)
{
    struct caller caller;
    bool has_profiles = false;
    int result = open_node(&caller, arguments->socket, &has_profiles);
    struct call_list list = {.by = has_profiles ? CALL_BY_DETAILS : CALL_BY_DIRECTORIES};
    if (result == 0)
        result = caller_list(&caller, list, print_directory, NULL);
    if (result == 0)
        result = caller_list(&caller, (struct call_list){.by = CALL_BY_TOKENS}, print_token, NULL);
    caller_close(&caller);
    return result == 0 ? CTL_DONE : fail(arguments, caller_text(&caller, result));
}
