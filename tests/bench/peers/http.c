/*
 * HTTP/1.1. The address is HOST:PORT. A request has "METHOD PATH" on its first line, and may have a
 * JSON body on its second. The variable BEARER may hold a token.
 */
#include "tests/bench/peers/protocol.h"
#include "tests/bench/samples.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct http {
    int socket;
    const char *bearer;
    size_t len;
    char answer[PROTOCOL_TEXT_BYTES];
};

static void *open_http(const char *address, int *ret_socket)
{
    struct http *http = calloc(1, sizeof(*http));
    struct sockaddr_in to = {.sin_family = AF_INET};
    char host[16];
    const char *colon = strchr(address, ':');
    if (http == nullptr || colon == nullptr)
        die(address);
    snprintf(host, sizeof(host), "%.*s", (int)(colon - address), address);
    to.sin_port = htons((uint16_t)number_option("port", colon + 1, 1, UINT16_MAX));
    http->bearer = getenv("BEARER");
    *ret_socket = http->socket = socket(AF_INET, SOCK_STREAM, 0);
    if (inet_pton(AF_INET, host, &to.sin_addr) != 1 ||
        setsockopt(http->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int)) != 0 ||
        connect(http->socket, (struct sockaddr *)&to, sizeof(to)) != 0)
        die(address);
    return http;
}

static void send_http(void *connection, unsigned step, char *request)
{
    struct http *http = connection;
    char text[PROTOCOL_TEXT_BYTES + 512], bearer[256] = "", content[96] = "", *body = request;
    const char *line = strsep(&body, "\n");
    (void)step;
    if (http->bearer != nullptr && http->bearer[0] != '\0')
        snprintf(bearer, sizeof(bearer), "Authorization: Bearer %.200s\r\n", http->bearer);
    if (body != nullptr)
        snprintf(content, sizeof(content),
                 "Content-Type: application/json\r\nContent-Length: %zu\r\n", strlen(body));
    int len = snprintf(text, sizeof(text), "%s HTTP/1.1\r\nHost: localhost\r\n%s%s\r\n%s", line,
                       bearer, content, body != nullptr ? body : "");
    http->len = 0;
    if (write(http->socket, text, (size_t)len) != len)
        die("write");
}

static const char *receive_http(void *connection)
{
    struct http *http = connection;
    char *head = http->answer;
    ssize_t got = read(http->socket, head + http->len, sizeof(http->answer) - 1 - http->len);
    if (got <= 0)
        die("the server hung up, or its answer is too long");
    http->len += (size_t)got;
    head[http->len] = '\0';
    char *end = strstr(head, "\r\n\r\n"), *length = strstr(head, "\nContent-Length: ");
    if (end == nullptr)
        return nullptr;
    size_t body_len = http->len - (size_t)(end + 4 - head);
    if (length != nullptr ? body_len < strtoul(strchr(length, ' '), nullptr, 10)
                          : strncmp(head + 9, "204", 3) != 0 &&
                                strcmp(head + http->len - 7, "\r\n0\r\n\r\n") != 0)
        return nullptr;
    end[0] = 'o'; /* The word takes the place of the line break before the body. */
    end[1] = 'k';
    return head[9] == '2' ? end : head;
}

const struct protocol protocol_http = {"http", open_http, send_http, receive_http};
