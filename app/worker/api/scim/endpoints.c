#include "app/worker/api/scim/endpoints.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/users.h"
#include "app/worker/api/writes.h"
#include "app/worker/fastcgi/fcgi_request.h"
#include "app/worker/http/route.h"
#include "app/shared/scim/attributes.h"
#include "app/shared/scim/compile.h"
#include "app/worker/api/scim/discovery.h"
#include "app/worker/api/scim/parameters.h"
#include "raft/base/loan.h"
#include "raft/sys/clock.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Returns the path of the request's route, without /scim/v2. */
static struct bytes endpoint_of(const struct exchange *x)
{
    const char *path = route_template(x->service->routes, x->request.route.index);
    return bytes_from(bytes_of_text(path), strlen(ROUTE_SCIM));
}

static enum item_type type_of(const struct exchange *x)
{
    return x->request.route.types == 1u << ITEM_GROUP ? ITEM_GROUP : ITEM_USER;
}

/* Returns the resource that the path names; 0 if the request has been answered with 404. */
static uint64_t ref_of_path(struct exchange *x)
{
    uint64_t ref = ref_read(x->request.route.item);
    if (ref != 0 && ref_type(ref) == type_of(x))
        return ref;
    reply_not_found(x);
    return 0;
}

/* Checks the body's media type, encoding and size. If the body is not acceptable, sends an error
 * response and returns false. */
static bool takes_body(struct exchange *x)
{
    struct response refusal = {.status = 415, .accept = SCIM_MEDIA_TYPE ", application/json"};
    if (!request_is_json(&x->request)) {
        refusal.detail = "send the body with `Content-Type: " SCIM_MEDIA_TYPE "` or "
                         "`application/json`";
    } else if (request_is_coded(&x->request)) {
        refusal.detail = "send the body uncompressed, without `Content-Encoding`";
        refusal.accept_encoding = "identity";
    } else if (x->request.too_big) {
        respond_too_big(x);
        return false;
    } else if (x->request.partial) {
        refusal = (struct response){.status = 400, .detail = "Content-Range is not supported"};
    } else {
        return true;
    }
    respond(x, &refusal);
    return false;
}

/* --- reading ---------------------------------------------------------------------------------- */

/* Makes call.ask a QUERY, with the consistency that the request asks for. */
static bool begin_query(struct exchange *x, struct scim_fault *ret_fault)
{
    struct call_query *query = &x->call.ask.query;
    x->call.ask =
        (struct call){.kind = CALL_QUERY,
                      .query = {.types = x->request.route.types, .limit = 1, .scope = x->target}};
    if (bytes_begin(x->request.user_agent, "rollcall-connector/"))
        query->links = CALL_SEES_ALL;
    const char *fault = reading_freshness(&x->request, &query->consistency, &query->min_index);
    if (fault == nullptr)
        fault = preconditions_read(&x->request, x->tags, &x->conditions);
    return fault == nullptr || scim_refuse(ret_fault, "invalidValue", "%s", fault);
}

void endpoints_get(struct exchange *x)
{
    struct scim_fault fault;
    uint64_t ref = reply_open(x) != nullptr ? ref_of_path(x) : 0;
    if (ref == 0)
        return;
    if (!begin_query(x, &fault) || !parameters_read_projection(x, bytes_of_text(""), &fault)) {
        reply_fault(x, &fault);
        return;
    }
    x->call.ask.query.ref = ref;
    reply_to_query(x);
}

static bool read_search(struct bytes body, struct bytes *ret_search, struct scim_fault *ret_fault)
{
    struct body_fault fault;
    struct bytes none;
    if (body_read_object(body, &(struct body_form){0}, &none, &fault) != 0)
        return scim_refuse(ret_fault, "invalidSyntax", "%s", fault.what);
    const uint8_t *brace = memchr(body.at, '{', body.len); /* after any byte order mark */
    *ret_search = bytes_from(body, (size_t)(brace - body.at));
    return true;
}

