/*
 * setup: what a host must know, asked, written and validated.
 *
 *     setup.c           from a few answers to the files of this host, and of the others
 *     setup_address.h   addresses, as they are typed
 *     setup_files.h     those files
 *     setup_check.c     whether node, workers and nginx would start with them
 *     exposure.h        what that check only warns of
 *     findings.h        the same check, for the doctor
 *     conf.h            the settings among them
 */
#ifndef ROLLCALL_CTL_SETUP_H
#define ROLLCALL_CTL_SETUP_H

#include "app/ctl/ctl.h"
#include "app/ctl/setup/setup_files.h"
#include "raft/sys/settings.h"

/* What nginx is started with: deploy/edge reads it from the environment. */
struct edge {
    const char *http, *https, *names, *origins, *watchers, *proxies, *fronts, *front_of;
    uint32_t nginx_workers;
    bool read_log;
};
extern const struct settings setup_edge_settings;

/* Says on stderr all that is wrong with settings; the environment is then as they say. The files
 * that they name need not be there yet. */
[[nodiscard]] bool setup_validate(const struct conf *conf, const char *path);
/* Prints the check's warnings about the host that these settings and their files make. */
void setup_warn(const struct conf *conf, const char *path);
/* Why nginx would not take this text for ROLLCALL_HTTPS: certificates and their key. nullptr: it
 * would.
 */
const char *setup_https_fault(const struct conf *text);
/* The same of the file, of those that it names, and what of this machine is not as Redis and nginx
 * want it. */
[[nodiscard]] enum ctl_exit setup_check(const char *path);
/* The check before a start. It only warns of settings that break only backups or labels. */
[[nodiscard]] enum ctl_exit setup_check_start(const char *path);

#endif
