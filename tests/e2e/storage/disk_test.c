/*
 * A full disk: a small file system of the test's own, in memory or ext4 on a loop device, mounted
 * where only this test sees it.
 */
#include "raft/wal/disk_posix.h"
#include "tests/e2e/http.h"
#include "tests/e2e/load.h"
#include "tests/e2e/stack.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

/* Mounts so much room as the node's wal folder; false where that is not permitted. */
static bool mount_small(const struct stack *stack, const char *options)
{
    char path[128];

    snprintf(path, sizeof path, "%s/wal", stack->node_dir);
    cr_assert_eq(mkdir(stack->node_dir, 0755), 0);
    cr_assert_eq(mkdir(path, 0755), 0);
    return mount("rollcall", path, "tmpfs", 0, options) == 0;
}

/* The same with a file system that has blocks, a journal, and writes past the page cache. */
static bool mount_ext4(const struct stack *stack)
{
    char output[1024];
    bool mounted = stack_shell(stack,
                               "mkdir -p $N/wal && truncate -s 44M $D/disk.img && "
                               "mkfs.ext4 -q -m 0 -F $D/disk.img && "
                               "mount -o loop $D/disk.img $N/wal && rmdir $N/wal/lost+found",
                               output, sizeof output) == 0;

    if (!mounted)
        fprintf(stderr, "%s", output);
    return mounted;
}

/* Fills what is left. */
static void fill(const struct stack *stack)
{
    static const char zeros[1 << 16];
    char path[128];
    int fd;

    snprintf(path, sizeof path, "%s/wal/filler", stack->node_dir);
    fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
    cr_assert_geq(fd, 0);
    for (size_t len = sizeof zeros; len > 0;)
        if (write(fd, zeros, len) <= 0)
            len /= 2;
    close(fd);
}

static void make_room(const struct stack *stack)
{
    char path[128];

    snprintf(path, sizeof path, "%s/wal/filler", stack->node_dir);
    cr_assert_eq(unlink(path), 0);
}

/* Names as long as may be, so that the log fills in seconds. */
static struct answer post_long(struct client *client, int number)
{
    char name[1025];

    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    name[snprintf(name, sizeof name, "user-%d-", number)] = 'x';
    return http_post_name(client, name);
}

struct posting {
    struct client *client;
    int number;
};

static bool is_created(void *context)
{
    struct posting *posting = context;
    struct answer answer = post_long(posting->client, posting->number);
    bool created = answer.status == 201;

    answer_done(&answer);
    return created;
}

static void expect_users(int port, long count)
{
    struct answer users = http_get(port, "/users");

    cr_expect_eq(users.status, 200);
    cr_expect_eq(users_read(users.body, nullptr, nullptr), count);
    answer_done(&users);
}

static void alone_with_mounts(void)
{
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
        cr_skip_test("no mount is permitted here: %s", strerror(errno));
}

/* Users until one is refused, clearly; how many were created. */
static int create_until_full(struct client *client)
{
    struct answer answer = {0};
    int created = 0;

    for (; created < 60000; created++) {
        answer = post_long(client, created);
        if (answer.status != 201)
            break;
        answer_done(&answer);
    }
    cr_expect_eq(answer.status, 503, "%ld %s", answer.status, answer.body);
    cr_expect_not_null(strstr(answer.body, "disk"), "%s", answer.body);
    cr_expect_str_not_empty(answer_header(&answer, "Retry-After"));
    answer_done(&answer);
    return created;
}

static void fill_up_and_go_on(struct stack *stack)
{
    struct posting posting = {.client = client_open(stack->port, true)};
    pid_t node = stack_pid(stack, "raft.pid");

    fill(stack);
    posting.number = create_until_full(posting.client);
    expect_users(stack->port, posting.number);
    make_room(stack);
    cr_assert(wait_for(is_created, &posting, 20), "there is room, and still no user is created");
    expect_users(stack->port, posting.number + 1);
    cr_expect_eq(stack_pid(stack, "raft.pid"), node, "the node was started again");

    stack_down(stack);
    stack_up(stack);
    expect_users(stack->port, posting.number + 1);
    client_close(posting.client);
    stack_stop(stack);
}

Test(disk, a_full_disk_refuses_clearly_loses_nothing_and_goes_on_when_there_is_room, .timeout = 300,
     .description = "slow")
{
    struct stack stack;

    alone_with_mounts();
    stack = stack_prepare();
    if (!mount_small(&stack, "size=40m"))
        cr_skip_test("no mount is permitted here: %s", strerror(errno));
    stack_up(&stack);
    fill_up_and_go_on(&stack);
}

Test(disk, a_full_ext4_does_the_same_and_a_node_killed_on_it_comes_back, .timeout = 300,
     .description = "slow")
{
    struct posting posting = {0};
    struct stack stack;

    alone_with_mounts();
    stack = stack_prepare();
    if (!mount_ext4(&stack))
        cr_skip_test("no loop device, or no mkfs.ext4");
    stack_up(&stack);
    posting.client = client_open(stack.port, true);
    fill(&stack);
    posting.number = create_until_full(posting.client);
    stack_kill(stack_pid(&stack, "raft.pid")); /* the next start finds no room, either */
    stack_node_up(&stack);
    expect_users(stack.port, posting.number);
    cr_expect_not(is_created(&posting), "there is no room, and a user is created");
    make_room(&stack);
    cr_assert(wait_for(is_created, &posting, 20), "there is room, and still no user is created");
    stack_kill(stack_pid(&stack, "raft.pid"));
    stack_node_up(&stack);
    expect_users(stack.port, posting.number + 1);
    client_close(posting.client);
    stack_stop(&stack);
}

