/* Opening a log: acting on what judge.c found. Numbers in brackets are rules of wal.h. */
#include "raft/wal/judge.h"
#include "raft/wal/state.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct opening {
    struct wal *wal;
    struct wal_recovered *recovered;
    struct wal_listing listing;
    struct wal_judge judge;
    struct record_hard_state hard; /* as it shall be */
};

/* --- term and vote ---------------------------------------------------------------------------- */

/* Nothing was ever promised. */
static bool is_blank(const struct record_hard_state *state)
{
    return state->hard.term.n == 0 && state->segment == 0;
}

static int refuse_hard_state(const struct opening *opening)
{
    bool missing = opening->wal->hard_state.health == HARD_STATE_NONE;
    wal_complain(opening->recovered,
                 "the file " HARD_STATE_FILE
                 " %s: without term and vote this node could vote twice; restore the file, or "
                 "restore the node from its peers or a backup",
                 missing ? "is missing beside the log" : "is damaged");
    return -EBADMSG;
}

static int read_hard_state(struct opening *opening)
{
    struct wal *wal = opening->wal;
    struct hard_state_file *file = &wal->hard_state;
    int result = hard_state_open(wal->disk, wal->options.node, file);
    if (result == -EBADMSG)
        wal_complain(opening->recovered,
                     "the file " HARD_STATE_FILE
                     " belongs to another node: check --id, ROLLCALL_CLUSTER and --dir");
    if (result == -EPROTONOSUPPORT)
        return wal_refuse_format(opening->recovered, "the file " HARD_STATE_FILE, file->version,
                                 RECORD_HARD_STATE_VERSION);
    if (result != 0)
        return result;
    if (file->now.identity.members > 0) /* the directory knows better than the options */
        wal->options.alone =
            file->now.identity.members == 1 && file->now.identity.member[0] == wal->options.node;
    opening->hard = file->now;
    wal->owner.cluster_id = file->now.identity.cluster;
    opening->recovered->damaged_hard_state_blocks = file->damaged;
    if (opening->hard.identity.disk == 0)
        opening->hard.identity.disk = file->now.identity.disk = wal->options.generation;
    if (file->health == HARD_STATE_NONE && opening->listing.count == 0)
        return hard_state_make(wal->disk, &file->now, file);
    if ((file->health == HARD_STATE_NONE || file->health == HARD_STATE_LOST) && wal->options.alone)
        return refuse_hard_state(opening);
    return 0;
}

/* An older floor, and a new one: the node must reach both. */
static struct raft_floor higher(struct raft_floor a, struct raft_floor b)
{
    if (!a.known || !b.known)
        return (struct raft_floor){.known = false};
    return log_end_less(a.index, a.term, b.index, b.term) ? b : a;
}

static void doubt(struct opening *opening, struct raft_floor floor)
{
    struct raft_hard_state *hard = &opening->hard.hard;
    hard->floor = hard->recovering ? higher(hard->floor, floor) : floor;
    hard->recovering = true;
    hard->rolled_back = false; /* what it lost now nobody remembers */
}

/* (15) Of the vote, not of the log: it may have been given in any term since. */
static void doubt_vote(struct opening *opening)
{
    const struct hard_state_file *file = &opening->wal->hard_state;
    struct raft_hard_state *hard = &opening->hard.hard;
    raft_term last_term = opening->judge.known.walk.tail.last_term;
    bool old = term_less(hard->term, last_term);
    if (file->health == HARD_STATE_KNOWN && !old)
        return;
    if (old)
        hard->term = last_term;
    hard->voted = false;
    hard->vote.n = 0;
    if (opening->wal->options.alone)
        hard->term.n++;
    else
        doubt(opening, (struct raft_floor){.known = false});
    wal_complain(opening->recovered, "the newest state of the file " HARD_STATE_FILE " %s: %s",
                 file->health == HARD_STATE_NONE    ? "is missing, with the file"
                 : file->health == HARD_STATE_KNOWN ? "is older than the log"
                                                    : "may be lost",
                 opening->wal->options.alone ? "the node goes on in a new term"
                                             : "the node does not vote until its log is whole");
}