void endpoints_list(struct exchange *x)
{
    struct scim_fault fault;
    struct bytes search = bytes_of_text("");
    bool posted = x->request.method == METHOD_POST;
    if ((posted && !takes_body(x)) || reply_open(x) == nullptr)
        return;
    if ((!posted || read_search(x->request.body, &search, &fault)) && begin_query(x, &fault) &&
        parameters_read_projection(x, search, &fault) && parameters_read_list(x, search, &fault))
        reply_to_query(x);
    else
        reply_fault(x, &fault);
}

/* --- writing ---------------------------------------------------------------------------------- */

static void explain_key(const struct users_scim_refused *refused, struct scim_fault *ret_fault)
{
    switch (refused->refusal) {
    case SCIM_KEY_TAKEN:
        scim_refuse(ret_fault, "uniqueness",
                    "externalId: the user %" PRIu64 " has it already; each person needs their own",
                    ref_id(refused->other));
        break;
    case SCIM_KEY_CHANGED:
        scim_refuse(ret_fault, "mutability",
                    "externalId: it names this person for good. To correct the mapping, release "
                    "the keys: start again on the set-up page, or ask the application's support "
                    "for POST …/release-keys");
        break;
    case SCIM_KEY_TOO_LATE:
        scim_refuse(ret_fault, "mutability",
                    "externalId: this inactive user has none; if it is the same person, ask the "
                    "application's support to activate it first");
        break;
    default:
        scim_refuse(ret_fault, "uniqueness",
                    "externalId: the group g%" PRIu64
                    " gives roles, and another provider wrote it. Each provider needs its own "
                    "directory; after a rotation, revoke the old token",
                    ref_id(refused->other));
    }
    ret_fault->status = 409;
}

/* Explains a refusal by the rules of raft/directory/roles/replaced.h. */
static void explain_group(const struct users_scim_refused *refused, struct scim_fault *ret_fault)
{
    if (refused->refusal == SCIM_GROUP_REPLACED)
        scim_refuse(ret_fault, "mutability",
                    "externalId: the group g%" PRIu64
                    " gives roles, so it keeps its externalId. If this is a second group, give it "
                    "another name, or match groups by externalId. If it replaces the first, delete "
                    "that or take its roles away. Then dismiss the warning group_replaced on the "
                    "set-up page; until then, no member can be added",
                    ref_id(refused->other));
    else
        scim_refuse(ret_fault, "mutability",
                    "members: none can be added, because another externalId was sent for the "
                    "group g%" PRIu64
                    ", which gives roles. Nothing was changed. Check that no second group has its "
                    "name, dismiss the warning group_replaced on the set-up page, and send the "
                    "group again. Until then, send removals in a request of their own",
                    ref_id(refused->other));
    ret_fault->status = 409;
}

