/* rollcallctl: reads what was asked, and has it done. */
#include "app/ctl/ctl.h"

#include "raft/directory/protocol/scope.h"
#include "raft/sys/settings.h"
#include "raft/sys/streams.h"
#include "raft/wire/backup.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#define AT(member) offsetof(struct ctl_arguments, member)

enum option_row {
    SOCKET,
    LOG,
    CLUSTER,
    REDIS,
    REDIS_USER,
    REDIS_PASSWORD_FILE,
    REDIS_CA,
    ACCEPT_LOSS,
    WITHOUT_LOG,
    BOUNDED,
    IGNORE_CLOCK,
    ROLE,
    LEARNER,
    NO_WAIT,
    JSON,
    UNDO,
    RENEW,
    DAYS,
    TOKEN_DAYS,
    MAY_MAP,
    RETURN_URL,
    CONTACT,
    CSV,
    SCIM,
    EXACT,
    BOM,
    DRY_RUN,
    ENCODING,
    COLUMNS,
    DIRECTORY,
    DISPLAY_NAME,
    CUSTOMER_ID,
    MATCH,
    REHEARSE,
    LOSE_GROUPS,
    KEEP_GROUPS,
    REVOKE_TOKENS,
    CONFIG,
    CHECK,
    CHECK_START,
    HOSTS,
    JOIN,
    ID,
    HTTP,
    TOKEN,
    CERTIFICATE,
    KEY
};