/* `cp` gives the log's files the flags of the new folder, as if an earlier release had made them.
 */
Test(disk, a_node_starts_and_writes_on_a_full_btrfs_also_with_an_existing_log, .timeout = 120,
     .description = "slow")
{
    char output[1024];

    alone_with_mounts();
    struct stack stack = stack_prepare();
    if (stack_shell(&stack,
                    "mkdir -p $D/btrfs && truncate -s 160M $D/disk.img && "
                    "mkfs.btrfs -q $D/disk.img && mount -o loop $D/disk.img $D/btrfs",
                    output, sizeof output) != 0)
        cr_skip_test("no loop device, btrfs or mkfs.btrfs: %s", output);
    stack_up(&stack);
    struct posting posting = {.client = client_open(stack.port, true)};
    cr_assert(is_created(&posting));
    stack_down(&stack);
    cr_assert_eq(stack_shell(&stack, "cp $N/wal/* $D/btrfs && mount --move $D/btrfs $N/wal", output,
                             sizeof output),
                 0, "%s", output);
    stack_up(&stack);
    cr_assert_eq(
        stack_shell(&stack,
                    "sync -f $N/wal; for i in 1 2 3; do cat /dev/zero >>$N/wal/filler; sync -f "
                    "$N/wal; done; "
                    "dd if=/dev/zero of=$N/wal/filler bs=4k oflag=append,direct conv=notrunc; true",
                    output, sizeof output),
        0);
    for (posting.number = 1; posting.number < 50; posting.number++)
        cr_assert(is_created(&posting), "user %d", posting.number);
    stack_kill(stack_pid(&stack, "raft.pid"));
    stack_node_up(&stack);
    expect_users(stack.port, posting.number);
    client_close(posting.client);
    stack_stop(&stack);
}

/* Sets O to the offset of the log's last entry. */
#define LAST_ENTRY                                         \
    "O=$(\"$ROLLCALL_BIN/rollcallctl\" wal dump $N/wal | " \
    "sed -n 's/.* offset=\\([0-9]*\\) type=entry .*/\\1/p' | tail -1); "
#define TEAR                                                                \
    LAST_ENTRY "dd if=/dev/urandom of=$N/wal/0000000000000001.wal bs=4096 " \
               "seek=$((O / 4096)) count=1 conv=notrunc"

Test(disk, a_torn_sector_of_4096_bytes_loses_no_user, .timeout = 120)
{
    char output[1024];

    alone_with_mounts();
    struct stack stack = stack_prepare();
    if (stack_shell(&stack,
                    "mkdir -p $N/wal && truncate -s 44M $D/disk.img && "
                    "L=$(losetup --find --show --sector-size 4096 $D/disk.img) && "
                    "{ mkfs.ext4 -q $L && mount $L $N/wal; R=$?; losetup -d $L; exit $R; }",
                    output, sizeof output) != 0)
        cr_skip_test("no loop device, or no mkfs.ext4: %s", output);
    stack_up(&stack);
    struct client *client = client_open(stack.port, true);
    long users = 0;
    /* Ends in a sector that holds several users and is not full: a next flush would tear it. */
    do {
        struct answer answer = http_post_name(client, "Ada");
        cr_assert_eq(answer.status, 201);
        answer_done(&answer);
    } while (++users < 5 ||
             (users < 50 && stack_shell(&stack, LAST_ENTRY "test $((O % 4096 / 1024)) = 2", output,
                                        sizeof output) != 0));
    stack_kill(stack_pid(&stack, "raft.pid"));
    cr_assert_eq(stack_shell(&stack, TEAR, output, sizeof output), 0, "%s", output);
    stack_node_up(&stack);
    expect_users(stack.port, users);
    client_close(client);
    stack_stop(&stack);
}

Test(disk, a_log_opens_below_a_folder_that_cannot_be_synced, .timeout = 120, .description = "slow")
{
    char output[1024];

    alone_with_mounts();
    struct stack stack = stack_prepare();
    if (stack_shell(&stack,
                    "mkdir -p $D/image/data $D/root $N && "
                    "mksquashfs $D/image $D/root.img -quiet -no-progress -processors 1 && "
                    "mount -o loop $D/root.img $D/root && mount --bind $N $D/root/data",
                    output, sizeof output) != 0)
        cr_skip_test("no loop device, squashfs or mksquashfs: %s", output);
    char path[128];
    struct disk_posix disk;
    snprintf(path, sizeof path, "%s/root/data/wal", stack.dir);
    cr_assert_eq(disk_posix_open(&disk, path), 0);
    disk_posix_close(&disk);
    cr_expect_eq(stack_shell(&stack, "umount $D/root/data $D/root", output, sizeof output), 0);
    stack_stop(&stack);
}

Test(disk, a_disk_too_small_to_start_on_is_said, .timeout = 60)
{
    struct stack stack;
    char output[4096];

    alone_with_mounts();
    stack = stack_prepare();
    if (!mount_small(&stack, "size=1m"))
        cr_skip_test("no mount is permitted here: %s", strerror(errno));
    cr_expect_neq(stack_shell(&stack, "\"$ROOT/deploy/local\" up --nodes $NODES --dir $D --port $P",
                              output, sizeof output),
                  0);
    cr_expect_not_null(strstr(output, "No space left"), "%s", output);
    stack_stop(&stack);
}
