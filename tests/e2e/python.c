/*
 * The runner of the tests that are written in Python. It reads their declarations at each start and
 * registers them with Criterion, so that filters, jobs and reports treat them like the tests in C.
 * tests/README.md describes the declarations.
 */
#include "tests/e2e/operator.h"

#include <criterion/criterion.h>
#include <criterion/internal/ordered-set.h>
#include <ctype.h>
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define TIMEOUT_S  900
#define NAMESPACES "unshare --net --pid --fork --mount-proc --kill-child"

static const struct need {
    const char *word, *check, *reason;
    const char *launcher; /* If it is set, the script runs under this command. */
} needs[] = {
    {"needs=npm", "tests/console/setup --check",
     "tests/console/setup has not installed the npm packages", NULL},
    {"needs=clients", "tests/console/setup --check && deploy/packages --check clients django",
     "`make test-long` has not installed PostgreSQL, Django and the npm packages", NULL},
    {"needs=mirror", "deploy/packages --check mirror",
     "`deploy/packages mirror` has not installed Go, Ruby, PHP and the databases", NULL},
    {"needs=samba", "deploy/packages --check samba && command -v samba-tool",
     "`deploy/packages samba` has not installed Samba", NULL},
    {"needs=0.6.0", "test -e build/upgrade/0.6.0/commit",
     "tests/upgrade/build has not built release 0.6.0", NULL},
    {"needs=0.7.0", "test -e build/upgrade/0.7.0/commit",
     "tests/upgrade/build has not built release 0.7.0", NULL},
    {"needs=0.8.0", "test -e build/upgrade/0.8.0/commit",
     "tests/upgrade/build has not built release 0.8.0", NULL},
    {"needs=0.9.0", "test -e build/upgrade/0.9.0/commit",
     "tests/upgrade/build has not built release 0.9.0", NULL},
    {"needs=0.10.0", "test -e build/upgrade/0.10.0/commit",
     "tests/upgrade/build has not built release 0.10.0", NULL},
    {"needs=mounts", "unshare -rm true", "this machine permits no mounts", "unshare -rm"},
    {"needs=namespaces", NAMESPACES " true", "namespaces need root", NAMESPACES},
};

static struct declaration {
    char path[256], suite[64], name[128], identifier[192], words[512];
    struct criterion_test_extra_data data;
} declarations[512];
static size_t declared;

static void append(char *text, size_t size, const char *more)
{
    size_t used = strlen(text), added = strlen(more);

    if (used + added >= size)
        errx(2, "a test's declaration is too long at: %s", more);
    memcpy(text + used, more, added + 1);
}
#define APPEND(array, more) append(array, sizeof(array), more)

static struct declaration *declare(const char *path, const char *line)
{
    if (declared == sizeof declarations / sizeof *declarations)
        errx(2, "%s: there are too many tests", path);
    struct declaration *test = &declarations[declared++];
    int end = 0;

    if (sscanf(line, "# test: %63[a-z0-9_]/%127[a-z0-9_]%n", test->suite, test->name, &end) != 2 ||
        !isspace((unsigned char)line[end]))
        errx(2, "%s: this line names no SUITE/TEST: %s", path, line);
    APPEND(test->path, path);
    APPEND(test->words, line + end);
    APPEND(test->identifier, test->suite);
    APPEND(test->identifier, "/");
    APPEND(test->identifier, test->name);
    return test;
}

static void read_declarations(void)
{
    glob_t files;

    if (glob("tests/{*,e2e/*}/*.py", GLOB_BRACE, NULL, &files) != 0)
        errx(2, "start this program at the top of the repository");
    for (char **path = files.gl_pathv; *path != NULL; path++) {
        FILE *file = fopen(*path, "re");
        struct declaration *test = NULL;
        char line[512];

        if (file == NULL)
            err(2, "%s", *path);
        while (fgets(line, sizeof line, file) != NULL) {
            if (strncmp(line, "# test:", 7) == 0)
                test = declare(*path, line);
            else if (test != NULL && strncmp(line, "#   ", 4) == 0)
                APPEND(test->words, line + 4);
            else
                test = NULL;
        }
        fclose(file);
    }
    globfree(&files);
}