static void explain(const struct exchange *x, const struct users_scim_refused *refused,
                    struct scim_fault *ret_fault)
{
    bool of_group = type_of(x) == ITEM_GROUP;
    const char *name = of_group ? "displayName" : "userName";
    switch (refused->refusal) {
    case SCIM_NAME_TAKEN:
        scim_refuse(ret_fault, "uniqueness",
                    "%s: the %s%" PRIu64 " has it already (upper and lower case count as equal)%s",
                    name, of_group ? "group g" : "user ", ref_id(refused->other),
                    of_group ? "; groups may share a name only if their externalIds differ" : "");
        ret_fault->status = 409;
        return;
    case SCIM_NAME_RESERVED:
        scim_refuse(ret_fault, "uniqueness", "userName: user-N is reserved for the user with id N");
        ret_fault->status = 409;
        return;
    case SCIM_NAME_MISSING:
        scim_refuse(ret_fault, x->request.method == METHOD_PATCH ? "mutability" : "invalidValue",
                    "%s: it is required, and must not be empty", name);
        return;
    case SCIM_KEY_MISSING:
        scim_refuse(ret_fault, "invalidValue",
                    "externalId: it is required; map the provider's unchanging id of the person to "
                    "it, such as objectId in Entra ID. A conformance test that sends none needs a "
                    "directory of its own, with the setting \"match\":\"userName\"");
        return;
    case SCIM_KEY_TAKEN:
    case SCIM_KEY_CHANGED:
    case SCIM_KEY_TOO_LATE:
    case SCIM_OTHER_PROVIDER:
        explain_key(refused, ret_fault);
        return;
    case SCIM_GROUP_REPLACED:
    case SCIM_GROUP_HELD:
        explain_group(refused, ret_fault);
        return;
    case SCIM_NO_TARGET:
        scim_refuse(ret_fault, "noTarget", "operation %u: the filter of its path matches no value",
                    refused->position);
        return;
    case SCIM_BAD_VALUE:
        scim_refuse(ret_fault, "invalidValue",
                    "operation %u: its path or value does not fit the stored attribute",
                    refused->position);
        return;
    case SCIM_TOO_LARGE:
        scim_refuse(ret_fault, nullptr, "the resource would exceed %u bytes without its members",
                    RESOURCE_DOCUMENT_BYTES_MAX);
        ret_fault->status = 413;
        return;
    case SCIM_TOO_COSTLY:
        scim_refuse(ret_fault, "tooMany",
                    "operation %u: the request takes too much work; send fewer operations at once",
                    refused->position);
        return;
    default:
        scim_refuse(ret_fault, nullptr,
                    "a part of the write was lost; nothing was changed, try again");
        ret_fault->status = 503;
    }
}

static void note_skipped(struct exchange *x, uint32_t count)
{
    char detail[128];
    snprintf(detail, sizeof(detail),
             "members: %" PRIu32
             " skipped, because the directory has no user or group with their ids",
             count);
    unsigned status = x->request.method == METHOD_POST ? 201 : x->call.ask.write.shows ? 200 : 204;
    notes_explain(&x->noted, status, nullptr, detail);
    x->noted.cause = REFUSED_SKIPPED_MEMBERS;
}

static bool is_member(struct json_member member, const char *name)
{
    return attribute_name_is(bytes_of(member.key.at + 1, member.key.len - 2), name);
}

/* A creation can match an unmatched user by its email, so a refusal must name that too. This
 * remembers the primary email, or else the one for work, or else the first. */
static void note_email(struct exchange *x, struct bytes emails)
{
    uint8_t text[USER_EMAIL_BYTES_MAX];
    struct writer store = writer_of(text, sizeof(text));
    struct reader list = reader_of(emails);
    struct bytes element, best = {0};
    unsigned best_rank = 0;
    for (bool is_list = json_open_array(&list); is_list && json_next_element(&list, &element);) {
        struct reader in = reader_of(element);
        struct json_member member;
        struct bytes value = {0};
        unsigned rank = 1;
        for (bool is_object = json_open_object(&in); is_object && json_next_member(&in, &member);) {
            if (is_member(member, "value"))
                value = member.value;
            else if (bytes_begin(member.value, "true") && is_member(member, "primary"))
                rank |= 4;
            else if (bytes_begin(member.value, "\"work\"") && is_member(member, "type"))
                rank |= 2;
        }
        if (value.len > 0 && rank > best_rank) {
            best = value;
            best_rank = rank;
        }
    }
    if (best.len > 0)
        notes_set_email(&x->noted, body_string(best, &store));
}

/* Remembers the resource's name for the list of refusals, in case the write fails. If the provider
 * sent a user without a userName, the displayName is used. */
