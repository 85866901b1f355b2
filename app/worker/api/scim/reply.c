#include "app/worker/api/scim/reply.h"

#include "app/worker/api/listing.h"
#include "app/worker/api/reading.h"
#include "app/worker/http/idempotency.h"
#include "app/shared/public_url.h"
#include "app/worker/http/route.h"
#include "raft/base/loan.h"
#include "raft/directory/protocol/document.h"
#include "raft/directory/protocol/senders.h"
#include "raft/sys/log.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define LIST_BEGINNING \
    "{\"schemas\":[\"urn:ietf:params:scim:api:messages:2.0:ListResponse\"],\"Resources\":["

static void go_on(struct exchange *x);

/* A pool of unused reply structs. They are so large that free() would return their memory to the
 * kernel, and each new request would then cause page faults. */
static struct scim_reply *spares[64];
static size_t spare_count;

static void release_chunk(struct scim_reply *r)
{
    loan_end(r->chunk_bytes, r->chunk_len);
    r->chunk_len = 0;
}

static void free_reply(struct exchange *x)
{
    release_chunk(x->scim);
    loan_end_writer(&x->scim->store);
    loan_end_writer(&x->scim->text);
    if (spare_count < ARRAY_LEN(spares))
        spares[spare_count++] = x->scim;
    else
        free(x->scim);
}

void reply_put_base(struct writer *out, const struct exchange *x)
{
    put_raw(out, public_url().len > 0 ? public_url() : x->request.origin);
    put_raw(out, x->request.route.prefix);
    put_text(out, ROUTE_SCIM);
}

struct scim_reply *reply_open(struct exchange *x)
{
    static const struct body_sender sender = {.on_room = go_on, .done = free_reply};
    struct scim_reply *r = spare_count > 0 ? spares[--spare_count] : malloc(sizeof(*r));
    if (r == nullptr) {
        respond_refused(x, "the worker has no memory");
        return nullptr;
    }
    /* The large buffers at the end are not zeroed, because most replies use little of them. */
    memset(r, 0, offsetof(struct scim_reply, store_bytes));
    r->status = 200;
    r->count = 1;
    r->store = writer_of(r->store_bytes, sizeof(r->store_bytes));
    r->text = writer_of(r->text_bytes, sizeof(r->text_bytes));
    reply_put_base(&r->store, x);
    r->rendering.base = writer_bytes(&r->store);
    /* An empty group is rendered with `"members":[]`, because older versions of authentik add no
     * members to a group that lacks the field. */
    r->rendering.shows_no_members = true;
    x->sender = &sender;
    return x->scim = r;
}

/* --- errors and cursors ----------------------------------------------------------------------- */

void reply_fault(struct exchange *x, const struct scim_fault *fault)
{
    struct response response = {
        .status = fault->status,
        .scim_type = fault->type,
        .detail = fault->detail,
        .retry_after = fault->status == 503,
        .replayed = x->scim->replayed,
        .at_index = x->scim->index != 0,
        .raft_index = x->scim->index,
    };
    if (fault->lacks_name)
        x->noted.cause = REFUSED_MISSING_NAME;
    respond(x, &response);
}

void reply_not_found(struct exchange *x)
{
    static const struct scim_fault fault = {
        404, nullptr,
        "there is no resource with this id here; a user's id looks like \"7\", a group's "
        "like \"g7\"",
        false};
    reply_fault(x, &fault);
}

static uint64_t cursor_check(const struct scim_reply *r, uint64_t ref)
{
    uint8_t store[16];
    struct writer out = writer_of(store, sizeof(store));
    put_u64(&out, r->cursor_salt);
    put_u64(&out, ref);
    struct request_id digest = idempotency_digest(writer_bytes(&out));
    struct reader in = reader_of(bytes_of(digest.at, sizeof(digest.at)));
    return get_u32(&in);
}

uint64_t reply_read_cursor(const struct scim_reply *r, struct bytes text)
{
    struct reader in = reader_of(text);
    uint64_t ref = get_hex(&in, 16), check = get_hex(&in, 8);
    return reader_done(&in) && check == cursor_check(r, ref) && ref_id(ref) <= USER_ID_MAX ? ref
                                                                                           : 0;
}

/* --- items to text ---------------------------------------------------------------------------- */

static bool is_list(const struct exchange *x)
{
    return !x->scim->of_write && x->call.ask.query.ref == 0;
}

static bool is_inside_resource(const struct scim_reply *r)
{
    return r->seen > 0 && r->seen <= r->count;
}

