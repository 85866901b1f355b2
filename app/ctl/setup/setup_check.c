/*
 * setup --check: the file of a host's settings, validated by what reads them: the tables and rules
 * of node, workers and sender themselves, with the file as their environment.
 *
 * Each start runs this as --check-start. If that fails, node and nginx stay stopped, while systemd
 * keeps restarting the workers. An invalid backup setting or an expired peer certificate fails
 * --check, but not --check-start. These are only warnings: missing or unused tokens, a missing
 * program for backups, a URL in ROLLCALL_REDIS, and an HTTPS certificate with under 14 days left.
 * A label in ROLLCALL_ATTRIBUTES that contains a further entry also fails only --check, and so does
 * a remote for backups that are not encrypted.
 */
#include "raft/node/peers/address.h"
#include "app/ctl/setup/certificate.h"
#include "app/ctl/setup/exposure.h"
#include "app/ctl/setup/setup.h"
#include "app/ctl/setup/setup_attributes.h"
#include "app/ctl/setup/setup_backup.h"
#include "app/ctl/setup/setup_sender.h"

#include "app/shared/daemon_options.h"
#include "app/shared/token_file.h"
#include "app/shared/options.h"
#include "app/shared/authorities.h"
#include "raft/node/config.h"
#include "raft/node/peers/peers.h"
#include "raft/node/peers/tls.h"
#include "raft/node/calls/workers.h"
#include "raft/sys/clock.h"
#include "raft/sys/file.h"
#include "raft/sys/message.h"
#include "raft/sys/redact.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/timex.h>
#include <unistd.h>

static_assert(OPTIONS_WORKERS_MAX + 2 < WORKERS_MAX,
              "a node has room for sender, connector and rollcallctl");

#define AT(member)      offsetof(struct edge, member)
#define WORDS_BYTES_MAX 4000

static const struct setting rows[] = {
    {"http", "ADDR:PORT", "ROLLCALL_HTTP", "127.0.0.1:8080", SETTING_TEXT, AT(http), 1, 255,
     "the address for clients"},
    {"https", "ADDR:PORT", "ROLLCALL_HTTPS", "", SETTING_TEXT, AT(https), 0, 255,
     "the address for clients, with TLS; empty: none"},
    {"names", "NAME ...", "ROLLCALL_NAMES", "", SETTING_TEXT, AT(names), 0, WORDS_BYTES_MAX,
     "host names that clients may use"},
    {"origins", "ORIGIN ...", "ROLLCALL_ORIGINS", "", SETTING_TEXT, AT(origins), 0, WORDS_BYTES_MAX,
     "origins of web pages that may use the API"},
    {"watchers", "ADDR ...", "ROLLCALL_WATCHERS", "", SETTING_TEXT, AT(watchers), 0,
     WORDS_BYTES_MAX, "other hosts that may read health and metrics"},
    {"proxies", "ADDR ...", "ROLLCALL_PROXIES", "", SETTING_TEXT, AT(proxies), 0, WORDS_BYTES_MAX,
     "proxies whose X-Forwarded-For names the client"},
    {"fronts", "ADDR ...", "ROLLCALL_FRONTS", "", SETTING_TEXT, AT(fronts), 0, WORDS_BYTES_MAX,
     "fronts on other hosts"},
    {"front-of", "ADDR:PORT ...", "ROLLCALL_FRONT_OF", "", SETTING_TEXT, AT(front_of), 0,
     WORDS_BYTES_MAX, "the nodes to which this reverse proxy forwards requests"},
    {"nginx-workers", "N", "ROLLCALL_NGINX_WORKERS", "0", SETTING_U32, AT(nginx_workers), 0, 256,
     "worker processes of nginx; 0: by processors and memory"},
    {"read-log", "yes|no", "ROLLCALL_READ_LOG", "no", SETTING_YES_NO, AT(read_log), 0, 0,
     "log successful reads in reads.log instead of access.log"},
};

const struct settings setup_edge_settings = {.program = "rollcallctl: nginx",
                                             .usage = "",
                                             .notes = "",
                                             .row = rows,
                                             .rows = ARRAY_LEN(rows)};

static const struct settings *const readers[] = {
    &config_settings,     &options_settings,      &sender_options_settings,
    &setup_edge_settings, &setup_backup_settings, &daemon_options_settings};

