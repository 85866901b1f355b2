#include "raft/sys/notify.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void send_to(const char *path, const char *text, size_t len)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t path_len = strlen(path);
    if (path_len >= sizeof(address.sun_path) || (path[0] != '/' && path[0] != '@'))
        return;
    memcpy(address.sun_path, path, path_len);
    if (path[0] == '@') /* an abstract socket, whose name begins with a NUL */
        address.sun_path[0] = '\0';
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return;
    socklen_t address_len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + path_len);
    (void)!sendto(fd, text, len, MSG_NOSIGNAL, (struct sockaddr *)&address, address_len);
    close(fd);
}

void notify_manager(const char *format, ...)
{
    char text[512];
    const char *path = getenv("NOTIFY_SOCKET");
    if (path == nullptr)
        return;
    va_list arguments;
    va_start(arguments, format);
    int len = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    if (len > 0)
        send_to(path, text, (size_t)len < sizeof(text) ? (size_t)len : sizeof(text) - 1);
}

uint64_t notify_alive_every_ms(void)
{
    const char *pid = getenv("WATCHDOG_PID"), *usec = getenv("WATCHDOG_USEC");
    if (usec == nullptr ||
        (pid != nullptr && strtoull(pid, nullptr, 10) != (unsigned long long)getpid()))
        return 0;
    return strtoull(usec, nullptr, 10) / 3000;
}

void notify_alive(void)
{
    notify_manager("WATCHDOG=1");
}
