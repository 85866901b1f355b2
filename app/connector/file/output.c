#include "app/connector/file/output.h"

#include "raft/sys/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static uint64_t opened_ms;
static struct bytes interim_answer;
static const volatile uint32_t *status_of_writes;
static volatile sig_atomic_t has_answered, patience_s;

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

static bool is_failing(uint32_t status)
{
    return status == 0 || status == 429 || (status >= 502 && status <= 504);
}

/* The run may be waiting for one slow write, so it cannot watch the clock itself. */
static void on_alarm(int number)
{
    int saved = errno;
    if (!is_failing(*status_of_writes)) {
        send_and_close(interim_answer);
        signal(number, SIG_DFL);
        alarm(OUTPUT_WRITE_S);
    } else if (patience_s > 0) {
        patience_s--;
        alarm(1);
    } else {
        _exit(EXIT_FAILURE);
    }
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

void output_begin_writing(struct bytes interim, const volatile uint32_t *last_status)
{
    uint64_t elapsed_s = (clock_ms() - opened_ms) / 1000;
    uint64_t answer_s = elapsed_s < OUTPUT_ANSWER_S ? OUTPUT_ANSWER_S : elapsed_s + 1;
    alarm(0);
    interim_answer = interim;
    status_of_writes = last_status;
    patience_s = answer_s < OUTPUT_PLAN_S ? (int)(OUTPUT_PLAN_S - answer_s) : 0;
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm, .sa_flags = SA_RESTART},
              nullptr);
    alarm((unsigned)(answer_s - elapsed_s));
}

void output_answer(struct bytes answer)
{
    alarm(0);
    if (!has_answered)
        send_and_close(answer);
}
