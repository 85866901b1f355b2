#include "tests/unit/raft/node/certificates.h"

#include "app/ctl/ctl.h"
#include "tests/unit/raft/directory/support.h"

#include <stdio.h>
#include <stdlib.h>

struct folder folder_new(void)
{
    struct folder folder = {"/tmp/rollcall-tls-XXXXXX"};
    must(mkdtemp(folder.path) != nullptr);
    const struct ctl_arguments arguments = {.dir = folder.path, .cluster = "a"};
    must(freopen("/dev/null", "w", stdout) != nullptr);
    must(ctl_tls_init(&arguments) == CTL_DONE);
    for (int i = 1; i <= 3; i++) {
        char id[2] = {(char)('0' + i), '\0'};
        const struct ctl_arguments issue = {.word = {id}, .dir = folder.path};
        must(ctl_tls_issue(&issue) == CTL_DONE);
    }
    return folder;
}

const char *path_in(struct folder folder, const char *name)
{
    static char path[128];
    snprintf(path, sizeof(path), "%s/%s", folder.path, name);
    return path;
}

void folder_free(struct folder folder)
{
    static const char *const names[] = {"node.crt", "node.key", "ca.crt", ""};
    char name[32];
    for (int i = 1; i <= 3; i++) {
        for (size_t at = 0; at < ARRAY_LEN(names); at++) {
            snprintf(name, sizeof(name), "node-%d/%s", i, names[at]);
            (void)remove(path_in(folder, name));
        }
    }
    must(remove(path_in(folder, "ca.crt")) == 0 && remove(path_in(folder, "ca.key")) == 0 &&
         remove(folder.path) == 0);
}

void files_of(struct folder folder, int node, struct host_files *ret_host)
{
    static const char *const names[] = {"node.crt", "node.key", "ca.crt"};
    for (int i = 0; i < 3; i++)
        snprintf(ret_host->text[i], sizeof(ret_host->text[i]), "%s/node-%d/%s", folder.path, node,
                 names[i]);
    ret_host->files = (struct tls_files){ret_host->text[0], ret_host->text[1], ret_host->text[2]};
}

struct tls_keys *keys_of(struct folder folder, int node)
{
    struct host_files host;
    struct tls_keys *keys = nullptr;
    char why[TLS_TEXT_BYTES] = "";
    files_of(folder, node, &host);
    int result = tls_keys_load(&host.files, "a", (uint64_t)node, &keys, why);
    cr_assert(eq(int, result, 0), "%s", why);
    return keys;
}

void copy_file(struct folder folder, const char *from, const char *to)
{
    static char bytes[8192];
    FILE *in = fopen(path_in(folder, from), "re"), *out = fopen(path_in(folder, to), "we");
    must(in != nullptr && out != nullptr);
    size_t len = fread(bytes, 1, sizeof(bytes), in);
    must(fwrite(bytes, 1, len, out) == len && fclose(in) == 0 && fclose(out) == 0);
}