/* A client may send `groups` in a user's body. The write ignores that field, but /refusals reports
 * it if the user is not in all of those groups. So two ascending lists are compared: the groups
 * from the body (r->groups), and the real groups, which arrive one per call as `link`. Each call
 * consumes the body's groups up to `link`, and counts those below it in `unjoined`. */
static void pass_groups(struct scim_reply *r, uint64_t link)
{
    uint64_t previous = r->last_group;
    for (struct reader in = r->groups;
         reader_left(&in) > 0 && member_change_get(&in, &previous).ref <= link; r->groups = in) {
        r->unjoined += previous != link;
        r->last_group = previous;
    }
}

/* Renders the next item of the chunk. Returns false if it is invalid. */
static bool put_item(struct scim_reply *r)
{
    struct resource_item item = {0};
    struct json_error error;
    resource_item_get(&r->chunk, &item);
    if (r->chunk.bad)
        return false;
    if (item.kind == RESOURCE_LINK) {
        pass_groups(r, item.link.ref);
        if (is_inside_resource(r) &&
            (!r->of_write || projection_shows_links(&r->rendering.projection, ref_type(r->ref))))
            render_link(&r->text, &r->rendering, &item.link);
        return !r->text.bad;
    }
    if (json_check(item.resource.document, &error) != 0)
        return false;
    if (is_inside_resource(r))
        render_close(&r->text, &r->rendering);
    if (++r->seen > r->count)
        return true;
    put_text(&r->text, r->seen > 1 ? "," : "");
    item.resource.modified_ms = r->omits_modified ? 0 : item.resource.modified_ms;
    render_open(&r->text, &r->rendering, &item.resource);
    r->ref = item.resource.ref;
    r->version = item.resource.version;
    r->keeps_key = r->drops_key && document_member(item.resource.document, "externalId").len > 2;
    r->is_leaver = r->of_write && r->status != 201 &&
                   bytes_begin(document_member(item.resource.document, "active"), "false");
    return !r->text.bad;
}

/* Lists a write among the failed requests if a part of it was ignored. A provider may deactivate a
 * user by sending back what it has read, with groups that the deactivation ends. That write has
 * done what the provider wanted. */
static void note_ignored(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    if (r->replayed || r->is_leaver)
        return;
    pass_groups(r, UINT64_MAX);
    if (r->unjoined > 0 || r->keeps_key)
        x->noted.cause = r->keeps_key ? REFUSED_KEPT_KEY : REFUSED_IGNORED_GROUPS;
    if (r->unjoined > 0)
        notes_explain(&x->noted, r->status, nullptr,
                      "groups: ignored, and the user is not in all of them; have the provider send "
                      "memberships as `members` of /Groups");
    if (r->keeps_key)
        notes_explain(&x->noted, r->status, nullptr,
                      "externalId: its removal was ignored, and ends no access; have the provider "
                      "deactivate or delete the user (in Rauthy, set `sync_delete_users`)");
}

static void put_end(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    struct writer *out = &r->text;
    r->ended = true;
    note_ignored(x);
    if (is_inside_resource(r))
        render_close(out, &r->rendering);
    if (!is_list(x))
        return;
    json_end(out, ']');
    json_add_u64(out, "totalResults", r->total);
    json_add_u64(out, "itemsPerPage", r->seen < r->count ? r->seen : r->count);
    if (r->start_index > 0) {
        json_add_u64(out, "startIndex", r->start_index);
    } else if (r->seen > r->count && r->count > 0) {
        put_text(out, ",\"nextCursor\":\"");
        put_hex(out, r->ref, 16);
        put_hex(out, cursor_check(r, r->ref), 8);
        put_u8(out, '"');
    }
    json_end(out, '}');
}

/* --- sending ---------------------------------------------------------------------------------- */

/* Joining or leaving a group changes a user's `groups`, but not its version. The ETag of a read
 * must still change, so it includes a digest of the body. Returns that digest, or 0 if the version
 * alone is enough, for example if the user has been in no group since its last change. */
static uint64_t digest_for_tag(const struct scim_reply *r)
{
    if (r->of_write || ref_type(r->ref) != ITEM_USER ||
        !projection_shows_links(&r->rendering.projection, ITEM_USER))
        return 0;
    /* A long body is not fully rendered yet, so the log index is used instead of a digest. The same
     * index always gives the same body. */
    if (!r->ended)
        return r->index;
    if (!r->rendering.has_links && !r->may_have_left)
        return 0;
    struct request_id digest = idempotency_digest(writer_bytes(&r->text));
    struct reader in = reader_of(bytes_of(digest.at, sizeof(digest.at)));
    return get_u64(&in) | 1;
}

