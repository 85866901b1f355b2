#include "app/connector/google/api.h"

#include "app/connector/pick.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define GRANT    "grant_type=urn%3Aietf%3Aparams%3Aoauth%3Agrant-type%3Ajwt-bearer&assertion="
#define NEXT_RUN " The next run tries again."
#define NOT_YOU  " Your settings are not the cause; please tell this application's support."

enum {
    FIRST_PAUSE_MS = 250, /* the pause before the first retry; each later pause doubles */
    FAILURE_ATTEMPTS = 6,
    THROTTLE_ATTEMPTS = 9, /* enough attempts to wait out Google's per-minute quota */
    PAUSES_MAX_MS = 120 * 1000,
    REPEATED_FAILURES_MAX = 3,
    FAILED_MAX_MS = 300 * 1000,
    TIMEOUT_S = 30,
    TOKEN_LIFE_MAX_S = 3600,
    PAGES_MAX = 5000,
    /* A listing fails after this many pages in a row without a new id, as when pages repeat. */
    IDLE_PAGES_MAX = 100,
    PAGE_TOKEN_BYTES = 4096,
    URL_BYTES = 4 * PAGE_TOKEN_BYTES,
};

struct google_word google_word_of(struct bytes value)
{
    struct google_word word;
    struct writer out = writer_of(word.text, sizeof word.text);
    size_t len = pick_text(value, &out).len;

    word.text[memchr(word.text, 0, len) ? 0 : len] = '\0';
    return word;
}

struct google_word google_word_at(struct bytes object, const char *name)
{
    return google_word_of(pick_member(object, name));
}

struct reader google_elements(struct bytes value)
{
    struct reader in = reader_of(bytes_begin(value, "[") ? value : bytes_of_text("[]"));

    json_open_array(&in);
    return in;
}

int google_malformed(struct google_api *api, const char *what)
{
    return error_set(&api->error, "Google sent %s." NEXT_RUN, what);
}

/* Returns the `reason` field of a Directory API error, or the `error` field of an OAuth error. */
static struct google_word reason_of(struct bytes body)
{
    struct bytes error = pick_member(body, "error"), first;
    struct reader causes = google_elements(pick_member(error, "errors"));

    return google_word_of(json_next_element(&causes, &first) ? pick_member(first, "reason")
                                                             : error);
}

static bool is_throttled(const struct http_answer *answer)
{
    struct google_word reason = reason_of(answer->body);

    return answer->status == 429 ||
           (answer->status == 403 && (strcasestr(reason.text, "LimitExceeded") ||
                                      strcmp(reason.text, "quotaExceeded") == 0));
}

/*
 * Sends one request. Returns 0 if the response needs no retry; its body is then JSON or empty.
 * Returns -EBUSY for throttling, and -EAGAIN for another temporary failure.
 */
static int send_once(struct google_api *api, const struct http_call *call,
                     struct http_answer *answer)
{
    struct json_error error;
    int r = http_send(&api->http, call, answer, &api->error);

    if (r == -EFBIG)
        return google_malformed(api, "an answer of more than 16 MiB");
    if (r < 0) {
        /* libcurl's message may name our proxy or files, so log it and return a general error. */
        log_event("google_no_answer", "text=\"%s\"", api->error.text);
        error_set(&api->error, "Google could not be reached." NEXT_RUN);
        return r;
    }
    struct reader in = reader_of(answer->body);
    if (json_check(answer->body, &error) < 0 || !json_open_object(&in))
        answer->body = bytes_of_text("");
    if (answer->status == 200) {
        if (answer->body.len > 0 && pick_member(answer->body, "error").len == 0)
            return 0;
        google_malformed(api, "an answer that cannot be read");
        return -EAGAIN;
    }
    if (is_throttled(answer)) {
        error_set(&api->error, "Google is limiting the rate of requests." NEXT_RUN);
        return -EBUSY;
    }
    error_set(&api->error, "Google failed to answer (HTTP %u)." NEXT_RUN, answer->status);
    return answer->status >= 500 || answer->status == 408 ? -EAGAIN : 0;
}

static int explain_no_token(struct google_api *api, const struct http_answer *answer)
{
    struct google_word code = reason_of(answer->body);
    struct google_word text = google_word_at(answer->body, "error_description");

    if (!code.text[0])
        return -EIO;
    if (strstr(text.text, "JWT") || strstr(text.text, "account not found") ||
        (strstr(code.text, "_client") && strcmp(code.text, "unauthorized_client") != 0))
        return error_set(&api->error,
                         "Google rejects this application's key or clock (%s)." NOT_YOU, code.text);
    error_set(&api->error,
              "Google grants no access as the administrator (%s). Check the account and the "
              "domain-wide delegation.",
              code.text);
    return -EPERM;
}

