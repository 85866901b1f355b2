/*
 * tls init|issue|retire|show: certificates for connections between nodes, without openssl's own
 * commands. A folder has
 *
 *     ca.key  ca.crt                       the authority; ca.crt has older ones, too, after --renew
 *     node-ID/node.key node.crt ca.crt     what the host of that node gets, and nothing else
 */
#include "raft/ctl/ctl.h"
#include "raft/ctl/issue.h"
#include "raft/ctl/target.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define FOLDER         "/etc/rollcall/tls"
#define CLUSTER        "rollcall"
#define DAY_S          86400
#define FILE_BYTES_MAX 65536u

static const char *folder_of(const struct ctl_arguments *arguments)
{
    return arguments->dir != NULL ? arguments->dir : FOLDER;
}

static int failed(const char *path, int error)
{
    fprintf(stderr, "rollcallctl: %s: %s\n", path,
            error == -EBADMSG        ? "it holds no certificate or key as PEM"
            : error == -EKEYREJECTED ? "ca.key does not belong to the first certificate in ca.crt: "
                                       "restore the right one, or run `tls init --renew`"
            : error == -EKEYEXPIRED  ? "the authority has expired: run `tls init --renew`"
            : error == -EIO          ? "OpenSSL could not make it"
                                     : strerror(-error));
    return error;
}

/* --- files ------------------------------------------------------------------------------------ */

static int read_path(const char *path, struct pem *ret_pem)
{
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return -errno;
    uint8_t *at = malloc(FILE_BYTES_MAX);
    ssize_t len = at != NULL ? read(file, at, FILE_BYTES_MAX) : -1;
    int error = at != NULL ? errno : ENOMEM;
    close(file);
    if (len <= 0) {
        free(at);
        return len == 0 ? -EBADMSG : -error;
    }
    *ret_pem = (struct pem){.at = at, .len = (size_t)len};
    return 0;
}

static int read_file(const char *folder, const char *name, struct pem *ret_pem)
{
    char path[TARGET_PATH_BYTES];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    return read_path(path, ret_pem);
}

/* Whole, or as it was before. Certificates are for everybody, also for a node that is not root.
 * Says what went wrong. */
static int write_file(const char *folder, const char *name, struct pem pem)
{
    char path[TARGET_PATH_BYTES];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    mode_t mode = strstr(name, ".crt") != NULL ? 0644 : 0600;
    int result = target_put(path, bytes_of(pem.at, pem.len), mode, NULL);
    return result == 0 ? 0 : failed(path, result);
}

static int failed_file(const char *folder, const char *name, int error)
{
    char path[TARGET_PATH_BYTES];
    snprintf(path, sizeof(path), "%s/%s", folder, name);
    return failed(path, error);
}

static int make_folder(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST ? 0 : failed(path, -errno);
}

/* --- tls init, tls retire --------------------------------------------------------------------- */

/* Those that are trusted beside the new one, until `tls retire`. */
static int find_older(const struct ctl_arguments *arguments, const char *folder,
                      struct pem *ret_older)
{
    int result = read_file(folder, "ca.crt", ret_older);
    if (result == -ENOENT)
        return 0;
    if (result != 0)
        return failed_file(folder, "ca.crt", result);
    if (arguments->renew)
        return 0;
    fprintf(
        stderr,
        "rollcallctl: %s has an authority already. `tls issue ID` creates certificates with it; "
        "`tls init --renew` creates a new authority, and trusts the old one until `tls retire`\n",
        folder);
    return -EEXIST;
}

static int make_authority(const char *folder, const char *cluster, uint32_t days, struct pem older)
{
    struct certificate_pair authority = {.key = {.len = 0}};
    int result = certificate_authority(cluster, days, older, &authority);
    if (result != 0)
        return failed_file(folder, "ca.crt", result);
    result = write_file(folder, "ca.key", authority.key);
    if (result == 0)
        result = write_file(folder, "ca.crt", authority.certificates);
    certificate_pair_free(&authority);
    return result;
}

