#include "app/connector/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#define CONNECT_TIMEOUT_S  10L
#define WAIT_MS            1000u
#define SET(option, value) (curl_easy_setopt(transfer->curl, CURLOPT_##option, value) == CURLE_OK)

static_assert(sizeof((struct http_transfer){0}.detail) >= CURL_ERROR_SIZE, "libcurl fills it");

/*
 * Returns true if the host is loopback. No DNS lookup is needed, because libcurl has normalised IP
 * addresses, and always resolves localhost to loopback.
 */
static bool is_loopback(const char *host)
{
    struct in_addr address;
    if (inet_pton(AF_INET, host, &address) == 1)
        return ntohl(address.s_addr) >> 24 == 127;
    return strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0;
}

/* Returns why the URL cannot be used, or nullptr. Sets *local if the host is loopback. */
static const char *check_url(const char *url, bool *local)
{
    CURLU *parsed = curl_url();
    char *scheme = nullptr, *host = nullptr;
    const char *fault = "it must be like https://HOST/PATH, without a user name";
    if (parsed && curl_url_set(parsed, CURLUPART_URL, url, CURLU_DISALLOW_USER) == CURLUE_OK &&
        curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
        curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK) {
        *local |= is_loopback(host);
        if (strcmp(scheme, "https") == 0)
            fault = nullptr;
        else if (strcmp(scheme, "http") == 0)
            fault = *local ? nullptr : "it must begin with https://, unless the host is loopback";
    }
    curl_free(scheme);
    curl_free(host);
    curl_url_cleanup(parsed);
    return fault;
}

const char *http_url_fault(const char *url, bool through_socket)
{
    return check_url(url, &through_socket);
}

void http_put_escaped(struct writer *out, struct bytes text)
{
    if (text.len == 0) /* libcurl would look for a NUL. */
        return;
    char *escaped = text.len <= INT_MAX
                        ? curl_easy_escape(nullptr, (const char *)text.at, (int)text.len)
                        : nullptr;
    if (escaped)
        put_text(out, escaped);
    else
        out->bad = true;
    curl_free(escaped);
}

static size_t on_body(char *at, size_t size, size_t count, void *context)
{
    struct http_transfer *transfer = context;
    size_t len = size * count;
    if (len == 0 || len > transfer->limit - transfer->len)
        return 0;
    if (len > transfer->capacity - transfer->len) {
        size_t capacity = 2 * (transfer->len + len);
        uint8_t *body = realloc(transfer->body, capacity);
        if (!body)
            return 0;
        transfer->body = body;
        transfer->capacity = capacity;
    }
    memcpy(transfer->body + transfer->len, at, len);
    transfer->len += len;
    return len;
}

static bool add_header(struct curl_slist **headers, const char *prefix, const char *value)
{
    char *line;
    if (!value)
        return true;
    if (strpbrk(value, "\r\n") || asprintf(&line, "%s%s", prefix, value) < 0)
        return false;
    struct curl_slist *longer = curl_slist_append(*headers, line);
    free(line);
    *headers = longer ? longer : *headers;
    return longer != nullptr;
}

static bool set_authorities(const struct http_client *client, struct http_transfer *transfer)
{
    if (client->ca_file)
        return SET(CAINFO, client->ca_file) && SET(CAPATH, (char *)nullptr);
    const char *file = getenv("SSL_CERT_FILE"), *folder = getenv("SSL_CERT_DIR");
    return (!file || !file[0] || SET(CAINFO, file)) &&
           (!folder || !folder[0] || SET(CAPATH, folder));
}

static bool prepare(const struct http_client *client, struct http_transfer *transfer,
                    const struct http_call *call, bool local)
{
    struct curl_slist **headers = &transfer->headers;
    bool has_body = strcmp(call->method, "GET") != 0 && strcmp(call->method, "DELETE") != 0;
    const char *body = call->body.len > 0 ? (const char *)call->body.at : "";
    long timeout_s = call->timeout_s ? call->timeout_s : HTTP_TIMEOUT_S;
    transfer->has_ended = false;
    transfer->code = CURLE_OUT_OF_MEMORY; /* the result if http_wait fails */
    transfer->detail[0] = '\0';
    transfer->len = 0;
    transfer->limit = call->answer_bytes_max ? call->answer_bytes_max : HTTP_ANSWER_BYTES_MAX;
    /* A local request may carry its token unencrypted, so it ignores the proxy variables. */
    return (!local || SET(PROXY, "")) && add_header(headers, "Expect:", "") &&
           add_header(headers, "Authorization: Bearer ", call->bearer) &&
           add_header(headers, "Content-Type: ", call->content_type) &&
           add_header(headers, "", call->header[0]) && add_header(headers, "", call->header[1]) &&
           SET(HTTPHEADER, *headers) && SET(URL, call->url) && SET(PATH_AS_IS, 1L) &&
           SET(CUSTOMREQUEST, call->method) && SET(UNIX_SOCKET_PATH, client->socket) &&
           (!has_body || (SET(POSTFIELDSIZE, (long)call->body.len) && SET(POSTFIELDS, body))) &&
           SET(USERAGENT, "rollcall-connector/" ROLLCALL_VERSION) && SET(NOSIGNAL, 1L) &&
           SET(TIMEOUT, timeout_s) && SET(CONNECTTIMEOUT, CONNECT_TIMEOUT_S) &&
           SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) && set_authorities(client, transfer) &&
           SET(WRITEFUNCTION, on_body) && SET(WRITEDATA, transfer) &&
           SET(ERRORBUFFER, transfer->detail) && SET(PRIVATE, transfer);
}

