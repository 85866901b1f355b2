#include "app/worker/http/response.h"

#include "app/shared/public_url.h"
#include "raft/base/json.h"
#include "raft/base/loan.h"

static const char *reason_phrase(unsigned status)
{
    static const struct {
        unsigned status;
        const char *phrase;
    } rows[] = {
        {200, "OK"},
        {201, "Created"},
        {202, "Accepted"},
        {204, "No Content"},
        {304, "Not Modified"},
        {400, "Bad Request"},
        {401, "Unauthorized"},
        {403, "Forbidden"},
        {404, "Not Found"},
        {405, "Method Not Allowed"},
        {409, "Conflict"},
        {410, "Gone"},
        {412, "Precondition Failed"},
        {413, "Content Too Large"},
        {415, "Unsupported Media Type"},
        {422, "Unprocessable Content"},
        {429, "Too Many Requests"},
        {501, "Not Implemented"},
        {503, "Service Unavailable"},
        {504, "Gateway Timeout"},
        {507, "Insufficient Storage"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        if (rows[i].status == status)
            return rows[i].phrase;
    UNREACHABLE(); /* a status that no handler sends */
}

static void put_header(struct writer *out, const char *name, struct bytes value)
{
    put_text(out, name);
    put_text(out, ": ");
    put_raw(out, value);
    put_text(out, "\r\n");
}

static void put_text_header(struct writer *out, const char *name, const char *value)
{
    if (value != nullptr)
        put_header(out, name, bytes_of_text(value));
}

/* `before` and `after` stand around the number. */
static void put_number_header(struct writer *out, const char *name, const char *before,
                              uint64_t value, const char *after)
{
    put_text(out, name);
    put_text(out, ": ");
    put_text(out, before);
    put_decimal(out, value);
    put_text(out, after);
    put_text(out, "\r\n");
}

static void put_location(struct writer *out, const struct response *r)
{
    put_text(out, "Location: ");
    put_raw(out, public_url());
    put_raw(out, r->location);
    if (r->location_id != 0) {
        put_text(out, "/users/");
        put_decimal(out, r->location_id);
    }
    put_text(out, "\r\n");
}

void response_put_token(struct writer *out, const char *name)
{
    if (name != nullptr && name[0] != '\0')
        put_text_header(out, "Rollcall-Token", name);
}

void response_put(struct writer *out, const struct response *r)
{
    /* Always a Status: without one nginx makes a 302 of whatever has a Location. */
    put_text(out, "Status: ");
    put_decimal(out, r->status);
    put_text(out, " ");
    put_text(out, reason_phrase(r->status));
    put_text(out, "\r\n");
    put_text_header(out, r->hides_type ? "Rollcall-Type" : "Content-Type", r->content_type);
    if (r->length_is == LENGTH_OF_BODY)
        put_number_header(out, "Content-Length", "", r->body.len, "");
    else if (r->length_is == LENGTH_GIVEN)
        put_number_header(out, "Content-Length", "", r->length, "");
    put_text_header(out, "Cache-Control", r->cache_control);
    put_text_header(out, "Pragma", r->pragma);
    put_text_header(out, "Vary", r->vary);
    put_text_header(out, "Allow", r->allow);
    put_text_header(out, "Accept", r->accept);
    put_text_header(out, "Accept-Patch", r->accept_patch);
    put_text_header(out, "Accept-Encoding", r->accept_encoding);
    put_text_header(out, "WWW-Authenticate", r->www_authenticate);
    if (r->link.len > 0)
        put_header(out, "Link", r->link);
    if (r->location.len > 0 || r->location_id != 0)
        put_location(out, r);
    char tag[RESPONSE_TAG_BYTES];
    if (r->etagged)
        put_text_header(out, "ETag", response_tag(r, r->weak, tag));
    if (r->at_index)
        put_number_header(out, "Raft-Index", "", r->raft_index, "");
    if (r->raft_node != 0)
        put_number_header(out, "Raft-Node", "", r->raft_node, "");
    if (r->counted)
        put_number_header(out, "Rollcall-Total", "", r->total, "");
    response_put_token(out, r->token);
    put_text_header(out, "Rollcall-Scim-Type", r->scim_type);
    put_text_header(out, "Rollcall-Reason", r->reason);
    if (r->replayed)
        put_text_header(out, "Idempotency-Replayed", "true");
    if (r->retry_after)
        put_number_header(out, "Retry-After", "", r->retry_after_s > 1 ? r->retry_after_s : 1, "");
    if (r->unbuffered)
        put_text_header(out, "X-Accel-Buffering", "no");
    put_text(out, "\r\n");
    if (!r->omit_body)
        put_raw(out, r->body);
}

#define PROBLEM_TEXT(name, status, slug, title) [name] = {status, "/problems/" slug, title},
const struct problem_text problem_texts[] = {PROBLEMS(PROBLEM_TEXT)};

/* The last problem document, and the last SCIM or OAuth error. */
static struct writer lent_problem, lent_error;

void response_release_errors(void)
{
    if (lent_problem.start != nullptr)
        loan_end_writer(&lent_problem);
    if (lent_error.start != nullptr)
        loan_end_writer(&lent_error);
    lent_problem = lent_error = (struct writer){0};
}

struct response response_of_problem(enum problem problem, const char *detail)
{
    static uint8_t store[PROBLEM_BODY_BYTES_MAX]; /* one loop, one answer at a time */
    struct writer body = writer_of(store, sizeof(store));
    const struct problem_text *text = &problem_texts[problem];
    uint8_t type_store[OPTIONS_URL_BYTES_MAX + 64];
    struct writer type = writer_of(type_store, sizeof(type_store));
    public_url_put(&type, text->type);
    json_begin(&body, nullptr, '{');
    json_add_string(&body, "type", writer_bytes(&type));
    json_add_string(&body, "title", bytes_of_text(text->title));
    json_add_u64(&body, "status", text->status);
    json_add_string(&body, "detail", bytes_of_text(detail));
    json_end(&body, '}');
    assert(!type.bad && !body.bad);
    lent_problem = body;
    return (struct response){
        .status = text->status,
        .content_type = "application/problem+json",
        .cache_control = "no-store",
        .retry_after = problem == PROBLEM_UNAVAILABLE || problem == PROBLEM_TOO_MANY_REQUESTS,
        .body = writer_bytes(&body),
        .detail = detail,
    };
}

void response_extend_problem(struct response *response, struct bytes object)
{
    assert(response->body.at == lent_problem.start);
    lent_problem.at[-1] = ',';
    put_raw(&lent_problem, bytes_from(object, 1));
    assert(!lent_problem.bad);
    response->body = writer_bytes(&lent_problem);
}

void response_make_scim_error(struct response *response, const char *media_type)
{
    static uint8_t store[2 * PROBLEM_BODY_BYTES_MAX]; /* one loop, one answer at a time */
    struct writer body = writer_of(store, sizeof(store));
    put_text(&body, "{\"schemas\":[\"urn:ietf:params:scim:api:messages:2.0:Error\"],\"status\":\"");
    put_decimal(&body, response->status);
    put_u8(&body, '"');
    if (response->scim_type != nullptr)
        json_add_string(&body, "scimType", bytes_of_text(response->scim_type));
    json_add_string(&body, "detail", bytes_of_text(response->detail));
    json_end(&body, '}');
    assert(!body.bad);
    lent_error = body;
    response->content_type = media_type;
    response->cache_control = "no-store";
    response->body = writer_bytes(&body);
}

void response_make_oauth_error(struct response *response)
{
    static uint8_t store[2 * PROBLEM_BODY_BYTES_MAX]; /* one loop, one answer at a time */
    struct writer body = writer_of(store, sizeof(store));
    unsigned status = response->status;
    const char *code = response->scim_type != nullptr   ? response->scim_type
                       : status == 401                  ? "invalid_client"
                       : status == 403                  ? "unauthorized_client"
                       : status == 429 || status >= 500 ? "temporarily_unavailable"
                                                        : "invalid_request";
    const char *detail = status == 401   ? "client_id must be the id of a token that has not "
                                           "expired, and client_secret its secret"
                         : status == 403 ? "a set-up link is no client: create a token on its page"
                                         : response->detail;
    json_begin(&body, nullptr, '{');
    json_add_string(&body, "error", bytes_of_text(code));
    json_add_string(&body, "error_description", bytes_of_text(detail));
    json_end(&body, '}');
    assert(!body.bad);
    lent_error = body;
    response->detail = status == 403 ? detail : response->detail;
    response->status = status == 403 ? 400 : status;
    response->www_authenticate = status == 401 ? "Basic realm=\"rollcall\"" : nullptr;
    response->content_type = "application/json";
    response->cache_control = "no-store";
    response->scim_type = nullptr;
    response->body = writer_bytes(&body);
}

const char *response_tag(const struct response *r, bool weak, char store[static RESPONSE_TAG_BYTES])
{
    struct writer out = writer_of(store, RESPONSE_TAG_BYTES);
    put_text(&out, weak ? "W/\"" : "\"");
    put_decimal(&out, r->etag);
    if (r->etag_digest != 0) {
        put_u8(&out, '-');
        put_hex(&out, r->etag_digest, 16);
    }
    put_u8(&out, '"');
    put_u8(&out, '\0');
    assert(!out.bad);
    return store;
}
