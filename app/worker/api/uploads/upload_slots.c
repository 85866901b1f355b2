#include "app/worker/api/uploads/upload_slots.h"

#include "app/shared/options.h"
#include "raft/base/siphash.h"
#include "raft/directory/protocol/scope.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

/* The slot for small files comes first, and the directories' bytes follow the last slot. */
#define SLOTS_MAX  (1 + OPTIONS_FILE_READERS_MAX)
#define CLAIMS_MAX 2048u

static struct {
    int file;
    uint32_t count;
    struct siphash_key key; /* It is random, so that nobody can choose two names with one byte. */
    /* A process never conflicts with its own locks, so it also lists them. */
    bool is_held[SLOTS_MAX];
    off_t claimed[CLAIMS_MAX];
    uint32_t claims;
} slots;

int upload_slots_open(uint32_t count)
{
    assert(count <= OPTIONS_FILE_READERS_MAX);
    slots.count = 1 + count;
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
    return (off_t)(SLOTS_MAX + (hash >> 2));
}

/* Returns the byte's position in `claimed`, or `claims` if this process does not hold it. */
static uint32_t find_claim(off_t byte)
{
    uint32_t i = 0;
    while (i < slots.claims && slots.claimed[i] != byte)
        i++;
    return i;
}

int upload_slots_claim(struct bytes directory, struct upload_slot *ret_slot)
{
    off_t byte = byte_of_directory(directory);
    if (find_claim(byte) < slots.claims)
        return -EEXIST;
    if (slots.claims == CLAIMS_MAX)
        return -EBUSY;
    int error = set_lock(byte, F_WRLCK);
    if (error != 0)
        return error == -EAGAIN ? -EEXIST : error;
    slots.claimed[slots.claims++] = byte;
    *ret_slot = (struct upload_slot){.directory = byte};
    return 0;
}

bool upload_slots_take(struct upload_slot *slot, bool is_small)
{
    assert(!slot->is_taken);
    for (uint32_t number = is_small ? 0 : 1; number < slots.count; number++) {
        if (!slots.is_held[number] && set_lock(number, F_WRLCK) == 0) {
            slots.is_held[number] = slot->is_taken = true;
            slot->number = number;
            return true;
        }
    }
    return false;
}

void upload_slots_give_back(struct upload_slot slot)
{
    if (slot.is_taken) {
        (void)set_lock(slot.number, F_UNLCK);
        slots.is_held[slot.number] = false;
    }
    uint32_t i = find_claim(slot.directory);
    assert(i < slots.claims);
    (void)set_lock(slot.directory, F_UNLCK);
    slots.claimed[i] = slots.claimed[--slots.claims];
}
