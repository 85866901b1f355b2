/* Linked into every test binary of Criterion's. */
#include "tests/usage.h"

#include <criterion/criterion.h>
#include <criterion/hooks.h>
#include <criterion/internal/ordered-set.h>
#include <criterion/stats.h>
#include <dlfcn.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* A test's own clock is there for a hang, and for nothing else: how fast the machine is, nobody
 * knows. */
#ifdef __SANITIZE_ADDRESS__ /* which maps and poisons each large allocation anew */
#define HANGS_AFTER_SECONDS 3600.0
#else
#define HANGS_AFTER_SECONDS 600.0
#endif

int __lsan_is_turned_off(void);
int mbedtls_x509_crt_parse_file(void *chain, const char *path);

/*
 * Criterion's own process, which only starts the tests' processes and counts, leaks a few bytes
 * when tests run side by side; under AddressSanitizer that would fail a run in which all tests
 * passed. The tests' processes are looked at as ever. Asked by LeakSanitizer at exit. Criterion
 * starts a test's process under this name.
 */
int __lsan_is_turned_off(void)
{
    return strcmp(program_invocation_short_name, "boxfort-worker") != 0;
}

/* Criterion starts libgit2 in each test's process, only to show how two values differ. libgit2 then
 * parses all trusted certificates with this function, which takes longer than most tests. Rollcall
 * uses OpenSSL, so it is not affected. */
int mbedtls_x509_crt_parse_file(void *chain, const char *path)
{
    (void)chain;
    (void)path;
    return 0;
}

/* Criterion has no hooks in a test's own process, so the next two functions wrap the first and the
 * last call of every test. The mark is the time, because process ids repeat in a long run. */
void criterion_internal_test_setup(void)
{
    void (*setup)(void) = (void (*)(void))dlsym(RTLD_NEXT, __func__);
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    rlim_t mark = (rlim_t)now.tv_sec * 1000000000 + (rlim_t)now.tv_nsec;
    setrlimit(RLIMIT_LOCKS, &(struct rlimit){mark, RLIM_INFINITY});
    setup();
}

void criterion_internal_test_teardown(void)
{
    void (*teardown)(void) = (void (*)(void))dlsym(RTLD_NEXT, __func__);
    struct rusage used;
    char name[256];

    snprintf(name, sizeof name, "%s/%s", criterion_current_test->category,
             criterion_current_test->name);
    teardown();
    if (getrusage(RUSAGE_SELF, &used) == 0)
        usage_record(usage_mark_of(getpid()), &used, name);
    if (getrusage(RUSAGE_CHILDREN, &used) == 0)
        usage_record(usage_mark_of(getpid()), &used, name);
}

/* The tests of one suite that are to run, and how many of them have ended. */
struct progress {
    const char *suite;
    size_t tests, ended;
};

static struct progress progress[1024];
static size_t suites;

/* TESTS_SHARE does what --filter does. Criterion needs many seconds for a pattern as long as that
 * of tests/long. */
static bool is_in_share(const struct criterion_test *test)
{
    const char *pattern = getenv("TESTS_SHARE");
    return pattern == NULL || fnmatch(pattern, test->data->identifier_, FNM_EXTMATCH) == 0;
}

ReportHook(PRE_ALL)(struct criterion_test_set *all)
{
    FOREACH_SET(struct criterion_suite_set * suite, all->suites)
    {
        if (suites == sizeof(progress) / sizeof(*progress))
            abort();
        struct progress *own = &progress[suites++];
        own->suite = suite->suite.name;
        FOREACH_SET(struct criterion_test * test, suite->tests)
        {
            if (test->data->timeout < HANGS_AFTER_SECONDS)
                test->data->timeout = HANGS_AFTER_SECONDS;
            test->data->disabled |= !is_in_share(test);
            own->tests += !test->data->disabled;
        }
    }
    unsetenv("TESTS_SHARE"); /* A test may run a test program. */
}

/* tests/run shows these lines as progress. Criterion's POST_SUITE comes too early for them: when
 * the last test of a suite is started. */
static void count_end(const struct criterion_test *test)
{
    for (struct progress *own = progress; own < progress + suites; own++) {
        if (strcmp(own->suite, test->category) == 0 && ++own->ended == own->tests)
            fprintf(stderr, "[DONE] %s (%zu)\n", own->suite, own->tests);
    }
}

ReportHook(POST_TEST)(struct criterion_test_stats *stats)
{
    count_end(stats->test);
}

ReportHook(TEST_CRASH)(struct criterion_test_stats *stats)
{
    count_end(stats->test);
}

/* Criterion neither counts nor names skipped tests, so tests/run reads these lines. A test that a
 * filter leaves out is disabled, and has no line. */
ReportHook(POST_ALL)(struct criterion_global_stats *all)
{
    for (const struct criterion_suite_stats *suite = all->suites; suite; suite = suite->next) {
        for (const struct criterion_test_stats *test = suite->tests; test; test = test->next) {
            if (test->test_status == CR_STATUS_SKIPPED && !test->test->data->disabled)
                fprintf(stderr, "skipped %s/%s: %s\n", suite->suite->name, test->test->name,
                        test->message != NULL ? test->message : "no reason given");
        }
    }
}

Test(runner, gives_a_test_more_time_than_it_says_it_needs, .timeout = 0.1)
{
    usleep(500 * 1000);
}
