/*
 * After 429, 502, 503, 504 or a lost connection, a request is repeated with the same
 * Idempotency-Key, so that a write happens once.
 */
#include "app/connector/target.h"

#include "app/connector/pick.h"
#include "raft/sys/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define URL_BYTES_MAX    1024u
#define ANSWER_BYTES_MAX (32u << 20)
/*
 * A request is normally retried for PATIENCE_MS. If the server does not respond at all before the
 * sync run has begun, the URL is probably wrong, so the connector gives up after FIRST_PATIENCE_MS.
 */
#define PATIENCE_MS       60000u
#define FIRST_PATIENCE_MS 2000u

/* Returns the length of the URL without its final /scim/v2, or 0 if it ends differently. */
static size_t base_len(const char *url)
{
    static const char tail[] = "/scim/v2";
    size_t len = strlen(url), tail_len = sizeof tail - 1;
    len -= len > 0 && url[len - 1] == '/';
    return len > tail_len && memcmp(url + len - tail_len, tail, tail_len) == 0 ? len - tail_len : 0;
}

const char *target_fault(const struct scim_target *target)
{
    if (strlen(target->url) > URL_BYTES_MAX)
        return "it must have at most 1,024 bytes";
    if (base_len(target->url) == 0 || strpbrk(target->url, "?#"))
        return "it must be the directory's SCIM URL, which ends with /scim/v2";
    return http_url_fault(target->url, target->http.socket != NULL);
}

static int send_patiently(struct scim_target *target, const struct http_call *call,
                          struct http_answer *ret_answer, struct error_text *ret_error)
{
    uint64_t began_ms = clock_ms();
    for (uint64_t backoff_ms = 100;; backoff_ms *= backoff_ms < 1000 ? 2 : 1) {
        int r = http_send(&target->http, call, ret_answer, ret_error);
        uint32_t status = r == 0 ? ret_answer->status : 0;
        target->last_status = status;
        if (r != -EAGAIN && status != 429 && (status < 502 || status > 504))
            return r;
        uint64_t wait_ms = r == 0 ? (uint64_t)ret_answer->retry_after_s * 1000 : 0;
        wait_ms = wait_ms > backoff_ms ? wait_ms : backoff_ms;
        uint64_t patience_ms = target->patience_ms != 0 ? target->patience_ms : PATIENCE_MS;
        if (r != 0 && target->run == 0)
            patience_ms = FIRST_PATIENCE_MS;
        if (clock_ms() - began_ms + wait_ms > patience_ms)
            return r;
        poll(NULL, 0, (int)wait_ms);
    }
}

int target_send(struct scim_target *target, const char *method, const char *path, struct bytes body,
                struct http_answer *ret_answer, struct error_text *ret_error)
{
    char url[3 * URL_BYTES_MAX], key[64], run[48];
    snprintf(url, sizeof url, "%.*s%s", (int)base_len(target->url), target->url, path);
    struct http_call call = {.method = method,
                             .url = url,
                             .bearer = target->token,
                             .content_type = body.len > 0 ? "application/json" : NULL,
                             .body = body,
                             .answer_bytes_max = ANSWER_BYTES_MAX};
    if (strcmp(method, "GET") != 0) {
        uint64_t random[2];
        if (getrandom(random, sizeof random, 0) != sizeof random)
            return error_set(ret_error, "There are no random numbers: %s.", strerror(errno));
        snprintf(key, sizeof key, "Idempotency-Key: \"%016" PRIx64 "%016" PRIx64 "\"", random[0],
                 random[1]);
        snprintf(run, sizeof run, "Rollcall-Run: %" PRIu64, target->run);
        call.header[0] = key;
        call.header[1] = bytes_begin(bytes_of_text(path), "/scim/") ? run : NULL;
    } else if (target->is_preview) {
        call.header[0] = "User-Agent: rollcall-connector/" ROLLCALL_VERSION " (preview)";
    }
    struct error_text cause;
    struct json_error syntax;
    int r = send_patiently(target, &call, ret_answer, &cause);
    if (r != 0)
        error_set(ret_error, "A request to the SCIM server failed: %s.", cause.text);
    else if (json_check(ret_answer->body, &syntax) != 0)
        ret_answer->body = bytes_of_text("");
    return r;
}

int target_explain(const struct http_answer *answer, struct error_text *ret_error)
{
    uint8_t buffer[4096];
    struct writer texts = writer_of(buffer, sizeof buffer);
    struct bytes detail = pick_text(pick_member(answer->body, "detail"), &texts);
    const char *what = "The SCIM server refused a request";
    if (answer->status == 401 || answer->status == 403)
        what = "The SCIM server refused the token; use the directory's own write token";
    else if (answer->status == 404)
        what = "The SCIM URL is wrong, or the token belongs to another directory";
    else if (answer->status == 412)
        what = "A newer run has begun, or the source was changed; keep only one connector running";
    else if (answer->status / 100 == 3)
        what = "The SCIM URL leads to a redirect; use the final URL";
    else if (answer->status < 300)
        what = "The SCIM server's answer cannot be understood; check the SCIM URL";
    return error_set(ret_error, "%s (HTTP %" PRIu32 ")%s%s", what, answer->status,
                     detail.len > 0 ? ": " : ".", (const char *)detail.at);
}