/* Returns the status and headers of the reply. The Location header points into `location`, which
 * must live as long as the response. */
static struct response response_of(const struct exchange *x, struct writer *location)
{
    const struct scim_reply *r = x->scim;
    struct response response = reading_response(x, r->index, r->version);
    response.status = r->status;
    response.content_type = request_scim_media_type(&x->request);
    response.vary = "Accept";
    response.replayed = r->replayed;
    response.etagged = response.weak = !is_list(x);
    if (response.etagged) {
        response.etag_digest = digest_for_tag(r);
        render_location(location, r->rendering.base, r->ref);
        response.location = bytes_from(writer_bytes(location), public_url().len);
    }
    return response;
}

/* Answers a PATCH or a DELETE without a body. */
static void respond_done(struct exchange *x)
{
    const struct scim_reply *r = x->scim;
    struct response response = {
        .status = 204,
        .length_is = LENGTH_NONE,
        .etagged = x->request.method != METHOD_DELETE,
        .etag = r->version,
        .replayed = r->replayed,
        .at_index = true,
        .raft_index = r->index,
    };
    respond(x, &response);
}

/* Sends the HTTP status and headers. Returns false if the request has ended, for example because
 * the response has no body. */
static bool begin(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    uint8_t url[RENDER_BASE_BYTES_MAX], head[RESPONSE_HEAD_BYTES_MAX];
    struct writer location = writer_of(url, sizeof(url)), out = writer_of(head, sizeof(head));
    struct response response = response_of(x, &location);
    if (!is_list(x) && !r->of_write && reading_answers(x, &response))
        return false;
    response.length_is = r->ended ? LENGTH_GIVEN : LENGTH_STREAMED;
    response.length = writer_len(&r->text);
    response_put(&out, &response);
    assert(!out.bad);
    r->begun = true;
    /* A failure is ignored here, because the next write then fails too, and ends the request. */
    (void)!fastcgi_write(x->connection, writer_bytes(&out));
    if (!response.omit_body)
        return true;
    node_client_cancel(x->service->node, &x->call);
    exchange_finish(x, r->status);
    return false;
}

/*
 * Ends a reply that cannot be completed. If the request was an applied write, the client still gets
 * the status and headers, and so learns that the write succeeded.
 */
static void give_up(struct exchange *x, const char *why)
{
    struct scim_reply *r = x->scim;
    node_client_cancel(x->service->node, &x->call);
    if (!r->of_write && !r->begun) {
        respond_refused(x, why);
        return;
    }
    log_event(r->of_write ? "scim_reply_incomplete" : "list-cut", "text=\"%s\"", why);
    if (r->begun || begin(x))
        exchange_abort(x);
}

/* Renders items until REPLY_PIECE_BYTES are buffered or the node's chunk is used up. Returns false
 * if the request has ended. */
static bool fill(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    while (!r->ended && writer_len(&r->text) < REPLY_PIECE_BYTES) {
        if (reader_left(&r->chunk) > 0) {
            if (put_item(r))
                continue;
            give_up(x, "the node's answer could not be read");
            return false;
        } else if (!r->last) {
            break;
        } else if (r->seen > 0 || is_list(x)) {
            put_end(x);
        } else if (!r->of_write) {
            reply_not_found(x);
            return false;
        } else if (x->request.method == METHOD_PATCH && r->rendering.projection.count == 0) {
            respond_done(x);
            return false;
        } else { /* The write is a retry, and its resource was deleted after the first try. */
            struct resource gone = {.ref = r->ref, .version = r->version};
            gone.document = bytes_of_text("{}");
            r->rendering.shows_no_members = false;
            render_open(&r->text, &r->rendering, &gone);
            r->seen++;
        }
    }
    return true;
}

/* nginx times out if the HTTP headers come too late. Returns true if a read has sent no headers
 * yet, and the node's next chunk is expected only after REPLY_HEAD_MS. That chunk is assumed to
 * take as long as the previous one. Chunks are so slow when the node throttles a busy directory. */
static bool is_too_late(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    uint64_t spent_ms = (uv_hrtime() - x->began_ns) / 1000000, chunk_ms = spent_ms - r->chunk_ms;
    r->chunk_ms = spent_ms;
    return !r->begun && !r->of_write && spent_ms + chunk_ms > REPLY_HEAD_MS;
}

static void ask_for_more(struct exchange *x)
{
    release_chunk(x->scim);
    if (!is_too_late(x)) {
        node_client_more(x->service->node, &x->call);
        return;
    }
    node_client_cancel(x->service->node, &x->call);
    respond_refusal(x, node_refusal_of(CALL_LIMIT));
}

