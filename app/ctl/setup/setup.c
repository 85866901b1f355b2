/* setup: from a few answers, typed or asked for, to the files that each host needs. */
#include "app/ctl/setup/setup.h"

#include "app/ctl/setup/issue.h"
#include "app/ctl/setup/setup_address.h"
#include "app/ctl/setup/setup_container.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define START       "systemctl enable --now rollcall.target"
#define START_FRONT "systemctl enable --now rollcall-nginx"

static enum ctl_exit refuse(const char *what, const char *why)
{
    return ctl_report(CTL_FAILED, "%s: %s", what, why);
}

static enum ctl_exit refuse_words(const char *option, const char *why)
{
    return ctl_report(CTL_USAGE, "%s: %s", option, why);
}

/* --- questions, on a terminal ----------------------------------------------------------------- */

/* nullptr: nothing but Enter. */
static const char *ask(const char *question, char answer[CONF_VALUE_MAX])
{
    printf("%s\n> ", question);
    fflush(stdout);
    if (fgets(answer, CONF_VALUE_MAX, stdin) == nullptr)
        answer[0] = '\0';
    answer[strcspn(answer, "\n")] = '\0';
    return answer[0] != '\0' ? answer : nullptr;
}

static void ask_all(struct ctl_arguments *a, bool is_first)
{
    static char typed[3][CONF_VALUE_MAX];
    a->join = ask("If `rollcallctl setup` on another host wrote a file for this one, enter its "
                  "path; else press Enter.",
                  typed[0]);
    if (a->join != nullptr)
        return;
    a->token = is_first; /* A token file may be left over, whose secrets nobody has. */
    a->hosts = ask("Enter the addresses of all hosts of the new cluster, including this one, "
                   "separated by commas; Enter: only this host.",
                   typed[1]);
    a->http = ask("Enter the address for clients, ADDR:PORT; Enter: port 8080 at every address of "
                  "this host.",
                  typed[2]);
    if (a->http == nullptr && a->hosts == nullptr)
        a->http = "0.0.0.0:8080";
}

/* --- where clients ask, and who may ----------------------------------------------------------- */

/* Of a file that the operator names. */
static enum ctl_exit take_file(const char *path, struct conf *to)
{
    int result = conf_read(to, path);
    return result == 0 ? CTL_DONE : refuse(path, strerror(-result));
}

/* Reads certificate and key into one file, and checks them as nginx would. */
static enum ctl_exit take_certificate(const struct ctl_arguments *a, struct setup_files *files)
{
    static struct conf key;
    bool apart = strcmp(a->certificate, a->key) != 0;
    if (take_file(a->certificate, &files->file[SETUP_HTTPS]) != CTL_DONE ||
        (apart && take_file(a->key, &key) != CTL_DONE))
        return CTL_FAILED;
    if (apart && !setup_add(files, SETUP_HTTPS, bytes_of(key.text, key.len)))
        return refuse(a->certificate, "it is too long");
    const char *why = setup_https_fault(&files->file[SETUP_HTTPS]);
    return why == nullptr ? CTL_DONE : refuse(a->certificate, why);
}

/* This port at every address, of the kind that the hosts have. */
static const char *everywhere(const struct conf *conf, const char *v4, const char *v6)
{
    char raft[CONF_VALUE_MAX];
    return conf_get(conf, "ROLLCALL_RAFT", raft) && raft[0] == '[' ? v6 : v4;
}

static enum ctl_exit see_to_edge(const struct ctl_arguments *a, struct setup_files *files)
{
    struct conf *conf = &files->file[SETUP_CONF];
    char value[CONF_VALUE_MAX];
    const char *http = a->http;
    if (http == nullptr && a->hosts != nullptr && !conf_get(conf, "ROLLCALL_HTTP", value))
        http = everywhere(conf, "0.0.0.0:8080", "[::]:8080");
    if (http != nullptr && !conf_set(conf, "ROLLCALL_HTTP", http))
        return refuse_words("--http", "it is too long");
    if ((a->certificate == nullptr) != (a->key == nullptr))
        return refuse_words("--certificate, --key", "give both or neither");
    if (a->certificate == nullptr)
        return CTL_DONE;
    enum ctl_exit code = take_certificate(a, files);
    if (code == CTL_DONE && !conf_get(conf, "ROLLCALL_HTTPS", value) &&
        !conf_set(conf, "ROLLCALL_HTTPS", everywhere(conf, "0.0.0.0:8443", "[::]:8443")))
        return CTL_FAILED;
    return code;
}