static int explain(const struct http_transfer *transfer, struct error_text *ret_error)
{
    CURLcode code = (CURLcode)transfer->code;
    const char *detail = transfer->detail;
    if (code == CURLE_WRITE_ERROR) {
        error_set(ret_error, "an answer has over %zu bytes", transfer->limit);
        return -EFBIG;
    }
    /* libcurl quotes a proxy's URL that it cannot use, including the password. */
    if (code == CURLE_COULDNT_RESOLVE_PROXY || strstr(detail, "Unsupported proxy") != nullptr)
        detail = "the proxy in https_proxy or all_proxy is malformed, or its name is unknown";
    error_set(ret_error, "%s", detail[0] ? detail : curl_easy_strerror(code));
    bool lasts = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE ||
                 code == CURLE_UNSUPPORTED_PROTOCOL;
    return lasts ? -EIO : -EAGAIN;
}

static bool open_handles(struct http_client *client, struct http_transfer *transfer)
{
    if (!transfer->curl)
        transfer->curl = curl_easy_init();
    if (!transfer->curl || client->multi)
        return transfer->curl != nullptr;
    client->multi = curl_multi_init();
    /* By default, libcurl closes connections whenever few transfers are under way. */
    return client->multi && curl_multi_setopt(client->multi, CURLMOPT_MAXCONNECTS,
                                              (long)HTTP_CONNECTIONS_KEPT) == CURLM_OK;
}

/* Drops the options, which point to the caller's buffers. The connection stays with the client. */
static void release(struct http_client *client, struct http_transfer *transfer)
{
    curl_multi_remove_handle(client->multi, transfer->curl);
    curl_easy_reset(transfer->curl);
    curl_slist_free_all(transfer->headers);
    transfer->headers = nullptr;
}

int http_start(struct http_client *client, struct http_transfer *transfer,
               const struct http_call *call, struct error_text *ret_error)
{
    bool local = client->socket != nullptr;
    const char *fault = check_url(call->url, &local);
    if (fault)
        return error_set(ret_error, "the URL cannot be used: %s", fault);
    if (!open_handles(client, transfer))
        return error_set(ret_error, "libcurl cannot start");
    if (prepare(client, transfer, call, local) &&
        curl_multi_add_handle(client->multi, transfer->curl) == CURLM_OK)
        return 0;
    release(client, transfer);
    return error_set(ret_error, "the token has a line break, or there is no memory");
}

bool http_wait(struct http_client *client, uint32_t timeout_ms)
{
    int count;
    if (curl_multi_poll(client->multi, nullptr, 0, (int)timeout_ms, nullptr) != CURLM_OK ||
        curl_multi_perform(client->multi, &count) != CURLM_OK)
        return false;
    for (CURLMsg *message; (message = curl_multi_info_read(client->multi, &count)) != nullptr;) {
        char *context = nullptr;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &context);
        struct http_transfer *transfer = (void *)context;
        transfer->code = (int)message->data.result;
        transfer->has_ended = true;
    }
    return true;
}

int http_finish(struct http_client *client, struct http_transfer *transfer,
                struct http_answer *ret_answer, struct error_text *ret_error)
{
    long status = 0;
    curl_off_t after_s = 0;
    curl_easy_getinfo(transfer->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(transfer->curl, CURLINFO_RETRY_AFTER, &after_s);
    release(client, transfer);
    if (transfer->code != CURLE_OK)
        return explain(transfer, ret_error);
    *ret_answer = (struct http_answer){
        .status = (uint32_t)status,
        .retry_after_s = (uint32_t)(after_s < 0       ? 0
                                    : after_s > 86400 ? 86400
                                                      : after_s),
        .body = transfer->len > 0 ? bytes_of(transfer->body, transfer->len) : bytes_of_text(""),
    };
    return 0;
}

int http_send(struct http_client *client, const struct http_call *call,
              struct http_answer *ret_answer, struct error_text *ret_error)
{
    int r = http_start(client, &client->own, call, ret_error);
    if (r != 0)
        return r;
    for (bool works = true; works && !client->own.has_ended;)
        works = http_wait(client, WAIT_MS);
    return http_finish(client, &client->own, ret_answer, ret_error);
}

void http_transfer_done(struct http_transfer *transfer)
{
    curl_easy_cleanup(transfer->curl);
    free(transfer->body);
    *transfer = (struct http_transfer){0};
}

void http_close(struct http_client *client)
{
    http_transfer_done(&client->own);
    if (client->multi)
        curl_multi_cleanup(client->multi);
    client->multi = nullptr;
}
