#include "raft/base/work.h"

uint64_t work_meter;