/* A front passes requests on to nodes, which validate them, and has no node of its own. */
static bool is_front(const struct conf *conf)
{
    char value[CONF_VALUE_MAX];
    return conf_get(conf, "ROLLCALL_FRONT_OF", value) && value[0] != '\0';
}

static bool is_open(const struct conf *conf)
{
    char value[CONF_VALUE_MAX];
    return conf_get(conf, "ROLLCALL_OPEN_ACCESS", value) && strcmp(value, "yes") == 0;
}

static bool has_tokens(const struct conf *conf)
{
    char value[CONF_VALUE_MAX];
    return conf_get(conf, "ROLLCALL_TOKENS", value) && value[0] != '\0';
}

/* The lines that are there stay, and the new token gets a name that none of them has. */
static bool add_admin(struct setup_files *files, struct issued_token *ret_token)
{
    const struct conf *file = &files->file[SETUP_TOKENS];
    char name[32] = "admin";
    for (unsigned n = 2; memmem(file->text, file->len, name, strlen(name)) != nullptr; n++)
        snprintf(name, sizeof(name), "admin-%u", n);
    if (!issue_token(TOKEN_ADMIN, name, ret_token))
        return false;
    char line[sizeof(ret_token->line) + 1];
    snprintf(line, sizeof(line), "%s\n", ret_token->line);
    return setup_add(files, SETUP_TOKENS, bytes_of_text(line));
}

/* Every host has tokens: those that are there, or a new one. --token always adds one. */
static enum ctl_exit see_to_tokens(const struct ctl_arguments *a, struct setup_files *files,
                                   struct issued_token *ret_token)
{
    struct conf *conf = &files->file[SETUP_CONF];
    char tokens[SETUP_PATH_BYTES], usual[SETUP_PATH_BYTES];
    if (is_front(conf))
        return a->token ? refuse_words("--token", "a front has none: run this on its nodes")
                        : CTL_DONE;
    if (is_open(conf))
        return a->token ? refuse_words("--token", "remove ROLLCALL_OPEN_ACCESS=yes first")
                        : CTL_DONE;
    bool is_set = conf_get(conf, "ROLLCALL_TOKENS", tokens);
    bool wants_new = a->token || (is_set && tokens[0] == '\0');
    if (!setup_beside(a->config, "tokens", usual))
        return refuse(a->config, "the path is too long");
    if (!has_tokens(conf))
        memcpy(tokens, usual, sizeof(tokens));
    int result = conf_read(&files->file[SETUP_TOKENS], tokens);
    if (result != 0 && result != -ENOENT)
        return refuse(tokens, strerror(-result));
    if (result == 0 && a->token && strcmp(tokens, usual) != 0)
        return refuse(tokens, "setup leaves a token file of yours alone: add "
                              "the line of `rollcallctl token NAME --role admin` to it");
    if ((result == -ENOENT || wants_new) && !add_admin(files, ret_token))
        return refuse(tokens, "no token can be added");
    return conf_set(conf, "ROLLCALL_TOKENS", tokens) ? CTL_DONE
                                                     : refuse(tokens, "the path is too long");
}

/* --- hosts of a cluster ----------------------------------------------------------------------- */

/* A host of this number has this address, is a member of those, or joins where others are. */
static bool set_host(struct conf *conf, unsigned id, const char *raft, const char *members,
                     const char *join)
{
    char number[16];
    snprintf(number, sizeof(number), "%u", id);
    return conf_set(conf, "ROLLCALL_ID", number) && conf_set(conf, "ROLLCALL_RAFT", raft) &&
           conf_set(conf, "ROLLCALL_MEMBERS", members) && conf_set(conf, "ROLLCALL_JOIN", join) &&
           conf_set(conf, "ROLLCALL_MOVED", nullptr);
}

