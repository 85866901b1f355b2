/* Backup files: all of a state goes in and comes out, and no damage goes by. */
#include "raft/node/backup.h"

#include "raft/base/crc32c.h"
#include "raft/directory/fsm.h"
#include "raft/legacy/legacy.h"
#include "tests/unit/raft/directory/support.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define ANSWERS_MAX 4096u

/* A file in memory; `room` is what the disk behind it has. */
struct memory {
    uint8_t *at;
    size_t len, next, room;
};

static int append(void *context, struct bytes bytes)
{
    struct memory *memory = context;
    if (memory->len + bytes.len > memory->room)
        return -ENOSPC;
    memory->at = realloc(memory->at, memory->len + bytes.len);
    memcpy(memory->at + memory->len, bytes.at, bytes.len);
    memory->len += bytes.len;
    return 0;
}

static int64_t take(void *context, uint8_t *buffer, size_t len)
{
    struct memory *memory = context;
    size_t left = memory->len - memory->next;
    if (len > left)
        len = left;
    if (len > 0)
        memcpy(buffer, memory->at + memory->next, len);
    memory->next += len;
    return (int64_t)len;
}

static struct state *some_users(uint64_t count)
{
    struct state *users = state_new(ANSWERS_MAX);
    static const char *const names[] = {"", "Ann", "Zo\xc3\xab"};
    for (uint64_t i = 1; i <= count; i++)
        must(create(users, i + 5, i, names[i % 3]).created.id == i);
    return users;
}

static int save(struct state *users, struct memory *memory)
{
    struct backup_writer writer = {.write = append, .context = memory};
    struct backup_head head = {
        .cluster = bytes_of_text("old"),
        .node = 1,
        .index = state_view(users)->index,
        .term = 3,
        .known = state_view(users)->index,
    };
    int result = backup_save(&writer, state_fsm(users, &legacy_ops), &head);
    return result;
}

/* nullptr when it is refused; `ret_text` says why. */
static struct state *load(struct memory *memory, char *ret_text)
{
    struct state *users = state_new(ANSWERS_MAX);
    struct backup_reader reader;
    memory->next = 0;
    int result = backup_open(&reader, take, memory);
    if (result == 0)
        result = backup_load(&reader, state_fsm(users, &legacy_ops));
    must(result == 0 || result == -EBADMSG);
    must((result == 0) == (reader.text[0] == '\0'));
    if (ret_text != nullptr)
        memcpy(ret_text, reader.text, sizeof(reader.text));
    backup_done(&reader);
    if (result == 0)
        return users;
    state_free(users);
    return nullptr;
}

Test(backup_file, holds_users_ids_and_answers_of_a_state_of_any_size, .description = "slow")
{
    static const uint64_t counts[] = {1, 64, 5000, 20000};
    for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
        struct memory memory = {.room = SIZE_MAX};
        struct state *users = some_users(counts[i]);
        must(save(users, &memory) == 0);
        struct state *back = load(&memory, nullptr);
        must(back != nullptr);
        struct fsm_status a = fsm_status(state_fsm(users, &legacy_ops)),
                          b = fsm_status(state_fsm(back, &legacy_ops));
        must(memcmp(&a, &b, sizeof(a)) == 0);
        struct users_answer answer;
        struct request_id id = request_id_of(counts[i]);
        must(state_answered(back, &id, nullptr, &answer) && answer.created.id == counts[i]);
        must(create(back, a.index + 1, 77777, "next").created.id == counts[i] + 1);
        state_check(back);
        state_free(back);
        state_free(users);
        free(memory.at);
    }
}

