#include "app/connector/file/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#define NICENESS 10

#ifdef __has_feature
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define IS_SANITIZED
#endif
#endif

/* A sanitizer reserves terabytes of addresses, which would count against the limit. */
static int limit_memory(void)
{
#if defined(IS_SANITIZED) || defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    return 0;
#else
    struct rlimit limit;
    if (getrlimit(RLIMIT_DATA, &limit) != 0)
        return -1;
    rlim_t bytes = (rlim_t)CONFINE_MEMORY_MIB << 20;
    limit.rlim_cur = limit.rlim_max = limit.rlim_cur < bytes ? limit.rlim_cur : bytes;
    return setrlimit(RLIMIT_DATA, &limit);
#endif
}

/* A container may have no writable /proc. The limit of memory still holds there. */
static void raise_oom_score(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return;
    (void)!write(fd, "1000", strlen("1000"));
    close(fd);
}

int confine_process(int first_closed, struct error_text *ret_error)
{
    closefrom(first_closed);
    raise_oom_score();
    (void)!nice(NICENESS);
    /* A program that collects core files may ignore their limit, but not the flag. */
    if (limit_memory() != 0 || setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}) != 0 ||
        prctl(PR_SET_DUMPABLE, 0) != 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) != 0)
        return error_set(ret_error, "The reader of files cannot limit itself: %s.",
                         strerror(errno));
    return 0;
}