static bool set_founders(struct conf *conf, const struct setup_cluster *cluster, unsigned id)
{
    char members[CONF_VALUE_MAX + SETUP_ADDRESS_BYTES];
    size_t len = 0;
    for (unsigned i = 0; i < cluster->count && len < CONF_VALUE_MAX; i++)
        len += (size_t)snprintf(members + len, sizeof(members) - len, "%s%u=%s", i > 0 ? "," : "",
                                i + 1, cluster->address[i]);
    return len < CONF_VALUE_MAX && set_host(conf, id, cluster->address[id - 1], members, nullptr);
}

/* Where clients find another host: as here, but for an address that only this one has. */
static bool set_http(struct conf *conf, const char *raft)
{
    char here[CONF_VALUE_MAX], there[2 * CONF_VALUE_MAX];
    if (!conf_get(conf, "ROLLCALL_HTTP", here) || setup_is_loopback(here) ||
        strncmp(here, "0.0.0.0:", 8) == 0 || strncmp(here, "[::]:", 5) == 0)
        return true;
    const char *port = strrchr(here, ':');
    snprintf(there, sizeof(there), "%.*s%s", (int)(strrchr(raft, ':') - raft), raft,
             port != nullptr ? port : "");
    return conf_set(conf, "ROLLCALL_HTTP", there);
}

/* Loads or creates the authority beside the settings at `path`. */
static bool find_authority(const struct conf *conf, const char *path,
                           struct certificate_pair *ret_authority)
{
    char folder[SETUP_PATH_BYTES], name[CONF_VALUE_MAX];
    const char *cluster = conf_get(conf, "ROLLCALL_CLUSTER", name) ? name : "rollcall";
    return setup_beside(path, "tls", folder) && issue_authority(folder, cluster, ret_authority);
}

/* Hosts speak TLS with one another. */
static bool has_certificates(const struct conf *conf)
{
    char value[CONF_VALUE_MAX];
    return conf_get(conf, "ROLLCALL_PEER_TLS", value) && strcmp(value, "off") != 0;
}

static enum ctl_exit certify(const struct certificate_pair *authority, unsigned id,
                             struct setup_files *files)
{
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair node;
    int result = certificate_node(authority, id, CERTIFICATE_NODE_DAYS, &node);
    if (result != 0)
        return refuse("ca.key",
                      result == -EKEYEXPIRED
                          ? "the authority has expired: run `rollcallctl tls init --renew`"
                          : "OpenSSL could not make a certificate with it");
    files->file[SETUP_AUTHORITIES].len = files->file[SETUP_NODE].len = 0;
    bool added = setup_add(files, SETUP_AUTHORITIES, pem_bytes(&authority->certificates)) &&
                 setup_add(files, SETUP_NODE, pem_bytes(&node.certificates)) &&
                 setup_add(files, SETUP_NODE, pem_bytes(&node.key));
    return added ? CTL_DONE : refuse("ca.crt", "it is too long");
}

/* What another host must know, as a file in this folder that is brought there. `files` are this
 * host's, and become the other's. */
static enum ctl_exit write_for(unsigned id, const char *raft, struct setup_files *files)
{
    char path[64];
    struct conf *conf = &files->file[SETUP_CONF];
    files->file[SETUP_HTTPS].len = 0;
    if (!set_http(conf, raft) || !conf_set(conf, "ROLLCALL_HTTPS", nullptr))
        return refuse("ROLLCALL_HTTP", "it is too long");
    snprintf(path, sizeof(path), "rollcall-host-%u", id);
    const char *why = setup_files_pack(files, path);
    if (why != nullptr)
        return refuse(path, why);
    return CTL_DONE;
}

static void show_scp(unsigned id, const char *raft)
{
    printf("    scp rollcall-host-%u %.*s:\n", id, (int)(strrchr(raft, ':') - raft), raft);
}

/* --- found ------------------------------------------------------------------------------------ */

