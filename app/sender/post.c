#include "app/sender/post.h"

#include "app/shared/authorities.h"
#include "raft/base/json.h"

#include <ctype.h>
#include <curl/curl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#define SYSTEM_AUTHORITIES "/etc/ssl/certs"
#define SYSTEM_BUNDLE      SYSTEM_AUTHORITIES "/ca-certificates.crt"
#define IDLE_MAX_S         118u /* libcurl's default */

static_assert(WEBHOOK_ANSWER_BYTES_MAX >= CURL_ERROR_SIZE, "libcurl's message fits");

static struct {
    uv_loop_t *loop;
    const struct sender_options *options;
    struct authorities authorities;
    CURLM *multi;
    uv_timer_t timer;
    uint64_t dead_ms; /* when a request on a reused connection last got no response, or 0 */
} client;

/* --- the end of a request --------------------------------------------------------------------- */

void post_cancel(struct post *post)
{
    if (post->easy != nullptr) {
        (void)curl_multi_remove_handle(client.multi, post->easy);
        curl_easy_cleanup(post->easy);
    }
    curl_slist_free_all(post->headers);
    post->easy = nullptr;
    post->headers = nullptr;
}

/* Replaces each byte that is not part of a UTF-8 character. */
static struct bytes as_utf8(uint8_t *text, size_t len)
{
    for (size_t at = 0, size; at < len; at += size) {
        size = text[at] < 0xc0 ? 1 : text[at] < 0xe0 ? 2 : text[at] < 0xf0 ? 3 : 4;
        if (size > len - at || !json_utf8_valid(bytes_of(text + at, size))) {
            text[at] = '?';
            size = 1;
        }
    }
    return bytes_of(text, len);
}

static void finish(CURL *easy, CURLcode code)
{
    char *owner = nullptr;
    long status = 0, sent = 0, tunnel = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &owner);
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(easy, CURLINFO_REQUEST_SIZE, &sent);
    (void)curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &tunnel);
    struct post *post = (struct post *)(void *)owner;
    if (post->is_connecting || tunnel >= 300)
        sent = 0; /* Only the proxy's CONNECT was sent, so the receiver got nothing. */
    post->status = post->has_head ? (uint32_t)status : 0;
    post->is_unreached = post->status == 0 && sent == 0;
    if (post->status == 0 && sent > 0 && !post->has_socket)
        client.dead_ms = uv_now(client.loop);
    if (!post->has_socket && post->refused[0] != '\0')
        snprintf(post->error, sizeof(post->error),
                 "%s is not a public address; to allow it, list it in ROLLCALL_WEBHOOK_NETWORKS",
                 post->refused);
    else if (client.options->proxy != nullptr && !post->has_socket && sent == 0)
        /* A generic message is used, because the detailed one may quote the proxy's password. */
        snprintf(post->error, sizeof(post->error), "no connection to ROLLCALL_WEBHOOK_PROXY: %s",
                 curl_easy_strerror(code));
    else if (post->received > POST_ANSWER_BYTES_MAX)
        snprintf(post->error, sizeof(post->error), "the head of the answer exceeds 64 KiB");
    else if (post->error[0] == '\0')
        snprintf(post->error, sizeof(post->error), "%s",
                 code != CURLE_OK ? curl_easy_strerror(code) : "the answer is incomplete");
    post->text = post->status != 0 ? as_utf8(post->kept_bytes, writer_len(&post->kept))
                                   : as_utf8((uint8_t *)post->error, strlen(post->error));
    post_cancel(post);
    post->on_done(post);
}

/* --- libcurl on libuv ------------------------------------------------------------------------- */

