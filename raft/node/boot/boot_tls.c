/*
 * The certificates for connections between nodes: loaded at start, and again at SIGHUP. What does
 * not fit together changes nothing: the old ones hold.
 */
#include "raft/node/node.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"

#include <inttypes.h>
#include <stdio.h>

#define DAY_S 86400u

/* As judged today; nullptr: it is valid. A clock that is wrong now may be right soon. */
static const char *judge_dates(const struct tls_keys *keys)
{
    uint64_t now_s = clock_wall_ms() / 1000;
    if (now_s >= tls_keys_end_s(keys))
        return "the certificate has expired: renew it with `rollcallctl setup host` and "
               "`setup --join` (docs/operate/secure.md), or with `tls issue` if that made it";
    if (now_s < tls_keys_begin_s(keys))
        return "the certificate is not valid yet: is this machine's clock right?";
    return nullptr;
}

static void say_loaded(const struct node *node)
{
    uint64_t now_s = clock_wall_ms() / 1000, end_s = tls_keys_end_s(node->security.keys);
    log_event("tls-loaded", "file=%s days=%" PRIu64, node->config.tls_files.certificate,
              end_s > now_s ? (end_s - now_s) / DAY_S : 0);
}

int boot_tls(struct node *node)
{
    const struct config *config = &node->config;
    char why[TLS_TEXT_BYTES] = "no memory"; /* other errors replace it */
    node->security.tls = (enum peers_tls)config->tls;
    if (node->security.tls == PEERS_TLS_OFF)
        return 0;
    int result =
        tls_keys_load(&config->tls_files, config->cluster, config->id, &node->security.keys, why);
    if (result != 0) {
        log_event("tls-refused", "text=\"%s\"", why);
        message_error("rollcall-node: cannot start with --peer-tls: %s\n", why);
        return result;
    }
    const char *dates = judge_dates(node->security.keys);
    if (dates != nullptr) /* others refuse it, and say so; it may be right in a moment */
        log_event("tls-refused", "file=%s text=\"%s\"", config->tls_files.certificate, dates);
    else
        say_loaded(node);
    return 0;
}

void boot_tls_reload(struct node *node)
{
    const struct config *config = &node->config;
    struct tls_keys *keys = nullptr;
    char why[TLS_TEXT_BYTES] = "no memory"; /* other errors replace it */
    if (node->security.tls == PEERS_TLS_OFF) {
        log_event("signal_ignored",
                  "number=1 text=\"there are no certificates to load: --peer-tls is off\"");
        return;
    }
    int result = tls_keys_load(&config->tls_files, config->cluster, config->id, &keys, why);
    const char *dates = result == 0 ? judge_dates(keys) : nullptr;
    if (dates != nullptr)
        snprintf(why, sizeof(why), "--peer-cert %s: %s", config->tls_files.certificate, dates);
    node->tls_refused = result != 0 || dates != nullptr;
    if (node->tls_refused) {
        tls_keys_free(keys);
        log_event("tls-refused",
                  "text=\"%s\" then=\"the old certificate and authorities stay in use\"", why);
        return;
    }
    tls_keys_free(node->security.keys);
    node->security.keys = keys;
    say_loaded(node);
    replica_certify(node->replica, tls_keys_end_s(keys));
    if (node->peers != nullptr)
        peers_renew(node->peers);
}