/* --- what to do ------------------------------------------------------------------------------- */

static void say_missing(const struct opening *opening)
{
    const struct wal_listing *listing = &opening->listing;
    for (uint32_t i = 1; i < listing->count; i++) {
        if (listing->number[i] != listing->number[i - 1] + 1)
            wal_complain(opening->recovered,
                         "segments %016" PRIx64 ".wal to %016" PRIx64 ".wal are missing",
                         listing->number[i - 1] + 1, listing->number[i] - 1);
    }
    uint64_t newest = listing->count == 0 ? 0 : listing->number[listing->count - 1];
    if (opening->wal->hard_state.now.segment > newest)
        wal_complain(opening->recovered, "segment %016" PRIx64 ".wal is missing",
                     opening->wal->hard_state.now.segment);
}

#define ASK_FOR_FILES \
    "nothing was changed; restore the files, or the node from its peers or a backup"

static void say_snapshot_needed(const struct opening *opening)
{
    const struct wal_map *map = &opening->judge.known.map;
    const struct wal_lost_payload *lost = &map->lost_payload[0];
    wal_complain(
        opening->recovered,
        "%016" PRIx64 ".wal is damaged at offset %" PRIu64 ", in log entry %" PRIu64
        " of term %" PRIu64 " (%" PRIu32
        " such entries in all), which was durable: a single node starts only with a "
        "snapshot of entry %" PRIu64
        " or later; without one, restore the files, or the node from its peers or a backup",
        lost->segment, lost->offset, lost->index.n, lost->term.n, map->lost,
        opening->recovered->last_damaged.n);
}

static int refuse_short(const struct opening *opening)
{
    const struct wal_judge *judge = &opening->judge;
    say_missing(opening);
    if (judge->lost)
        wal_complain(opening->recovered,
                     "the first record of the log cannot be read, and the node was in term %" PRIu64
                     ": " ASK_FOR_FILES,
                     opening->hard.hard.term.n);
    else
        wal_complain(opening->recovered,
                     "%016" PRIx64 ".wal is damaged at offset %" PRIu64 ", after log entry %" PRIu64
                     ", where more %s durable: " ASK_FOR_FILES,
                     judge->known.walk.segment, judge->known.walk.offset,
                     judge->known.walk.tail.last.n,
                     judge->ending == WAL_ENDS_SHORT ? "was" : "may have been");
    return -EBADMSG;
}

static void say_cut(const struct opening *opening)
{
    const struct wal_judge *judge = &opening->judge;
    static const char *const why[] = {
        [WAL_ENDS_CLEAN] = "",
        [WAL_ENDS_TORN] = "a write was torn that was not acknowledged",
        [WAL_ENDS_RECOVERING] = "a write was torn, or its records are damaged",
        [WAL_ENDS_SHORT] = "durable records there are damaged or missing",
    };
    say_missing(opening);
    wal_complain(opening->recovered,
                 "%016" PRIx64 ".wal is cut at offset %" PRIu64 ", after log entry %" PRIu64 ": %s",
                 judge->known.walk.segment, judge->known.walk.offset, judge->known.walk.tail.last.n,
                 why[judge->ending]);
    if (!opening->wal->options.alone && judge->ending != WAL_ENDS_TORN)
        wal_complain(opening->recovered, "the node does not vote until its log is whole");
}

static void say_repaired(const struct opening *opening)
{
    struct wal_recovered *recovered = opening->recovered;
    const struct wal_patches *patches = &opening->judge.patches;
    const struct wal_map *map = &opening->judge.known.map;
    const struct wal_lost_payload *lost = &map->lost_payload[0];
    if (recovered->repaired > 0 && patches->count > 0)
        wal_complain(recovered,
                     "%" PRIu32 " damaged headers were repaired, the first in %016" PRIx64
                     ".wal at offset %" PRIu64,
                     recovered->repaired, patches->at[0].segment, patches->at[0].offset);
    if (opening->judge.cut == 0 && opening->judge.untidy)
        wal_complain(recovered, "unused sectors after the end of the log were damaged");
    recovered->lost_payloads = map->lost;
    if (map->lost > 0 && !opening->wal->options.alone)
        wal_complain(recovered,
                     "%" PRIu32 " entries are damaged, the first is %" PRIu64 " in %016" PRIx64
                     ".wal at offset %" PRIu64 ": the node fetches them from other nodes",
                     map->lost, lost->index.n, lost->segment, lost->offset);
}