static void note_subject(struct exchange *x, struct bytes object)
{
    static uint8_t text[RESOURCE_DOCUMENT_BYTES_MAX];
    struct reader in = reader_of(object);
    struct json_member member;
    bool has_name = false,
         needs_email = x->request.method == METHOD_POST && type_of(x) == ITEM_USER;
    for (bool is_object = json_open_object(&in);
         is_object && (!has_name || needs_email) && json_next_member(&in, &member);) {
        LENT struct writer store = writer_of(text, sizeof(text));
        bool is_name = is_member(member, type_of(x) == ITEM_USER ? "userName" : "displayName");
        struct bytes name = !has_name && (is_name || is_member(member, "displayName"))
                                ? body_string(member.value, &store)
                                : bytes_of_text("");
        if (name.len > 0)
            notes_set_subject(&x->noted, name);
        has_name |= name.len > 0 && is_name;
        if (needs_email && is_member(member, "emails")) {
            note_email(x, member.value);
            needs_email = false;
        }
    }
}

static enum refusal_cause cause_of(const struct users_scim_refused *refused)
{
    static const enum refusal_cause causes[] = {[SCIM_NAME_TAKEN] = REFUSED_NAME_TAKEN,
                                                [SCIM_NAME_RESERVED] = REFUSED_NAME_RESERVED,
                                                [SCIM_NAME_MISSING] = REFUSED_MISSING_NAME,
                                                [SCIM_KEY_MISSING] = REFUSED_MISSING_KEY,
                                                [SCIM_KEY_TAKEN] = REFUSED_KEY_TAKEN,
                                                [SCIM_KEY_CHANGED] = REFUSED_KEY_CHANGED,
                                                [SCIM_KEY_TOO_LATE] = REFUSED_INACTIVE_ACCOUNT,
                                                [SCIM_OTHER_PROVIDER] = REFUSED_OTHER_PROVIDER,
                                                [SCIM_GROUP_REPLACED] = REFUSED_GROUP_REPLACED,
                                                [SCIM_GROUP_HELD] = REFUSED_GROUP_HELD};
    return refused->refusal < ARRAY_LEN(causes) ? causes[refused->refusal] : REFUSED_OTHER;
}

/* Remembers the user whose userName or externalId a refused creation has, as a possible clue. */
static void note_holder(struct exchange *x, const struct users_scim_refused *refused)
{
    if (x->request.method == METHOD_POST && type_of(x) == ITEM_USER &&
        (refused->refusal == SCIM_NAME_TAKEN || refused->refusal == SCIM_KEY_TAKEN))
        x->noted.holder = ref_id(refused->other);
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    struct scim_fault fault;
    if (answer->kind == USERS_SCIM_DONE && answer->scim_done.ref != 0) {
        struct bytes directory =
            x->target.directory.len > 0 ? x->target.directory : bytes_of_text(DIRECTORY_DEFAULT);
        uint32_t skipped = answer->scim_done.skipped + x->scim->skipped;
        if (skipped > 0) {
            log_event("members_skipped",
                      "directory=%.*s group=g%" PRIu64 " count=%" PRIu32 " index=%" PRIu64,
                      (int)directory.len, directory.at, ref_id(answer->scim_done.ref), skipped,
                      answer->index);
            note_skipped(x, skipped);
        }
        reply_after_write(x, answer);
        return true;
    }
    x->scim->replayed = answer->replayed;
    x->scim->index = answer->index;
    if (answer->kind == USERS_NOT_FOUND) {
        reply_not_found(x);
        return true;
    }
    if (answer->kind == USERS_SCIM_REFUSED) {
        explain(x, &answer->scim_refused, &fault);
        note_holder(x, &answer->scim_refused);
        x->noted.cause = cause_of(&answer->scim_refused);
    } else if (answer->kind == USERS_REJECTED) {
        scim_refuse(&fault, "invalidValue", "the directory refuses this resource");
    } else {
        return false;
    }
    reply_fault(x, &fault);
    return true;
}

/* A SCIM write while its JSON body is compiled into a command. */
struct compiling {
    struct bytes body;
    struct users_command command;
    bool is_valid;
    struct compiled compiled;
    struct scim_fault fault;
    /* Compiling a large body would block the event loop, so another thread does it. The remaining
     * fields are used only in that case. */
    uv_work_t work;
    struct service *service;
    struct fastcgi *lender;
    uint8_t account[DIRECTORY_NAME_BYTES_MAX];
    struct writer name; /* writes the pacing account's name to `account` */
    uint64_t spent_ns;
};