/* Sends as much as the client's socket accepts, then waits for the socket or for the node. */
static void go_on(struct exchange *x)
{
    struct scim_reply *r = x->scim;
    if (!r->last && uv_hrtime() - x->began_ns > LISTING_SECONDS_MAX * UINT64_C(1000000000)) {
        give_up(x, "its client reads too slowly: a reply ends after 10 minutes");
        return;
    }
    for (;;) {
        if (r->unsent.len == 0) {
            if (!fill(x))
                return;
            if (!r->ended && writer_len(&r->text) < REPLY_PIECE_BYTES) {
                ask_for_more(x);
                return;
            }
            if (!r->begun && !begin(x))
                return;
            r->unsent = writer_bytes(&r->text);
        }
        if (!exchange_send(x, &r->unsent))
            return;
        if (r->ended) {
            exchange_finish(x, r->status);
            return;
        }
        loan_end_writer(&r->text);
        r->text = writer_of(r->text_bytes, sizeof(r->text_bytes));
    }
}

/* --- asking ----------------------------------------------------------------------------------- */

/* Returns true if the request has `attributes`, which then decides alone what a list shows. */
static bool names_attributes(const struct scim_reply *r)
{
    return r->rendering.projection.wanted > 0;
}

static void on_answer(struct node_call *call, const struct node_answer *answer)
{
    static const struct scim_fault too_costly = {
        400, "tooMany",
        "filter: it takes too much work for one of the resources; use fewer terms, or split it "
        "into several searches",
        false};
    struct exchange *x = exchange_of(call);
    struct scim_reply *r = x->scim;
    if (answer->kind == NODE_USERS && answer->users->users.len <= sizeof(r->chunk_bytes)) {
        struct writer copy = writer_of(r->chunk_bytes, sizeof(r->chunk_bytes));
        put_raw(&copy, answer->users->users);
        r->chunk = reader_of(writer_bytes(&copy));
        r->chunk_len = writer_len(&copy);
        r->last = answer->users->last != 0;
        r->index = r->of_write ? r->index : answer->users->index;
        r->may_have_left = answer->users->changed != 0;
        r->total = answer->users->total;
        /* The node does the same if the directory's `provider` is such a sender. */
        r->omits_modified = is_list(x) && !names_attributes(r) && x->scope.role != TOKEN_READ &&
                            senders_skips_by_time(bytes_of_text(x->scope.name));
        go_on(x);
    } else if (answer->kind == NODE_DENIED) {
        respond_denial(x, answer->denied->index, answer->denied->denial);
    } else if (answer->kind != NODE_REFUSED) {
        give_up(x, "the node sent no resources");
    } else if (r->of_write || r->begun) {
        give_up(x, answer->refused.why);
    } else if (answer->refused.reason == CALL_TOO_COSTLY) {
        reply_fault(x, &too_costly);
    } else {
        respond_refusal(x, answer->refused);
    }
}

void reply_to_query(struct exchange *x)
{
    put_text(&x->scim->text, is_list(x) ? LIST_BEGINNING : "");
    for (enum item_type type = ITEM_USER; type <= ITEM_GROUP; type++)
        if (projection_shows_links(&x->scim->rendering.projection, type))
            x->call.ask.query.links |= (uint8_t)(x->call.ask.query.types & 1u << type);
    if (names_attributes(x->scim))
        x->call.ask.query.links |= CALL_KEEPS_TIMES;
    exchange_ask(x, on_answer);
}

struct call_write reply_wants(const struct exchange *x, enum item_type type)
{
    const struct projection *projection = &x->scim->rendering.projection;
    bool shows = x->request.method != METHOD_DELETE &&
                 (x->request.method != METHOD_PATCH || type == ITEM_USER || projection->count > 0);
    return (struct call_write){.shows = shows,
                               .links = shows && (projection_shows_links(projection, type) ||
                                                  reader_left(&x->scim->groups) > 0)};
}

void reply_after_write(struct exchange *x, const struct users_answer *answer)
{
    struct scim_reply *r = x->scim;
    r->of_write = true;
    r->ref = answer->scim_done.ref;
    r->version = answer->scim_done.etag;
    r->status = x->request.method == METHOD_POST ? 201 : 200;
    r->replayed = answer->replayed;
    r->index = answer->index;
    x->call.on_answer = on_answer;
    if (!x->call.ask.write.shows)
        respond_done(x);
    else if (x->call.state == NODE_CALL_CLOSED)
        give_up(x, "the node sent no resource");
}
