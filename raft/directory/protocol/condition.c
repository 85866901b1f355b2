#include "raft/directory/protocol/condition.h"

bool condition_matches(const struct condition *condition, uint64_t tag)
{
    if (condition->kind != CONDITION_LIST)
        return condition->kind == CONDITION_ANY;
    struct reader in = reader_of(condition->tags);
    while (reader_left(&in) > 0)
        if (get_u64(&in) == tag)
            return true;
    return false;
}

bool conditions_hold(const struct condition *if_match, const struct condition *if_none_match,
                     uint64_t tag)
{
    if (if_match->kind != CONDITION_NONE && !condition_matches(if_match, tag))
        return false;
    return !condition_matches(if_none_match, tag);
}