static void compile(struct compiling *c)
{
    c->is_valid = scim_compile(c->body, &c->command.scim, &c->compiled, &c->fault);
}

static void compile_on_thread(uv_work_t *work)
{
    struct compiling *c = CONTAINER_OF(work, struct compiling, work);
    uint64_t began_ns = clock_thread_ns();
    compile(c);
    c->spent_ns = clock_thread_ns() - began_ns;
}

/* Copies to the reply the parts of the body that the write ignores: a user's `groups`, and the
 * number of skipped ids. They are reported in /refusals after the write. */
static void keep_ignored(struct scim_reply *r, enum item_type type, const struct compiled *compiled)
{
    static_assert(9 * COMPILE_GROUPS_MAX < 2 * FILTER_BYTES_MAX, "they fit in place of filters");
    const uint8_t *start = r->store.at;
    if (compiled->groups.len > 0)
        put_raw(&r->store, bytes_from(compiled->groups, 1));
    r->groups = reader_of(writer_since(&r->store, start));
    *(type == ITEM_GROUP ? &r->skipped : &r->unjoined) = compiled->skipped;
}

/* Returns true if a valid body has an externalId that is null or empty. */
static bool drops_key(struct bytes body)
{
    struct reader in = reader_of(body);
    struct json_member member;
    for (bool is_object = json_open_object(&in); is_object && json_next_member(&in, &member);)
        if (attribute_name_is(bytes_of(member.key.at + 1, member.key.len - 2), "externalId"))
            return bytes_begin(member.value, "null") || bytes_begin(member.value, "\"\"");
    return false;
}

/* Sends the compiled command to the node, or the compilation error to the client. If the request
 * ended during the compilation, `x` is nullptr, and the command is only freed. */
static void submit(struct exchange *x, struct compiling *c)
{
    struct json_error error;
    bool is_whole = x != nullptr &&
                    (c->command.scim.verb == SCIM_CREATE || c->command.scim.verb == SCIM_REPLACE);
    if (is_whole && c->is_valid)
        note_subject(x, c->command.scim.change);
    else if (is_whole && c->body.len <= REQUEST_BODY_BYTES_MAX && json_check(c->body, &error) == 0)
        note_subject(x, c->body);
    if (x != nullptr && !c->is_valid) {
        reply_fault(x, &c->fault);
    } else if (x != nullptr) {
        if (c->command.scim.verb == SCIM_CREATE)
            x->noted.key_hash = note_key_hash(c->command.scim.change);
        keep_ignored(x->scim, type_of(x), &c->compiled);
        x->scim->drops_key = c->command.scim.verb == SCIM_REPLACE && type_of(x) == ITEM_USER &&
                             c->body.len <= REQUEST_BODY_BYTES_MAX && drops_key(c->body);
        writes_submit_showing(x, &c->command, reply_wants(x, type_of(x)), on_written);
    }
    free(c->compiled.memory);
}

static void on_compiled(uv_work_t *work, int status)
{
    struct compiling *c = CONTAINER_OF(work, struct compiling, work);
    assert(status == 0); /* Nothing cancels this work, so libuv reports no error. */
    pacing_charge_body(&c->service->pacing, writer_bytes(&c->name), c->spent_ns);
    submit(c->service->compiling, c);
    c->service->compiling = nullptr;
    fastcgi_return_body(c->lender);
}

static void compile_aside(struct exchange *x, const struct compiling *write)
{
    /* One static instance is enough, because a worker handles one large body at a time. */
    static struct compiling aside;
    aside = *write;
    aside.service = x->service;
    aside.name = writer_of(aside.account, sizeof(aside.account));
    put_raw(&aside.name, exchange_account(x));
    aside.lender = fastcgi_borrow_body(x->connection);
    x->service->compiling = x;
    int error = uv_queue_work(x->service->loop, &aside.work, compile_on_thread, on_compiled);
    assert(error == 0);
}

