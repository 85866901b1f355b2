#include "app/worker/api/uploads/upload_slots.h"

#include "app/shared/options.h"
#include "raft/base/siphash.h"
#include "raft/directory/protocol/scope.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

static struct {
    int file;
    uint32_t count;
    struct siphash_key key; /* It is random, so that nobody can choose two names with one byte. */
    /* A process never conflicts with its own locks, so it also lists them. For each slot, this has
     * the byte of the directory, or 0 if this process does not hold the slot. */
    off_t held[OPTIONS_FILE_READERS_MAX];
} slots;

int upload_slots_open(uint32_t count)
{
    assert(count <= OPTIONS_FILE_READERS_MAX);
    slots.count = count;
    if (getentropy(&slots.key, sizeof(slots.key)) != 0)
        return -errno;
    slots.file = memfd_create("upload-slots", MFD_CLOEXEC);
    return slots.file < 0 ? -errno : 0;
}

/* Returns -EAGAIN if another process holds the byte. */
static int set_lock(off_t byte, short type)
{
    struct flock lock = {.l_type = type, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1};
    if (fcntl(slots.file, F_SETLK, &lock) == 0)
        return 0;
    return errno == EACCES ? -EAGAIN : -errno;
}

static off_t byte_of_directory(struct bytes name)
{
    uint64_t hash = siphash(slots.key, name.len > 0 ? name : bytes_of_text(DIRECTORY_DEFAULT));
    return (off_t)(OPTIONS_FILE_READERS_MAX + (hash >> 2));
}

int upload_slots_take(struct bytes directory, struct upload_slot *ret_slot)
{
    off_t byte = byte_of_directory(directory);
    for (uint32_t number = 0; number < slots.count; number++)
        if (slots.held[number] == byte)
            return -EEXIST;
    int error = set_lock(byte, F_WRLCK);
    if (error != 0)
        return error == -EAGAIN ? -EEXIST : error;
    for (uint32_t number = 0; number < slots.count; number++) {
        if (slots.held[number] == 0 && set_lock(number, F_WRLCK) == 0) {
            slots.held[number] = byte;
            *ret_slot = (struct upload_slot){number};
            return 0;
        }
    }
    (void)set_lock(byte, F_UNLCK);
    return -EBUSY;
}

void upload_slots_give_back(struct upload_slot slot)
{
    assert(slots.held[slot.number] != 0);
    (void)set_lock(slot.number, F_UNLCK);
    (void)set_lock(slots.held[slot.number], F_UNLCK);
    slots.held[slot.number] = 0;
}