static int renew_token(struct google_api *api, struct http_answer *answer)
{
    char *assertion = google_key_assertion(api->key, api->admin.text, clock_wall_ms() / 1000);
    char *form = nullptr;
    bool made = assertion && asprintf(&form, "%s%s", GRANT, assertion) >= 0;

    free(assertion);
    if (!made)
        return error_set(&api->error, "The request to Google could not be signed." NOT_YOU);

    struct http_call call = {.method = "POST",
                             .url = api->key->token_uri,
                             .content_type = "application/x-www-form-urlencoded",
                             .body = bytes_of_text(form),
                             .timeout_s = TIMEOUT_S};
    uint64_t asked_ms = clock_ms();
    int r = send_once(api, &call, answer);

    free(form);
    if (r < 0)
        return r;
    if (answer->status != 200)
        return explain_no_token(api, answer);

    struct writer out = writer_of(api->token, sizeof api->token);
    size_t len = pick_text(pick_member(answer->body, "access_token"), &out).len;
    uint64_t life_s = pick_u64(pick_member(answer->body, "expires_in"));

    if (len == 0 || strcspn(api->token, " \r\n") != len)
        return google_malformed(api, "no usable token");
    if (life_s == 0 || life_s > TOKEN_LIFE_MAX_S)
        life_s = TOKEN_LIFE_MAX_S;
    api->renew_ms = asked_ms + life_s * 1000 / 2;
    return 0;
}

static int explain_refusal(struct google_api *api, const struct http_answer *answer)
{
    /*
     * A response without Google's error object may come from a proxy. Return a general error, so
     * that a proxy's 404 is not mistaken for a deletion.
     */
    if (!bytes_begin(pick_member(answer->body, "error"), "{"))
        return -EIO;
    if (strcmp(reason_of(answer->body).text, "accessNotConfigured") == 0)
        return error_set(&api->error, "The Admin SDK API is disabled in this application's "
                                      "Google Cloud project." NOT_YOU);
    if (answer->status == 403) {
        error_set(&api->error,
                  "Google denies access. In the Admin console, give the administrator a role "
                  "that may read all users and groups.");
        return -EACCES;
    }
    if (answer->status == 412 && strcmp(reason_of(answer->body).text, "conditionNotMet") == 0)
        return -ESTALE;
    return answer->status == 404 ? -ENOENT : answer->status == 400 ? -EINVAL : -EIO;
}

static int get_once(struct google_api *api, const char *url, struct http_answer *answer)
{
    struct http_call call = {
        .method = "GET", .url = url, .bearer = api->token, .timeout_s = TIMEOUT_S};
    int r = clock_ms() >= api->renew_ms ? renew_token(api, answer) : 0;

    if (r == 0)
        r = send_once(api, &call, answer);
    if (r < 0 || answer->status == 200)
        return r;
    if (answer->status != 401)
        return explain_refusal(api, answer);
    api->renew_ms = 0;
    return -EAGAIN;
}

static int get(struct google_api *api, struct writer *url, struct bytes *ret_body)
{
    uint64_t paused_ms = 0, began_ms = clock_ms();
    uint32_t attempts = api->failures < REPEATED_FAILURES_MAX ? FAILURE_ATTEMPTS : 1;

    if (api->failed_ms >= FAILED_MAX_MS)
        return error_set(&api->error, "Google failed to answer for too long." NEXT_RUN);
    put_u8(url, '\0');
    if (url->bad)
        return error_set(&api->error, "The address of Google's API is too long." NOT_YOU);
    for (uint32_t attempt = 1;; attempt++) {
        struct http_answer answer = {0};
        int r = get_once(api, (const char *)url->start, &answer);

        if (r == 0)
            *ret_body = answer.body;
        if (r != -EAGAIN && r != -EBUSY)
            return r;

        /* The clock adds jitter, so that runs that failed together do not retry together. */
        uint64_t pause_ms = ((uint64_t)FIRST_PAUSE_MS << (attempt - 1)) + clock_ns() % 97;
        if (pause_ms < answer.retry_after_s * UINT64_C(1000))
            pause_ms = answer.retry_after_s * UINT64_C(1000);
        paused_ms += pause_ms;
        if (attempt >= (r == -EBUSY ? THROTTLE_ATTEMPTS : attempts) || paused_ms > PAUSES_MAX_MS) {
            api->failures++;
            /*
             * If Retry-After asks for more time than the run can wait, later requests would fail
             * too. Raising failed_ms to its limit stops them from being sent.
             */
            api->failed_ms += paused_ms > PAUSES_MAX_MS && answer.retry_after_s > 0
                                  ? FAILED_MAX_MS
                                  : clock_ms() - began_ms;
            return -EIO;
        }
        poll(nullptr, 0, (int)pause_ms);
    }
}