/* The settings of a host, as its parts read them. */
struct all {
    struct config node;
    struct options app;
    struct edge edge;
    const char *webhook_ca;
};

/* Where the parts of an installed host find one another: the units know. */
static const char *const of_units[] = {"ROLLCALL_DIR", "ROLLCALL_SOCKET", "ROLLCALL_PID_FILE",
                                       "ROLLCALL_NODE"};

/* --- the lines -------------------------------------------------------------------------------- */

static const char *validate_key(const char *key)
{
    for (size_t i = 0; i < ARRAY_LEN(of_units); i++)
        if (strcmp(key, of_units[i]) == 0)
            return "the units set this, not this file";
    for (size_t i = 0; i < ARRAY_LEN(readers); i++)
        for (uint32_t row = 0; row < readers[i]->rows; row++)
            if (readers[i]->row[row].environment != nullptr &&
                strcmp(key, readers[i]->row[row].environment) == 0)
                return nullptr;
    return "this key is unknown: is it misspelt, or from a later release?";
}

static void for_each_variable(void (*visit)(const char *name))
{
    for (size_t i = 0; i < ARRAY_LEN(readers); i++)
        for (uint32_t row = 0; row < readers[i]->rows; row++)
            if (readers[i]->row[row].environment != nullptr)
                visit(readers[i]->row[row].environment);
}

/* ROLLCALL_SOCKET stays, because it tells whether this is a container. */
static void forget(const char *name)
{
    if (strcmp(name, "ROLLCALL_SOCKET") != 0 || !setup_in_container())
        unsetenv(name);
}

/* The environment is then what systemd makes of the file. */
static bool become_environment(const struct conf *conf, const char *path)
{
    bool good = true;
    struct conf_line line = {.number = 0};
    for_each_variable(forget);
    (void)setenv("ROLLCALL_WORKERS", "2", 1); /* of rollcall-app.service */
    while (conf_next(conf, &line)) {
        const char *fault = line.fault != nullptr ? line.fault : validate_key(line.key);
        if (fault == nullptr && setenv(line.key, line.value, 1) == 0)
            continue;
        message_error("rollcallctl: %s, line %u: %s\n", path, line.number,
                      fault != nullptr ? fault : strerror(errno));
        good = false;
    }
    return good;
}

/* --- who may ask, and where ------------------------------------------------------------------- */

static bool refuse(const char *what, const char *why)
{
    message_error("rollcallctl: %s: %s\n", what, why);
    return false;
}

/* A name of a host, and nothing that nginx would take for more. */
static bool is_name(const char *word)
{
    return strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-") ==
           strlen(word);
}

/* Returns true for an origin as browsers send it: without a path or the scheme's default port. */
static bool is_origin(const char *word)
{
    const char *path = options_url_path(word);
    const char *default_port = strncasecmp(word, "https", strlen("https")) == 0 ? ":443" : ":80";
    return path != nullptr && *path == '\0' && strcmp(strrchr(word, ':'), default_port) != 0;
}

/* As nginx writes it, which compares texts: the shortest, in small letters. */
static bool is_exact_address(const char *word)
{
    uint8_t address[sizeof(struct in6_addr)];
    char text[INET6_ADDRSTRLEN] = "";
    int family = strchr(word, ':') != nullptr ? AF_INET6 : AF_INET;
    return inet_pton(family, word, address) == 1 &&
           strcmp(word, inet_ntop(family, address, text, sizeof(text))) == 0 &&
           (family == AF_INET || strchr(word, '.') == nullptr);
}

static bool is_network(const char *word)
{
    char address[INET6_ADDRSTRLEN];
    struct in6_addr binary;
    const char *slash = strchrnul(word, '/');
    bool v6 = strchr(word, ':') != nullptr;
    int len = snprintf(address, sizeof(address), "%.*s", (int)(slash - word), word);
    return len < (int)sizeof(address) &&
           inet_pton(v6 ? AF_INET6 : AF_INET, address, &binary) == 1 &&
           (*slash == '\0' ||
            (slash[1] != '\0' && strspn(slash + 1, "0123456789") == strlen(slash + 1) &&
             strtoul(slash + 1, nullptr, 10) <= (v6 ? 128u : 32u)));
}

