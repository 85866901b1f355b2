/* A library that instructions.sh preloads, so that unchanged programs run under valgrind. */
#include <dlfcn.h>
#include <errno.h>
#include <signal.h>
#include <stddef.h>
#include <sys/prctl.h>

/* Node and worker end unless they can handle every signal, but valgrind keeps the last one. */
int sigaction(int number, const struct sigaction *restrict action, struct sigaction *restrict old)
{
    int (*next)(int, const struct sigaction *, struct sigaction *);
    *(void **)&next = dlsym(RTLD_NEXT, "sigaction");
    return next(number, number == SIGRTMAX ? nullptr : action, old);
}

/* deploy/node knows its processes by their names, and valgrind gives them its own. */
[[gnu::constructor]] static void restore_name(void)
{
    (void)prctl(PR_SET_NAME, program_invocation_short_name);
}
