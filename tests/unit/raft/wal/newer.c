#include "tests/unit/raft/wal/newer.h"

#include "raft/wal/wal.h"
#include "tests/unit/raft/wal/fake_disk.h"

static void on_durable(void *context, struct raft_mark mark)
{
    (void)context, (void)mark;
}

static void on_failed(void *context, const char *what, int error)
{
    (void)context, (void)what, (void)error;
    UNREACHABLE();
}

void newer_append(struct disk *disk, const char *cluster, uint64_t node, uint32_t segment_bytes)
{
    struct fake_runner runner;
    fake_runner_init(&runner);
    struct wal_options options = {.disk = disk,
                                  .runner = &runner.runner,
                                  .node = node,
                                  .cluster = cluster,
                                  .segment_bytes = segment_bytes,
                                  .on_durable = on_durable,
                                  .on_failed = on_failed};
    struct wal *wal;
    struct wal_recovered recovered;
    int result = wal_open(&options, &wal, &recovered);
    assert(result == 0 && !recovered.fresh);
    wal_append(wal, index_next(recovered.last), recovered.hard.term, RAFT_COMMAND,
               bytes_of_text("a request id, a time, and a tag of a version to come"));
    wal_flush(wal, true);
    fake_runner_drain(&runner);
    wal_close(wal);
}