static bool is_host_and_port(const char *word)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    return address_read(word, host, &port) == 0 && (strchr(host, ':') != nullptr || is_name(host));
}

/* Words that are parted by spaces. */
static bool validate_words(const char *key, const char *words, bool (*fits)(const char *word),
                           const char *wanted)
{
    char all[WORDS_BYTES_MAX + 1], text[320], *rest = nullptr;
    snprintf(all, sizeof(all), "%s", words);
    for (char *word = strtok_r(all, " ", &rest); word != nullptr;
         word = strtok_r(nullptr, " ", &rest)) {
        if (fits(word))
            continue;
        snprintf(text, sizeof(text), "'%.80s' is %s", redact(word).text, wanted);
        return refuse(key, text);
    }
    return true;
}

static bool validate_lists(const struct edge *edge)
{
    return validate_words("ROLLCALL_NAMES", edge->names, is_name,
                          "not a host name (letters, digits, - and .)") &&
           validate_words(
               "ROLLCALL_ORIGINS", edge->origins, is_origin,
               "not an origin such as https://app.example.org or http://localhost:3000 "
               "(no path, trailing slash, default port or *; blanks separate origins)") &&
           validate_words("ROLLCALL_WATCHERS", edge->watchers, is_network,
                          "not an address or network, such as 10.0.0.5 or 10.1.0.0/16") &&
           validate_words("ROLLCALL_PROXIES", edge->proxies, is_network,
                          "not an address or network, such as 10.0.0.5 or 10.1.0.0/16") &&
           validate_words("ROLLCALL_FRONTS", edge->fronts, is_exact_address,
                          "not an address as nginx writes it, such as 10.0.0.5 or 2001:db8::5") &&
           validate_words("ROLLCALL_FRONT_OF", edge->front_of, is_host_and_port,
                          "not ADDR:PORT, as in 10.0.0.1:8080");
}

static bool validate_edge(const struct edge *edge, const struct options *app)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    if (address_read(edge->http, host, &port) != 0)
        return refuse("ROLLCALL_HTTP", "expected ADDR:PORT, as in 127.0.0.1:8080");
    bool near = address_is_loopback(host);
    if (edge->https[0] != '\0' && address_read(edge->https, host, &port) != 0)
        return refuse("ROLLCALL_HTTPS", "expected ADDR:PORT, as in 0.0.0.0:8443, or nothing");
    near = near && (edge->https[0] == '\0' || address_is_loopback(host));
    if (!validate_lists(edge))
        return false;
    return near || app->tokens != nullptr || app->open_access || edge->front_of[0] != '\0' ||
           refuse("ROLLCALL_HTTP",
                  "other machines can reach this address, and there are no tokens: set "
                  "ROLLCALL_TOKENS, or ROLLCALL_OPEN_ACCESS=yes to let everybody in");
}

/* --- the files that they name ----------------------------------------------------------------- */

/* A file that this user may not read is left to the program that needs it. */
static bool is_hidden(const char *path)
{
    return access(path, R_OK) != 0 && errno == EACCES;
}

static bool validate_tokens(const char *path)
{
    char what[SETUP_PATH_BYTES + 32];
    struct token *tokens = nullptr;
    size_t count;
    struct token_file_fault fault;
    if (is_hidden(path))
        return true;
    int result = token_file_read(path, &tokens, &count, &fault);
    free(tokens);
    if (result == 0)
        return true;
    snprintf(what, sizeof(what), fault.line > 0 ? "%s, line %u" : "%s", path, fault.line);
    return refuse(what, fault.what);
}

const char *setup_https_fault(const struct conf *text)
{
    struct bytes pem = bytes_of(text->text, text->len);
    int result = certificate_judge(pem, pem);
    return result == -EBADMSG ? "it needs a certificate and its key, as PEM and without a password"
           : result != 0      ? "the key does not belong to the first certificate"
                              : nullptr;
}

static bool validate_https(const char *conf)
{
    static struct conf text;
    char path[SETUP_PATH_BYTES];
    if (!setup_beside(conf, "tls/certificate.pem", path))
        return false;
    if (is_hidden(path))
        return true;
    int result = conf_read(&text, path);
    const char *why = result != 0 ? strerror(-result) : setup_https_fault(&text);
    return why == nullptr || refuse(path, why);
}