static enum ctl_exit write_for_others(const struct setup_cluster *cluster,
                                      const struct certificate_pair *authority,
                                      const struct setup_files *own)
{
    static struct setup_files files;
    for (unsigned id = 1; id <= cluster->count; id++) {
        if (id == cluster->self)
            continue;
        files = *own;
        if (!set_founders(&files.file[SETUP_CONF], cluster, id))
            return refuse_words("--hosts", "the addresses are too long");
        if (certify(authority, id, &files) != CTL_DONE ||
            write_for(id, cluster->address[id - 1], &files) != CTL_DONE)
            return CTL_FAILED;
    }
    return CTL_DONE;
}

static enum ctl_exit certify_all(const struct setup_cluster *cluster, const char *path,
                                 struct setup_files *files)
{
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair authority;
    if (!find_authority(&files->file[SETUP_CONF], path, &authority))
        return CTL_FAILED;
    enum ctl_exit code = write_for_others(cluster, &authority, files);
    return code == CTL_DONE ? certify(&authority, cluster->self, files) : code;
}

static void show_steps_for_others(const struct setup_cluster *cluster)
{
    printf("Copy these secret files to the other hosts. Whoever has one can act as that host:\n");
    for (unsigned id = 1; id <= cluster->count; id++) {
        if (id != cluster->self)
            show_scp(id, cluster->address[id - 1]);
    }
    printf("On each of these hosts, load its own file:\n    rollcallctl setup --join "
           "rollcall-host-%u\n",
           cluster->self == 1 ? 2u : 1u);
}

static enum ctl_exit show_token(const struct issued_token *token)
{
    printf("Clients send this token (Authorization: Bearer …). It is stored nowhere, so keep "
           "it:\n    %s\n",
           token->shown);
    if (fflush(stdout) == 0)
        return CTL_DONE;
    return ctl_report(CTL_FAILED,
                      "standard output: %s; the settings were written, but the new token is lost: "
                      "repeat the command with --token",
                      strerror(errno));
}

/* A host by itself, or the first one of a cluster; or some settings are to be others. */
static enum ctl_exit found(const struct ctl_arguments *a, const char *path,
                           struct setup_files *files)
{
    static struct setup_cluster cluster;
    struct issued_token token = {.line = ""};
    struct conf *conf = &files->file[SETUP_CONF];
    bool may_run = access(path, F_OK) == 0, had_tokens = has_tokens(conf);
    const char *why = a->hosts != nullptr ? setup_found(a->hosts, a->id, &cluster) : nullptr;
    if (why != nullptr)
        return refuse_words("--hosts", why);
    if (a->hosts != nullptr && setup_is_cut_off(&cluster))
        return refuse_words("--hosts", "this host's own address is a loopback address here (see "
                                       "/etc/hosts for a name), so the others cannot connect to "
                                       "it: use the address that they use");
    if (a->hosts != nullptr && !(set_founders(conf, &cluster, cluster.self) &&
                                 conf_set(conf, "ROLLCALL_PEER_TLS", "require")))
        return refuse_words("--hosts", "the addresses are too long");
    if (a->cluster != nullptr && a->hosts == nullptr && has_certificates(conf))
        return refuse_words("--cluster", "the certificates between the hosts name the cluster: say "
                                         "--hosts as well, for new ones");
    if (a->cluster != nullptr && !conf_set(conf, "ROLLCALL_CLUSTER", a->cluster))
        return refuse_words("--cluster", "it is too long");
    enum ctl_exit code = see_to_edge(a, files);
    if (code == CTL_DONE)
        code = see_to_tokens(a, files, &token);
    if (code == CTL_DONE && !setup_validate(conf, path))
        code = CTL_FAILED;
    if (code == CTL_DONE && a->hosts != nullptr)
        code = certify_all(&cluster, path, files);
    if (token.shown[0] == '\0') /* a file that is there stays as it is, where it is */
        files->file[SETUP_TOKENS].len = 0;
    if (code == CTL_DONE && !setup_files_install(files, path))
        code = CTL_FAILED;
    if (code == CTL_DONE && token.shown[0] != '\0')
        code = show_token(&token);
    if (code != CTL_DONE)
        return code;
    if (a->hosts != nullptr && cluster.count > 1)
        show_steps_for_others(&cluster);
    setup_warn(conf, path);
    printf(a->hosts != nullptr && cluster.count > 1 ? "Then on every host, in any order:\n    %s\n"
                                                    : "Next:\n    %s\n",
           is_front(conf) ? START_FRONT : START);
    /* Workers that were started without tokens look for no file at a reload. */
    if (may_run && (has_tokens(conf) != had_tokens || a->token))
        printf("If this host runs already, the tokens apply only after:\n"
               "    systemctl restart rollcall-app\n");
    return CTL_DONE;
}

