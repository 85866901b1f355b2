#include "raft/directory/store/undelivered.h"

#define DIRECTORY_TYPES \
    (1u << EVENT_DIRECTORY_DELETED | 1u << EVENT_DIRECTORY_LOADED | 1u << EVENT_DIRECTORY_RESTORED)

uint64_t undelivered_types(const struct state_view *view, const struct webhook_row *endpoint)
{
    if (endpoint->types == 0)
        return UINT64_MAX;
    return endpoint->types | 1u << EVENT_LOST | (view->counters.fence_6 != 0 ? DIRECTORY_TYPES : 0);
}
