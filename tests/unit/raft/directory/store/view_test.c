#include "raft/directory/store/view.h"

#include "raft/directory/protocol/declared.h"
#include "raft/directory/store/person.h"
#include "tests/unit/raft/directory/script.h"

#define DOCUMENT(name, key, email)                                                            \
    T("{\"userName\":\"" name "\",\"externalId\":\"" key "\",\"emails\":[{\"value\":\"" email \
      "\"}]}")

#define NUMBERED(number) \
    T("{\"userName\":\"a\",\"" DECLARED_ENTERPRISE_URN "\":{\"employeeNumber\":" number "}}")

/* view_put skips unchanged texts, and view_check compares its indexes with freshly built ones. */
Test(view, the_indexes_follow_a_change_of_any_single_text_of_a_user)
{
    const struct user_row users[] = {
        {.name = T("Ann")},
        {.name = T("Bob")},
        {.email = T("a@x")},
        {.email = T("b@x")},
        {.email = T("b@x"), .document = T("{}")},
        {.document = DOCUMENT("a", "a", "a@x")},
        {.document = DOCUMENT("a", "a", "a@x"), .flags = PERSON_INACTIVE},
        {.document = DOCUMENT("b", "a", "a@x")},
        {.document = DOCUMENT("a", "b", "a@x")},
        {.document = DOCUMENT("a", "a", "b@x")},
        {.document = T("{\"userName\":\"a\"}")},
        {.document = NUMBERED("\"n1\"")},
        {.document = NUMBERED("\"n1\""), .flags = PERSON_INACTIVE},
        {.document = NUMBERED("\"N1\"")},
        {.document = NUMBERED("[\"n1\",\"n2\"]")},
    };
    struct state_view view = {.indexes = {.unhashed = true}};
    for (size_t from = 0; from < ARRAY_LEN(users); from++) {
        for (size_t to = 0; to < ARRAY_LEN(users); to++) {
            view_put(&view, &(struct row){TABLE_USERS, .user = users[from]});
            view_put(&view, &(struct row){TABLE_USERS, .user = users[to]});
            view_check(&view, 1);
        }
    }
    view_unpin(&view);
}
