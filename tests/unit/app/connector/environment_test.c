/* The reader of ldap.conf. tests/sources/ldap_conf_test.py has its warnings. */
#include "app/connector/ldap/environment.h"

#include "raft/sys/file.h"

#include <dlfcn.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <criterion/criterion.h>

static char path[32];
static int file;

static void open_file(void)
{
    file = memfd_create("ldap.conf", 0);
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    cr_assert_not_null(freopen("/dev/null", "w", stderr));
}

TestSuite(environment, .init = open_file, .timeout = 300);

/* Replaces the whole environment. Returns nullptr, or the error. */
static const char *load(const char *text, struct error_text *ret_error)
{
    cr_assert(ftruncate(file, 0) == 0 && pwrite(file, text, strlen(text), 0) >= 0);
    clearenv();
    return environment_load(&(struct settings){0}, path, ret_error) == 0 ? nullptr
                                                                         : ret_error->text;
}

static const char *value_of(const char *name)
{
    const char *value = getenv(name);
    return value != nullptr ? value : "(unset)";
}

Test(environment, has_the_syntax_of_systemd)
{
    static const char *const cases[][2] = {
        {" A \t= a  b \r\n", "a  b"},
        {"A='a\\\r\n$b' \"c\"\n", "a\\\r\n$bc"},
        {"A=\"\\\"\\\\\\$\\,\\\nb\"", "\"\\$\\,b"},
        {"A=a\\,'b'\\\n c\\ ", "a,'b' c "},
        {"A=a\\\r\nb\r\n", "a"},
        {"A='a' # b\n", "a# b"},
        {"A='a\nB=b\n", "a\nB=b\n"},
        {"A=a\rA=b\r", "b"},
        {"#A=a\n ;A=b\nA\nexport A=c\n", "(unset)"},
        {"\357\273\277A=a\n", "(unset)"},
        {"\357\273\277# \344\\\r\nA=a\n", "a"},
        {"# C:\\\r\nA=a\n# \\\n#\n", "a"},
    };
    struct error_text error;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        cr_assert_null(load(cases[i][0], &error), "%zu: %s", i, error.text);
        cr_expect_str_eq(value_of("A"), cases[i][1], "%zu", i);
    }
}

/* Two functions of systemd's private library, with which it reads an EnvironmentFile. */
struct systemd {
    int (*load_env_file)(FILE *file, const char *path, char ***ret_variables);
    bool (*env_assignment_is_valid)(const char *variable);
};

static struct systemd find_systemd(void)
{
    glob_t found;
    void *library = nullptr;
    if (glob("/usr/lib/*/systemd/libsystemd-shared-*.so", 0, nullptr, &found) == 0)
        library = dlopen(found.gl_pathv[0], RTLD_NOW);
    globfree(&found);
    struct systemd systemd = {0};
    if (library != nullptr) {
        *(void **)&systemd.load_env_file = dlsym(library, "load_env_file");
        *(void **)&systemd.env_assignment_is_valid = dlsym(library, "env_assignment_is_valid");
    }
    if (systemd.load_env_file == nullptr || systemd.env_assignment_is_valid == nullptr)
        cr_skip_test("systemd is not installed");
    return systemd;
}

static void compare(const struct systemd *systemd, const char *text)
{
    struct error_text error;
    const char *fault = load(text, &error);
    if (fault != nullptr && strstr(fault, "before version 254") != nullptr)
        return;
    char **variables = nullptr;
    bool is_read = systemd->load_env_file(nullptr, path, &variables) >= 0;
    cr_assert(is_read == (fault == nullptr), "<%s>", text);
    for (char **at = variables; at != nullptr && *at != nullptr; free(*at++)) {
        if (!systemd->env_assignment_is_valid(*at))
            continue;
        char *value = *at, *name = strsep(&value, "=");
        cr_assert_str_eq(value_of(name), value, "<%s>", text);
        unsetenv(name);
    }
    free(variables);
    cr_assert(!is_read || environ == nullptr || *environ == nullptr, "<%s>", text);
}

Test(environment, reads_random_files_as_the_installed_systemd_does)
{
    static const char *const parts[] = {
        "\nA=", "\nB=", "\nC =", "A",    "b", "1", "=", " ", "\t", "\n",      "\r\n",
        "\r",   "'",    "\"",    "\\\n", "#", ";", "$", "`", "\\", "export ", "\303\244"};
    static const char *const rare[] = {"\357\273\277", "\344", "\357\277\276", "\357\267\220",
                                       "\033"};
    const struct systemd systemd = find_systemd();
    unsigned seed = 1;
    for (int round = 0; round < 5000; round++) {
        char text[512], *end = text;
        for (int count = 1 + rand_r(&seed) % 24; count > 0; count--) {
            size_t choice = (size_t)rand_r(&seed);
            end = stpcpy(end, rand_r(&seed) % 50 == 0 ? rare[choice % ARRAY_LEN(rare)]
                                                      : parts[choice % ARRAY_LEN(parts)]);
        }
        compare(&systemd, text);
    }
}
