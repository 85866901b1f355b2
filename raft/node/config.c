#include "raft/node/peers/address.h"
#include "raft/node/config.h"

#include "raft/node/doctor.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"
#include "raft/sys/redact.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define AT(member) offsetof(struct config, member)

static const struct setting rows[] = {
    {"id", "N", "ROLLCALL_ID", "1", SETTING_U64, AT(id), 1, UINT32_MAX,
     "the number of this node in its cluster"},
    {"dir", "DIR", "ROLLCALL_DIR", "/var/lib/rollcall/wal", SETTING_TEXT, AT(dir), 1, 4000,
     "directory of the log; created if it does not exist"},
    {"socket", "PATH", "ROLLCALL_SOCKET", "/run/rollcall/raft.sock", SETTING_TEXT, AT(socket), 1,
     SETTINGS_SOCKET_BYTES_MAX, "the socket for workers and rollcallctl"},
    {"redis", "PATH|HOST:PORT", "ROLLCALL_REDIS", "/run/rollcall/redis.sock", SETTING_TEXT,
     AT(redis.at), 1, 4000, "the address of Redis: a unix socket, or TCP"},
    {"redis-user", "NAME", "ROLLCALL_REDIS_USER", "", SETTING_TEXT, AT(redis.user), 0, 255,
     "the Redis user; empty: default"},
    {"redis-password-file", "FILE", "ROLLCALL_REDIS_PASSWORD_FILE", "", SETTING_TEXT,
     AT(redis.password_file), 0, 4000,
     "file with the Redis password in its first line; empty: no password"},
    {"redis-ca", "FILE", "ROLLCALL_REDIS_CA", "", SETTING_TEXT, AT(redis.authorities), 0, 4000,
     "the authority that signed Redis' certificate; empty: no TLS"},
    {"cluster", "NAME", "ROLLCALL_CLUSTER", "rollcall", SETTING_NAME, AT(cluster), 1,
     CONFIG_CLUSTER_BYTES_MAX, "name of the cluster"},
    {"raft", "ADDR:PORT", "ROLLCALL_RAFT", "", SETTING_TEXT, AT(raft), 0, 255,
     "the address for other nodes; empty: the one in --members"},
    {"open-raft", "yes|no", "ROLLCALL_OPEN_RAFT", "no", SETTING_YES_NO, AT(open_raft), 0, 0,
     "allow a --raft that others can reach, without TLS"},
    {"peer-tls", "off|accept|require", "ROLLCALL_PEER_TLS", "off", SETTING_CHOICE, AT(tls), 0, 0,
     "TLS between nodes; accept: use TLS where the other node can, for switching over"},
    {"peer-cert", "FILE", "ROLLCALL_PEER_CERT", "/etc/rollcall/tls/node.crt", SETTING_TEXT,
     AT(tls_files.certificate), 1, 4000, "certificate of this node: rollcallctl tls issue"},
    {"peer-key", "FILE", "ROLLCALL_PEER_KEY", "/etc/rollcall/tls/node.key", SETTING_TEXT,
     AT(tls_files.key), 1, 4000, "its key"},
    {"peer-ca", "FILE", "ROLLCALL_PEER_CA", "/etc/rollcall/tls/ca.crt", SETTING_TEXT,
     AT(tls_files.authorities), 1, 4000, "the authority for nodes: rollcallctl tls init"},
    {"members", "1=ADDR:PORT,...", "ROLLCALL_MEMBERS", "", SETTING_TEXT, AT(members), 0, 4000,
     "all nodes of the cluster; empty: this one"},
    {"join", "ADDR:PORT,...", "ROLLCALL_JOIN", "", SETTING_TEXT, AT(join), 0, 4000,
     "nodes of the running cluster that this new node joins"},
    {"moved", "yes|no", "ROLLCALL_MOVED", "no", SETTING_YES_NO, AT(moved), 0, 0,
     "the cluster has moved: replace the addresses in the log by those of --members"},
    {"pid-file", "PATH", "ROLLCALL_PID_FILE", "", SETTING_TEXT, AT(pid_file), 0, 4000,
     "file for the process id; removed at stop"},
    {"snapshot-entries", "N", "ROLLCALL_SNAPSHOT_ENTRIES", "100000", SETTING_U64,
     AT(snapshot_entries), 1, UINT32_MAX, "log entries between snapshots"},
    {"erase-s", "S", "ROLLCALL_ERASE_S", "3600", SETTING_U32, AT(erase_s), 1, 30 * 24 * 3600,
     "how long the log and Redis' files may still hold what was erased"},
    {"backup-dir", "PATH", "ROLLCALL_BACKUP_DIR", "", SETTING_TEXT, AT(backup_dir), 0, 3800,
     "for the metrics: the folder of scheduled backups; empty: they are off"},
    {"backup-interval-s", "S", "ROLLCALL_BACKUP_INTERVAL_S", "86400", SETTING_U32,
     AT(backup_interval_s), 1, 31 * 24 * 3600, "for the metrics: the time between them"},
    {"scrub-kib-per-s", "N", "ROLLCALL_SCRUB_KIB_PER_S", "2048", SETTING_U32, AT(scrub_kib_per_s),
     0, 1 << 20, "how much of the log is read to find damage; 0: none"},
    {"election-ms", "MS", "ROLLCALL_ELECTION_MS", "300", SETTING_U32, AT(election_ms), 10, 60000,
     "how long to wait for a silent leader before an election"},
    {"heartbeat-ms", "MS", "ROLLCALL_HEARTBEAT_MS", "30", SETTING_U32, AT(heartbeat_ms), 1, 6000,
     "how often a leader sends heartbeats"},
    {"doctor-ignore", "KIND,...", "ROLLCALL_DOCTOR_IGNORE", "", SETTING_TEXT, AT(doctor_ignore), 0,
     1000, "the checks that the doctor omits"},
    {"doctor-interval-ms", "MS", "ROLLCALL_DOCTOR_INTERVAL_MS", "30000", SETTING_U32,
     AT(doctor_interval_ms), 100, 3600000, "the time between its checks"},
};