/* Refuses, or says in opening->hard what is to be so before anything is changed. */
static int decide(struct opening *opening)
{
    const struct wal_judge *judge = &opening->judge;
    bool alone = opening->wal->options.alone;
    bool forgot =
        judge->lost || judge->ending == WAL_ENDS_SHORT || judge->ending == WAL_ENDS_RECOVERING;

    /* (12), (11) One that is alone cuts the last write only, and only where its end is known. */
    const struct wal_map *map = &judge->known.map;
    if (alone && map->lost > 0) {
        opening->recovered->last_damaged = map->lost_payload[map->lost - 1].index;
        say_snapshot_needed(opening);
        if (!opening->wal->options.checks_snapshot)
            return -EBADMSG;
    }
    bool end_known = judge->end.known || judge->one_block_lost;
    if (alone && forgot && !(judge->ending == WAL_ENDS_RECOVERING && end_known))
        return refuse_short(opening);
    if (alone && forgot)
        opening->recovered->uncut_end = judge->end;

    /* (13) A member goes on, and is recovering. */
    if (judge->lost) {
        say_missing(opening);
        wal_complain(opening->recovered,
                     "the first record of the log cannot be read: the whole log is removed, and "
                     "the node does not vote until it is complete again");
    } else {
        if (judge->cut != 0)
            say_cut(opening);
        say_repaired(opening);
    }
    if (!alone && forgot)
        doubt(opening, judge->end);
    doubt_vote(opening);

    /* (14) */
    opening->hard.cut = judge->lost ? 0 : judge->cut;
    uint64_t kept = judge->lost ? 0 : judge->known.walk.segment;
    if (opening->hard.segment > kept)
        opening->hard.segment = kept;
    return 0;
}

/* --- doing it --------------------------------------------------------------------------------- */

static int write_hard_state(struct opening *opening)
{
    struct hard_state_file *file = &opening->wal->hard_state;
    opening->hard.node = opening->wal->options.node;
    wal_next_start(&opening->hard.starts, opening->hard.starts.count + 1,
                   opening->wal->options.generation);
    opening->wal->promised = opening->hard;
    if (!hard_state_is_open(file))
        return hard_state_make(opening->wal->disk, &opening->hard, file);
    int result = hard_state_write(file, &opening->hard);
    if (result == 0 && file->damaged > 0)
        result = hard_state_refresh(file);
    return result;
}

/* Newest first, so that a crash leaves none missing in between. */
static int remove_from(const struct opening *opening, uint32_t first)
{
    int result = 0;
    for (uint32_t i = opening->listing.count; i-- > first && result == 0;)
        result = wal_segment_remove(opening->wal->disk, opening->listing.number[i]);
    return result;
}

/*
 * A log that never was, or that was lost: its first segment, with the record that says whose. The
 * next is not begun before that is durable: two segments with nothing in them would look like a log
 * that lost all.
 */
static int make_log(struct opening *opening)
{
    struct wal *wal = opening->wal;
    wal->map.tail.generation = wal->options.generation;
    int result = wal_prepare_now(wal);
    if (result != 0 || wal->full)
        return wal->make.error;
    wal_next_segment(wal);
    wal_flush(wal, true);
    return wal->failed ? -EIO : 0;
}