static const struct setting options[] = {
    [SOCKET] = {"socket", "PATH", "ROLLCALL_SOCKET", "/run/rollcall/raft.sock", SETTING_TEXT,
                AT(socket), 1, 4000, "the node's socket"},
    [LOG] = {"dir", "DIR", NULL, NULL, SETTING_TEXT, AT(dir), 0, 4000,
             "directory of the log: rollcall-node's --dir, or D/wal of deploy/node; for tls: of "
             "the certificates, /etc/rollcall/tls"},
    [CLUSTER] = {"cluster", "NAME", NULL, NULL, SETTING_NAME, AT(cluster), 1,
                 BACKUP_CLUSTER_BYTES_MAX,
                 "a new name for the new cluster; for tls init: rollcall-node's --cluster"},
    [REDIS] = {"redis", "PATH|HOST:PORT", NULL, NULL, SETTING_TEXT, AT(redis.at), 0, 4000,
               "that node's Redis, with the same options as for rollcall-node:"},
    [REDIS_USER] = {"redis-user", "NAME", NULL, "", SETTING_TEXT, AT(redis.user), 0, 255, ""},
    [REDIS_PASSWORD_FILE] = {"redis-password-file", "FILE", NULL, "", SETTING_TEXT,
                             AT(redis.password_file), 0, 4000, ""},
    [REDIS_CA] = {"redis-ca", "FILE", NULL, "", SETTING_TEXT, AT(redis.authorities), 0, 4000, ""},
    [ACCEPT_LOSS] = {"accept-loss", NULL, NULL, NULL, SETTING_YES_NO, AT(accept_loss), 0, 0,
                     "recover writes FILE; without this option it only says what it would take"},
    [WITHOUT_LOG] = {"without-log", NULL, NULL, NULL, SETTING_YES_NO, AT(without_log), 0, 0,
                     "recover takes only the snapshot in Redis: if the log is damaged"},
    [BOUNDED] = {"bounded", NULL, NULL, NULL, SETTING_YES_NO, AT(bounded), 0, 0,
                 "compare a backup's rows with each other only as far as a fixed memory allows"},
    [IGNORE_CLOCK] = {"ignore-clock", NULL, NULL, NULL, SETTING_YES_NO, AT(ignore_clock), 0, 0,
                      "restore and directory load take a backup that is ahead of the clock"},
    [ROLE] = {"role", "ROLE", NULL, NULL, SETTING_TEXT, AT(role), 0, 4000,
              "read, write, support (reads, creates directories and links) or admin (everything)"},
    [LEARNER] = {"learner", NULL, NULL, NULL, SETTING_YES_NO, AT(learner), 0, 0,
                 "the new node never votes; it only serves reads"},
    [NO_WAIT] = {"no-wait", NULL, NULL, NULL, SETTING_YES_NO, AT(no_wait), 0, 0,
                 "do not wait until the cluster has finished the change"},
    [JSON] = {"json", NULL, NULL, NULL, SETTING_YES_NO, AT(json), 0, 0, "print JSON"},
    [UNDO] = {"undo", NULL, NULL, NULL, SETTING_YES_NO, AT(undo), 0, 0, "end a drain"},
    [RENEW] = {"renew", NULL, NULL, NULL, SETTING_YES_NO, AT(renew), 0, 0,
               "create a new authority, and trust the old one, too"},
    [DAYS] = {"days", "N", NULL, NULL, SETTING_U32, AT(days), 1, 36500,
              "how long it is valid; by default a certificate 365, an authority 3650, a link 7"},
    [TOKEN_DAYS] = {"token-days", "N", NULL, NULL, SETTING_U32, AT(token_days), 1, TOKEN_DAYS_MAX,
                    "how long the tokens that a link creates are valid; by default for ever"},
    [MAY_MAP] = {"may-map", NULL, NULL, NULL, SETTING_YES_NO, AT(may_map), 0, 0,
                 "the link may map groups to roles, check people, and go live"},
    [RETURN_URL] = {"return-url", "URL", NULL, NULL, SETTING_TEXT, AT(return_url), 0,
                    TOKEN_URL_BYTES_MAX, "where the set-up page leads back to"},
    [CONTACT] = {"contact", "TEXT", NULL, NULL, SETTING_TEXT, AT(contact), 0,
                 DIRECTORY_TEXT_BYTES_MAX, "how the customer reaches your support"},
    [CSV] = {"csv", NULL, NULL, NULL, SETTING_YES_NO, AT(csv), 0, 0,
             "export writes CSV instead of NDJSON (one JSON object per line)"},
    [SCIM] = {"scim", NULL, NULL, NULL, SETTING_YES_NO, AT(scim), 0, 0,
              "export writes users and groups as SCIM resources, with all attributes"},
    [EXACT] = {"exact", NULL, NULL, NULL, SETTING_YES_NO, AT(exact), 0, 0,
               "CSV holds the texts unchanged, without an apostrophe before formulas"},
    [BOM] = {"bom", NULL, NULL, NULL, SETTING_YES_NO, AT(bom), 0, 0,
             "export writes CSV with a byte order mark, which Excel needs for UTF-8"},
    [DRY_RUN] = {"dry-run", NULL, NULL, NULL, SETTING_YES_NO, AT(dry_run), 0, 0,
                 "only list the rows that import would refuse, or what would be dismissed"},
    [ENCODING] = {"encoding", "NAME", NULL, NULL, SETTING_TEXT, AT(encoding), 1, 64,
                  "of a file to import that is not Unicode, such as windows-1252"},
    [COLUMNS] = {"columns", "FIELD=COLUMN,...", NULL, NULL, SETTING_TEXT, AT(columns), 1, 4000,
                 "the columns that import takes for name, given, family, login, principal, email, "
                 "title, department, phone, mobile, externalId, employeeNumber, groups, active, "
                 "blocked or id; ignore=COLUMN passes over one"},
    [DIRECTORY] = {"directory", "NAME", NULL, DIRECTORY_DEFAULT, SETTING_NAME, AT(directory), 1,
                   DIRECTORY_NAME_BYTES_MAX,
                   "the directory that import and export use, or the only one that backup saves"},
    [DISPLAY_NAME] = {"display-name", "TEXT", NULL, NULL, SETTING_TEXT, AT(display_name), 0,
                      DIRECTORY_TEXT_BYTES_MAX, "the name that the customer sees; empty for none"},
    [CUSTOMER_ID] = {"customer-id", "TEXT", NULL, NULL, SETTING_TEXT, AT(customer_id), 0,
                     DIRECTORY_TEXT_BYTES_MAX, "your own key for the customer; empty for none"},
    [MATCH] = {"match", "userName|externalId", NULL, NULL, SETTING_CHOICE, AT(match), 0, 0,
               "what identifies a person; by default userName"},
    [REHEARSE] = {"rehearse", NULL, NULL, NULL, SETTING_YES_NO, AT(rehearse), 0, 0,
                  "the directory is not live until `directory go-live`"},
    [LOSE_GROUPS] = {"leavers-lose-groups", NULL, NULL, NULL, SETTING_YES_NO,
                     AT(leavers_lose_groups), 0, 0,
                     "deactivating a user ends its memberships, as Okta needs"},
    [KEEP_GROUPS] = {"leavers-keep-groups", NULL, NULL, NULL, SETTING_YES_NO,
                     AT(leavers_keep_groups), 0, 0,
                     "a deactivated user keeps its memberships, as Entra ID needs; the default"},
    [REVOKE_TOKENS] = {"revoke-tokens", NULL, NULL, NULL, SETTING_YES_NO, AT(revoke_tokens), 0, 0,
                       "release-keys also revokes the providers' tokens"},
    [CONFIG] = {"config", "FILE", NULL, CTL_CONFIG, SETTING_TEXT, AT(config), 1, 4000,
                "the file that setup writes and checks; tokens and tls/ are beside it"},
    [CHECK] = {"check", NULL, NULL, NULL, SETTING_YES_NO, AT(check), 0, 0,
               "check the settings and this machine, and change nothing"},
    [CHECK_START] =
        {"check-start", NULL, NULL, NULL, SETTING_YES_NO, AT(check_start), 0, 0,
         "like --check, but only warn of backup settings and of an expired certificate"},
    [HOSTS] = {"hosts", "ADDR,ADDR,...", NULL, NULL, SETTING_TEXT, AT(hosts), 1, 4000,
               "all hosts of a new cluster, including this one"},
    [JOIN] = {"join", "FILE", NULL, NULL, SETTING_TEXT, AT(join), 1, 4000,
              "the file that setup on another host wrote for this one"},
    [ID] = {"id", "N", NULL, NULL, SETTING_TEXT, AT(id), 1, 10,
            "the place of this host in --hosts, if it cannot be found by address"},
    [HTTP] = {"http", "ADDR:PORT", NULL, NULL, SETTING_TEXT, AT(http), 1, 255,
              "the address for clients; 0.0.0.0 is every address"},
    [TOKEN] = {"token", NULL, NULL, NULL, SETTING_YES_NO, AT(token), 0, 0,
               "switch tokens on, and print a new one for an administrator"},
    [CERTIFICATE] = {"certificate", "FILE", NULL, NULL, SETTING_TEXT, AT(certificate), 1, 4000,
                     "for HTTPS on port 8443, with its intermediate certificates"},
    [KEY] = {"key", "FILE", NULL, NULL, SETTING_TEXT, AT(key), 1, 4000,
             "the key of the certificate"},
};

