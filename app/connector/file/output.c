#include "app/connector/file/output.h"

#include "raft/sys/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

static uint64_t opened_ms;
static struct bytes interim_answer;
static volatile sig_atomic_t has_answered;

/* A signal handler calls this, so it uses only system calls. */
static void send_and_close(struct bytes answer)
{
    has_answered = 1;
    while (answer.len > 0) {
        ssize_t written = write(STDOUT_FILENO, answer.at, answer.len);
        if (written <= 0)
            break;
        answer.at += written;
        answer.len -= (size_t)written;
    }
    /* The descriptor's number stays taken, so that no later connection gets it. */
    int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null >= 0 && dup2(null, STDOUT_FILENO) >= 0)
        close(null);
}

/* The run may be waiting for one slow write, so it cannot watch the clock itself. */
static void on_alarm(int number)
{
    int saved = errno;
    (void)number;
    send_and_close(interim_answer);
    alarm(OUTPUT_WRITE_S);
    errno = saved;
}

void output_open(void)
{
    opened_ms = clock_ms();
    signal(SIGPIPE, SIG_IGN);
    signal(SIGALRM, SIG_DFL);
    alarm(OUTPUT_PLAN_S);
}

void output_run(uint64_t run)
{
    dprintf(STDOUT_FILENO, "run %" PRIu64 "\n", run);
}

void output_begin_writing(struct bytes interim)
{
    uint64_t elapsed_s = (clock_ms() - opened_ms) / 1000;
    alarm(0);
    interim_answer = interim;
    /* The handler runs once, so the next alarm ends the process. */
    struct sigaction action = {.sa_handler = on_alarm,
                               .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};
    sigaction(SIGALRM, &action, NULL);
    alarm(elapsed_s < OUTPUT_ANSWER_S ? OUTPUT_ANSWER_S - (unsigned)elapsed_s : 1);
}

void output_answer(struct bytes answer)
{
    alarm(0);
    if (!has_answered)
        send_and_close(answer);
}
