#include "app/ctl/setup/setup_sender.h"

#include "app/shared/sender_options.h"
#include "raft/sys/message.h"

#include <stdio.h>

bool setup_sender_read(const char **ret_ca)
{
    char name[] = "rollcallctl", *no_options[] = {name, nullptr};
    struct sender_options options = {.networks_text = ""};
    if (settings_read(&sender_options_settings, 1, no_options, &options, nullptr) != SETTINGS_RUN)
        return false;
    if (!networks_read(options.networks_text, &options.networks)) {
        fprintf(stderr,
                "rollcallctl: ROLLCALL_WEBHOOK_NETWORKS: expected at most %u addresses or "
                "networks, such as 10.0.0.5 or 10.1.0.0/16\n",
                NETWORKS_MAX);
        return false;
    }
    if (!resolvers_read(options.dns_servers, &options.resolvers)) {
        fputs("rollcallctl: ROLLCALL_DNS_SERVERS: expected " RESOLVERS_WANTED "\n", stderr);
        return false;
    }
    const char *fault = sender_options_proxy_fault(options.proxy);
    if (fault != nullptr)
        message_error("rollcallctl: warning: every webhook will fail: ROLLCALL_WEBHOOK_PROXY: %s\n",
                      fault);
    *ret_ca = options.ca;
    return true;
}