static void act(curl_socket_t fd, int events)
{
    int count;
    (void)curl_multi_socket_action(client.multi, fd, events, &count);
    for (const CURLMsg *message; (message = curl_multi_info_read(client.multi, &count)) != nullptr;)
        if (message->msg == CURLMSG_DONE)
            finish(message->easy_handle, message->data.result);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)poll, &fd) == 0)
        act(fd, (status < 0 ? CURL_CSELECT_ERR | CURL_CSELECT_IN : 0) |
                    ((events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0) |
                    ((events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0));
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer;
    act(CURL_SOCKET_TIMEOUT, 0);
}

static int set_timer(CURLM *multi, long ms, void *context)
{
    (void)multi;
    (void)context;
    return ms < 0 ? uv_timer_stop(&client.timer)
                  : uv_timer_start(&client.timer, on_timer, (uint64_t)ms, 0);
}

static void free_handle(uv_handle_t *handle)
{
    free(handle);
}

/* libcurl's socket callback. Returning an error would abort all requests, so if a socket cannot be
 * polled, its request is left to time out. */
static int watch(CURL *easy, curl_socket_t fd, int what, void *context, void *assigned)
{
    uv_poll_t *poll = assigned;
    (void)easy;
    (void)context;
    if (what == CURL_POLL_REMOVE) {
        if (poll != nullptr)
            uv_close((uv_handle_t *)poll, free_handle);
        return 0;
    }
    if (poll == nullptr && ((poll = malloc(sizeof(*poll))) == nullptr ||
                            uv_poll_init_socket(client.loop, poll, fd) != 0)) {
        free(poll);
        return 0;
    }
    (void)curl_multi_assign(client.multi, fd, poll);
    (void)uv_poll_start(poll,
                        ((what & CURL_POLL_IN) != 0 ? UV_READABLE : 0) |
                            ((what & CURL_POLL_OUT) != 0 ? UV_WRITABLE : 0),
                        on_poll);
    return 0;
}

bool post_open(uv_loop_t *loop, const struct sender_options *options)
{
    client.loop = loop;
    client.options = options;
    const char *bundle = curl_version_info(CURLVERSION_NOW)->cainfo;
    if (bundle == nullptr || access(SYSTEM_BUNDLE, F_OK) == 0)
        bundle = SYSTEM_BUNDLE;
    client.authorities =
        (struct authorities){.folder = SYSTEM_AUTHORITIES, .bundle = bundle, .own = options->ca};
    return curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK &&
           uv_timer_init(loop, &client.timer) == 0 &&
           (client.multi = curl_multi_init()) != nullptr &&
           curl_multi_setopt(client.multi, CURLMOPT_SOCKETFUNCTION, watch) == CURLM_OK &&
           curl_multi_setopt(client.multi, CURLMOPT_TIMERFUNCTION, set_timer) == CURLM_OK &&
           curl_multi_setopt(client.multi, CURLMOPT_MAXCONNECTS,
                             (long)WEBHOOKS_MAX * options->requests) == CURLM_OK;
}

/* --- a request -------------------------------------------------------------------------------- */

/* Opens a socket unless the address is forbidden (networks.h). libcurl calls this after the DNS
 * lookup, for each address that it tries. */
static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct post *post = context;
    (void)purpose;
    if (client.options->proxy != nullptr || networks_allow(&client.options->networks, &to->addr)) {
        post->has_socket = true;
        return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    }
    (void)getnameinfo(&to->addr, to->addrlen, post->refused, sizeof(post->refused), nullptr, 0,
                      NI_NUMERICHOST);
    return CURL_SOCKET_BAD;
}

static void keep(struct post *post, const char *text, size_t len)
{
    size_t room = writer_room(&post->kept);
    put_raw(&post->kept, bytes_of(text, len < room ? len : room));
}

/* Parses Retry-After, given in seconds or as a date. libcurl's own parser is not used, because
 * newer versions cap its result at six hours. */
static uint64_t read_retry_after_ms(const char *value)
{
    char *end;
    long long seconds = strtoll(value, &end, 10);
    time_t date = *end != '\0' ? curl_getdate(value, nullptr) : -1;
    if (date != -1)
        seconds = date - time(nullptr);
    return seconds <= 0 ? 0 : 1000 * (uint64_t)(seconds < INT32_MAX ? seconds : INT32_MAX);
}

static void read_header(struct post *post, long status, const char *line, size_t len)
{
    char name[2 * WEBHOOK_ANSWER_BYTES_MAX], *value = name;
    while (len > 0 && isspace((unsigned char)line[len - 1]))
        len--;
    snprintf(name, sizeof(name), "%.*s", (int)len, line);
    (void)strsep(&value, ":");
    if (value == nullptr)
        return;
    value += strspn(value, " \t");
    if (strcasecmp(name, "Retry-After") == 0)
        post->retry_after_ms = read_retry_after_ms(value);
    if (strcasecmp(name, "Location") == 0 && status / 100 == 3) {
        keep(post, "Location: ", strlen("Location: "));
        keep(post, value, strlen(value));
        keep(post, "\n", 1);
    }
}

/* on_header and on_body abort an oversized response by returning 0. */
static size_t on_header(const char *line, size_t size, size_t len, void *context)
{
    struct post *post = context;
    long status = 0;
    (void)size;
    /* Only the final response's headers are read. 1xx responses and trailers are skipped. */
    (void)curl_easy_getinfo(post->easy, CURLINFO_RESPONSE_CODE, &status);
    post->has_head |= status >= 200 && len <= 2 && (line[0] == '\r' || line[0] == '\n');
    if (status >= 200 && !post->has_head)
        read_header(post, status, line, len);
    return (post->received += len) <= POST_ANSWER_BYTES_MAX ? len : 0;
}