/* (17) Writes the pages of segment i that its tail copies restore. */
static int restore_pages(struct opening *opening, uint32_t i)
{
    struct wal_judge *judge = &opening->judge;
    struct disk *disk = judge->disk;
    uint64_t number = opening->listing.number[i];
    int file, result = wal_judge_load(judge, i);
    if (result == 0)
        result = wal_patch_open(disk, number, &file);
    if (result != 0)
        return result;
    for (uint32_t k = 0; k < judge->copies.restored && result == 0; k++) {
        uint64_t page = judge->copies.restored_page[k];
        result = disk->ops->write(disk, file, page, judge->bytes + page, DISK_PAGE_BYTES);
        wal_complain(opening->recovered,
                     "%016" PRIx64 ".wal was torn or damaged at offset %" PRIu64
                     ", and is restored from the copy of that sector",
                     number, page);
    }
    int closed = wal_patch_close(disk, file);
    return result == 0 ? closed : result;
}

/* Whether the last segment gets tail copies, with its records ending where the walk stands. */
static bool gets_tail_copies(const struct opening *opening)
{
    const struct wal_walk *walk = &opening->judge.known.walk;
    uint64_t records_end = wal_records_end(opening->wal, walk->size);
    return records_end < walk->size && walk->offset <= records_end;
}

/* (17) Makes both tail copies say that the log ends at `end`. The log up to there is durable. */
static int reset_tail_copies(struct opening *opening, uint64_t end)
{
    struct wal *wal = opening->wal;
    struct disk *disk = wal->disk;
    const struct wal_walk *walk = &opening->judge.known.walk;
    size_t len = end % DISK_PAGE_BYTES;
    int result = len > 0 ? wal_segment_load(disk, wal->file, end - len, wal->tail_page, len) : 0;
    if (result != 0)
        return result;
    wal_tail_copy_seal(wal->tail_page, walk->tail.generation, walk->segment, end);
    memcpy(wal->tail_page + DISK_PAGE_BYTES, wal->tail_page, DISK_PAGE_BYTES);
    result = disk->ops->write(disk, wal->file, wal_tail_copies_offset(walk->size), wal->tail_page,
                              WAL_TAIL_COPIES_BYTES);
    return result == 0 ? disk->ops->sync(disk, wal->file) : result;
}

/* Ends a block that was cut with a header mirror of its own; nothing was written behind it yet. */
static int write_end(struct opening *opening, int file)
{
    struct wal_judge *judge = &opening->judge;
    struct wal_walk *walk = &judge->known.walk;
    struct wal_map *map = &judge->known.map;
    struct disk *disk = judge->disk;
    uint64_t kept = walk->offset, first = kept / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES;
    memset(judge->bytes + walk->offset, 0, (size_t)(walk->size - walk->offset));
    if (walk->count > 0) {
        uint64_t offset = wal_sector_after(walk->offset);
        struct record mirror = wal_header_mirror(&map->tail, walk->count, walk->heads);
        struct writer out = writer_of(judge->bytes + offset, (size_t)(walk->size - offset));
        record_put(&out, &mirror);
        assert(!out.bad); /* wal_walk sees to it that there is room */
        wal_map_add(map, &mirror);
        walk->offset = wal_sector_after(offset + writer_len(&out));
    }
    wal_unused_put(judge->bytes + walk->offset, (size_t)(walk->size - walk->offset),
                   map->tail.generation, walk->segment, walk->offset);
    uint64_t end = walk->size;
    int result = 0;
    if (gets_tail_copies(opening)) { /* the write below puts the page of `first` at risk */
        end = wal_tail_copies_offset(walk->size);
        result = disk->ops->sync(disk, file);
        result = result == 0 ? reset_tail_copies(opening, kept) : result;
    }
    if (result == 0 && first < end)
        result = disk->ops->write(disk, file, first, judge->bytes + first, (size_t)(end - first));
    return result == 0 ? disk->ops->sync(disk, file) : result;
}

/* The log goes on where the known records end. */
static int take_over(struct opening *opening, bool rewrite_end)
{
    struct wal *wal = opening->wal;
    struct wal_judge *judge = &opening->judge;
    int result = wal_segment_open(wal->disk, judge->known.walk.segment, &wal->file);
    if (result == 0 && rewrite_end)
        result = write_end(opening, wal->file);
    wal->map = judge->known.map;
    wal->offset = judge->known.walk.offset;
    return result;
}

