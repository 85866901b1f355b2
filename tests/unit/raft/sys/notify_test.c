#include "raft/sys/notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>

/* A manager that listens, as systemd does; an abstract name leaves nothing behind. */
static int listen_as_manager(void)
{
    char name[64];
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int len = snprintf(name, sizeof(name), "@rollcall-notify-%d", (int)getpid());
    int file = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    memcpy(address.sun_path + 1, name + 1, (size_t)len - 1);
    cr_assert(eq(int,
                 bind(file, (struct sockaddr *)&address,
                      (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)len)),
                 0));
    setenv("NOTIFY_SOCKET", name, 1);
    return file;
}

static void expect_said(int file, const char *text)
{
    char got[1024];
    ssize_t len = recv(file, got, sizeof(got) - 1, MSG_DONTWAIT);
    cr_assert(ge(i64, len, 0), "nothing was said");
    got[len] = '\0';
    cr_assert(eq(str, got, (char *)text));
}

Test(notify, says_what_the_manager_waits_for_as_one_datagram)
{
    int manager = listen_as_manager();
    notify_manager("READY=1\nSTATUS=node %d", 7);
    expect_said(manager, "READY=1\nSTATUS=node 7");
    notify_alive();
    expect_said(manager, "WATCHDOG=1");
    close(manager);
    notify_manager("READY=1"); /* it has gone: nobody minds */
}

Test(notify, is_silent_where_nobody_listens)
{
    unsetenv("NOTIFY_SOCKET");
    notify_manager("READY=1");
    setenv("NOTIFY_SOCKET", "no path", 1);
    notify_manager("READY=1");
}

Test(notify, is_to_be_alive_three_times_in_the_span_of_the_watchdog)
{
    char pid[16];
    unsetenv("WATCHDOG_USEC");
    cr_assert(eq(u64, notify_alive_every_ms(), 0));
    setenv("WATCHDOG_USEC", "30000000", 1);
    cr_assert(eq(u64, notify_alive_every_ms(), 10000));
    snprintf(pid, sizeof(pid), "%d", (int)getpid());
    setenv("WATCHDOG_PID", pid, 1);
    cr_assert(eq(u64, notify_alive_every_ms(), 10000));
    setenv("WATCHDOG_PID", "1", 1); /* somebody else is watched: our parent */
    cr_assert(eq(u64, notify_alive_every_ms(), 0));
}
