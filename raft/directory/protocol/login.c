#include "raft/directory/protocol/login.h"

#include "raft/base/json.h"

SCHEMA_FIELD_CODEC(login_group, LOGIN_GROUP_FIELDS)

/* If this bit is set in the encoded `users` count, the group's `key` is encoded too. */
#define MARK_KEY (UINT64_C(1) << 63)

void put_group_summary(struct writer *out, struct group_summary summary)
{
    const struct group_summary *value = &summary;
    summary.users |= summary.key.len > 0 ? MARK_KEY : 0;
    GROUP_SUMMARY_FIELDS(SCHEMA_PUT)
    if (summary.key.len > 0)
        put_bytes(out, summary.key);
}

struct group_summary get_group_summary(struct reader *in)
{
    struct group_summary summary = {0}, *value = &summary;
    GROUP_SUMMARY_FIELDS(SCHEMA_GET)
    if ((summary.users & MARK_KEY) != 0)
        summary.key = get_bytes(in);
    summary.users &= ~MARK_KEY;
    return summary;
}

bool login_question_valid(struct bytes question)
{
    return question.len > 1 && question.at[0] < LOGIN_KEYS &&
           json_utf8_fits(bytes_from(question, 1), LOGIN_VALUE_BYTES_MAX);
}