/*
 * A process that was killed leaves written bytes that were never synced, and that were read as good
 * just now: they must be durable before anything builds on them. They are written again, too: after
 * a sync that failed the kernel may take for clean what it could not write, and the next sync for
 * done. (The hard state is written again for the same reason.) This is so of the last block only.
 */
static int write_last_block(struct opening *opening)
{
    struct wal *wal = opening->wal;
    struct disk *disk = wal->disk;
    const struct wal_walk *block = &opening->judge.before.walk;
    void *memory; /* aligned: the file may be written past the page cache */
    if (block->segment != opening->judge.known.walk.segment || block->offset >= wal->offset)
        return 0;
    size_t len = (size_t)(wal->offset - block->offset);
    if (posix_memalign(&memory, 4096, len) != 0)
        return -ENOMEM;
    int result = wal_segment_load(disk, wal->file, block->offset, memory, len);
    if (result == 0)
        result = disk->ops->write(disk, wal->file, block->offset, memory, len);
    free(memory);
    return result;
}

static int sync_last(struct opening *opening)
{
    struct wal *wal = opening->wal;
    struct disk *disk = wal->disk;
    uint64_t newest = opening->judge.known.walk.segment;
    int result = write_last_block(opening);
    if (result == 0)
        result = disk->ops->sync(disk, wal->file);
    if (result == 0 && gets_tail_copies(opening))
        result = reset_tail_copies(opening, wal->offset);
    if (result == 0)
        result = disk->ops->sync_directory(disk);
    if (result != 0 || (opening->hard.cut == 0 && opening->hard.segment == newest))
        return result;
    opening->hard.cut = 0;
    opening->hard.segment = newest;
    return hard_state_write(&wal->hard_state, &opening->hard);
}

static int act(struct opening *opening)
{
    struct wal *wal = opening->wal;
    struct wal_judge *judge = &opening->judge;
    if (judge->used_end > judge->known.walk.offset)
        opening->recovered->cut_bytes = judge->used_end - judge->known.walk.offset;
    int result = write_hard_state(opening);
    if (result == 0 && judge->lost)
        result = remove_from(opening, 0);
    if (result != 0 || judge->lost)
        return result == 0 ? make_log(opening) : result;
    /* Tail copies that are not kept up to date must be erased. */
    bool rewrite_end =
        judge->cut != 0 || judge->untidy || (judge->copies.valid > 0 && !gets_tail_copies(opening));
    for (uint32_t i = 0; i <= judge->known.listed && result == 0; i++)
        result = judge->restored[i] ? restore_pages(opening, i) : 0;
    if (result == 0)
        result = wal_patches_apply(wal->disk, &judge->patches);
    if (result == 0)
        result = remove_from(opening, judge->known.listed + 1);
    if (result == 0 && rewrite_end)
        result = wal_judge_load(judge, judge->known.listed);
    if (result == 0)
        result = take_over(opening, rewrite_end);
    return result == 0 ? sync_last(opening) : result;
}

/* This comes first: the hard state beside a log of another format may look damaged. */
static int check_format(const struct opening *opening)
{
    struct disk *disk = opening->wal->disk;
    uint8_t head[RECORD_HEADER_BYTES];
    int file;
    if (opening->listing.count == 0 ||
        wal_segment_open(disk, opening->listing.number[0], &file) != 0)
        return 0; /* wal_judge reports a segment that cannot be read */
    int result = disk->ops->read(disk, file, 0, head, sizeof(head));
    (void)!disk->ops->close(disk, file);
    uint32_t version = result == 0 ? record_version(bytes_of(head, sizeof(head))) : 0;
    if (version == 0 || version == RECORD_VERSION)
        return 0;
    return wal_refuse_format(opening->recovered, "the log", version, RECORD_VERSION);
}

