/*
 * tls init|issue|retire|show: certificates for connections between nodes, without openssl's own
 * commands. A folder has
 *
 *     ca.key  ca.crt                       the authority; ca.crt has older ones, too, after --renew
 *     node-ID/node.key node.crt ca.crt     what the host of that node gets, and nothing else
 */
#include "app/ctl/ctl.h"
#include "app/ctl/setup/issue.h"
#include "app/ctl/target.h"
#include "raft/sys/file.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOLDER  "/etc/rollcall/tls"
#define CLUSTER "rollcall"
#define DAY_S   86400

static const char *folder_of(const struct ctl_arguments *arguments)
{
    return arguments->dir != nullptr ? arguments->dir : FOLDER;
}

/* --- files ------------------------------------------------------------------------------------ */

/* True for 0. Else says what is wrong with the file, or with `folder` itself if `name` is empty. */
static bool check(const char *folder, const char *name, int error)
{
    if (error == 0)
        return true;
    message_error("rollcallctl: %s%s%s: %s\n", folder, name[0] != '\0' ? "/" : "", name,
                  error == -EBADMSG ? "it holds no certificate or key as PEM"
                  : error == -EKEYREJECTED
                      ? "ca.key does not belong to the first certificate in ca.crt: "
                        "restore the right one, or run `tls init --renew`"
                  : error == -EKEYEXPIRED ? "the authority has expired: run `tls init --renew`"
                  : error == -EIO         ? "OpenSSL could not make it"
                                          : strerror(-error));
    return false;
}

static int read_path(const char *path, struct pem *ret_pem)
{
    ssize_t len = file_read(path, ret_pem->at, sizeof(ret_pem->at));
    ret_pem->len = len > 0 ? (size_t)len : 0;
    return len > 0 ? 0 : len == 0 ? -EBADMSG : (int)len;
}

static int read_file(const char *folder, const char *name, struct pem *ret_pem)
{
    char path[TARGET_PATH_BYTES];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    return read_path(path, ret_pem);
}

/* Whole, or as it was before. Certificates are for everybody, also for a node that is not root.
 * Says what went wrong. */
static bool write_file(const char *folder, const char *name, const struct pem *pem)
{
    char path[TARGET_PATH_BYTES];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    mode_t mode = strstr(name, ".crt") != nullptr ? 0644 : 0600;
    return check(folder, name, target_put(path, pem_bytes(pem), mode, nullptr));
}

static bool make_folder(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST || check(path, "", -errno);
}

/* --- tls init, tls retire --------------------------------------------------------------------- */

/* Those that are trusted beside the new one, until `tls retire`. */
static bool find_older(const struct ctl_arguments *arguments, const char *folder,
                       struct pem *ret_older)
{
    int result = read_file(folder, "ca.crt", ret_older);
    if (result != 0)
        return result == -ENOENT || check(folder, "ca.crt", result);
    if (arguments->renew)
        return true;
    message_error(
        "rollcallctl: %s has an authority already. `tls issue ID` creates certificates with it; "
        "`tls init --renew` creates a new authority, and trusts the old one until `tls retire`\n",
        folder);
    return false;
}

static bool make_authority(const char *folder, const char *cluster, uint32_t days,
                           struct bytes older)
{
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair authority;
    return check(folder, "ca.crt", certificate_authority(cluster, days, older, &authority)) &&
           write_file(folder, "ca.key", &authority.key) &&
           write_file(folder, "ca.crt", &authority.certificates);
}

enum ctl_exit ctl_tls_init(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    struct pem older;
    struct certificate_facts before = {.name = CLUSTER};
    if (!make_folder(folder) || !find_older(arguments, folder, &older))
        return CTL_FAILED;
    if (older.len > 0 && !check(folder, "ca.crt", certificate_facts(pem_bytes(&older), 0, &before)))
        return CTL_FAILED;
    const char *cluster = arguments->cluster != nullptr ? arguments->cluster : before.name;
    uint32_t days = arguments->days != 0 ? arguments->days : CERTIFICATE_AUTHORITY_DAYS;
    if (!make_authority(folder, cluster, days, pem_bytes(&older)))
        return CTL_FAILED;
    message_output(
        "%s/ca.key signs certificates for nodes of the cluster \"%s\": keep it in a safe "
        "place, not on their hosts.\nNext: rollcallctl tls issue ID, once for each node%s\n",
        folder, cluster, older.len > 0 ? ", after ca.crt is on all hosts and loaded there" : "");
    return CTL_DONE;
}

enum ctl_exit ctl_tls_retire(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    struct pem all, first;
    if (!check(folder, "ca.crt", read_file(folder, "ca.crt", &all)) ||
        !check(folder, "ca.crt", certificate_first(pem_bytes(&all), &first)) ||
        !write_file(folder, "ca.crt", &first))
        return CTL_FAILED;
    message_output(
        "%s/ca.crt now trusts only the newest authority: copy it to all hosts, and reload "
        "their nodes\n",
        folder);
    return CTL_DONE;
}

/* --- tls issue -------------------------------------------------------------------------------- */

