/* The stored logs of released formats, which must replay as they did when they were written. */
#include "tests/unit/raft/directory/recording.h"

#include "tests/unit/raft/directory/support.h"

#include <glob.h>
#include <inttypes.h>

#define LOGS "tests/formats/logs/"

/* Returns the uncompressed file. The next call overwrites it. */
static struct writer read_log(const char *path)
{
    static uint8_t at[32u << 20];
    char command[256];
    snprintf(command, sizeof(command), "xz --decompress --stdout %s", path);
    FILE *pipe = popen(command, "r"); // NOLINT(bugprone-command-processor)
    must(pipe != nullptr);
    struct writer log = writer_of(at, sizeof(at));
    log.at += fread(at, 1, sizeof(at), pipe);
    cr_assert(writer_room(&log) > 0 && pclose(pipe) == 0, "cannot read all of %s", path);
    return log;
}

Test(recording, every_stored_entry_gives_its_original_answer_and_state)
{
    glob_t files;
    must(glob(LOGS "*.xz", 0, nullptr, &files) == 0);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        struct writer log = read_log(files.gl_pathv[i]);
        struct recording_result result = recording_replay(writer_bytes(&log));
        cr_assert(result.error == nullptr, "%s, seed %" PRIu64 ", entry %" PRIu64 ": %s",
                  files.gl_pathv[i], result.seed, result.index, result.error);
        must(result.entries > 0);
    }
    globfree(&files);
}

Test(recording, a_wrong_checksum_or_a_cut_is_noticed)
{
    struct writer log = read_log(LOGS "01.xz");
    struct bytes whole = writer_bytes(&log);
    must(recording_replay(bytes_of(whole.at, whole.len - 1)).error != nullptr);
    log.at[-1] ^= 1;
    must(recording_replay(whole).error != nullptr);
}
