#include "raft/base/work.h"

thread_local uint64_t work_meter;