// NOLINTBEGIN(bugprone-suspicious-missing-comma): an entry has several lines.
static const char *const command_help[] = {
    "  setup [--hosts ADDR,…] [--http ADDR:PORT] [--certificate FILE --key FILE] [--cluster NAME]\n"
    "              [--token]\n"
    "                                       writes the settings of this host, and a file\n"
    "                                       for each other host of --hosts; without\n"
    "                                       options it asks\n",
    "  setup --join FILE                    the same, from such a file\n",
    "  setup --check                        checks the settings and this machine\n",
    "  setup host ID ADDR                   writes such a file for a new host, or for one\n"
    "                                       that needs a new certificate\n",
    "  doctor [--json]                      checks this host, and says how to end each\n"
    "                                       problem; exit code 1: there is one\n",
    "  status [--socket PATH] [--json]      the state of a running node, and a line for\n"
    "                                       each member of its cluster\n",
    "  directory add NAME [--display-name TEXT] [--customer-id TEXT]\n"
    "              [--match KEY] [--rehearse] [--leavers-lose-groups]\n"
    "                                       creates a directory with a token, and prints\n"
    "                                       the two lines to paste into a provider\n",
    "  directory token NAME [--role ROLE]   prints them with another token, for rotation\n",
    "  directory link NAME [--days N]       prints a set-up link for the customer\n",
    "  directory set NAME [--display-name TEXT] [--customer-id TEXT]\n"
    "              [--match KEY] [--rehearse] [--leavers-lose-groups | --leavers-keep-groups]\n"
    "                                       changes these settings of a directory\n",
    "  directory go-live NAME               ends a rehearsal: roles apply, and matching by\n"
    "                                       externalId deactivates the unmatched users\n",
    "  directory release-keys NAME [--revoke-tokens]\n"
    "                                       for another provider: begins a rehearsal, and\n"
    "                                       removes every externalId. If interrupted,\n"
    "                                       repeat it; exit code 3: some keys are left\n",
    "  directory freeze|thaw NAME           a frozen directory answers writes with 429\n",
    "  directory load NAME FILE             takes this directory from a backup, with its\n"
    "                                       ids and tokens; - is standard input\n",
    "  directory reclaim NAME               gives up a move: thaws this copy, and makes\n"
    "                                       receivers of webhooks prefer it to any other\n",
    "  directory list                       a line for each directory and each token\n",
    "  directory revoke ID                  revokes a token\n",
    "  directory remove NAME                deletes a directory with all that it holds\n",
    "  member list                          id, address, role, state, lag, reachable and\n"
    "                                       version of each, and how many hosts may fail\n",
    "  member add ID ADDR:PORT [--learner]  adds a host; it votes once it has caught up\n",
    "  member replace OLD ID ADDR:PORT      the same, and removes OLD: for a lost host\n",
    "  member remove|promote|demote ID\n",
    "  member address ID ADDR:PORT          changes the address of a host\n",
    "  lead ID                              makes this node the leader\n",
    "  drain [--undo]                       before stopping this host: its node gives up\n"
    "                                       leadership and is not ready; exit code 0: you\n"
    "                                       may stop it. If refused, it changes nothing\n",
    "  backup FILE [--directory NAME]       saves all acknowledged writes, from a running\n"
    "                                       node with a leader; an older FILE is replaced\n"
    "                                       when the new one is complete; - is standard\n"
    "                                       output\n",
    "  export FILE [--scim | --csv [--exact] [--bom]] [--directory NAME]\n"
    "                                       writes the users for other programs; with\n"
    "                                       --scim, all attributes and groups too; -\n"
    "                                       is standard output\n",
    "  import FILE... [--dry-run] [--json] [--exact] [--encoding NAME]\n"
    "              [--columns FIELD=COLUMN,…] [--directory NAME]\n"
    "                                       adds users from JSON or from CSV with a\n"
    "                                       header, and users and groups from SCIM\n"
    "                                       resources. It keeps ids where it can, and\n"
    "                                       lists old and new ones in FILE.ids. Name\n"
    "                                       all files that belong together in one\n"
    "                                       command. If interrupted, repeat it: it\n"
    "                                       adds nobody twice. Refused lines go to\n"
    "                                       FILE.refused, with exit code 3. - is standard\n"
    "                                       input, and can be repeated within a day\n",
    "  check FILE [--bounded]               reads a whole backup and says what it holds;\n"
    "                                       - is standard input, also for restore\n",
    "  restore FILE --dir DIR --cluster NAME\n"
    "                                       creates DIR, the log of a node of a new\n"
    "                                       cluster, from the backup; one node is enough\n",
    "  dismiss-restored [--dry-run]         dismisses the warning `restored` in all\n"
    "                                       directories: every user counts as confirmed\n",
    "  recover FILE --dir DIR [--redis PATH] [--without-log] [--accept-loss]\n"
    "                                       makes a backup of all that the disk of a\n"
    "                                       stopped node holds, committed or not: for when\n"
    "                                       a majority is lost for good\n",
    "  wal verify DIR                       checks whether the log would open; if not,\n"
    "                                       says where it is damaged and what to do\n",
    "  wal dump DIR                         prints the log, one line per record\n",
    "  wal migrate OLD NEW                  copies a log of release f6ed74a into today's\n"
    "                                       format; deploy/node migrate calls it\n",
    "  token NAME --role ROLE               creates a token: first the token for its\n"
    "                                       owner, which is stored nowhere, then the line\n"
    "                                       for the token file (rollcall-app --tokens)\n",
    "  tls init [--dir DIR] [--cluster NAME] [--renew]\n"
    "                                       creates an authority for nodes' certificates\n",
    "  tls issue ID                         creates certificate and key of a node\n",
    "  tls show                             lists the certificates and when they expire\n",
    "  tls retire                           after tls init --renew: trust only the new one\n",
    NULL,
};
// NOLINTEND(bugprone-suspicious-missing-comma)

