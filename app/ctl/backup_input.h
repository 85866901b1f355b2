/*
 * Reads the backup that a command was given: a file or a pipe, plain or compressed with gzip.
 *
 * The first bytes tell the two kinds apart, and not the name. A compressed backup is accepted only
 * if gzip's own checksum and length are right too, and nothing follows them, because an earlier
 * release depends on `gzip -d` to read it.
 */
#ifndef ROLLCALL_CTL_BACKUP_INPUT_H
#define ROLLCALL_CTL_BACKUP_INPUT_H

#include "app/ctl/progress.h"
#include "raft/node/backup.h"

/*
 * Loads a backup into a fresh state. The path `-` is standard input, and `progress` may be nullptr.
 * The reader is done afterwards, and has the head, or after any error the text. -EBADMSG means that
 * the backup is cut or damaged.
 */
[[nodiscard]] int backup_input_load(struct backup_reader *reader, const char *path, struct fsm *fsm,
                                    struct progress *progress);

/* Does the same with a machine that has only `load` and `loaded`. A file of an earlier format has
 * no rows, and is loaded into the state `old`. */
[[nodiscard]] int backup_input_check(struct backup_reader *reader, const char *path,
                                     struct fsm *verifier, struct fsm *old);

/* Does the same for a file of changes (backup_load_changes). */
[[nodiscard]] int backup_input_changes(struct backup_reader *reader, const char *path,
                                       struct fsm *fsm);

#endif
