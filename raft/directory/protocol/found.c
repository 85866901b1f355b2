#include "raft/directory/protocol/found.h"

SCHEMA_FIELD_CODEC(found_user, FOUND_USER_FIELDS)