/* Returns the last segment of the list's path, which also names the array in its pages. */
static const char *name_of(struct google_list list)
{
    return list.group ? "members" : list.kind == RECORD_USER ? "users" : "groups";
}

static void put_list(struct writer *url, const struct google_api *api, struct google_list list)
{
    size_t len = strlen(api->url);

    put_raw(url, bytes_of(api->url, len - (api->url[len - 1] == '/')));
    put_text(url, "/admin/directory/v1/");
    if (list.group) {
        put_text(url, "groups/");
        http_put_escaped(url, bytes_of_text(list.group));
        put_u8(url, '/');
    }
    put_text(url, name_of(list));
}

int google_get(struct google_api *api, struct google_list list, const char *key,
               struct bytes *ret_row)
{
    char room[URL_BYTES];
    struct writer url = writer_of(room, sizeof room);
    struct bytes row = {0};

    put_list(&url, api, list);
    put_u8(&url, '/');
    http_put_escaped(&url, bytes_of_text(key));

    int r = get(api, &url, &row);
    /*
     * Google reportedly answers 412 (-ESTALE) for a user who was deleted within the last 20 days,
     * so treat that user as not found.
     */
    if (r == -ESTALE)
        return !list.group && list.kind == RECORD_USER ? -ENOENT : -EIO;
    if (r < 0)
        return r;

    struct google_word id = google_word_at(row, "id");
    if (!id.text[0] || (!strchr(key, '@') && strcmp(id.text, key) != 0))
        return google_malformed(api, "an entry without the expected id");
    *ret_row = row;
    return 0;
}

static int get_page(struct google_api *api, struct google_list list, char token[PAGE_TOKEN_BYTES],
                    struct bytes *ret_rows)
{
    char room[URL_BYTES];
    struct writer url = writer_of(room, sizeof room), out = writer_of(token, PAGE_TOKEN_BYTES);
    struct bytes page = {0};

    put_list(&url, api, list);
    put_text(&url, !list.group && list.kind == RECORD_USER ? "?maxResults=500" : "?maxResults=200");
    if (!list.group) {
        put_text(&url, "&customer=");
        http_put_escaped(&url, bytes_of_text(list.customer));
    }
    if (token[0]) {
        put_text(&url, "&pageToken=");
        http_put_escaped(&url, bytes_of_text(token));
    }

    int r = get(api, &url, &page);
    if (r < 0)
        return r == -ESTALE ? -EIO : r;

    struct bytes rows = pick_member(page, name_of(list)), next = pick_member(page, "nextPageToken");
    token[pick_text(next, &out).len] = '\0';
    if (!token[0] && next.len > 0 && !pick_is(next, "\"\"") && !pick_is(next, "null"))
        return google_malformed(api, "a page whose successor cannot be requested");
    if (rows.len == 0 || pick_is(rows, "null")) /* Google omits an empty array. */
        rows = bytes_of_text("[]");
    if (!bytes_begin(rows, "["))
        return google_malformed(api, "a page that is not a list");
    *ret_rows = rows;
    return 0;
}

static int visit_page(struct google_api *api, struct bytes rows, struct records *ids,
                      google_visitor *visit, void *context)
{
    /* Copy the page, because a request made by the visitor would overwrite the response buffer. */
    char *copy = malloc(rows.len);
    if (!copy)
        return google_malformed(api, "a list that is too long");
    memcpy(copy, rows.at, rows.len);

    struct reader in = google_elements(bytes_of(copy, rows.len));
    int r = 0;

    for (struct bytes row; r == 0 && json_next_element(&in, &row);) {
        struct google_word id = google_word_at(row, "id");

        if (id.text[0])
            records_add(ids, &(struct record_input){.key = bytes_of_text(id.text)});
        r = ids->fault ? google_malformed(api, "a list that is too long") : visit(context, row);
    }
    free(copy);
    return r;
}

int google_each(struct google_api *api, struct google_list list, google_visitor *visit,
                void *context)
{
    [[gnu::cleanup(records_done)]] struct records ids = {.seed = api->seed};
    char token[PAGE_TOKEN_BYTES] = "";

    for (uint32_t pages = 0, idle = 0; pages < PAGES_MAX && idle < IDLE_PAGES_MAX; pages++) {
        uint32_t before = ids.count;
        struct bytes rows = bytes_of_text("[]");
        int r = get_page(api, list, token, &rows);

        if (r == 0)
            r = visit_page(api, rows, &ids, visit, context);
        if (r != 0 || !token[0])
            return r;
        idle = ids.count == before ? idle + 1 : 0;
    }
    return google_malformed(api, "a list that does not end");
}