/* What an expired peer certificate means. The doctor hears of it from the node. */
enum expiry { EXPIRY_FAILS, EXPIRY_WARNS, EXPIRY_IGNORED };

/* Loaded as the node loads them. An expiry prevents no start, because the clock may be wrong and a
 * running node can load a new certificate. */
static bool validate_certificates(const struct config *node, enum expiry expiry)
{
    char why[TLS_TEXT_BYTES];
    struct tls_keys *keys;
    if (node->tls == PEERS_TLS_OFF || is_hidden(node->tls_files.key))
        return true;
    int result = tls_keys_load(&node->tls_files, node->cluster, node->id, &keys, why);
    if (result != 0)
        return refuse("ROLLCALL_PEER_TLS", result == -ENOMEM ? strerror(ENOMEM) : why);
    bool has_expired = clock_wall_ms() / 1000 >= tls_keys_end_s(keys);
    tls_keys_free(keys);
    if (has_expired && expiry != EXPIRY_IGNORED)
        message_error("rollcallctl: %s%s: the certificate has expired, so other hosts refuse new "
                      "connections. Renew it with `rollcallctl setup host` and `setup --join` "
                      "(docs/operate/secure.md), or with `tls issue` if that made it\n",
                      expiry == EXPIRY_WARNS ? "warning: " : "", node->tls_files.certificate);
    return !has_expired || expiry != EXPIRY_FAILS;
}

/* The host serves without Google, so these faults are warnings. The connector validates the key. */
static void warn_of_google(void)
{
    char name[] = "rollcallctl", *no_options[] = {name, nullptr};
    struct daemon_options options = {.key_file = nullptr};
    if (settings_read(&daemon_options_settings, 1, no_options, &options, nullptr) != SETTINGS_RUN)
        fputs("rollcallctl: warning: Google is off until you correct its settings\n", stderr);
    else if (options.key_file != nullptr && access(options.key_file, R_OK) != 0 && errno != EACCES)
        message_error("rollcallctl: warning: Google is off: ROLLCALL_GOOGLE_KEY_FILE: %s\n",
                      strerror(errno));
}

static bool validate_files(const struct all *all, const char *conf, enum expiry expiry)
{
    if (all->edge.https[0] != '\0' && !validate_https(conf))
        return false;
    const char *ca = all->webhook_ca;
    const char *fault = ca != nullptr && !is_hidden(ca) ? authorities_fault(ca) : nullptr;
    if (fault != nullptr && access(ca, R_OK) != 0)
        return refuse("ROLLCALL_WEBHOOK_CA", fault);
    if (fault != nullptr)
        message_error("rollcallctl: warning: ROLLCALL_WEBHOOK_CA is ignored: %s\n", fault);
    warn_of_google();
    return (all->app.tokens == nullptr || validate_tokens(all->app.tokens)) &&
           validate_certificates(&all->node, expiry);
}

/* --- this machine ----------------------------------------------------------------------------- */

/* What the kernel has at another value than it should. Nothing ends for it. Transparent huge pages
 * are missing here on purpose: Redis switches them off for itself (redis.conf). */
static const struct limit {
    const char *path, *name;
    unsigned long least;
    const char *why;
} limits[] = {
    {"/proc/sys/net/core/somaxconn", "net.core.somaxconn", 4096,
     "connections are refused when many arrive at once"},
    {"/proc/sys/fs/nr_open", "fs.nr_open", 65536,
     "nginx cannot open as many connections as configured"},
    {"/proc/sys/vm/overcommit_memory", "vm.overcommit_memory", 1,
     "Redis cannot shrink its file when half of the memory is in use"},
};

static void advise(void)
{
    for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
        const struct limit *limit = &limits[i];
        char text[32] = "";
        bool known = file_read(limit->path, text, sizeof(text) - 1) > 0;
        unsigned long value = strtoul(text, nullptr, 10);
        if (!known || value >= limit->least)
            continue;
        message_error(
            "rollcallctl: %s is %lu: %s. To change it permanently:\n    echo %s=%lu "
            ">>/etc/sysctl.d/60-rollcall.conf; sysctl -p /etc/sysctl.d/60-rollcall.conf\n",
            limit->name, value, limit->why, limit->name, limit->least);
    }
    struct timex clock = {.modes = 0};
    if (adjtimex(&clock) == TIME_ERROR)
        fprintf(stderr,
                "rollcallctl: nothing synchronizes this machine's clock, but certificates expire "
                "by it. Install a time service:\n    apt install systemd-timesyncd\n");
}