/* --- join ------------------------------------------------------------------------------------- */

/* A host that has settings keeps them, but for these. */
static const char *const of_cluster[] = {
    "ROLLCALL_ID",      "ROLLCALL_RAFT",         "ROLLCALL_MEMBERS",   "ROLLCALL_JOIN",
    "ROLLCALL_CLUSTER", "ROLLCALL_PEER_TLS",     "ROLLCALL_OPEN_RAFT", "ROLLCALL_ELECTION_MS",
    "ROLLCALL_TOKENS",  "ROLLCALL_HEARTBEAT_MS", "ROLLCALL_MOVED",
};

static enum ctl_exit keep_settings(struct conf *own, struct setup_files *files)
{
    struct conf *new = &files->file[SETUP_CONF];
    char id[CONF_VALUE_MAX], value[CONF_VALUE_MAX];
    bool same = conf_get(own, "ROLLCALL_ID", id) && conf_get(new, "ROLLCALL_ID", value);
    if (same && strcmp(id, value) != 0)
        return ctl_report(CTL_USAGE, "--join: this is host %s, but the file is for host %s", id,
                          value);
    /* Tokens that this host has stay: some may have been revoked since the file was written. */
    if (same && conf_get(own, "ROLLCALL_TOKENS", value) && access(value, F_OK) == 0) {
        files->file[SETUP_TOKENS].len = 0;
        if (!conf_set(new, "ROLLCALL_TOKENS", value))
            return CTL_FAILED;
    }
    for (size_t i = 0; i < ARRAY_LEN(of_cluster); i++)
        if (!conf_set(own, of_cluster[i], conf_get(new, of_cluster[i], value) ? value : nullptr))
            return CTL_FAILED;
    *new = *own;
    return CTL_DONE;
}

/* Keeps the token file that joining replaces. Its lines are not merged, because this host may have
 * missed a revocation. */
static bool keep_old_tokens(const struct conf *new, const char *conf)
{
    static struct conf old;
    char path[SETUP_PATH_BYTES], kept[SETUP_PATH_BYTES + 16];
    if (new->len == 0 || !setup_beside(conf, "tokens", path))
        return true;
    int result = conf_read(&old, path);
    if (result == -ENOENT ||
        (result == 0 && bytes_equal(bytes_of(old.text, old.len), bytes_of(new->text, new->len))))
        return true;
    snprintf(kept, sizeof(kept), "%s.old", path);
    for (unsigned n = 2; link(path, kept) != 0; n++) {
        if (errno != EEXIST) {
            refuse(kept, strerror(errno));
            return false;
        }
        snprintf(kept, sizeof(kept), "%s.old.%u", path, n);
    }
    message_output(
        "This host's former tokens are kept in %s. Add the lines that you still need to %s on "
        "every host.\n",
        kept, path);
    return true;
}

static void warn_of_inherited_copies(const struct conf *conf)
{
    static const char *const keys[] = {"ROLLCALL_BACKUP_COPY", "ROLLCALL_BACKUP_REMOTE"};
    char value[CONF_VALUE_MAX];
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        if (conf_get(conf, keys[i], value) && value[0] != '\0')
            message_error(
                "rollcallctl: warning: this host inherits %s, but no script or credentials: "
                "copy them too, such as /etc/rollcall/backup-copy.env\n",
                keys[i]);
}

/* What `setup` at another host wrote for this one. `own` are the settings that are here, or
 * nothing. */
