#include "raft/directory/protocol/program.h"

SCHEMA_FIELD_CODEC(filter_node, FILTER_NODE_FIELDS)
SCHEMA_FIELD_CODEC(patch_operation, PATCH_OPERATION_FIELDS)
