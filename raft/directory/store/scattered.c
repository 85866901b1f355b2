#include "raft/directory/store/scattered.h"

static thread_local struct map_builder *collecting;

void scattered_collect(struct map_builder *builder)
{
    assert((builder == nullptr) != (collecting == nullptr));
    collecting = builder;
}

void scattered_set(struct map *indexes, bool add, struct bytes key)
{
    assert(add || collecting == nullptr);
    if (!add)
        (void)map_delete(indexes, key);
    else if (collecting == nullptr)
        (void)map_put(indexes, key, (struct bytes){0});
    else
        map_builder_add(collecting, (struct map_row){.key = key});
}
