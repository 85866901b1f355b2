/*
 * merge BASE FILE prints the full backup that the node would have written instead of the changes in
 * FILE. So `check`, `restore` and `directory load` need to know nothing about changes.
 *
 * The changes are held in memory. The base passes through in the order of its keys, and takes none.
 * The output gets its END only if it has the digest that FILE states, so no reader accepts the
 * output of a failed merge.
 */
#include "app/ctl/ctl.h"

#include "app/ctl/backup_input.h"
#include "app/ctl/target.h"
#include "raft/sys/log.h"
#include "raft/sys/message.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* --- a file of changes ------------------------------------------------------------------------ */

struct changes_file {
    struct fsm fsm;
    struct backup_reader reader;
    struct map stored, removed; /* The rows of `removed` have no values. */
};

static int load_change(struct fsm *fsm, struct map_row row)
{
    struct changes_file *changes = CONTAINER_OF(fsm, struct changes_file, fsm);
    uint8_t key[MAP_KEY_MAX];
    if (row.key.len == 0)
        return -EBADMSG;
    memcpy(key, row.key.at, row.key.len);
    struct map *rows = (key[0] & BACKUP_REMOVED) != 0 ? &changes->removed : &changes->stored;
    key[0] &= (uint8_t)~BACKUP_REMOVED;
    return map_put(rows, bytes_of(key, row.key.len), row.value) ? 0 : -EBADMSG;
}

/* Neither input is compared with its own summary, because the digest of the output covers both. */
static int accept_summary(struct fsm *fsm, const struct fsm_summary *summary)
{
    (void)fsm;
    (void)summary;
    return 0;
}

static enum ctl_exit refuse(const char *path, int error, const char *text)
{
    log_event("backup_bad", "file=%s text=\"%s\"", path, text);
    return error == -EBADMSG ? CTL_DAMAGED : CTL_FAILED;
}

/* `changes` must be released with changes_done, also after a failure. */
static enum ctl_exit changes_load(struct changes_file *changes, const char *path)
{
    static const struct fsm_ops ops = {.load = load_change, .loaded = accept_summary};
    *changes = (struct changes_file){.fsm = {&ops}};
    int result = backup_input_changes(&changes->reader, path, &changes->fsm);
    return result == 0 ? CTL_DONE : refuse(path, result, changes->reader.text);
}

static void changes_done(struct changes_file *changes)
{
    map_drop(&changes->stored);
    map_drop(&changes->removed);
}

enum ctl_exit ctl_check_changes(const struct ctl_arguments *arguments)
{
    struct changes_file changes;
    enum ctl_exit code = changes_load(&changes, arguments->path);
    if (code == CTL_DONE)
        message_output("%s: index=%" PRIu64 " since=%" PRIu64 " stored=%" PRIu64 " removed=%" PRIu64
                       "\n",
                       arguments->path, changes.reader.head.index, changes.reader.since,
                       changes.stored.count, changes.removed.count);
    changes_done(&changes);
    return code;
}

/* --- merging ---------------------------------------------------------------------------------- */

/* The keys of the stored or the removed rows that the base has not reached yet. */
struct upcoming {
    struct map_cursor cursor;
    struct map_row row; /* the first of them, if `has_row` */
    bool has_row;
};

struct merge {
    struct fsm fsm; /* It takes the rows of the base. */
    struct upcoming stored, removed;
    struct backup_writer writer;
    int error;             /* the first error of the output */
    uint64_t rows, digest; /* of the output so far */
    struct writer chunk;
    uint8_t chunk_bytes[BACKUP_CHUNK_BYTES];
};

static void advance(struct upcoming *upcoming)
{
    upcoming->has_row = map_next(&upcoming->cursor, &upcoming->row);
}

static void begin_upcoming(struct upcoming *upcoming, const struct map *rows)
{
    map_seek(&upcoming->cursor, rows, (struct map_range){0, rows->count});
    advance(upcoming);
}

static bool is_before(const struct upcoming *upcoming, struct bytes key)
{
    if (!upcoming->has_row)
        return false;
    struct bytes own = upcoming->row.key;
    int order = memcmp(own.at, key.at, own.len < key.len ? own.len : key.len);
    return order != 0 ? order < 0 : own.len < key.len;
}

static bool is_at(const struct upcoming *upcoming, struct bytes key)
{
    return upcoming->has_row && bytes_equal(upcoming->row.key, key);
}

static void flush(struct merge *merge)
{
    if (merge->error == 0)
        merge->error = backup_block(&merge->writer, writer_bytes(&merge->chunk));
    merge->chunk = writer_of(merge->chunk_bytes, sizeof(merge->chunk_bytes));
}

static void emit(struct merge *merge, struct map_row row)
{
    if (writer_room(&merge->chunk) < 2 * sizeof(uint32_t) + row.key.len + row.value.len)
        flush(merge);
    backup_row_put(&merge->chunk, row);
    merge->rows++;
    merge->digest += map_row_hash(row.key, row.value);
}

static void emit_stored(struct merge *merge)
{
    emit(merge, merge->stored.row);
    advance(&merge->stored);
}

static int load_base_row(struct fsm *fsm, struct map_row row)
{
    struct merge *merge = CONTAINER_OF(fsm, struct merge, fsm);
    while (is_before(&merge->stored, row.key))
        emit_stored(merge);
    if (is_at(&merge->stored, row.key))
        emit_stored(merge);
    else if (is_at(&merge->removed, row.key))
        advance(&merge->removed);
    else
        emit(merge, row);
    return 0;
}

static enum ctl_exit refuse_output(int error)
{
    log_event("backup_failed", "file=- text=\"%s\"", target_text(error));
    return CTL_FAILED;
}

static enum ctl_exit print_merged(const char *base_path, const struct changes_file *changes)
{
    static const struct fsm_ops ops = {.load = load_base_row, .loaded = accept_summary};
    const struct backup_head *head = &changes->reader.head;
    struct target target;
    struct backup_reader base;
    int result = target_open(&target, "-");
    if (result != 0)
        return refuse_output(result);
    struct merge merge = {.fsm = {&ops}, .writer = {.write = target_write, .context = &target}};
    merge.chunk = writer_of(merge.chunk_bytes, sizeof(merge.chunk_bytes));
    merge.error = backup_begin(&merge.writer, head);
    begin_upcoming(&merge.stored, &changes->stored);
    begin_upcoming(&merge.removed, &changes->removed);

    result = backup_input_check(&base, base_path, &merge.fsm, &merge.fsm);
    if (result != 0)
        return refuse(base_path, result, base.text);
    while (merge.stored.has_row)
        emit_stored(&merge);
    flush(&merge);
    if (base.head.index != changes->reader.since || merge.rows != head->rows ||
        merge.digest != head->digest)
        return refuse(base_path, -EBADMSG, "it is not the base of these changes");
    result = target_finish(&target, merge.error != 0 ? merge.error : backup_finish(&merge.writer));
    return result == 0 ? CTL_DONE : refuse_output(result);
}

enum ctl_exit ctl_merge(const struct ctl_arguments *arguments)
{
    struct changes_file changes;
    enum ctl_exit code = changes_load(&changes, arguments->word[1]);
    if (code == CTL_DONE)
        code = print_merged(arguments->word[0], &changes);
    changes_done(&changes);
    return code;
}
