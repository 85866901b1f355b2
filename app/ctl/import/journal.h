/*
 * How far an import is, in a file beside what is imported: so that one that was interrupted goes on
 * where it was, and one that is done is not done again.
 *
 * One line, written in place by one write, and durable before what it says is relied upon:
 *
 *     rollcall-import 1 file=… cluster=… line=… …
 *
 * All lines before `line` are settled. Those from `line` up to `ahead` may have been sent: they are
 * sent again, each under the key that it had.
 *
 * For a file with ids or groups, the new reference of each settled row follows that line, as 8
 * bytes.
 */
#ifndef ROLLCALL_CTL_IMPORT_JOURNAL_H
#define ROLLCALL_CTL_IMPORT_JOURNAL_H

#include "raft/base/bytes.h"

/* `offset`: of `line` in the file. `index`: of the log's last entry that is known to be the
 * import's. `time_ms`: when this was written. `doubtful`: lines before this one may have been sent
 * so long ago that their keys are forgotten. `salt`: drawn when this was made, and in all keys: who
 * deletes it and imports again gets no answers of before. */
/* clang-format off */
#define JOURNAL_NUMBERS(N) \
    N(line) N(ahead) N(offset) N(created) N(again) N(refused) N(refused_bytes) N(index) N(time_ms) \
    N(doubtful) N(done) N(salt)
/* Release 0.3.0 wrote none of these. `users` and `groups`: the first id that the file may keep, or
 * 0 until its ids are reserved. `lost`: the links that were dropped. */
#define JOURNAL_LATER_NUMBERS(N) N(users) N(groups) N(lost)
/* clang-format on */
#define JOURNAL_NUMBER(name) uint64_t name;

struct journal {
    uint64_t file[2];    /* digest of what is imported */
    uint64_t cluster[2]; /* its id */
    JOURNAL_NUMBERS(JOURNAL_NUMBER)
    JOURNAL_LATER_NUMBERS(JOURNAL_NUMBER)
};

/* Opens or makes it, and locks it; zeros where there was none. A descriptor, or −errno; -EBADMSG:
 * it is none; -EWOULDBLOCK: another import has it. */
[[nodiscard]] int journal_open(const char *path, struct journal *ret_journal);
/* 0 or −errno. */
[[nodiscard]] int journal_save(int fd, const struct journal *journal);
/* Save the references of the rows from `first` to before `end` durably, and load those that were
 * saved. Both return 0 or −errno. */
[[nodiscard]] int journal_save_refs(int fd, const uint64_t *refs, uint64_t first, uint64_t end);
[[nodiscard]] int journal_load_refs(int fd, uint64_t *refs, uint64_t count);

#endif