Test(backup_file, with_any_bit_flipped_is_refused_and_the_offset_named, .timeout = 60)
{
    struct memory memory = {.room = SIZE_MAX};
    struct state *users = some_users(3);
    char text[256];
    must(save(users, &memory) == 0);
    for (size_t bit = 0; bit < memory.len * 8; bit++) {
        memory.at[bit / 8] ^= (uint8_t)(1 << bit % 8);
        struct state *back = load(&memory, text);
        if (back != nullptr)
            cr_fatal("bit %zu of %zu went by", bit, memory.len * 8);
        must(strstr(text, "offset") != nullptr || bit / 8 < BACKUP_HEADER_BYTES);
        memory.at[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    free(memory.at);
    state_free(users);
}

Test(backup_file, cut_anywhere_or_longer_than_it_was_is_refused)
{
    struct memory memory = {.room = SIZE_MAX};
    struct state *users = some_users(3);
    char text[256];
    must(save(users, &memory) == 0);
    size_t whole = memory.len;
    for (memory.len = 0; memory.len < whole; memory.len++) {
        must(load(&memory, text) == nullptr);
        must(strstr(text, "it is incomplete") != nullptr);
    }
    must(append(&memory, bytes_of("", 1)) == 0);
    must(load(&memory, text) == nullptr && strstr(text, "after its end") != nullptr);
    free(memory.at);
    state_free(users);
}

/* Every block is whole and in its place, and yet it is not what the head says. */
Test(backup_file, that_holds_less_than_it_says_is_refused)
{
    struct state *users = some_users(3);
    struct fsm_version version =
        state_fsm(users, &legacy_ops)->ops->pin(state_fsm(users, &legacy_ops));
    struct memory memory = {.room = SIZE_MAX};
    struct backup_writer writer = {.write = append, .context = &memory};
    struct backup_head head = {.cluster = bytes_of_text("old"),
                               .index = version.index,
                               .term = 1,
                               .rows = version.rows.count,
                               .digest = version.rows.digest};
    uint8_t packed[4096];
    struct writer out = writer_of(packed, sizeof(packed));
    char text[256];
    (void)fsm_pack(&version.rows, 1, &out); /* all but the first row */
    must(backup_begin(&writer, &head) == 0);
    must(backup_block(&writer, writer_bytes(&out)) == 0);
    must(backup_finish(&writer) == 0);
    must(load(&memory, text) == nullptr && strstr(text, "digest") != nullptr);
    map_drop(&version.rows);
    state_free(users);
    free(memory.at);
}

Test(backup_file, that_does_not_fit_the_disk_is_an_error_wherever_it_is_full)
{
    struct memory all = {.room = SIZE_MAX};
    struct state *users = some_users(100);
    must(save(users, &all) == 0);
    for (size_t room = 0; room < all.len; room += 7) {
        struct memory memory = {.room = room};
        must(save(users, &memory) == -ENOSPC);
        free(memory.at);
    }
    free(all.at);
    state_free(users);
}

Test(backup_file, is_read_by_its_path)
{
    struct backup_reader reader;
    char path[] = "/tmp/rollcall-backup-XXXXXX";
    struct memory memory = {.room = SIZE_MAX};
    struct state *users = some_users(9), *back = state_new(ANSWERS_MAX);
    int file = mkstemp(path);
    must(save(users, &memory) == 0);
    must(write(file, memory.at, memory.len) == (ssize_t)memory.len);
    must(backup_load_file(&reader, AT_FDCWD, path, state_fsm(back, &legacy_ops)) == 0);
    must(strcmp(reader.name, "old") == 0 && reader.head.term == 3 &&
         search_count(state_view(back), 0) == 9);
    state_free(back);
    back = state_new(ANSWERS_MAX);
    must(ftruncate(file, (off_t)memory.len - 1) == 0);
    must(backup_load_file(&reader, AT_FDCWD, path, state_fsm(back, &legacy_ops)) == -EBADMSG);
    must(strstr(reader.text, "it is incomplete") != nullptr);
    must(unlink(path) == 0);
    must(backup_load_file(&reader, AT_FDCWD, path, state_fsm(back, &legacy_ops)) == -ENOENT);
    close(file);
    free(memory.at);
    state_free(back);
    state_free(users);
}

Test(backup_file, of_the_format_before_is_read_and_written_anew)
{
    struct backup_reader reader;
    struct memory memory = {.room = SIZE_MAX};
    struct state *users = state_new(STATE_ANSWERS_MAX);
    cr_assert(eq(int,
                 backup_load_file(&reader, AT_FDCWD, "tests/formats/0.2/backup",
                                  state_fsm(users, &legacy_ops)),
                 0),
              "%s", reader.text);
    cr_assert(directory_count_users(state_view(users)) > 0 && reader.head.members.len > 0);
    must(save(users, &memory) == 0);
    struct state *back = load(&memory, nullptr);
    cr_assert(back != nullptr && fsm_status(state_fsm(back, &legacy_ops)).digest ==
                                     fsm_status(state_fsm(users, &legacy_ops)).digest);
    state_free(back);
    state_free(users);
    free(memory.at);
}

Test(backup_file, of_another_format_is_said_to_be_older_or_newer)
{
    struct memory memory = {.room = SIZE_MAX};
    struct state *users = some_users(3);
    char text[256];
    must(save(users, &memory) == 0);
    for (int step = -1; step <= 1; step += 2) {
        struct writer checksum = writer_of(memory.at, 4), version = writer_of(memory.at + 10, 2);
        put_u16(&version, step < 0 ? BACKUP_VERSION - 1 : BACKUP_CHANGES + 1);
        put_u32(&checksum, crc32c(0, bytes_of(memory.at + 4, BACKUP_HEADER_BYTES - 4)));
        must(load(&memory, text) == nullptr);
        cr_expect(strstr(text, step < 0 ? "older version" : "newer version") != nullptr, "%s",
                  text);
        cr_expect(strstr(text, step < 0 ? "format 5" : "format 8") != nullptr, "%s", text);
        cr_expect(strstr(text, "formats 2, 4, 6 and 7") != nullptr, "%s", text);
    }
    state_free(users);
    free(memory.at);
}