const struct settings config_settings = {
    .program = "rollcall-node",
    .usage = "rollcall-node: one node of a replicated user directory\n\n"
             "usage: rollcall-node [OPTION]…\n",
    .notes =
        "It runs in the foreground until SIGTERM, SIGINT or SIGQUIT. On SIGHUP it loads its\n"
        "certificate, key and authorities again, on SIGUSR1 it takes a snapshot. It ignores other\n"
        "signals, and logs them. The log goes to stderr, one event per line.\n"
        "\n"
        "Exit code: 0 stopped by a signal; 1 a failure that may pass; 2 invalid settings; 3 it\n"
        "refuses its data or a path; 4 it was removed. After 2, 3 and 4 a restart does not help.\n",
    .row = rows,
    .rows = ARRAY_LEN(rows),
};

/* Prints why the value of an option is invalid, and returns false. */
static bool refuse(const char *option, const char *value, const char *why)
{
    message_error("rollcall-node: --%s \"%s\" is invalid: %s\n", option, redact(value).text, why);
    return false;
}

static bool refuse_members(const struct config *config, const char *why)
{
    message_error(
        "rollcall-node: --members \"%s\" is invalid: %s; expected 1=ADDR:PORT,2=ADDR:PORT …\n",
        redact(config->members).text, why);
    return false;
}

/* One "ID=ADDR:PORT" of `len` bytes. */
static const char *read_member(struct config *config, const char *text, size_t len)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    char *end;
    if (config->member_count == CONFIG_MEMBERS_MAX)
        return "too many nodes";
    struct config_member *member = &config->member[config->member_count];
    unsigned long long id = strtoull(text, &end, 10);
    if (text[0] < '1' || text[0] > '9' || *end != '=' || id > UINT32_MAX)
        return "an id is missing, or is not a number from 1 to 4294967295";
    size_t address_len = len - (size_t)(end + 1 - text);
    if (address_len >= sizeof(member->address))
        return "an address is too long";
    memcpy(member->address, end + 1, address_len);
    member->address[address_len] = '\0';
    member->id = id;
    if (address_read(member->address, host, &port) != 0)
        return "an address is missing, or is not ADDR:PORT";
    if (address_is_any(host))
        return "nobody can call 0.0.0.0 or [::]; to listen there, set --raft";
    for (uint32_t i = 0; i < config->member_count; i++) {
        if (config->member[i].id == id)
            return "two nodes have the same id";
        if (strcmp(config->member[i].address, member->address) == 0)
            return "two nodes have the same address";
    }
    config->member_count++;
    return nullptr;
}

static bool read_members(struct config *config)
{
    const char *text = config->members;
    bool self = text[0] == '\0';
    while (*text != '\0') {
        size_t len = strcspn(text, ",");
        const char *why = read_member(config, text, len);
        if (why != nullptr)
            return refuse_members(config, why);
        self = self || config->member[config->member_count - 1].id == config->id;
        text += len;
        if (*text == ',' && *++text == '\0')
            return refuse_members(config, "it ends with a comma");
    }
    if (!self)
        return refuse_members(config, "it does not name this node (--id)");
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    if (config->raft[0] == '\0')
        return true;
    if (address_read(config->raft, host, &port) != 0)
        return refuse("raft", config->raft, "expected ADDR:PORT");
    if (config->members[0] == '\0' && address_is_any(host))
        return refuse("raft", config->raft,
                      "other nodes are told this address, and nobody can call it");
    return true;
}

