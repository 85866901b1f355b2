/*
 * After 429, 502, 503, 504 or a lost connection, a request is repeated with the same
 * Idempotency-Key, so that a write happens once.
 */
#include "app/connector/target.h"

#include "app/connector/pick.h"
#include "raft/sys/clock.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#define ANSWER_BYTES_MAX (32u << 20)
#define WAIT_MS          1000u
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
    if (strlen(target->url) > TARGET_URL_BYTES_MAX)
        return "it must have at most 1,024 bytes";
    if (base_len(target->url) == 0 || strpbrk(target->url, "?#"))
        return "it must be the directory's SCIM URL, which ends with /scim/v2";
    return http_url_fault(target->url, target->http.socket != nullptr);
}

static void begin_try(struct scim_target *target, struct target_request *request)
{
    request->tries++;
    request->result = http_start(&target->http, request->transfer, &request->call, &request->cause);
    request->stage = request->result == 0 ? TARGET_SENDING : TARGET_ENDED;
}

/* Takes the result of a try, and decides whether another one follows. */
static void end_try(struct scim_target *target, struct target_request *request)
{
    int r = http_finish(&target->http, request->transfer, &request->answer, &request->cause);
    uint32_t status = r == 0 ? request->answer.status : 0;
    target->last_status = status;
    request->result = r;
    request->stage = TARGET_ENDED;
    if (r != -EAGAIN && status != 429 && (status < 502 || status > 504))
        return;
    uint64_t wait_ms = r == 0 ? (uint64_t)request->answer.retry_after_s * 1000 : 0;
    wait_ms = wait_ms > request->backoff_ms ? wait_ms : request->backoff_ms;
    uint64_t patience_ms = target->patience_ms != 0 ? target->patience_ms : PATIENCE_MS;
    if (r != 0 && target->run == 0)
        patience_ms = FIRST_PATIENCE_MS;
    request->retry_at_ms = clock_ms() + wait_ms;
    request->backoff_ms *= request->backoff_ms < 1000 ? 2 : 1;
    if (request->retry_at_ms - request->began_ms <= patience_ms)
        request->stage = TARGET_PAUSING;
}

/* Begins the tries that are due. Returns the time until the next one, or at most WAIT_MS. */
static uint32_t end_pauses(struct scim_target *target)
{
    uint64_t now_ms = clock_ms(), wait_ms = WAIT_MS;
    for (struct target_request *request = target->started; request; request = request->next) {
        if (request->stage != TARGET_PAUSING)
            continue;
        if (request->gives_up)
            request->stage = TARGET_ENDED;
        else if (request->retry_at_ms <= now_ms)
            begin_try(target, request);
        else if (request->retry_at_ms - now_ms < wait_ms)
            wait_ms = request->retry_at_ms - now_ms;
        if (request->stage == TARGET_ENDED)
            wait_ms = 0;
    }
    return (uint32_t)wait_ms;
}

static void advance(struct scim_target *target)
{
    bool works = http_wait(&target->http, end_pauses(target));
    for (struct target_request *request = target->started; request; request = request->next) {
        if (request->stage == TARGET_SENDING && (request->transfer->has_ended || !works))
            end_try(target, request);
    }
}

static int prepare(const struct scim_target *target, struct target_request *request,
                   const char *method, const char *path, struct bytes body)
{
    struct http_call *call = &request->call;
    snprintf(request->url, sizeof request->url, "%.*s%s", (int)base_len(target->url), target->url,
             path);
    *call = (struct http_call){.method = method,
                               .url = request->url,
                               .bearer = target->token,
                               .content_type = body.len > 0 ? "application/json" : nullptr,
                               .body = body,
                               .answer_bytes_max = ANSWER_BYTES_MAX};
    if (strcmp(method, "GET") != 0) {
        uint64_t random[2];
        if (getrandom(random, sizeof random, 0) != sizeof random)
            return error_set(&request->cause, "there are no random numbers: %s", strerror(errno));
        snprintf(request->key, sizeof request->key,
                 "Idempotency-Key: \"%016" PRIx64 "%016" PRIx64 "\"", random[0], random[1]);
        snprintf(request->run, sizeof request->run, "Rollcall-Run: %" PRIu64, target->run);
        call->header[0] = request->key;
        call->header[1] = bytes_begin(bytes_of_text(path), "/scim/") ? request->run : nullptr;
    } else if (target->is_preview) {
        call->header[0] = "User-Agent: rollcall-connector/" ROLLCALL_VERSION " (preview)";
    }
    return 0;
}

void target_start(struct scim_target *target, struct target_request *request, const char *method,
                  const char *path, struct bytes body)
{
    request->gives_up = false;
    request->tries = 0;
    request->began_ms = clock_ms();
    request->backoff_ms = 100;
    request->next = target->started;
    target->started = request;
    request->stage = TARGET_ENDED;
    request->result = prepare(target, request, method, path, body);
    if (request->result == 0)
        begin_try(target, request);
}

int target_await(struct scim_target *target, struct target_request *request,
                 struct http_answer *ret_answer, struct error_text *ret_error)
{
    while (request->stage != TARGET_ENDED)
        advance(target);
    struct target_request **link = &target->started;
    while (*link != request)
        link = &(*link)->next;
    *link = request->next;

    target->last_status = request->result == 0 ? request->answer.status : 0;
    if (request->result != 0) {
        error_set(ret_error, "A request to the SCIM server failed: %s.", request->cause.text);
        return request->result;
    }
    struct json_error syntax;
    *ret_answer = request->answer;
    if (json_check(ret_answer->body, &syntax) != 0)
        ret_answer->body = bytes_of_text("");
    return 0;
}

int target_send(struct scim_target *target, const char *method, const char *path, struct bytes body,
                struct http_answer *ret_answer, struct error_text *ret_error)
{
    struct target_request request = {.transfer = &target->http.own};
    target_start(target, &request, method, path, body);
    return target_await(target, &request, ret_answer, ret_error);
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