static size_t on_body(const char *data, size_t size, size_t len, void *context)
{
    struct post *post = context;
    (void)size;
    keep(post, data, len);
    return (post->received += len) <= POST_ANSWER_BYTES_MAX ? len : 0;
}

static bool add_header(struct post *post, const char *line)
{
    struct curl_slist *longer = curl_slist_append(post->headers, line);
    post->headers = longer != nullptr ? longer : post->headers;
    return longer != nullptr;
}

/* Returns the longest idle time after which a connection is still reused. `client.dead_ms` is when
 * a reused connection last turned out to be dead. A load balancer or NAT has then probably dropped
 * the other idle connections too, and trying each would cost a timeout. So the limit excludes the
 * connections that have been idle since then. */
static long idle_max_s(void)
{
    uint64_t since_s = (uv_now(client.loop) - client.dead_ms) / 1000;
    return (long)(client.dead_ms == 0 || since_s >= IDLE_MAX_S ? IDLE_MAX_S : since_s + 1);
}

#define SET(option, value) (curl_easy_setopt(post->easy, CURLOPT_##option, value) == CURLE_OK)

/* libcurl calls this for each new TLS connection, to a receiver or to the proxy. */
static CURLcode on_tls(CURL *easy, void *tls, void *context)
{
    (void)easy;
    (void)context;
    return authorities_apply(&client.authorities, tls) ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

/* Sets the trusted certificate authorities. A libcurl built with GnuTLS rejects the on_tls
 * callback, so it gets the path of the CA file instead. */
static bool set_authorities(struct post *post)
{
    const char *file = SET(SSL_CTX_FUNCTION, on_tls) ? nullptr : client.options->ca;
    return SET(CAINFO, file) && SET(CAPATH, SYSTEM_AUTHORITIES) && SET(PROXY_CAINFO, file) &&
           SET(PROXY_CAPATH, SYSTEM_AUTHORITIES);
}

#if LIBCURL_VERSION_NUM >= 0x075000
/* libcurl calls this just before the request, when any tunnel and TLS are established. */
// NOLINTNEXTLINE(readability-non-const-parameter): libcurl gives the signature.
static int on_connected(void *context, char *to, char *from, int to_port, int from_port)
{
    struct post *post = context;
    (void)to, (void)from, (void)to_port, (void)from_port;
    post->is_connecting = false;
    return CURL_PREREQFUNC_OK;
}
#endif

bool post_begin(struct post *post, const char *url, const char *const *headers, struct bytes body)
{
    const struct sender_options *options = client.options;
    *post = (struct post){
        .on_done = post->on_done, .is_fresh = post->is_fresh, .easy = curl_easy_init()};
    post->kept = writer_of(post->kept_bytes, sizeof(post->kept_bytes));
    bool good = post->easy != nullptr && add_header(post, "Content-Type: application/json") &&
                add_header(post, "Expect:");
    for (; good && *headers != nullptr; headers++)
        good = add_header(post, *headers);
#if LIBCURL_VERSION_NUM >= 0x075000
    post->is_connecting = good && SET(PREREQDATA, post) && SET(PREREQFUNCTION, on_connected);
#endif
#if LIBCURL_VERSION_NUM >= 0x075700
    good = good && SET(QUICK_EXIT, 1L); /* On a timeout, do not wait for the DNS thread. */
#endif
    /* PROXY and NOPROXY are always set, so that libcurl ignores variables such as https_proxy. */
    good = good && SET(URL, url) && SET(PRIVATE, post) && SET(ERRORBUFFER, post->error) &&
           SET(FRESH_CONNECT, (long)post->is_fresh) && SET(MAXAGE_CONN, idle_max_s()) &&
           SET(NOSIGNAL, 1L) && SET(TIMEOUT_MS, (long)POST_TIMEOUT_MS) &&
           SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
           SET(PROXY, options->proxy != nullptr ? options->proxy : "") && SET(NOPROXY, "") &&
           SET(SUPPRESS_CONNECT_HEADERS, 1L) && set_authorities(post) &&
           SET(OPENSOCKETFUNCTION, open_socket) && SET(OPENSOCKETDATA, post) &&
           SET(HEADERFUNCTION, on_header) && SET(HEADERDATA, post) && SET(WRITEFUNCTION, on_body) &&
           SET(WRITEDATA, post) && SET(USERAGENT, "Rollcall/" ROLLCALL_VERSION) &&
           SET(HTTPHEADER, post->headers) && SET(POSTFIELDSIZE, (long)body.len) &&
           SET(POSTFIELDS, (const char *)body.at) &&
           curl_multi_add_handle(client.multi, post->easy) == CURLM_OK;
    if (!good)
        post_cancel(post);
    return good;
}
