#include "raft/directory/language/login.h"

#include "raft/base/json.h"

SCHEMA_FIELD_CODEC(login_group, LOGIN_GROUP_FIELDS)
SCHEMA_FIELD_CODEC(group_summary, GROUP_SUMMARY_FIELDS)

bool login_question_valid(struct bytes question)
{
    return question.len > 1 && question.at[0] < LOGIN_KEYS &&
           json_utf8_fits(bytes_from(question, 1), LOGIN_VALUE_BYTES_MAX);
}
