#include "app/sender/sender_options.h"

#include "app/options.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define AT(member) offsetof(struct sender_options, member)

static const struct setting rows[] = {
    {"node", "PATH", "ROLLCALL_NODE", "/run/rollcall/raft.sock", SETTING_TEXT, AT(node), 1,
     SETTINGS_SOCKET_BYTES_MAX, "the node's unix socket"},
    {"networks", "LIST", "ROLLCALL_WEBHOOK_NETWORKS", NULL, SETTING_TEXT, AT(networks_text), 0,
     4000, "addresses and networks that are not public, but may receive webhooks"},
    {"ca", "FILE", "ROLLCALL_WEBHOOK_CA", NULL, SETTING_TEXT, AT(ca), 1, 4000,
     "certificates in PEM of authorities to trust beside the system's"},
    {"proxy", "URL", "ROLLCALL_WEBHOOK_PROXY", NULL, SETTING_TEXT, AT(proxy), 1, 1000,
     "an HTTP proxy for all webhooks, which then must guard the addresses itself"},
    {"public-url", "URL", "ROLLCALL_PUBLIC_URL", NULL, SETTING_TEXT, AT(public_url), 1,
     OPTIONS_URL_BYTES_MAX, "the URL under which clients reach Rollcall, for `meta.location`"},
};

const struct settings sender_options_settings = {
    .program = "rollcall-sender",
    .usage = "rollcall-sender: posts events to the endpoints of webhooks while the local "
             "rollcall-node leads\n\nusage: rollcall-sender [OPTION]…\n",
    .notes = "On SIGTERM, SIGINT and SIGQUIT it saves what it has delivered, and ends.\n",
    .row = rows,
    .rows = ARRAY_LEN(rows),
};

static enum settings_result refuse(const char *setting, const char *wanted, const char *value)
{
    fprintf(stderr, "rollcall-sender: %s %s: \"%s\"\n", setting, wanted, value);
    return SETTINGS_REFUSED;
}

enum settings_result sender_options_read(int argc, char **argv, struct sender_options *ret_options)
{
    struct sender_options options = {.networks_text = ""};
    enum settings_result result =
        settings_read(&sender_options_settings, argc, argv, &options, NULL);
    if (result != SETTINGS_RUN)
        return result;
    if (!networks_read(options.networks_text, &options.networks))
        return refuse("--networks (ROLLCALL_WEBHOOK_NETWORKS)",
                      "must list at most 64 addresses or networks, such as 10.0.0.0/8,fd00::1",
                      options.networks_text);
    if (options.ca != NULL && access(options.ca, R_OK) != 0)
        return refuse("--ca (ROLLCALL_WEBHOOK_CA) cannot be read:", strerror(errno), options.ca);
    if (options.public_url != NULL && options_url_path(options.public_url) == NULL)
        return refuse("--public-url (ROLLCALL_PUBLIC_URL)",
                      "must be a URL such as https://example.org/directory", options.public_url);
    *ret_options = options;
    return SETTINGS_RUN;
}
