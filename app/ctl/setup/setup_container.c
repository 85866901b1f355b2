#include "app/ctl/setup/setup_container.h"

#include "app/ctl/setup/setup_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define IMAGE_SOCKET "/data/node/raft.sock"

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value != nullptr ? value : "";
}

static bool find_on_volume(const char *name, char ret_path[SETUP_PATH_BYTES])
{
    const char *socket = variable("ROLLCALL_SOCKET");
    return socket[0] != '\0' && setup_beside(socket, name, ret_path) && access(ret_path, F_OK) == 0;
}

bool setup_in_container(void)
{
    char path[SETUP_PATH_BYTES];
    return strcmp(variable("ROLLCALL_SOCKET"), IMAGE_SOCKET) == 0 ||
           find_on_volume(".container", path);
}

void setup_container_join_lines(const char *name)
{
    char value[CONF_VALUE_MAX];
    size_t len = (size_t)snprintf(value, sizeof(value), "%s", variable(name));
    if (len == 0 || len >= sizeof(value))
        return;
    for (char *at = value; (at = strchr(at, '\n')) != nullptr;)
        *at = ' ';
    while (len > 0 && value[len - 1] == ' ')
        value[--len] = '\0';
    (void)setenv(name, value, 1);
}

static void add_peer_tls(void)
{
    char path[SETUP_PATH_BYTES];
    if (find_on_volume("peer-tls", path))
        (void)setenv("ROLLCALL_PEER_TLS", "require", 0);
    if (find_on_volume("peer-tls/node.crt", path))
        (void)setenv("ROLLCALL_PEER_CERT", path, 0);
    if (find_on_volume("peer-tls/node.key", path))
        (void)setenv("ROLLCALL_PEER_KEY", path, 0);
    if (find_on_volume("peer-tls/ca.crt", path))
        (void)setenv("ROLLCALL_PEER_CA", path, 0);
    if (find_on_volume("peer.key", path)) /* the private copy of a mounted key */
        (void)setenv("ROLLCALL_PEER_KEY", path, 1);
}

static void add_tokens(void)
{
    char path[SETUP_PATH_BYTES];
    if (variable("ROLLCALL_TOKENS")[0] != '\0')
        return;
    if (find_on_volume("tokens", path))
        (void)setenv("ROLLCALL_TOKENS", path, 1);
    else if (strcmp(variable("ROLLCALL_OPEN_ACCESS"), "yes") != 0)
        /*
         * The token file does not exist until the container's first start creates it. Until then,
         * the settings are checked with /dev/null in its place.
         */
        (void)setenv("ROLLCALL_TOKENS", "/dev/null", 1);
}

void setup_container_add_defaults(void)
{
    char http[64];
    bool uses_port = strcmp(variable("ROLLCALL_HTTP"), "PORT") == 0;
    snprintf(http, sizeof(http), "0.0.0.0:%s", uses_port ? variable("PORT") : "8080");
    (void)setenv("ROLLCALL_HTTP", http, uses_port);
    (void)setenv("ROLLCALL_WORKERS", "2", 0);
    add_peer_tls();
    add_tokens();
}
