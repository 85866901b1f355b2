#include "app/ctl/setup/setup_files.h"

#include "app/ctl/target.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define MARK "=== "
#define END  MARK "end\n" /* of what is whole */

/* The package makes the groups: a part reads what it needs, and nothing else. */
static const struct {
    const char *name, *setting[2], *group;
    mode_t mode;
} parts[] = {
    [SETUP_CONF] = {"rollcall.conf", {nullptr}, nullptr, 0644},
    [SETUP_TOKENS] = {"tokens", {"ROLLCALL_TOKENS"}, "rollcall-app", 0640},
    [SETUP_NODE] = {"tls/node.pem", {"ROLLCALL_PEER_CERT", "ROLLCALL_PEER_KEY"}, "rollcall", 0640},
    [SETUP_AUTHORITIES] = {"tls/ca.crt", {"ROLLCALL_PEER_CA"}, nullptr, 0644},
    [SETUP_HTTPS] = {"tls/certificate.pem", {nullptr}, "rollcall-edge", 0640},
};
static_assert(ARRAY_LEN(parts) == SETUP_FILES, "each file has a row");

bool setup_beside(const char *conf, const char *name, char ret_path[SETUP_PATH_BYTES])
{
    const char *slash = strrchr(conf, '/');
    int folder = slash != nullptr ? (int)(slash - conf) + 1 : 0;
    int len = snprintf(ret_path, SETUP_PATH_BYTES, "%.*s%s", folder, conf, name);
    return len > 0 && (size_t)len < SETUP_PATH_BYTES;
}

bool setup_add(struct setup_files *files, enum setup_file file, struct bytes text)
{
    struct conf *to = &files->file[file];
    bool within_line = to->len > 0 && to->text[to->len - 1] != '\n';
    if (text.len + within_line > sizeof(to->text) - to->len)
        return false;
    if (within_line)
        to->text[to->len++] = '\n';
    memcpy(to->text + to->len, text.at, text.len);
    to->len += text.len;
    return true;
}

/* --- all in one ------------------------------------------------------------------------------- */

const char *setup_files_pack(const struct setup_files *files, const char *path)
{
    struct target target;
    char mark[64];
    int result = target_open(&target, path);
    if (result != 0)
        return target_text(result);
    for (size_t i = 0; i < SETUP_FILES; i++) {
        const struct conf *file = &files->file[i];
        if (file->len == 0)
            continue;
        snprintf(mark, sizeof(mark), MARK "%s\n", parts[i].name);
        target_write(&target, bytes_of_text(mark));
        target_write(&target, bytes_of(file->text, file->len));
        if (file->text[file->len - 1] != '\n')
            target_write(&target, bytes_of_text("\n"));
    }
    result = target_finish(&target, target_write(&target, bytes_of_text(END)));
    return result == 0 ? nullptr : target_text(result);
}

/* Which file this line begins; SETUP_FILES: none that this version knows. */
static enum setup_file begun_by(const char *line, size_t len)
{
    for (size_t i = 0; i < SETUP_FILES; i++)
        if (len == strlen(parts[i].name) && memcmp(line, parts[i].name, len) == 0)
            return (enum setup_file)i;
    return SETUP_FILES;
}

const char *setup_files_unpack(const char *path, struct setup_files *ret_files)
{
    static struct conf all;
    struct conf *to = nullptr;
    int result = conf_read(&all, path);
    if (result != 0)
        return strerror(-result);
    if (!bytes_begin(bytes_of(all.text, all.len), MARK))
        return "this is not a file that `rollcallctl setup` wrote for a host";
    if (all.len < strlen(END) || memcmp(all.text + all.len - strlen(END), END, strlen(END)) != 0)
        return "its end is missing: copy it again";
    all.len -= strlen(END);
    *ret_files = (struct setup_files){.file = {{.len = 0}}};
    for (size_t at = 0, len; at < all.len; at += len) {
        const char *line = all.text + at, *end = memchr(line, '\n', all.len - at);
        len = end != nullptr ? (size_t)(end - line) + 1 : all.len - at;
        if (end != nullptr && bytes_begin(bytes_of(line, len), MARK)) {
            enum setup_file file = begun_by(line + strlen(MARK), len - 1 - strlen(MARK));
            if (file == SETUP_FILES)
                return "a newer version wrote it: install that version here";
            to = &ret_files->file[file];
        } else if (to != nullptr) { /* there is room: it is part of such a text */
            memcpy(to->text + to->len, line, len);
            to->len += len;
        }
    }
    return ret_files->file[SETUP_CONF].len > 0 ? nullptr : "it holds no settings";
}

/* --- in their places -------------------------------------------------------------------------- */

static bool refuse(const char *path, int error)
{
    message_error("rollcallctl: %s: %s\n", path, target_text(error));
    return false;
}

static bool install(struct setup_files *files, enum setup_file part, const char *conf)
{
    char path[SETUP_PATH_BYTES];
    const struct conf *file = &files->file[part];
    if (part == SETUP_CONF)
        snprintf(path, sizeof(path), "%s", conf);
    else if (!setup_beside(conf, parts[part].name, path))
        return refuse(conf, -ENAMETOOLONG);
    for (size_t i = 0; i < ARRAY_LEN(parts[part].setting); i++)
        if (parts[part].setting[i] != nullptr &&
            !conf_set(&files->file[SETUP_CONF], parts[part].setting[i], path))
            return refuse(conf, -ENAMETOOLONG);
    int result =
        target_put(path, bytes_of(file->text, file->len), parts[part].mode, parts[part].group);
    return result == 0 || refuse(path, result);
}

/* Everybody may look into the folder; what in it is secret says so itself. */
static bool make_tls_folder(const char *conf)
{
    char path[SETUP_PATH_BYTES];
    if (setup_beside(conf, "tls", path) && (mkdir(path, 0755) == 0 || errno == EEXIST) &&
        chmod(path, 0755) == 0)
        return true;
    return refuse(path, -errno);
}

bool setup_files_install(struct setup_files *files, const char *conf)
{
    if ((files->file[SETUP_NODE].len > 0 || files->file[SETUP_HTTPS].len > 0) &&
        !make_tls_folder(conf))
        return false;
    for (size_t i = SETUP_FILES; i-- > 0;)
        if (files->file[i].len > 0 && !install(files, (enum setup_file)i, conf))
            return false;
    return true;
}
