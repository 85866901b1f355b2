/* Linked into every test binary of Criterion's. */
#include <criterion/criterion.h>
#include <criterion/hooks.h>
#include <criterion/internal/ordered-set.h>
#include <criterion/stats.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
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

/* TESTS_IN lists the files and folders whose tests run, with blanks between them. */
static bool is_in_chosen_files(const struct criterion_test *test)
{
    const char *paths = getenv("TESTS_IN");

    if (paths == nullptr)
        return true;
    for (size_t len; *(paths += strspn(paths, " ")) != '\0'; paths += len) {
        len = strcspn(paths, " ");
        const char *file = test->data->file_;
        if (strncmp(file, paths, len) == 0 && (file[len] == '/' || file[len] == '\0'))
            return true;
    }
    return false;
}

/* Criterion has no marks, so a slow test has `.description = "slow"`. SLOW=no omits those. */
static bool is_too_slow(const struct criterion_test *test)
{
    const char *slow = getenv("SLOW"), *mark = test->data->description;
    return slow != nullptr && strcmp(slow, "no") == 0 && mark != nullptr &&
           strcmp(mark, "slow") == 0;
}

/* An ordinary user's PATH lacks nginx and other servers, and may open only 1,024 files.
 * tests/support/needs.py does the same for the tests in Python. */
static void lift_user_limits(void)
{
    const rlim_t open_files = 20000;
    const char *path = getenv("PATH");
    struct rlimit limit;
    char *longer;

    if (asprintf(&longer, "%s:/usr/sbin:/sbin", path != nullptr ? path : "/usr/bin:/bin") >= 0) {
        setenv("PATH", longer, 1);
        free(longer);
    }
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < open_files) {
        limit.rlim_cur = limit.rlim_max < open_files ? limit.rlim_max : open_files;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

ReportHook(PRE_ALL)(struct criterion_test_set *all)
{
    lift_user_limits();
    FOREACH_SET(struct criterion_suite_set * suite, all->suites)
    {
        FOREACH_SET(struct criterion_test * test, suite->tests)
        {
            if (test->data->timeout < HANGS_AFTER_SECONDS)
                test->data->timeout = HANGS_AFTER_SECONDS;
            test->data->disabled |= !is_in_chosen_files(test) || is_too_slow(test);
        }
    }
}

/* tests/part reads these lines, because Criterion does not name skipped tests. A test that a filter
 * leaves out is disabled, and has no line. */
ReportHook(POST_ALL)(struct criterion_global_stats *all)
{
    for (const struct criterion_suite_stats *suite = all->suites; suite; suite = suite->next) {
        for (const struct criterion_test_stats *test = suite->tests; test; test = test->next) {
            if (test->test_status == CR_STATUS_SKIPPED && !test->test->data->disabled)
                fprintf(stderr, "\n  SKIP  %s/%s: %s\n", suite->suite->name, test->test->name,
                        test->message != nullptr ? test->message : "no reason given");
        }
    }
    fprintf(stderr, "\n%zu passed, %zu failed\n", all->tests_passed, all->tests_failed);
}

Test(runner, gives_a_test_more_time_than_it_says_it_needs, .timeout = 0.1)
{
    usleep(500 * 1000);
}