/* Skips the test if the machine lacks what the word names. */
static const struct need *require(struct stack *stack, const char *word)
{
    const struct need *need = needs;

    while (strcmp(need->word, word) != 0)
        cr_assert(++need < needs + sizeof needs / sizeof *needs, "%s is unknown", word);
    if (stack_shell(stack, need->check, NULL, 0) != 0) {
        stack_stop(stack);
        cr_skip_test("%s", need->reason);
    }
    return need;
}

static void run_declared(struct declaration *test)
{
    const char *count = strstr(test->words, "nodes="), *launcher = "";
    int nodes = count != NULL ? (int)strtol(count + 6, NULL, 10) : 1;
    struct stack stack = stack_prepare_nodes(nodes > 0 ? nodes : 1), second = {0};
    char arguments[512] = "", text[1024], *rest = test->words, *word;

    while ((word = strtok_r(rest, " \n", &rest)) != NULL) {
        if (strcmp(word, "clusters=2") == 0) {
            second = stack_prepare();
            snprintf(text, sizeof text, "%d", second.port);
            setenv("SECOND_PORT", text, 1);
            setenv("SECOND_DIR", second.dir, 1);
        } else if (strchr(word, '=') == NULL || word[0] == '-') {
            APPEND(arguments, " ");
            APPEND(arguments, word);
        } else if (isupper((unsigned char)word[0])) {
            putenv(word);
        } else if (word != count) {
            const struct need *need = require(&stack, word);
            launcher = need->launcher != NULL ? need->launcher : launcher;
        }
    }
    if (nodes > 0)
        stack_up(&stack);
    if (nodes > 0 && second.nodes > 0)
        stack_up(&second);
    snprintf(text, sizeof text, "%s \"$ROOT\"/%s%s", launcher, test->path, arguments);
    operator_does(&stack, 0, "passed", text);
    if (second.nodes > 0)
        stack_stop(&second);
    stack_stop(&stack);
}

/* A test's process does not pass through main, so it reads the declarations again. */
static void run_current(void)
{
    struct declaration *test = declarations;

    read_declarations();
    while (strcmp(test->suite, criterion_current_test->category) != 0 ||
           strcmp(test->name, criterion_current_test->name) != 0)
        cr_assert(++test < declarations + declared, "the test is no longer declared");
    run_declared(test);
}

/* Criterion's macro Test defines the same function for each test in C. */
static void enter_test(void)
{
    criterion_internal_test_setup();
    criterion_internal_test_main(run_current);
    criterion_internal_test_teardown();
}

/* Criterion's own --list knows only the tests in C. This one has the same format. */
static void list_tests(struct criterion_test_set *all)
{
    FOREACH_SET(struct criterion_suite_set * suite, all->suites)
    {
        printf("%s: %zu tests\n", suite->suite.name, suite->tests->size);
        FOREACH_SET(struct criterion_test * test, suite->tests)
        {
            printf("├── %s\n", test->name);
        }
    }
}

int main(int argc, char **argv)
{
    struct criterion_test_set *all = criterion_initialize();
    bool passed = true;

    read_declarations();
    for (struct declaration *test = declarations; test < declarations + declared; test++) {
        for (const struct declaration *other = declarations; other < test; other++) {
            if (strcmp(other->identifier, test->identifier) == 0)
                errx(2, "%s and %s both declare %s", other->path, test->path, test->identifier);
        }
        test->data = (struct criterion_test_extra_data){
            .identifier_ = test->identifier, .file_ = test->path, .timeout = TIMEOUT_S};
        criterion_register_test(
            all, &(struct criterion_test){test->name, test->suite, enter_test, &test->data});
    }
    if (argc == 2 && strcmp(argv[1], "--list") == 0)
        list_tests(all);
    else if (criterion_handle_args(argc, argv, true))
        passed = criterion_run_all_tests(all);
    criterion_finalize(all);
    return !passed;
}