static const struct settings settings = {
    .program = "rollcallctl",
    .usage = "rollcallctl: sets up and manages hosts and nodes of a replicated user directory\n"
             "\n"
             "usage: rollcallctl COMMAND [OPTION]…\n"
             "\n",
    .commands = command_help,
    .notes =
        "Exit code: 0 success; 1 the command was refused, which changes nothing, or it failed:\n"
        "then an import may have added users, and a change of members may still take effect, and\n"
        "stderr says so; 2 wrong arguments; 3 the log, file or settings are damaged or invalid, "
        "or\n"
        "import refused lines or lost links. Results and errors go to stderr, one event per "
        "line.\n",
    .row = options,
    .rows = ARRAY_LEN(options),
};

#define BIT(row)   (UINT64_C(1) << (row))
#define OF_MEMBERS (BIT(SOCKET) | BIT(NO_WAIT) | BIT(JSON))
#define OF_PROFILE                                                                     \
    (BIT(SOCKET) | BIT(DISPLAY_NAME) | BIT(CUSTOMER_ID) | BIT(MATCH) | BIT(REHEARSE) | \
     BIT(LOSE_GROUPS) | BIT(KEEP_GROUPS))
#define OF_IMPORT                                                                         \
    (BIT(SOCKET) | BIT(DRY_RUN) | BIT(JSON) | BIT(EXACT) | BIT(ENCODING) | BIT(COLUMNS) | \
     BIT(DIRECTORY))
