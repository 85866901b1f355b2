#include "app/ctl/doctor_edge.h"

#include "app/ctl/caller.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ANSWER_BYTES 4096
/* These words are in ACCESS_CLOSED_ADVICE of app/worker/http/access.h. */
#define CLOSED_WORDS "there is no token file"

/* Finds the unix socket of nginx. Under systemd it has a folder of its own; deploy/node and the
 * container put it beside the node's socket. */
static bool find_edge(const char *node_socket, char path[static PATH_MAX])
{
    if (strcmp(node_socket, "/run/rollcall/raft.sock") == 0) {
        snprintf(path, PATH_MAX, "/run/rollcall-edge/front.sock");
        return true;
    }
    const char *slash = strrchr(node_socket, '/');
    int folder_len = slash != nullptr ? (int)(slash + 1 - node_socket) : 0;
    snprintf(path, PATH_MAX, "%.*snginx.conf", folder_len, node_socket);
    bool has_nginx = access(path, F_OK) == 0;
    snprintf(path, PATH_MAX, "%.*sfront.sock", folder_len, node_socket);
    return has_nginx;
}

/* Sends a request without a token, which a worker answers without calling the node. Returns the
 * HTTP status, or 0 if there is no answer. `answer` receives its beginning. */
static long ask_status(int fd, char answer[static ANSWER_BYTES])
{
    static const char request[] = "GET /whoami HTTP/1.0\r\nHost: localhost\r\n\r\n";
    if (send(fd, request, sizeof(request) - 1, MSG_NOSIGNAL) != (ssize_t)sizeof(request) - 1 ||
        recv(fd, answer, ANSWER_BYTES - 1, MSG_WAITALL) < (ssize_t)strlen("HTTP/1.1 200"))
        return 0;
    return strtol(answer + strlen("HTTP/1.1 "), nullptr, 10);
}

enum doctor_edge doctor_ask_edge(const char *node_socket)
{
    char path[PATH_MAX], answer[ANSWER_BYTES] = "";
    struct caller caller;
    if (!find_edge(node_socket, path))
        return DOCTOR_EDGE_UNKNOWN;
    int result = caller_connect(&caller, path, 0);
    long status = result == 0 ? ask_status(caller.fd, answer) : 0;
    caller_close(&caller);
    switch (status) {
    case 0:
        return result == -EACCES ? DOCTOR_EDGE_UNKNOWN : DOCTOR_EDGE_SILENT;
    case 200:
    case 403:
        return DOCTOR_EDGE_WITHOUT_TOKENS;
    case 401:
        return strstr(answer, CLOSED_WORDS) != nullptr ? DOCTOR_EDGE_CLOSED
                                                       : DOCTOR_EDGE_WITH_TOKENS;
    default:
        return status >= 500 ? DOCTOR_EDGE_NO_WORKER : DOCTOR_EDGE_UNKNOWN;
    }
}