/* --- all of it -------------------------------------------------------------------------------- */

static bool validate(const struct conf *conf, const char *path, struct all *ret_all)
{
    char name[] = "rollcallctl", *nobody[] = {name, nullptr}; /* the environment alone speaks */
    if (conf == nullptr) {
        for_each_variable(setup_container_join_lines);
        setup_container_add_defaults();
    }
    bool good = conf == nullptr || become_environment(conf, path);
    good = config_read(1, nobody, &ret_all->node) == SETTINGS_RUN && good;
    good = options_read(1, nobody, &ret_all->app) == SETTINGS_RUN && good;
    good =
        settings_read(&setup_edge_settings, 1, nobody, &ret_all->edge, nullptr) == SETTINGS_RUN &&
        good;
    good = good && setup_sender_read(&ret_all->webhook_ca);
    /* Without a supervisor nobody tells systemd that the workers are ready. */
    if (good && ret_all->app.workers == 0)
        return refuse("ROLLCALL_WORKERS", "it must be at least 1");
    return good && validate_edge(&ret_all->edge, &ret_all->app);
}

static void warn_of_redis_url(const struct all *all)
{
    if (redis_is_url(&all->node.redis))
        fputs("rollcallctl: warning: ROLLCALL_REDIS is a URL, so NO SNAPSHOT IS SAVED and the log "
              "grows: " REDIS_URL_ADVICE "\n",
              stderr);
}

bool setup_validate(const struct conf *conf, const char *path)
{
    static struct all all;
    return validate(conf, path, &all) && setup_backup_valid(all.node.backup_dir);
}

void setup_warn(const struct conf *conf, const char *path)
{
    static struct all all;
    if (!validate(conf, path, &all))
        return;
    warn_of_redis_url(&all);
    (void)setup_attributes_check_labels(all.app.attributes, true);
    setup_attributes_warn(all.app.attributes);
    setup_backup_warn(all.node.backup_dir);
    exposure_warn(&all.edge, &all.app, path);
}

/* The settings are nullptr in a container that has only variables. */
static int read_settings(const char *path, const struct conf **ret_conf)
{
    static struct conf conf;
    int result = conf_read(&conf, path);
    bool has_variables = result == -ENOENT && strcmp(path, CTL_CONFIG) == 0 && setup_in_container();
    if (result != 0 && !has_variables)
        return result;
    *ret_conf = has_variables ? nullptr : &conf;
    return 0;
}

static enum ctl_exit check(const char *path, bool is_start)
{
    static struct all all;
    const struct conf *conf;
    int result = read_settings(path, &conf);
    if (result != 0)
        return ctl_report(result == -ENOENT ? CTL_DAMAGED : CTL_FAILED, "%s: %s%s", path,
                          strerror(-result),
                          result == -ENOENT ? "; `rollcallctl setup` writes it" : "");
    bool good = validate(conf, path, &all) &&
                validate_files(&all, path, is_start ? EXPIRY_WARNS : EXPIRY_FAILS) &&
                setup_attributes_check_labels(all.app.attributes, is_start);
    bool can_back_up = good && setup_backup_valid(all.node.backup_dir) &&
                       (is_start || setup_backup_check_encryption(all.node.backup_dir));
    if (can_back_up)
        setup_backup_warn(all.node.backup_dir);
    if (good) {
        warn_of_redis_url(&all);
        setup_attributes_warn(all.app.attributes);
        exposure_warn(&all.edge, &all.app, path);
    }
    if (geteuid() == 0 && conf != nullptr) /* nobody else could follow it */
        advise();
    if (can_back_up)
        message_error("rollcallctl: %s is valid\n",
                      conf != nullptr ? path : "the container's environment");
    else if (good && is_start)
        fputs("rollcallctl: warning: NO BACKUPS ARE TAKEN until you correct their settings\n",
              stderr);
    else
        return CTL_DAMAGED;
    return CTL_DONE;
}

