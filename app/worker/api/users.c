#include "app/worker/api/users.h"

#include "app/worker/api/listing.h"
#include "app/worker/api/person_search.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/user_list.h"
#include "app/worker/api/writes.h"
#include "raft/directory/protocol/user_json.h"

#include <inttypes.h>
#include <stdio.h>

/* --- reading ---------------------------------------------------------------------------------- */

void api_users_list(struct exchange *x)
{
    if (request_has_parameter(&x->request, "person"))
        person_search_get(x);
    else
        listing_ask(x, user_list_begin(x));
}

/* Takes the user from a list of one. Returns false if the request has got an error. */
static bool take_item(struct exchange *x, const struct call_users *users, struct user *ret_user)
{
    node_client_cancel(x->service->node, &x->call); /* one that goes on is no list of one */
    struct reader in = reader_of(users->users);
    struct user user = {.id = 0};
    if (reader_left(&in) > 0)
        user = user_get(&in);
    if (!reader_done(&in)) {
        node_client_distrust(x->service->node, "its users cannot be read");
        respond_refused(x, "the node's answer could not be read");
        return false;
    }
    if (user.id != x->request.route.user_id) {
        respond_not_found(x, users->index, NO_SUCH_USER);
        return false;
    }
    *ret_user = user;
    return true;
}

static void answer_item(struct exchange *x, const struct call_users *users)
{
    struct user user;
    if (!take_item(x, users, &user))
        return;
    struct response response = reading_response(x, users->index, user.index);
    if (reading_answers(x, &response))
        return;
    uint8_t body[USER_JSON_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    user_json_put(&out, &user);
    response.body = writer_bytes(&out);
    respond(x, &response);
}

void api_users_get(struct exchange *x)
{
    const char *fault = reading_begin(x);
    x->call.ask.list.after = x->request.route.user_id - 1;
    x->call.ask.list.limit = 1;
    x->call.ask.list.one = true;
    reading_ask(x, fault, answer_item, respond_refusal);
}

/* --- writing ---------------------------------------------------------------------------------- */

/* Parses the JSON body as a user or a patch. Returns false if it has answered with an error. */
static bool read_body(struct exchange *x, bool patch, struct users_command *command,
                      struct body_text *text, struct body_user *ret_user)
{
    struct body_fault fault;
    if (!writes_read_head(x, patch, command))
        return false;
    int bad = patch ? body_read_patch(x->request.body, text, ret_user, &fault)
                    : body_read_user(x->request.body, text, ret_user, &fault);
    if (bad == 0 && command->kind != USERS_CREATE)
        bad = body_read_active(x->request.body, ret_user, &fault);
    if (bad != 0)
        respond_problem(x, fault.malformed ? PROBLEM_MALFORMED_JSON : PROBLEM_INVALID_USER,
                        fault.what);
    return bad == 0;
}

/* If the body has another `id` than the path, this answers with an error and returns false. */
static bool is_of_path(struct exchange *x, struct bytes id)
{
    uint8_t store[24];
    char detail[96];
    struct writer path = writer_of(store, sizeof(store));
    put_decimal(&path, x->request.route.user_id);
    if (id.len == 0 || bytes_equal(id, writer_bytes(&path)))
        return true;
    snprintf(detail, sizeof(detail),
             "id: it must be %" PRIu64 ", as in the path; ids do not change",
             x->request.route.user_id);
    respond_problem(x, PROBLEM_INVALID_USER, detail);
    return false;
}

void api_users_post(struct exchange *x)
{
    struct users_command command = {.kind = USERS_CREATE};
    struct body_text text;
    struct body_user user;
    if (!read_body(x, false, &command, &text, &user))
        return;
    command.create.texts = user.texts;
    writes_submit(x, &command, nullptr);
}

void api_users_put(struct exchange *x)
{
    struct users_command command = {.kind = USERS_REPLACE};
    struct body_text text;
    struct body_user user;
    if (!read_body(x, false, &command, &text, &user) || !is_of_path(x, user.id))
        return;
    /* A PUT can deactivate a user, but never reactivates one. Otherwise a client that always sends
     * "active":true would give access back to people who have left. */
    bool deactivates = (user.sets & USERS_SETS_INACTIVE) != 0;
    command.replace = (struct users_replace){x->request.route.user_id, user.texts, deactivates};
    writes_submit(x, &command, nullptr);
}

void api_users_patch(struct exchange *x)
{
    struct users_command command = {.kind = USERS_PATCH};
    struct body_text text;
    struct body_user user;
    if (!read_body(x, true, &command, &text, &user) || !is_of_path(x, user.id))
        return;
    command.patch = (struct users_patch){x->request.route.user_id, user.sets, user.texts};
    writes_submit(x, &command, nullptr);
}

void api_users_delete(struct exchange *x)
{
    struct users_command command = {.kind = USERS_DELETE, .delete = {x->request.route.user_id}};
    int erases = reading_choice(&x->request, "erase", "false", "true");
    if (erases > 0)
        command = (struct users_command){.kind = USERS_ERASE, .erase = {x->request.route.user_id}};
    if (erases < 0)
        respond_problem(x, PROBLEM_INVALID_PARAMETER,
                        "`erase` must be `true` or `false`, given once");
    else if (writes_read_fields(x, &command))
        writes_submit(x, &command, nullptr);
}