static int init(const struct ctl_arguments *arguments, const char *folder, struct pem older)
{
    struct certificate_facts before = {.name = CLUSTER};
    int result = older.len > 0 ? certificate_facts(older, 0, &before) : 0;
    if (result != 0)
        return failed_file(folder, "ca.crt", result);
    const char *cluster = arguments->cluster != NULL ? arguments->cluster : before.name;
    uint32_t days = arguments->days != 0 ? arguments->days : CERTIFICATE_AUTHORITY_DAYS;
    result = make_authority(folder, cluster, days, older);
    if (result == 0)
        printf("%s/ca.key signs certificates for nodes of the cluster \"%s\": keep it in a safe "
               "place, not on their hosts.\nNext: rollcallctl tls issue ID, once for each node%s\n",
               folder, cluster,
               older.len > 0 ? ", after ca.crt is on all hosts and loaded there" : "");
    return result;
}

enum ctl_exit ctl_tls_init(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    struct pem older = {.len = 0};
    int result = make_folder(folder);
    if (result == 0)
        result = find_older(arguments, folder, &older);
    if (result == 0)
        result = init(arguments, folder, older);
    certificate_pem_free(&older);
    return result == 0 ? CTL_DONE : CTL_FAILED;
}

enum ctl_exit ctl_tls_retire(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    struct pem all = {.len = 0}, first = {.len = 0};
    int result = read_file(folder, "ca.crt", &all);
    if (result == 0)
        result = certificate_first(all, &first);
    if (result != 0)
        (void)failed_file(folder, "ca.crt", result);
    else
        result = write_file(folder, "ca.crt", first);
    if (result == 0)
        printf("%s/ca.crt now trusts only the newest authority: copy it to all hosts, and reload "
               "their nodes\n",
               folder);
    certificate_pem_free(&all);
    certificate_pem_free(&first);
    return result == 0 ? CTL_DONE : CTL_FAILED;
}

/* --- tls issue -------------------------------------------------------------------------------- */

/* It cannot outlive its authority. */
static void say_shortened(struct pem certificate, uint32_t days)
{
    struct certificate_facts facts;
    if (certificate_facts(certificate, 0, &facts) != 0)
        return;
    int64_t left = (facts.end_s - (int64_t)time(NULL)) / DAY_S;
    if (left + 1 < days)
        fprintf(stderr,
                "rollcallctl: it expires in %" PRId64 " days, with its authority: `tls init "
                "--renew` creates a new one\n",
                left);
}

static int issue(const char *folder, uint64_t id, const struct certificate_pair *authority,
                 uint32_t days)
{
    char own[TARGET_PATH_BYTES];
    struct certificate_pair node;
    snprintf(own, sizeof(own), "%s/node-%" PRIu64, folder, id);
    int result = certificate_node(authority, id, days, &node);
    if (result != 0)
        return failed_file(folder, "ca.key", result);
    result = make_folder(own);
    if (result == 0)
        result = write_file(own, "ca.crt", authority->certificates);
    if (result == 0)
        result = write_file(own, "node.key", node.key);
    if (result == 0)
        result = write_file(own, "node.crt", node.certificates);
    if (result == 0)
        printf("%s: copy its three files to the host of node %" PRIu64 " (--peer-cert, --peer-key, "
               "--peer-ca), and reload that node\n",
               own, id);
    if (result == 0)
        say_shortened(node.certificates, days);
    certificate_pair_free(&node);
    return result;
}

/* Says what went wrong. */
static int load_authority(const char *folder, struct certificate_pair *ret_authority)
{
    const char *name = "ca.crt";
    struct certificate_pair authority = {.key = {.len = 0}};
    int result = read_file(folder, name, &authority.certificates);
    if (result == 0)
        result = read_file(folder, name = "ca.key", &authority.key);
    if (result == 0) {
        *ret_authority = authority;
        return 0;
    }
    certificate_pair_free(&authority);
    (void)failed_file(folder, name, result);
    if (result == -ENOENT && strcmp(name, "ca.key") == 0)
        fprintf(stderr, "rollcallctl: it is in the folder where the authority was created, or in a "
                        "copy of it. If it is lost, `tls init --renew` creates a new one\n");
    return result;
}