/* It cannot outlive its authority. */
static void say_shortened(struct bytes certificate, uint32_t days)
{
    struct certificate_facts facts;
    if (certificate_facts(certificate, 0, &facts) != 0)
        return;
    int64_t left = (facts.end_s - (int64_t)time(nullptr)) / DAY_S;
    if (left + 1 < days)
        fprintf(stderr,
                "rollcallctl: it expires in %" PRId64 " days, with its authority: `tls init "
                "--renew` creates a new one\n",
                left);
}

static bool issue(const char *folder, uint64_t id, const struct certificate_pair *authority,
                  uint32_t days)
{
    char own[TARGET_PATH_BYTES];
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair node;
    snprintf(own, sizeof(own), "%s/node-%" PRIu64, folder, id);
    if (!check(folder, "ca.key", certificate_node(authority, id, days, &node)) ||
        !make_folder(own) || !write_file(own, "ca.crt", &authority->certificates) ||
        !write_file(own, "node.key", &node.key) || !write_file(own, "node.crt", &node.certificates))
        return false;
    printf("%s: copy its three files to the host of node %" PRIu64 " (--peer-cert, --peer-key, "
           "--peer-ca), and reload that node\n",
           own, id);
    say_shortened(pem_bytes(&node.certificates), days);
    return true;
}

/* Says what went wrong. */
static bool load_authority(const char *folder, struct certificate_pair *ret_authority)
{
    if (!check(folder, "ca.crt", read_file(folder, "ca.crt", &ret_authority->certificates)))
        return false;
    int result = read_file(folder, "ca.key", &ret_authority->key);
    bool good = check(folder, "ca.key", result);
    if (result == -ENOENT)
        fprintf(stderr, "rollcallctl: it is in the folder where the authority was created, or in a "
                        "copy of it. If it is lost, `tls init --renew` creates a new one\n");
    return good;
}

enum ctl_exit ctl_tls_issue(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments), *word = arguments->word[0];
    [[gnu::cleanup(certificate_wipe)]] struct certificate_pair authority;
    uint32_t id = ctl_node_id(word);
    if (id == 0)
        return ctl_report(CTL_USAGE, "ID must be the number of a node, not \"%s\"", word);
    uint32_t days = arguments->days != 0 ? arguments->days : CERTIFICATE_NODE_DAYS;
    return load_authority(folder, &authority) && issue(folder, id, &authority, days) ? CTL_DONE
                                                                                     : CTL_FAILED;
}

bool issue_authority(const char *folder, const char *cluster,
                     struct certificate_pair *ret_authority)
{
    char path[TARGET_PATH_BYTES];
    struct certificate_facts facts;
    snprintf(path, sizeof(path), "%s/ca.crt", folder);
    if (access(path, F_OK) != 0 &&
        (!make_folder(folder) ||
         !make_authority(folder, cluster, CERTIFICATE_AUTHORITY_DAYS, bytes_of("", 0))))
        return false;
    if (!load_authority(folder, ret_authority))
        return false;
    if (certificate_facts(pem_bytes(&ret_authority->certificates), 0, &facts) != 0)
        facts.name[0] = '\0';
    if (strcmp(facts.name, cluster) == 0)
        return true;
    message_error(
        "rollcallctl: %s is the authority of the cluster \"%s\", not of \"%s\": move the folder "
        "%s away, and run this again to create a new one\n",
        path, facts.name, cluster, folder);
    return false;
}

/* --- tls show --------------------------------------------------------------------------------- */

static void show(const char *path, const struct certificate_facts *facts)
{
    char date[32];
    int64_t left_s = facts->end_s - (int64_t)time(nullptr);
    time_t end = (time_t)facts->end_s;
    struct tm tm;
    (void)strftime(date, sizeof(date), "%Y-%m-%d", gmtime_r(&end, &tm));
    message_output("%-10s %-28s %s ", facts->is_node ? "node" : "authority", facts->name, date);
    if (left_s <= 0)
        printf("%10s", "EXPIRED");
    else
        printf("%5" PRId64 " days", left_s / DAY_S);
    message_output("  %s\n", path);
}

static bool show_file(const char *path)
{
    struct certificate_facts facts;
    struct pem all;
    int result = read_path(path, &all);
    for (uint32_t i = 0; result == 0; i++) {
        result = certificate_facts(pem_bytes(&all), i, &facts);
        if (result == 0)
            show(path, &facts);
    }
    return result == -ENOENT || check(path, "", result);
}

enum ctl_exit ctl_tls_show(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    char pattern[TARGET_PATH_BYTES];
    glob_t found = {.gl_pathc = 0};
    /* An authority's folder, or a host's. */
    snprintf(pattern, sizeof(pattern), "%s/*.crt", folder);
    (void)glob(pattern, 0, nullptr, &found);
    snprintf(pattern, sizeof(pattern), "%s/node.pem", folder);
    (void)glob(pattern, GLOB_APPEND, nullptr, &found);
    snprintf(pattern, sizeof(pattern), "%s/node-*/node.crt", folder);
    (void)glob(pattern, GLOB_APPEND, nullptr, &found);
    bool good = found.gl_pathc > 0;
    if (!good)
        message_error("rollcallctl: there is no certificate in %s (--dir)\n", folder);
    for (size_t i = 0; i < found.gl_pathc; i++)
        good = show_file(found.gl_pathv[i]) && good;
    globfree(&found);
    return good ? CTL_DONE : CTL_FAILED;
}