/* Each address of --join; it goes with --raft. */
static bool judge_join(const struct config *config)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    if (config->join[0] != '\0' && config->raft[0] == '\0')
        return refuse("join", config->join, "--raft must give the address of this node for others");
    for (const char *at = config->join; *at != '\0';) {
        if (address_next(&at, host, &port) != 0)
            return refuse("join", config->join, "expected ADDR:PORT,ADDR:PORT …");
    }
    return true;
}

const char *config_raft(const struct config *config)
{
    if (config->raft[0] != '\0')
        return config->raft;
    for (uint32_t i = 0; i < config->member_count; i++) {
        if (config->member[i].id == config->id)
            return config->member[i].address;
    }
    return "";
}

#define OPEN_RAFT                                                                              \
    "other machines can reach this address, and could read and change everything: create "     \
    "certificates (rollcallctl tls init) and set ROLLCALL_PEER_TLS=require; or use a network " \
    "that only nodes can reach, and set ROLLCALL_OPEN_RAFT=yes; or choose a loopback address"

/* Without TLS nothing proves who calls: whoever reaches the address for peers can be one. */
static bool judge_raft(const struct config *config)
{
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
    const char *raft = config_raft(config);
    if (config->open_raft || config->tls == PEERS_TLS_REQUIRE || raft[0] == '\0' ||
        address_read(raft, host, &port) != 0 || address_is_loopback(host))
        return true;
    log_event("refused", "raft=%s text=\"" OPEN_RAFT "\"", raft);
    message_error("rollcall-node: --raft %s: " OPEN_RAFT "\n", raft);
    return false;
}

bool config_take_members(struct config *config, const char *members)
{
    config->members = members;
    config->member_count = 0;
    return read_members(config) && judge_raft(config);
}

bool config_take_join(struct config *config, const char *join)
{
    config->join = join;
    return judge_join(config);
}

/* Releases up to 0.10.0 started with a URL, although they saved no snapshot, so this one does too.
 */
static bool judge_redis(struct config *config)
{
    if (redis_is_url(&config->redis)) {
        config->redis.at = REDIS_HIDDEN_URL;
        return true;
    }
    const char *why = redis_judge(&config->redis, config->open_raft);
    /* The setting itself may be longer, so that it can hold any URL. */
    if (why == nullptr && strlen(config->redis.at) > SETTINGS_SOCKET_BYTES_MAX)
        why = "it must be 1 to 107 bytes";
    return why == nullptr || refuse("redis", config->redis.at, why);
}

static bool read_ignored(struct config *config)
{
    if (doctor_read_kinds(config->doctor_ignore, &config->doctor_ignored))
        return true;
    message_error("rollcall-node: ROLLCALL_DOCTOR_IGNORE \"%s\" is invalid: expected any of",
                  redact(config->doctor_ignore).text);
    for (unsigned kind = 0; kind < DOCTOR_KINDS; kind++)
        message_error(" %s", doctor_kind_name((enum doctor_kind)kind));
    fputs("\n", stderr);
    return false;
}

/* What no single setting can say of itself. */
static bool judge(struct config *config)
{
    if (config->election_ms < 5 * config->heartbeat_ms) {
        fprintf(stderr,
                "rollcall-node: --election-ms %" PRIu32 " is invalid: it must be at least 5 "
                "times --heartbeat-ms (%" PRIu32 ")\n",
                config->election_ms, config->heartbeat_ms);
        return false;
    }
    if (config->join[0] != '\0' && config->members[0] != '\0') {
        fputs("rollcall-node: use only one of the two: --members founds a cluster, --join joins "
              "one\n",
              stderr);
        return false;
    }
    if (config->moved && config->members[0] == '\0') {
        fputs("rollcall-node: --moved needs the new addresses of all nodes in --members\n", stderr);
        return false;
    }
    if (!read_ignored(config))
        return false;
    return read_members(config) && judge_join(config) && judge_raft(config) && judge_redis(config);
}

enum settings_result config_read(int argc, char **argv, struct config *ret_config)
{
    struct config config = {.id = 0};
    enum settings_result result = settings_read(&config_settings, argc, argv, &config, nullptr);
    if (result == SETTINGS_RUN && !judge(&config))
        result = SETTINGS_REFUSED;
    if (result == SETTINGS_RUN)
        *ret_config = config;
    return result;
}
