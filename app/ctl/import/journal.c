#include "app/ctl/import/journal.h"

#include "raft/base/json.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define HEAD "rollcall-import 1 file="
/* Shorter than what a disk writes at once. */
#define BYTES 500u

#define PUT(name)                  \
    put_text(&out, " " #name "="); \
    put_decimal(&out, journal->name);
#define GET(name)                         \
    json_get_literal(&in, " " #name "="); \
    journal.name = json_get_u64(&in);

int journal_open(const char *path, struct journal *ret_journal)
{
    uint8_t at[BYTES];
    struct journal journal = {.line = 0};
    int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    bool locked = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0;
    ssize_t got = locked ? pread(fd, at, sizeof(at), 0) : -1;
    if (got < 0) {
        int error = errno;
        if (fd >= 0)
            close(fd);
        return -error;
    }
    struct reader in = reader_of(bytes_of(at, (size_t)got));
    if (got > 0) {
        json_get_literal(&in, HEAD);
        journal.file[0] = get_hex(&in, 16);
        journal.file[1] = get_hex(&in, 16);
        json_get_literal(&in, " cluster=");
        journal.cluster[0] = get_hex(&in, 16);
        journal.cluster[1] = get_hex(&in, 16);
        JOURNAL_NUMBERS(GET)
        if (memmem(at, (size_t)got, " users=", strlen(" users=")) != nullptr) {
            JOURNAL_LATER_NUMBERS(GET)
        }
        json_get_literal(&in, " ");
    }
    if (in.bad) {
        close(fd);
        return -EBADMSG;
    }
    *ret_journal = journal;
    return fd;
}

int journal_save(int fd, const struct journal *journal)
{
    uint8_t at[BYTES];
    struct writer out = writer_of(at, sizeof(at));
    put_text(&out, HEAD);
    put_hex(&out, journal->file[0], 16);
    put_hex(&out, journal->file[1], 16);
    put_text(&out, " cluster=");
    put_hex(&out, journal->cluster[0], 16);
    put_hex(&out, journal->cluster[1], 16);
    JOURNAL_NUMBERS(PUT)
    JOURNAL_LATER_NUMBERS(PUT)
    put_text(&out, " ");
    assert(!out.bad);
    while (writer_room(&out) > 1)
        put_text(&out, " ");
    put_text(&out, "\n");
    ssize_t put = pwrite(fd, at, sizeof(at), 0);
    if (put != (ssize_t)sizeof(at))
        return put < 0 ? -errno : -ENOSPC;
    return fdatasync(fd) == 0 ? 0 : -errno;
}

int journal_save_refs(int fd, const uint64_t *refs, uint64_t first, uint64_t end)
{
    size_t len = (end - first) * sizeof(*refs);
    ssize_t put = pwrite(fd, refs + first, len, (off_t)(BYTES + first * sizeof(*refs)));
    if (put != (ssize_t)len)
        return put < 0 ? -errno : -ENOSPC;
    return len == 0 || fdatasync(fd) == 0 ? 0 : -errno;
}

int journal_load_refs(int fd, uint64_t *refs, uint64_t count)
{
    return pread(fd, refs, count * sizeof(*refs), BYTES) < 0 ? -errno : 0;
}
