#include "app/connector/google/daemon_child.h"

#include "raft/sys/file.h"
#include "raft/sys/log.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

/*
 * Lets the process map at most `mb` MiB of data beyond what it has now. The limit is relative
 * because a sanitizer maps terabytes at startup.
 */
static bool limit_memory(uint32_t mb)
{
    char status[4096] = "";
    const char *data = file_read("/proc/self/status", status, sizeof(status) - 1) > 0
                           ? strstr(status, "VmData:")
                           : nullptr;
    rlim_t mapped_kb = data != nullptr ? strtoull(data + strlen("VmData:"), nullptr, 10) : 0;
    rlim_t bytes = (mapped_kb << 10) + ((rlim_t)mb << 20);
    struct rlimit now;
    return getrlimit(RLIMIT_DATA, &now) == 0 &&
           (now.rlim_cur <= bytes || setrlimit(RLIMIT_DATA, &(struct rlimit){bytes, bytes}) == 0);
}

/* Makes the kernel kill this child, rather than the node, if the host runs out of memory. */
static void raise_oom_score(void)
{
    int file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (file < 0)
        return;
    int result = file_write(file, bytes_of_text("1000"));
    if (result != 0)
        log_event("oom_score_unchanged", "text=\"%s\"", strerror(-result));
    close(file);
}

static int run_child(const struct daemon_options *options, struct google_job job, pid_t parent)
{
    signal(SIGTERM, SIG_DFL);
    closefrom(STDERR_FILENO + 1);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
        !limit_memory(options->run_mb))
        return EXIT_FAILURE;
    raise_oom_score();

    char fault[GOOGLE_KEY_FAULT_BYTES];
    struct google_key key;
    if (google_key_open(options->key_file, &key, fault) == 0)
        job.key = &key;
    else
        log_event("key_refused", "text=\"the key of the start is used, because %s %s\"",
                  options->key_file, fault);
    return google_run(&job) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

pid_t daemon_child_start(const struct daemon_options *options, struct google_job job)
{
    pid_t parent = getpid(), pid = fork();
    if (pid == 0)
        _exit(run_child(options, job, parent));
    if (pid > 0)
        return pid;
    log_event("fork_failed", "text=\"%s\"", strerror(errno));
    return 0;
}
