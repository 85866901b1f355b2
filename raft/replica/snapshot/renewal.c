/* Replaces the files that still hold erased data. renewal.h states the rules. */
#include "raft/replica/snapshot/renewal.h"

#include <inttypes.h>

/* Records new erasures, and begins a renewal when one is due (rules 1 and 2 of renewal.h). */
static void schedule(const struct renewal *renewal, struct renewal_schedule *files, uint64_t erased,
                     uint64_t period_ms, uint64_t now_ms)
{
    if (erased > files->noticed) {
        if (files->waiting.index == 0)
            files->waiting.since_ms = now_ms;
        uint64_t due_ms = now_ms + period_ms / 2;
        if (files->waiting.index == 0 && renewal->was_ready && files->due_ms < due_ms)
            files->due_ms = due_ms;
        files->waiting.index = files->noticed = erased;
    }
    if (files->waiting.index == 0 || files->under_way.index != 0 || now_ms < files->due_ms ||
        !renewal->was_ready)
        return;
    files->under_way = files->waiting;
    files->waiting.index = 0;
    files->due_ms = now_ms + period_ms / 4 * 3;
}

/*
 * Continues the removal of log segments that hold erased data (rule 3 of renewal.h). Returns the
 * index up to which the log must be compacted, or 0.
 */
static uint64_t renew_log(struct renewal *renewal, const struct driver *driver)
{
    raft_index erased = {renewal->log.under_way.index}, last = raft_status(driver->raft).last;
    if (erased.n == 0)
        return 0;
    if (renewal->segment == 0 && wal_has_records_before(driver->wal, erased)) {
        renewal->segment = wal_end_segment(driver->wal);
        renewal->last = last;
        if (renewal->segment == 0)
            return erased.n; /* If the disk is full, compaction makes room for a new segment. */
    }
    if (!wal_is_removed(driver->wal, renewal->segment))
        return index_min(renewal->last, last).n; /* The log may have been truncated since. */
    assert(driver->log_start >= erased.n);
    driver_log(driver, "log_renewed", "the log holds nothing that was erased up to entry %" PRIu64,
               erased.n);
    renewal->log.under_way.index = renewal->segment = renewal->last.n = 0;
    return 0;
}

/*
 * Continues the removal of log segments that hold damaged entries (rule 5 of renewal.h). Returns
 * the index up to which the log must be compacted, or 0.
 */
static uint64_t drop_damage(struct renewal *renewal, const struct driver *driver, bool damaged)
{
    raft_index last = raft_status(driver->raft).last;
    if (renewal->damaged_segment != 0 && wal_is_removed(driver->wal, renewal->damaged_segment)) {
        driver_log(driver, "log_repaired", "the damaged part of the log is removed");
        renewal->damaged_segment = 0;
    }
    if (renewal->damaged_segment == 0 && damaged) {
        renewal->damaged_segment = wal_end_segment(driver->wal);
        renewal->damaged_last = last;
    }
    return renewal->damaged_segment != 0 ? index_min(renewal->damaged_last, last).n : 0;
}

void renewal_tick(struct renewal *renewal, const struct driver *driver, struct saves *saves,
                  bool ready, bool damaged, uint64_t now_ms)
{
    saves->cut_wanted = drop_damage(renewal, driver, ready && damaged);
    if (driver->options.erase_ms == 0)
        return;
    uint64_t erased = fsm_status(driver->fsm).erased;
    schedule(renewal, &renewal->log, erased, driver->options.erase_ms, now_ms);
    schedule(renewal, &renewal->store, erased, driver->options.erase_ms, now_ms);
    renewal->was_ready = ready;
    uint64_t cut = renew_log(renewal, driver);
    if (cut != 0) /* An erasure has a deadline, so it takes priority over damage. */
        saves->cut_wanted = cut;
    saves->last_wanted = renewal->store.under_way.index;
}

uint64_t renewal_store_wanted(const struct renewal *renewal, const struct saves *saves)
{
    uint64_t erased = renewal->store.under_way.index;
    /* Redis rewrites its files only once a saved snapshot includes the erasure. */
    return saves->last >= erased ? erased : 0;
}

void renewal_store_done(struct renewal *renewal, const struct driver *driver,
                        const struct saves *saves)
{
    uint64_t erased = renewal->store.under_way.index;
    assert(erased != 0 && saves->last >= erased);
    driver_log(driver, "redis_renewed",
               "the files of Redis hold nothing that was erased up to entry %" PRIu64, erased);
    renewal->store.under_way.index = 0;
}

void renewal_store_lost(struct renewal *renewal)
{
    if (renewal->store.under_way.index == 0)
        renewal->store.noticed = 0;
}

static uint64_t overdue_ms(const struct renewal_schedule *files, const struct driver *driver)
{
    struct erasures oldest = files->under_way.index != 0 ? files->under_way : files->waiting;
    uint64_t end_ms = oldest.since_ms + driver->options.erase_ms, now_ms = driver_now_ms(driver);
    return oldest.index != 0 && now_ms > end_ms ? now_ms - end_ms : 0;
}

static bool is_pending(const struct renewal_schedule *files, uint64_t erased)
{
    return erased > files->noticed || files->waiting.index != 0 || files->under_way.index != 0;
}

struct replica_erasure renewal_status(const struct renewal *renewal, const struct driver *driver)
{
    uint64_t erased = driver->fsm != nullptr ? fsm_status(driver->fsm).erased : 0;
    uint64_t log_ms = overdue_ms(&renewal->log, driver);
    uint64_t store_ms = overdue_ms(&renewal->store, driver);
    return (struct replica_erasure){
        .pending = is_pending(&renewal->log, erased) || is_pending(&renewal->store, erased),
        .overdue_ms = log_ms > store_ms ? log_ms : store_ms,
    };
}