enum ctl_exit setup_check(const char *path)
{
    return check(path, false);
}

enum ctl_exit setup_check_start(const char *path)
{
    return check(path, true);
}

/* --- for the doctor --------------------------------------------------------------------------- */

/* Joins the messages that were written to the file into one line. */
static void read_messages(int file, char *text, size_t size)
{
    static const char prefix[] = "rollcallctl: ";
    char all[4096] = "", *rest = all;
    size_t len = 0;
    (void)!pread(file, all, sizeof(all) - 1, 0);
    for (char *line; len < size && (line = strsep(&rest, "\n")) != nullptr;) {
        if (strncmp(line, prefix, strlen(prefix)) == 0)
            line += strlen(prefix);
        if (line[0] != '\0')
            len += (size_t)snprintf(text + len, size - len, "%s%s", len > 0 ? "; " : "", line);
    }
}

/* The programs' own rules report on stderr, so that is a file meanwhile. Returns true if the
 * settings could be read. */
static bool examine_settings(const struct conf *conf, const char *path, struct all *all,
                             struct setup_finding *finding)
{
    int messages = memfd_create("messages", MFD_CLOEXEC);
    int saved = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    fflush(stderr);
    bool is_captured = messages >= 0 && saved >= 0 && dup2(messages, STDERR_FILENO) >= 0;
    bool is_read = validate(conf, path, all);
    bool good = is_read && validate_files(all, path, EXPIRY_IGNORED) &&
                setup_backup_valid(all->node.backup_dir);
    if (good) {
        warn_of_redis_url(all);
        (void)setup_attributes_check_labels(all->app.attributes, true);
        setup_backup_warn(all->node.backup_dir);
    }
    fflush(stderr);
    if (is_captured) {
        (void)dup2(saved, STDERR_FILENO);
        read_messages(messages, finding->cause, sizeof(finding->cause));
    }
    if (messages >= 0)
        close(messages);
    if (saved >= 0)
        close(saved);
    finding->state = good && finding->cause[0] == '\0' ? SETUP_OK : SETUP_PROBLEM;
    finding->remedy = conf == nullptr
                          ? "Correct the variable or its file, and create the container again."
                          : "Correct rollcall.conf or the file that it names, and run `rollcallctl "
                            "setup --check && systemctl restart rollcall.target`.";
    return is_read;
}

void setup_examine(const char *path, struct setup_finding ret_findings[static SETUP_TOPICS])
{
    static const char *const kinds[] = {[SETUP_TOPIC_SETTINGS] = "settings",
                                        [SETUP_TOPIC_TOKENS] = "tokens",
                                        [SETUP_TOPIC_HTTPS] = "https_certificate"};
    static_assert(ARRAY_LEN(kinds) == SETUP_TOPICS, "every topic has a kind");
    static struct all all;
    const struct conf *conf;
    struct setup_finding *settings = &ret_findings[SETUP_TOPIC_SETTINGS];
    for (size_t i = 0; i < SETUP_TOPICS; i++)
        ret_findings[i] = (struct setup_finding){.kind = kinds[i], .remedy = ""};

    int result = read_settings(path, &conf);
    if (result == 0 && examine_settings(conf, path, &all, settings)) {
        exposure_check_tokens(&all.edge, &all.app, path, &ret_findings[SETUP_TOPIC_TOKENS]);
        exposure_check_https(&all.edge, path, &ret_findings[SETUP_TOPIC_HTTPS]);
        return;
    }
    for (size_t i = 0; i < SETUP_TOPICS; i++)
        if (ret_findings[i].state == SETUP_UNCHECKED)
            snprintf(ret_findings[i].cause, sizeof(ret_findings[i].cause), "%s: %s",
                     result != 0 ? path : "settings", result != 0 ? strerror(-result) : "invalid");
    /* A node of deploy/node has no file, but one that the operator names must be there. */
    if (result != 0 && (result != -ENOENT || strcmp(path, CTL_CONFIG) != 0)) {
        settings->state = SETUP_PROBLEM;
        settings->remedy = "Run this as root, and name this host's settings with --config.";
    }
}