#define OF_SETUP                                                                                  \
    (BIT(CONFIG) | BIT(CHECK) | BIT(HOSTS) | BIT(JOIN) | BIT(ID) | BIT(HTTP) | BIT(CERTIFICATE) | \
     BIT(KEY) | BIT(CLUSTER) | BIT(CHECK_START) | BIT(TOKEN))

static const struct command {
    const char *words[2];  /* as they are typed */
    const char *arguments; /* words that must follow; empty: none */
    uint64_t needs, takes; /* bits of options */
    enum ctl_exit (*run)(const struct ctl_arguments *arguments);
} commands[] = {
    {{"setup", "host"}, "ID ADDR", 0, BIT(CONFIG), ctl_setup_host},
    {{"setup"}, "", 0, OF_SETUP, ctl_setup},
    {{"backup"}, "FILE", 0, BIT(SOCKET) | BIT(DIRECTORY), ctl_backup},
    {{"export"},
     "FILE",
     0,
     BIT(SOCKET) | BIT(CSV) | BIT(SCIM) | BIT(EXACT) | BIT(BOM) | BIT(DIRECTORY),
     ctl_export},
    {{"import"}, "FILE...", 0, OF_IMPORT, ctl_import},
    {{"check"}, "FILE", 0, BIT(BOUNDED), ctl_check},
    {{"restore"}, "FILE", BIT(LOG) | BIT(CLUSTER), BIT(IGNORE_CLOCK), ctl_restore},
    {{"dismiss-restored"}, "", 0, BIT(SOCKET) | BIT(DRY_RUN), ctl_dismiss_restored},
    {{"recover"},
     "FILE",
     BIT(LOG),
     BIT(REDIS) | BIT(REDIS_USER) | BIT(REDIS_PASSWORD_FILE) | BIT(REDIS_CA) | BIT(ACCEPT_LOSS) |
         BIT(WITHOUT_LOG),
     ctl_recover},
    {{"wal", "verify"}, "DIR", 0, 0, ctl_wal_verify},
    {{"wal", "dump"}, "DIR", 0, 0, ctl_wal_dump},
    {{"wal", "migrate"}, "OLD NEW", 0, 0, ctl_wal_migrate},
    {{"doctor"}, "", 0, BIT(SOCKET) | BIT(CONFIG) | BIT(JSON), ctl_doctor},
    {{"status"}, "", 0, BIT(SOCKET) | BIT(JSON), ctl_status},
    {{"directory", "add"}, "NAME", 0, OF_PROFILE | BIT(CONFIG), ctl_directory_add},
    {{"directory", "set"}, "NAME", 0, OF_PROFILE, ctl_directory_set},
    {{"directory", "link"},
     "NAME",
     0,
     BIT(SOCKET) | BIT(CONFIG) | BIT(DAYS) | BIT(TOKEN_DAYS) | BIT(MAY_MAP) | BIT(RETURN_URL) |
         BIT(CONTACT),
     ctl_directory_link},
    {{"directory", "token"}, "NAME", 0, BIT(SOCKET) | BIT(CONFIG) | BIT(ROLE), ctl_directory_token},
    {{"directory", "go-live"}, "NAME", 0, BIT(SOCKET), ctl_directory_go_live},
    {{"directory", "release-keys"},
     "NAME",
     0,
     BIT(SOCKET) | BIT(REVOKE_TOKENS),
     ctl_directory_release_keys},
    {{"directory", "freeze"}, "NAME", 0, BIT(SOCKET), ctl_directory_freeze},
    {{"directory", "thaw"}, "NAME", 0, BIT(SOCKET), ctl_directory_thaw},
    {{"directory", "load"}, "NAME FILE", 0, BIT(SOCKET) | BIT(IGNORE_CLOCK), ctl_directory_load},
    {{"directory", "reclaim"}, "NAME", 0, BIT(SOCKET), ctl_directory_reclaim},
    {{"directory", "list"}, "", 0, BIT(SOCKET), ctl_directory_list},
    {{"directory", "revoke"}, "ID", 0, BIT(SOCKET), ctl_directory_revoke},
    {{"directory", "remove"}, "NAME", 0, BIT(SOCKET), ctl_directory_remove},
    {{"member", "list"}, "", 0, BIT(SOCKET) | BIT(JSON), ctl_member_list},
    {{"member", "add"}, "ID ADDR:PORT", 0, OF_MEMBERS | BIT(LEARNER), ctl_member_add},
    {{"member", "replace"}, "OLD ID ADDR:PORT", 0, OF_MEMBERS, ctl_member_replace},
    {{"member", "remove"}, "ID", 0, OF_MEMBERS, ctl_member_remove},
    {{"member", "promote"}, "ID", 0, OF_MEMBERS, ctl_member_promote},
    {{"member", "demote"}, "ID", 0, OF_MEMBERS, ctl_member_demote},
    {{"member", "address"}, "ID ADDR:PORT", 0, OF_MEMBERS, ctl_member_address},
    {{"lead"}, "ID", 0, OF_MEMBERS, ctl_lead},
    {{"drain"}, "", 0, BIT(SOCKET) | BIT(JSON) | BIT(UNDO), ctl_drain},
    {{"token"}, "NAME", BIT(ROLE), 0, ctl_token},
    {{"tls", "init"}, "", 0, BIT(LOG) | BIT(CLUSTER) | BIT(DAYS) | BIT(RENEW), ctl_tls_init},
    {{"tls", "issue"}, "ID", 0, BIT(LOG) | BIT(DAYS), ctl_tls_issue},
    {{"tls", "retire"}, "", 0, BIT(LOG), ctl_tls_retire},
    {{"tls", "show"}, "", 0, BIT(LOG), ctl_tls_show},
};

