/*
 * What setup gives a host: files beside its rollcall.conf. On the way to another host they are one:
 *
 *     === rollcall.conf
 *     ROLLCALL_ID=2
 *     …
 *     === tls/node.pem
 *     -----BEGIN CERTIFICATE-----
 *     …
 *
 * A certificate and its key are one file, and so renewed together or not at all.
 */
#ifndef ROLLCALL_CTL_SETUP_FILES_H
#define ROLLCALL_CTL_SETUP_FILES_H

#include "app/ctl/setup/conf.h"

#define SETUP_PATH_BYTES 4096u

enum setup_file {
    SETUP_CONF,
    SETUP_TOKENS,
    SETUP_NODE,        /* certificate and key of this node */
    SETUP_AUTHORITIES, /* who signs certificates of nodes */
    SETUP_HTTPS,       /* certificate and key of nginx */
    SETUP_FILES,
};

struct setup_files {
    struct conf file[SETUP_FILES]; /* texts; those of length 0 are not given */
};

/* A file beside the configuration: "tokens", "tls/node.pem". False: the path is too long. */
[[nodiscard]] bool setup_beside(const char *conf, const char *name,
                                char ret_path[SETUP_PATH_BYTES]);

/* Lines more for a file. False: it is too long. */
[[nodiscard]] bool setup_add(struct setup_files *files, enum setup_file file, struct bytes text);

/* One for all. nullptr, or what is wrong. */
[[nodiscard]] const char *setup_files_pack(const struct setup_files *files, const char *path);
[[nodiscard]] const char *setup_files_unpack(const char *path, struct setup_files *ret_files);

/* Writes those that are given, each readable by the part that needs it: authorities before the
 * certificate that they signed, and last the configuration, which is at `conf` and names them. So a
 * host that had these files can start whenever this is interrupted. Says on stderr what went wrong.
 */
[[nodiscard]] bool setup_files_install(struct setup_files *files, const char *conf);

#endif