static enum ctl_exit join(const struct ctl_arguments *a, const char *path, struct conf *own)
{
    static struct setup_files files;
    struct conf *conf = &files.file[SETUP_CONF];
    const char *why = setup_files_unpack(a->join, &files);
    if (why != nullptr)
        return refuse(a->join, why);
    enum ctl_exit code = own->len > 0 ? keep_settings(own, &files) : CTL_DONE;
    if (code == CTL_DONE)
        code = see_to_edge(a, &files);
    if (code == CTL_DONE &&
        (!setup_validate(conf, path) || !keep_old_tokens(&files.file[SETUP_TOKENS], path) ||
         !setup_files_install(&files, path)))
        code = CTL_FAILED;
    if (code != CTL_DONE)
        return code;
    if (own->len == 0)
        warn_of_inherited_copies(conf);
    setup_warn(conf, path);
    message_output("%s is not needed any more. Next, if this host is new:\n    %s\n", a->join,
                   START);
    return CTL_DONE;
}

/* --- a host more ------------------------------------------------------------------------------ */

/* Gives the addresses in this setting, except `own`. Returns false if there are none. */
static bool list_others(const struct conf *conf, const char *key, const char *own,
                        char ret_join[CONF_VALUE_MAX])
{
    char value[CONF_VALUE_MAX], *next = value, *word;
    size_t len = 0;
    if (!conf_get(conf, key, value))
        return false;
    while ((word = strsep(&next, ",")) != nullptr) {
        const char *equals = strchr(word, '='), *address = equals != nullptr ? equals + 1 : word;
        if (strcmp(address, own) != 0 && address[0] != '\0')
            len += (size_t)snprintf(ret_join + len, CONF_VALUE_MAX - len, "%s%s",
                                    len > 0 ? "," : "", address);
    }
    return len > 0;
}

#define NAME_ANOTHER "replace ROLLCALL_MEMBERS with ROLLCALL_JOIN=ADDR:PORT of another host"

