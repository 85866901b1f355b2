#include "app/worker/api/item.h"

#include "app/worker/api/reading.h"
#include "raft/directory/protocol/user_json.h"

bool item_take(struct exchange *x, const struct call_users *users, struct user *ret_user)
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

void item_ask(struct exchange *x, const char *fault,
              void (*on_users)(struct exchange *x, const struct call_users *users))
{
    x->call.ask.list.after = x->request.route.user_id - 1;
    x->call.ask.list.limit = 1;
    x->call.ask.list.one = true;
    reading_ask(x, fault, on_users, respond_refusal);
}
