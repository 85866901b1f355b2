/*
 * The settings of rollcall-node: options, else environment, else defaults; judged here once.
 * `rollcall-node --help` prints them all.
 */
#ifndef ROLLCALL_NODE_CONFIG_H
#define ROLLCALL_NODE_CONFIG_H

#include "raft/node/peers/peers.h"
#include "raft/node/redis.h"
#include "raft/sys/settings.h"

#define CONFIG_CLUSTER_BYTES_MAX 63u
#define CONFIG_MEMBERS_MAX       16u
#define CONFIG_ADDRESS_BYTES     256u

struct config {
    uint64_t id;
    const char *dir;    /* of the log */
    const char *socket; /* where workers call */
    struct redis_server redis;
    const char *cluster; /* its name: letters, digits, '-', '_' and '.' */
    const char *raft;    /* address for peers; empty: as in `members`, see config_raft */
    bool open_raft;      /* others than this machine may reach that address */
    uint32_t tls;        /* enum peers_tls */
    struct tls_files tls_files;
    const char *join;      /* "ADDR:PORT,…": nodes to ask for the members; empty: none */
    const char *members;   /* "1=ADDR:PORT,2=…"; empty: this node alone */
    uint32_t member_count; /* as read from `members`; 0: none */
    struct config_member {
        uint64_t id;
        char address[CONFIG_ADDRESS_BYTES];
    } member[CONFIG_MEMBERS_MAX];
    bool moved;           /* the addresses of `members` replace those in the log */
    const char *pid_file; /* empty: none */
    uint64_t snapshot_entries;
    uint32_t erase_s;
    const char *backup_dir; /* empty: deploy/backup takes none */
    uint32_t backup_interval_s;
    uint32_t scrub_kib_per_s; /* 0: the log is not scrubbed */
    uint32_t election_ms;
    uint32_t heartbeat_ms;
    uint32_t doctor_interval_ms;
    const char *doctor_ignore;
    uint32_t doctor_ignored; /* as doctor_read_kinds gives them */
};

/* The table: for --help, and for who judges the file that a host has its settings from. */
extern const struct settings config_settings;

/* Texts point into argv and the environment. */
[[nodiscard]] enum settings_result config_read(int argc, char **argv, struct config *ret_config);

/* The members are these, whatever was read: the list is borrowed for good. False: it is no good,
 * which was printed. */
[[nodiscard]] bool config_take_members(struct config *config, const char *members);
/* The same for --join. */
[[nodiscard]] bool config_take_join(struct config *config, const char *join);

/* The address for peers, borrowed from the configuration: --raft, else this node's own among the
 * members. Empty: none. */
const char *config_raft(const struct config *config);

#endif