/* Only an installed host has its log in a known place, unless ROLLCALL_DIR names it. */
static bool has_no_log(const char *conf)
{
    char path[SETUP_PATH_BYTES];
    const char *dir = getenv("ROLLCALL_DIR");
    if (dir == nullptr && strcmp(conf, CTL_CONFIG) != 0)
        return false;
    snprintf(path, sizeof(path), "%s/hardstate", dir != nullptr ? dir : "/var/lib/rollcall/wal");
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* Where the new host asks to join: here, or where this very host knows others. The settings of a
 * host that began alone name none, also after its cluster has grown; the result is then empty. */
static enum ctl_exit find_others(const struct conf *conf, const char *path, unsigned id,
                                 const char *raft, char ret_join[CONF_VALUE_MAX])
{
    char own[CONF_VALUE_MAX], value[CONF_VALUE_MAX];
    if (!conf_get(conf, "ROLLCALL_RAFT", own) || own[0] == '\0')
        return refuse("ROLLCALL_RAFT", "this host has no address for other hosts: set it with "
                                       "`rollcallctl setup --hosts ADDR`");
    if (id != (conf_get(conf, "ROLLCALL_ID", value) ? strtoul(value, nullptr, 10) : 1)) {
        memcpy(ret_join, own, sizeof(own));
        return CTL_DONE;
    }
    if (list_others(conf, "ROLLCALL_MEMBERS", own, ret_join) ||
        list_others(conf, "ROLLCALL_JOIN", own, ret_join))
        return CTL_DONE;
    if (strcmp(raft, own) != 0)
        return ctl_report(CTL_FAILED, "host %u is at %s. For another address, first " NAME_ANOTHER,
                          id, own);
    if (has_no_log(path))
        return refuse(path, "this host has no log and knows no other host, so it would found a new "
                            "cluster: first " NAME_ANOTHER);
    ret_join[0] = '\0';
    return ctl_report(CTL_DONE,
                      "warning: this file only renews the certificate. With an empty disk, this "
                      "host would found a new cluster: to prevent that, " NAME_ANOTHER);
}

enum ctl_exit ctl_setup_host(const struct ctl_arguments *arguments)
{
    static struct setup_files files;
    const char *path = arguments->config, *word = arguments->word[0];
    char raft[SETUP_ADDRESS_BYTES], join_at[CONF_VALUE_MAX] = "", tokens[CONF_VALUE_MAX];
    struct conf *conf = &files.file[SETUP_CONF];
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair authority;
    unsigned id = ctl_node_id(word);
    if (id == 0)
        return refuse_words(word, "expected a number that no other host has or ever had");
    if (!setup_address(arguments->word[1], strlen(arguments->word[1]), raft))
        return refuse_words(arguments->word[1], "expected the address of that host");
    enum ctl_exit code = take_file(path, conf);
    if (code == CTL_DONE)
        code = find_others(conf, path, id, raft, join_at);
    if (code == CTL_DONE && conf_get(conf, "ROLLCALL_TOKENS", tokens) && tokens[0] != '\0')
        code = take_file(tokens, &files.file[SETUP_TOKENS]);
    if (code == CTL_DONE && has_certificates(conf))
        code =
            find_authority(conf, path, &authority) ? certify(&authority, id, &files) : CTL_FAILED;
    if (code == CTL_DONE && join_at[0] != '\0' && !set_host(conf, id, raft, nullptr, join_at))
        code = refuse_words(raft, "it is too long");
    if (code != CTL_DONE)
        return code;
    printf("Copy this secret file to host %u. Whoever has it can act as that host:\n", id);
    code = write_for(id, raft, &files);
    if (code != CTL_DONE)
        return code;
    show_scp(id, raft);
    printf("On that host:\n    rollcallctl setup --join rollcall-host-%u\n    " START
           "\nA new host then waits until you run one of these here:\n    rollcallctl member "
           "add %u %s            # an additional host\n    rollcallctl member replace OLD %u "
           "%s    # replaces host OLD\n"
           "    rollcallctl member add %u %s --learner  # a standby, which does not vote\n",
           id, id, raft, id, raft, id, raft);
    return code;
}

/* --- the command ------------------------------------------------------------------------------ */

enum ctl_exit ctl_setup(const struct ctl_arguments *arguments)
{
    static struct setup_files files;
    struct ctl_arguments answers = *arguments;
    struct conf *conf = &files.file[SETUP_CONF];
    const char *path = arguments->config;
    if (arguments->check)
        return setup_check(path);
    if (arguments->check_start)
        return setup_check_start(path);
    if (arguments->token && strcmp(path, CTL_CONFIG) == 0 && setup_in_container())
        return refuse_words("--token", "in a container, run `rollcall-container token`, or set "
                                       "ROLLCALL_ADMIN_TOKEN and create the container again");
    bool nothing_said = answers.hosts == nullptr && answers.join == nullptr &&
                        answers.id == nullptr && answers.http == nullptr &&
                        answers.certificate == nullptr && answers.cluster == nullptr &&
                        !answers.token;
    files = (struct setup_files){.file = {{.len = 0}}};
    int result = conf_read(conf, path);
    if (result != 0 && result != -ENOENT)
        return refuse(path, strerror(-result));
    if (nothing_said && isatty(STDIN_FILENO))
        ask_all(&answers, result == -ENOENT);
    else if (nothing_said && result == 0)
        return refuse(path, "it exists already: give the options to change (--help), or --check");
    if (answers.join != nullptr && answers.hosts != nullptr)
        return refuse_words("--hosts, --join",
                            "use only one of the two: --hosts founds a cluster, --join joins one");
    if (answers.id != nullptr && answers.hosts == nullptr)
        return refuse_words("--id", "it says which of --hosts this host is: give both");
    if (answers.join != nullptr && answers.cluster != nullptr)
        return refuse_words("--cluster", "the file of --join says which cluster it is");
    if (answers.join != nullptr && answers.token)
        return refuse_words("--token", "the file of --join brings the cluster's tokens");
    if (answers.join != nullptr)
        return join(&answers, path, conf);
    if (result == -ENOENT)
        conf_init(conf);
    return found(&answers, path, &files);
}
