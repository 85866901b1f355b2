/* What a node says of its machine: a log in memory, and a clock that is set. */
#include "raft/node/boot/machine.h"

#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

Test(machine, knows_a_log_in_memory)
{
    if (access("/dev/shm", F_OK) != 0)
        cr_skip_test("there is no /dev/shm");
    cr_expect(machine_is_in_memory("/dev/shm"));
    cr_expect(not(machine_is_in_memory("/proc")));
    cr_expect(not(machine_is_in_memory("/nowhere")));
}

Test(machine, notices_when_the_clock_is_set)
{
    int64_t offset_ms = 0;
    cr_assert(eq(i64, machine_clock_jump(&offset_ms, 1000000, 5000), 0));  /* the first look */
    cr_assert(eq(i64, machine_clock_jump(&offset_ms, 1010900, 15000), 0)); /* not quite a second */
    cr_assert(eq(i64, machine_clock_jump(&offset_ms, 1030000, 15000), 20000));
    cr_assert(eq(i64, machine_clock_jump(&offset_ms, 1030100, 15100), 0)); /* said once */
    cr_assert(eq(i64, machine_clock_jump(&offset_ms, 1000100, 15100), -30000));
}