static int recover(struct opening *opening)
{
    struct wal *wal = opening->wal;
    struct wal_judge *judge = &opening->judge;
    struct wal_recovered *recovered = opening->recovered;
    int result = wal_segments_list(wal->disk, &opening->listing);
    if (result == 0)
        result = check_format(opening);
    if (result == 0)
        result = read_hard_state(opening);
    bool blank = is_blank(&opening->hard) && hard_state_is_open(&wal->hard_state);
    judge->known.map = wal->map;
    judge->known.walk.owner = wal->owner;
    if (result == 0 && opening->listing.count > 0)
        result = wal_judge(judge);
    else
        judge->lost = true;
    if (result != 0)
        return result;
    recovered->fresh = judge->lost && blank && opening->listing.count <= 1;
    if (recovered->fresh) {
        opening->hard = wal->hard_state.now;
        result = write_hard_state(opening);
        result = result == 0 ? remove_from(opening, 0) : result;
        result = result == 0 ? make_log(opening) : result;
    } else {
        result = decide(opening);
        result = result == 0 ? act(opening) : result;
    }
    wal->map.synced = wal->map.tail.sequence;
    recovered->last = wal->map.tail.last;
    recovered->hard = wal->hard_state.now.hard;
    return result;
}

/* What comes unasked at start cannot wait for a job. */
static int get_ready(struct wal *wal)
{
    int result = wal_room(wal) == 0 ? wal_prepare_now(wal) : 0;
    if (result != 0)
        return result;
    wal->disk->ops->go_direct(wal->disk, wal->file);
    wal_prepare(wal); /* last: a job is under way after it */
    return 0;
}

static struct wal *new_wal(const struct wal_options *options)
{
    struct wal *wal = calloc(1, sizeof(*wal));
    if (wal == nullptr)
        return nullptr;
    wal->options = *options;
    wal->disk = options->disk;
    wal->file = WAL_NO_FILE;
    memcpy(wal->cluster, options->cluster, strlen(options->cluster) + 1);
    wal->owner.node = options->node;
    wal->owner.cluster = bytes_of_text(wal->cluster);
    wal->gathered = &wal->batch[0];
    wal->in_flight = &wal->batch[1];
    wal->batch[0].buffer = aligned_alloc(4096, WAL_BATCH_BYTES_MAX);
    wal->batch[1].buffer = aligned_alloc(4096, WAL_BATCH_BYTES_MAX);
    wal->tail_page = aligned_alloc(4096, WAL_TAIL_COPIES_BYTES);
    if (!wal_map_init(&wal->map) || wal->batch[0].buffer == nullptr ||
        wal->batch[1].buffer == nullptr || wal->tail_page == nullptr) {
        wal_close(wal);
        return nullptr;
    }
    return wal;
}

int wal_open(const struct wal_options *options, struct wal **ret_wal,
             struct wal_recovered *ret_recovered)
{
    assert(options->segment_bytes >= 4096 && options->segment_bytes % DISK_SECTOR_BYTES == 0);
    assert(strlen(options->cluster) < sizeof(((struct wal *)0)->cluster));
    memset(ret_recovered, 0, sizeof(*ret_recovered));
    struct opening *opening = malloc(sizeof(*opening));
    struct wal *wal = new_wal(options);
    int result = -ENOMEM;
    if (opening != nullptr && wal != nullptr) {
        opening->wal = wal;
        opening->recovered = ret_recovered;
        opening->hard = (struct record_hard_state){.sequence = 0};
        opening->judge = (struct wal_judge){
            .disk = wal->disk,
            .listing = &opening->listing,
            .hard_state = &wal->hard_state,
            .segment_bytes = options->segment_bytes,
            .recovered = ret_recovered,
        };
        result = recover(opening);
        wal_judge_done(&opening->judge);
    }
    if (result == 0)
        result = get_ready(wal);
    free(opening);
    if (result != 0) {
        /* Where a job makes the next segment the memory is its own: the process is about to end. */
        if (wal == nullptr || wal->next_state != WAL_NEXT_BEING_MADE)
            wal_close(wal);
        return result;
    }
    *ret_wal = wal;
    return 0;
}
