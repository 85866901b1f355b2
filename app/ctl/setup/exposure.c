#include "app/ctl/setup/exposure.h"

#include "app/ctl/setup/certificate.h"
#include "raft/sys/clock.h"
#include "raft/sys/message.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* ACME clients renew a certificate of 45 or 90 days when a third of that time is left. If less than
 * 14 days are left, a renewal has failed. */
#define HTTPS_WARNING_S (14 * INT64_C(86400))

[[gnu::format(printf, 3, 4)]] static void set_problem(struct setup_finding *finding,
                                                      const char *remedy, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(finding->cause, sizeof(finding->cause), format, arguments);
    va_end(arguments);
    finding->state = SETUP_PROBLEM;
    finding->remedy = remedy;
}

static void set_unchecked(struct setup_finding *finding, const char *why)
{
    finding->state = SETUP_UNCHECKED;
    snprintf(finding->cause, sizeof(finding->cause), "%s", why);
}

/* Returns true if a token file exists at `path` but the workers do not read it. `used_path` is the
 * file that they read, or nullptr. */
static bool is_unused(const char *path, const char *used_path)
{
    struct stat file, used;
    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode))
        return false;
    return used_path == nullptr || (stat(used_path, &used) == 0 &&
                                    (used.st_dev != file.st_dev || used.st_ino != file.st_ino));
}

static const char *how_to_get_tokens(const struct options *app)
{
    if (setup_in_container())
        return "Replace ROLLCALL_OPEN_ACCESS with ROLLCALL_ADMIN_TOKEN, and create the container "
               "again.";
    if (app->open_access)
        return "Remove ROLLCALL_OPEN_ACCESS, and run `rollcallctl setup --token && systemctl "
               "restart rollcall-app`.";
    return "Run `rollcallctl setup --token && systemctl restart rollcall-app`.";
}

void exposure_check_tokens(const struct edge *edge, const struct options *app, const char *conf,
                           struct setup_finding *finding)
{
    char path[SETUP_PATH_BYTES], unused[SETUP_PATH_BYTES + 80] = "";
    const char *url = getenv("ROLLCALL_PUBLIC_URL");
    bool is_public = url != nullptr && url[0] != '\0';
    bool has_unused = setup_beside(conf, "tokens", path) && is_unused(path, app->tokens);
    if (has_unused)
        snprintf(unused, sizeof(unused), "; %s is unused, because ROLLCALL_TOKENS is not set",
                 path);

    finding->state = SETUP_OK;
    if (edge->front_of[0] != '\0')
        set_unchecked(finding, "a front leaves tokens to its nodes");
    else if (app->tokens != nullptr && has_unused)
        set_problem(finding,
                    "Move the lines that you need to the file in use, and delete the other.",
                    "%s is unused, because ROLLCALL_TOKENS is %s", path, app->tokens);
    else if (app->open_access && is_public)
        set_problem(finding, how_to_get_tokens(app),
                    "ROLLCALL_PUBLIC_URL is set, but there are no tokens, so everybody who "
                    "reaches it may read and write users%s",
                    unused);
    else if (app->open_access && has_unused)
        set_problem(finding, how_to_get_tokens(app), "ROLLCALL_OPEN_ACCESS=yes lets everybody in%s",
                    unused);
    else if (app->open_access)
        set_unchecked(finding, "ROLLCALL_OPEN_ACCESS=yes lets everybody in");
    else if (app->tokens == nullptr)
        set_problem(finding, how_to_get_tokens(app),
                    "there is no token file, so requests without a token are refused%s", unused);
}

static const char *how_to_renew(void)
{
    if (setup_in_container())
        return "Replace the mounted file with a new certificate and its key. The container loads "
               "it by itself.";
    return "Run `certbot renew`, or `rollcallctl setup --certificate FILE --key FILE && systemctl "
           "reload rollcall-nginx`.";
}

void exposure_check_https(const struct edge *edge, const char *conf, struct setup_finding *finding)
{
    static struct conf pem;
    struct certificate_facts facts;
    char path[SETUP_PATH_BYTES], end[CTL_TIME_BYTES];
    if (edge->https[0] == '\0') {
        set_unchecked(finding, "HTTPS is off here; let an uptime monitor watch that of a proxy");
        finding->is_unused = true;
        return;
    }
    if (!setup_beside(conf, "tls/certificate.pem", path) || conf_read(&pem, path) != 0 ||
        certificate_facts(bytes_of(pem.text, pem.len), 0, &facts) != 0) {
        set_unchecked(finding, "this user cannot read the certificate");
        return;
    }
    int64_t left_s = facts.end_s - (int64_t)(clock_wall_ms() / 1000);
    finding->state = SETUP_OK;
    if (left_s < HTTPS_WARNING_S)
        set_problem(finding, how_to_renew(),
                    "the HTTPS certificate in %s %s at %s, and from then on no provider can "
                    "deactivate anybody",
                    path, left_s > 0 ? "expires" : "expired",
                    ctl_format_time((uint64_t)facts.end_s * 1000, end));
}

void exposure_warn(const struct edge *edge, const struct options *app, const char *conf)
{
    struct setup_finding findings[2];
    exposure_check_tokens(edge, app, conf, &findings[0]);
    exposure_check_https(edge, conf, &findings[1]);
    for (size_t i = 0; i < ARRAY_LEN(findings); i++)
        if (findings[i].state == SETUP_PROBLEM)
            message_error("rollcallctl: warning: %s. %s\n", findings[i].cause, findings[i].remedy);
}