enum ctl_exit ctl_tls_issue(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments), *word = arguments->word[0];
    char *end;
    struct certificate_pair authority;
    unsigned long long id = strtoull(word, &end, 10);
    if (word[0] < '1' || word[0] > '9' || *end != '\0' || id > UINT32_MAX) {
        fprintf(stderr, "rollcallctl: ID must be the number of a node, not \"%s\"\n", word);
        return CTL_USAGE;
    }
    if (load_authority(folder, &authority) != 0)
        return CTL_FAILED;
    int result = issue(folder, id, &authority,
                       arguments->days != 0 ? arguments->days : CERTIFICATE_NODE_DAYS);
    certificate_pair_free(&authority);
    return result == 0 ? CTL_DONE : CTL_FAILED;
}

bool issue_authority(const char *folder, const char *cluster,
                     struct certificate_pair *ret_authority)
{
    char path[TARGET_PATH_BYTES];
    struct certificate_facts facts;
    snprintf(path, sizeof(path), "%s/ca.crt", folder);
    if (access(path, F_OK) != 0 &&
        (make_folder(folder) != 0 ||
         make_authority(folder, cluster, CERTIFICATE_AUTHORITY_DAYS, (struct pem){.len = 0}) != 0))
        return false;
    if (load_authority(folder, ret_authority) != 0)
        return false;
    if (certificate_facts(ret_authority->certificates, 0, &facts) != 0)
        facts.name[0] = '\0';
    if (strcmp(facts.name, cluster) == 0)
        return true;
    fprintf(
        stderr,
        "rollcallctl: %s is the authority of the cluster \"%s\", not of \"%s\": move the folder "
        "%s away, and run this again to create a new one\n",
        path, facts.name, cluster, folder);
    certificate_pair_free(ret_authority);
    return false;
}

/* --- tls show --------------------------------------------------------------------------------- */

static void show(const char *path, const struct certificate_facts *facts)
{
    char date[32];
    int64_t left_s = facts->end_s - (int64_t)time(NULL);
    time_t end = (time_t)facts->end_s;
    struct tm tm;
    (void)strftime(date, sizeof(date), "%Y-%m-%d", gmtime_r(&end, &tm));
    printf("%-10s %-28s %s ", facts->is_node ? "node" : "authority", facts->name, date);
    if (left_s <= 0)
        printf("%10s", "EXPIRED");
    else
        printf("%5" PRId64 " days", left_s / DAY_S);
    printf("  %s\n", path);
}

static int show_file(const char *path)
{
    struct certificate_facts facts;
    struct pem all = {.len = 0};
    int result = read_path(path, &all);
    for (uint32_t i = 0; result == 0; i++) {
        result = certificate_facts(all, i, &facts);
        if (result == 0)
            show(path, &facts);
    }
    certificate_pem_free(&all);
    return result == -ENOENT ? 0 : failed(path, result);
}

enum ctl_exit ctl_tls_show(const struct ctl_arguments *arguments)
{
    const char *folder = folder_of(arguments);
    char pattern[TARGET_PATH_BYTES];
    glob_t found = {.gl_pathc = 0};
    int result = 0;
    /* An authority's folder, or a host's. */
    snprintf(pattern, sizeof(pattern), "%s/*.crt", folder);
    (void)glob(pattern, 0, NULL, &found);
    snprintf(pattern, sizeof(pattern), "%s/node.pem", folder);
    (void)glob(pattern, GLOB_APPEND, NULL, &found);
    snprintf(pattern, sizeof(pattern), "%s/node-*/node.crt", folder);
    (void)glob(pattern, GLOB_APPEND, NULL, &found);
    if (found.gl_pathc == 0) {
        fprintf(stderr, "rollcallctl: there is no certificate in %s (--dir)\n", folder);
        result = -ENOENT;
    }
    for (size_t i = 0; i < found.gl_pathc; i++)
        result = show_file(found.gl_pathv[i]) != 0 ? -EBADMSG : result;
    globfree(&found);
    return result == 0 ? CTL_DONE : CTL_FAILED;
}