static enum ctl_exit refuse(const char *dashes, const char *what, const char *text)
{
    return ctl_report(CTL_USAGE, "%s%s %s; see --help", dashes, what, text);
}

/* How many words name the command: 0 where they do not. */
static int named(const struct command *command, int count, char **words)
{
    int len = command->words[1] != NULL ? 2 : 1;
    for (int i = 0; i < len; i++) {
        if (i >= count || strcmp(words[i], command->words[i]) != 0)
            return 0;
    }
    return len;
}

/* Where the word after this one begins; NULL: there is none. */
static const char *next_word(const char *word)
{
    const char *blank = strchr(word, ' ');
    return blank != NULL ? blank + 1 : NULL;
}

/* An option that the command does not take, or misses. */
static enum ctl_exit validate(const struct command *command, uint64_t given)
{
    for (uint32_t row = 0; row < ARRAY_LEN(options); row++) {
        if ((given & BIT(row) & ~(command->needs | command->takes)) != 0)
            return refuse("--", options[row].option, "is not an option of this command");
        if ((command->needs & BIT(row) & ~given) != 0)
            return refuse("--", options[row].option, "is missing");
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
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        if (commands[i].words[1] == NULL || strcmp(commands[i].words[0], words[0]) != 0)
            continue;
        size_t len = strlen(text);
        snprintf(text + len, sizeof(text) - len, "%s %s", comma, commands[i].words[1]);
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
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        const struct command *command = &commands[i];
        int len = named(command, count, words);
        if (len == 0)
            continue;
        const char *wanted = command->arguments[0] != '\0' ? command->arguments : NULL;
        arguments->paths = words + len;
        arguments->path_count = (size_t)(count - len);
        for (uint32_t word = 0; wanted != NULL; wanted = next_word(wanted), word++) {
            if (len == count)
                return refuse("", wanted, "is missing");
            arguments->word[word] = words[len++];
        }
        if (len < count && strstr(command->arguments, "...") == NULL)
            return refuse("", words[len], "is an unexpected argument");
        enum ctl_exit code = validate(command, given);
        return code == CTL_DONE ? written(command->run(arguments)) : code;
    }
    return refuse_command(count, words);
}

int main(int argc, char **argv)
{
    struct ctl_arguments arguments = {.path = NULL};
    uint64_t given;
    streams_open();
    umask(077);
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* it would hold the directory */
    enum settings_result result = settings_read(&settings, argc, argv, &arguments, &given);
    if (result != SETTINGS_RUN)
        return (int)result;
    arguments.has_directory = (given & BIT(DIRECTORY)) != 0;
    arguments.has_match = (given & BIT(MATCH)) != 0;
    return (int)run(argc - optind, argv + optind, &arguments, given);
}