void endpoints_write(struct exchange *x)
{
    static const uint8_t verbs[METHOD_OTHER] = {
        [METHOD_POST] = SCIM_CREATE,
        [METHOD_PUT] = SCIM_REPLACE,
        [METHOD_PATCH] = SCIM_PATCH,
        [METHOD_DELETE] = SCIM_DELETE,
    };
    if (x->request.method == METHOD_DELETE && type_of(x) == ITEM_USER &&
        x->request.route.user_id != 0 && request_has_parameter(&x->request, "erase")) {
        api_users_delete(x);
        return;
    }
    if (reply_open(x) == nullptr)
        return;
    uint8_t verb = verbs[x->request.method];
    uint64_t ref = verb == SCIM_CREATE ? ref_of(type_of(x), 0) : ref_of_path(x);
    if (verb != SCIM_CREATE && ref == 0)
        return;
    struct users_command command = {
        .kind = USERS_SCIM,
        .scim = {.verb = verb, .type = (uint8_t)ref_type(ref), .id = ref_id(ref)},
    };
    if ((verb != SCIM_DELETE && !takes_body(x)) || !writes_read_fields(x, &command))
        return;
    struct compiling write = {.body = x->request.body, .command = command};
    write.is_valid =
        verb == SCIM_DELETE || parameters_read_projection(x, bytes_of_text(""), &write.fault);
    if (write.is_valid && write.body.len > REQUEST_BODY_BYTES_MAX) {
        compile_aside(x, &write);
        return;
    }
    if (write.is_valid && verb != SCIM_DELETE)
        compile(&write);
    submit(x, &write);
}

/* --- discovery -------------------------------------------------------------------------------- */

void endpoints_discover(struct exchange *x)
{
    uint8_t name_store[256], base_store[RENDER_BASE_BYTES_MAX];
    struct writer name = writer_of(name_store, sizeof(name_store));
    struct writer base = writer_of(base_store, sizeof(base_store));
    enum discovery_kind kind = bytes_begin(endpoint_of(x), "/Schemas") ? DISCOVERY_SCHEMAS
                               : bytes_begin(endpoint_of(x), "/ResourceTypes")
                                   ? DISCOVERY_RESOURCE_TYPES
                                   : DISCOVERY_CONFIG;
    if (request_has_parameter(&x->request, "filter")) { /* RFC 7644 §4 */
        respond_problem(x, PROBLEM_FORBIDDEN, "filter: this endpoint takes none");
        return;
    }
    uint8_t *store = malloc(DISCOVERY_BYTES_MAX);
    if (store == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(store, DISCOVERY_BYTES_MAX);
    reply_put_base(&base, x);
    if (request_decode(x->request.route.item, &name) != 0 ||
        !scim_discover(&out, kind, writer_bytes(&name), writer_bytes(&base))) {
        free(store);
        respond_problem(x, PROBLEM_NOT_FOUND, "there is none with this id; see the whole list");
        return;
    }
    assert(!out.bad);
    struct response response = {
        .status = 200,
        .content_type = request_scim_media_type(&x->request),
        .cache_control = "private, no-cache",
        .vary = "Accept",
    };
    page_respond(x, &response, writer_bytes(&out), store);
}

void endpoints_other(struct exchange *x)
{
    struct response response = {
        .status = 404,
        .detail = "there is nothing at this path; the endpoints are /Users, /Groups, "
                  "/ServiceProviderConfig, /ResourceTypes and /Schemas, and " ROUTE_SCIM_ADVICE,
    };
    if (attribute_name_is(x->request.route.item, "/Bulk") ||
        attribute_name_is(x->request.route.item, "/Me")) {
        response.status = 501;
        response.detail = "/Bulk and /Me are not supported: send requests to /Users and /Groups";
    }
    respond(x, &response);
}
