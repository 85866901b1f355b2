#include "app/worker/api/announcements.h"

#include "app/worker/api/listing.h"
#include "app/worker/api/reading.h"
#include "app/worker/api/writes.h"
#include "raft/directory/protocol/user_json.h"

#define NO_SUCH_ANNOUNCEMENT "this user is not, or no longer, an announcement of this token"

static void put_user(struct writer *out, const struct exchange *x, struct reader *in)
{
    (void)x;
    struct user user = user_get(in);
    user_json_put(out, &user);
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    (void)x;
    put_text(out, "&after=");
    put_decimal(out, user_get(in).id);
}

void announcements_get(struct exchange *x)
{
    static const struct listing_kind kind = {"/announcements", CALL_BY_ID, put_user, put_after,
                                             NO_SUCH_ANNOUNCEMENT};
    const char *fault = listing_begin(x, &kind);
    struct call_list *list = &x->call.ask.list;
    list->activity = ACTIVITY_ANNOUNCED;
    if (x->target.token.len == 0 && x->scope.role == TOKEN_SUPPORT)
        list->text = bytes_of_text(x->scope.name);
    if (fault == nullptr && reading_number(&x->request, "after", 0, USER_ID_MAX, &list->after) < 0)
        fault = "`after` must be the id of a user, given once";
    listing_ask(x, fault);
}

static bool on_written(struct exchange *x, const struct users_answer *answer)
{
    if (answer->kind == USERS_NOT_FOUND)
        writes_answer_problem(x, answer, PROBLEM_NOT_FOUND, NO_SUCH_ANNOUNCEMENT);
    return answer->kind == USERS_NOT_FOUND;
}

void announcements_delete(struct exchange *x)
{
    struct users_command command = {.kind = USERS_WITHDRAW, .withdraw = {x->request.route.user_id}};
    if (exchange_knows_query(x, "") && writes_read_fields(x, &command))
        writes_submit(x, &command, on_written);
}
