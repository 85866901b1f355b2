/* What `rollcallctl setup` writes, and what its --check says of it. */
#include "app/shared/daemon_options.h"
#include "app/shared/options.h"
#include "app/ctl/setup/certificate.h"
#include "app/ctl/setup/findings.h"
#include "app/ctl/setup/issue.h"
#include "app/ctl/setup/setup.h"
#include "app/ctl/setup/setup_backup.h"
#include "app/ctl/setup/setup_address.h"
#include "app/ctl/setup/setup_sender.h"
#include "raft/node/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <criterion/new/assert.h>
#include <criterion/redirect.h>

static struct conf conf;
static char folder[64], elsewhere[80], path[96];

static void make_folder(void)
{
    snprintf(folder, sizeof(folder), "/tmp/rollcall-setup-XXXXXX");
    cr_assert(mkdtemp(folder) != nullptr);
    snprintf(elsewhere, sizeof(elsewhere), "%s-files",
             folder); /* where files for others are written */
    cr_assert(mkdir(elsewhere, 0700) == 0 && chdir(elsewhere) == 0);
    snprintf(path, sizeof(path), "%s/rollcall.conf", folder);
    cr_redirect_stdout();
    cr_redirect_stderr();
}

static void remove_folder(const char *name)
{
    char command[128];
    snprintf(command, sizeof(command), "rm -rf %s", name);
    FILE *shell = popen(command, "r");
    cr_assert(shell != nullptr && pclose(shell) == 0);
}

static void remove_all(void)
{
    remove_folder(folder);
    remove_folder(elsewhere);
}

TestSuite(setup, .init = make_folder, .fini = remove_all);

static void write_file(const char *name, const char *text)
{
    FILE *file = fopen(name, "we");
    cr_assert(file != nullptr && fputs(text, file) >= 0 && fclose(file) == 0);
}

/* A certificate and its key; both into one file where the names are the same. */
static void write_pair_for(uint32_t days, const char *of, const char *certificate, const char *key)
{
    struct certificate_pair pair;
    cr_assert(eq(int, certificate_authority(of, days, bytes_of("", 0), &pair), 0));
    FILE *file = fopen(certificate, "we");
    cr_assert(fwrite(pair.certificates.at, pair.certificates.len, 1, file) == 1);
    cr_assert(fclose(file) == 0);
    file = fopen(key, strcmp(certificate, key) == 0 ? "ae" : "we");
    cr_assert(fwrite(pair.key.at, pair.key.len, 1, file) == 1 && fclose(file) == 0);
}

static void write_pair(const char *of, const char *certificate, const char *key)
{
    write_pair_for(2, of, certificate, key);
}

static const char *in_folder(const char *name)
{
    static char file[160];
    snprintf(file, sizeof(file), "%s/%s", folder, name);
    return file;
}

static void write_text(const char *text)
{
    write_file(path, text);
}

static void expect_value(const char *key, const char *value)
{
    char got[CONF_VALUE_MAX];
    cr_assert(eq(int, conf_read(&conf, path), 0));
    cr_assert(conf_get(&conf, key, got), "%s is not set", key);
    cr_assert(eq(str, got, (char *)value));
}

static enum ctl_exit set_up(struct ctl_arguments arguments)
{
    arguments.config = path;
    return ctl_setup(&arguments);
}

/* Of a table: every key that an operator may set stands in the file, with its true default. */
static void expect_explained(const struct settings *settings, const char *text)
{
    for (uint32_t i = 0; i < settings->rows; i++) {
        const struct setting *row = &settings->row[i];
        char line[300];
        static const char *const of_units[] = {"ROLLCALL_DIR", "ROLLCALL_SOCKET",
                                               "ROLLCALL_PID_FILE", "ROLLCALL_NODE"};
        bool elsewhere = false;
        if (row->environment == nullptr)
            continue;
        for (size_t unit = 0; unit < ARRAY_LEN(of_units); unit++)
            elsewhere = elsewhere || strcmp(row->environment, of_units[unit]) == 0;
        const char *standard = row->standard != nullptr ? row->standard : "";
        /* The units give these two their defaults. */
        if (strcmp(row->environment, "ROLLCALL_WORKERS") == 0)
            standard = "2";
        if (strcmp(row->environment, "ROLLCALL_BACKUP_DIR") == 0)
            standard = "/var/lib/rollcall/backups";
        snprintf(line, sizeof(line), "\n#%s=%s\n", row->environment, standard);
        cr_expect(elsewhere || strstr(text, line) != nullptr, "deploy/rollcall.conf lacks%s", line);
    }
}

Test(setup, explains_every_setting_with_its_default)
{
    static char text[CONF_BYTES_MAX + 1];
    conf_init(&conf);
    memcpy(text, conf.text, conf.len);
    expect_explained(&config_settings, text);
    expect_explained(&options_settings, text);
    expect_explained(&sender_options_settings, text);
    expect_explained(&setup_edge_settings, text);
    expect_explained(&setup_backup_settings, text);
    expect_explained(&daemon_options_settings, text);
    write_text(text);
    cr_assert(eq(int, setup_check(path), CTL_DONE)); /* and holds as it is */
}

Test(setup, changes_a_value_where_it_stands_and_leaves_all_else)
{
    write_text("# mine\nROLLCALL_ID=1\n#ROLLCALL_HTTP=127.0.0.1:8080\nROLLCALL_NAMES=a b");
    cr_assert(eq(int, conf_read(&conf, path), 0));
    cr_assert(conf_set(&conf, "ROLLCALL_ID", "12"));
    cr_assert(conf_set(&conf, "ROLLCALL_HTTP", "0.0.0.0:80"));
    cr_assert(conf_set(&conf, "ROLLCALL_NAMES", nullptr));
    cr_assert(conf_set(&conf, "ROLLCALL_JOIN", nullptr));
    cr_assert(conf_set(&conf, "ROLLCALL_RAFT", "h:1"));
    conf.text[conf.len] = '\0';
    cr_assert(eq(str, conf.text,
                 "# mine\nROLLCALL_ID=12\nROLLCALL_HTTP=0.0.0.0:80\n#ROLLCALL_NAMES=\n"
                 "ROLLCALL_RAFT=h:1\n"));
}

Test(setup, finds_this_host_among_the_addresses_of_a_cluster)
{
    static struct setup_cluster cluster;
    static const char hosts[] = "198.51.100.1, 127.0.0.1,[2001:db8::1]:7001,2001:db8::2";
    cr_assert(setup_found(hosts, nullptr, &cluster) == nullptr);
    cr_assert(eq(uint, cluster.self, 2)); /* the only address that this machine has */
    cr_assert(eq(uint, cluster.count, 4));
    cr_assert(eq(str, cluster.address[0], "198.51.100.1:7000"));
    cr_assert(eq(str, cluster.address[2], "[2001:db8::1]:7001"));
    cr_assert(eq(str, cluster.address[3], "[2001:db8::2]:7000"));
    cr_assert(setup_is_cut_off(&cluster), "nobody else reaches 127.0.0.1");
    cr_assert(setup_found(hosts, "3", &cluster) == nullptr);
    cr_assert(eq(uint, cluster.self, 3));
    cr_assert(not(setup_is_cut_off(&cluster)));
    cr_assert(setup_found("localhost:1,localhost:2", "1", &cluster) == nullptr);
    cr_assert(not(setup_is_cut_off(&cluster)), "all are here");
    cr_assert(setup_found("127.0.0.1:1,127.0.0.1:2", nullptr, &cluster) !=
              nullptr); /* which of them? */
    cr_assert(setup_found("198.51.100.1,198.51.100.2", nullptr, &cluster) != nullptr);
    cr_assert(setup_found("198.51.100.1,", "1", &cluster) != nullptr);
    cr_assert(setup_found(":7000", "1", &cluster) != nullptr);
}

/* Of a file beside the configuration, who may read it. */
static void expect_mode(const char *name, unsigned mode)
{
    char file[SETUP_PATH_BYTES];
    struct stat stat_;
    cr_assert(setup_beside(path, name, file));
    cr_assert(eq(int, stat(file, &stat_), 0), "%s is missing", name);
    cr_expect(eq(uint, stat_.st_mode & 0777, mode), "%s", name);
}

Test(setup, writes_what_the_programs_start_with)
{
    struct ctl_arguments told = {.hosts = "198.51.100.1,198.51.100.2", .id = "1"};
    cr_assert(eq(int, set_up(told), CTL_DONE));
    expect_value("ROLLCALL_ID", "1");
    expect_value("ROLLCALL_MEMBERS", "1=198.51.100.1:7000,2=198.51.100.2:7000");
    expect_value("ROLLCALL_HTTP", "0.0.0.0:8080");
    expect_value("ROLLCALL_PEER_TLS", "require");
    expect_mode("tokens", 0640);
    expect_mode("tls", 0755);
    expect_mode("tls/ca.key", 0600);
    expect_mode("tls/node.pem", 0640);
    cr_assert(eq(int, setup_check(path), CTL_DONE));
}

/* Another host: the same folder without what is in it. */
static void become_another_host(void)
{
    remove_folder(folder);
    cr_assert(eq(int, mkdir(folder, 0700), 0));
}

Test(setup, writes_a_file_with_which_another_host_starts)
{
    struct ctl_arguments told = {
        .hosts = "198.51.100.1,198.51.100.2", .id = "1", .http = "127.0.0.1:80"};
    told.cluster = "north";
    cr_assert(eq(int, set_up(told), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.http = "198.51.100.1:80"}), CTL_DONE));
    struct ctl_arguments more = {.config = path, .word = {"4", "198.51.100.4"}};
    cr_assert(eq(int, ctl_setup_host(&more), CTL_DONE));

    become_another_host();
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-2"}), CTL_DONE));
    expect_value("ROLLCALL_ID", "2");
    expect_value("ROLLCALL_RAFT", "198.51.100.2:7000");
    expect_value("ROLLCALL_MEMBERS", "1=198.51.100.1:7000,2=198.51.100.2:7000");
    expect_value("ROLLCALL_HTTP", "127.0.0.1:80");
    cr_assert(eq(int, setup_check(path), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-4"}), CTL_USAGE));

    become_another_host();
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-4"}), CTL_DONE));
    expect_value("ROLLCALL_ID", "4");
    expect_value("ROLLCALL_CLUSTER", "north");
    expect_value("ROLLCALL_JOIN", "198.51.100.1:7000");
    expect_value("ROLLCALL_HTTP", "198.51.100.4:80"); /* an address that only one host has */
    expect_mode("tokens", 0640);
    cr_assert(eq(int, setup_check(path), CTL_DONE));
}

Test(setup, a_host_that_gets_a_new_certificate_keeps_its_settings)
{
    struct ctl_arguments told = {.hosts = "198.51.100.1,198.51.100.2,198.51.100.3", .id = "1"};
    cr_assert(eq(int, set_up(told), CTL_DONE));
    struct ctl_arguments again = {.config = path, .word = {"1", "198.51.100.1"}};
    cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.http = "127.0.0.1:81"}), CTL_DONE));
    for (int renewal = 0; renewal < 2; renewal++) {
        cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_DONE));
        expect_value("ROLLCALL_HTTP", "127.0.0.1:81");
        expect_value("ROLLCALL_JOIN", "198.51.100.2:7000,198.51.100.3:7000"); /* not itself */
        cr_assert(eq(int, setup_check(path), CTL_DONE));
        cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    }
}

Test(setup, a_host_that_knows_no_other_is_not_told_to_join)
{
    cr_assert(eq(int, set_up((struct ctl_arguments){.hosts = "127.0.0.1"}), CTL_DONE));
    struct ctl_arguments again = {.config = path, .word = {"1", "127.0.0.1"}};
    cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_DONE));
    expect_value("ROLLCALL_MEMBERS", "1=127.0.0.1:7000");
    again.word[1] = "127.0.0.2";
    cr_assert(eq(int, ctl_setup_host(&again), CTL_FAILED));
    cr_assert(eq(int, set_up((struct ctl_arguments){.hosts = "127.0.0.1"}), CTL_DONE));
}

/* The renewal ends at this file, which cannot be replaced: it is a link to what it was. */
static void interrupt_at(const char *name)
{
    char file[SETUP_PATH_BYTES], old[SETUP_PATH_BYTES + 8];
    cr_assert(setup_beside(path, name, file));
    snprintf(old, sizeof(old), "%s.old", file);
    cr_assert(rename(file, old) == 0 && symlink(old, file) == 0, "%s", name);
    cr_expect(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_FAILED));
    cr_expect(eq(int, setup_check(path), CTL_DONE), "%s", name);
    cr_assert(rename(old, file) == 0);
}

Test(setup, a_host_starts_after_a_renewal_that_was_interrupted)
{
    struct ctl_arguments told = {.hosts = "198.51.100.1,198.51.100.2", .id = "1"};
    cr_assert(eq(int, set_up(told), CTL_DONE));
    struct ctl_arguments again = {.config = path, .word = {"1", "198.51.100.1"}};
    cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    interrupt_at("tls/ca.crt");
    interrupt_at("tls/node.pem");
    interrupt_at("rollcall.conf");
}

Test(setup, renews_a_certificate_after_a_move)
{
    write_text("ROLLCALL_ID=1\nROLLCALL_RAFT=127.0.0.1:7000\nROLLCALL_MOVED=yes\n"
               "ROLLCALL_MEMBERS=1=198.51.100.1:7000,2=198.51.100.2:7000\n");
    struct ctl_arguments again = {.config = path, .word = {"1", "127.0.0.1"}};
    cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_DONE));
}

Test(setup, leaves_tokens_where_the_operator_has_them)
{
    char tokens[128], text[256];
    struct issued_token token;
    cr_assert(issue_token(TOKEN_READ, "alice", &token));
    snprintf(tokens, sizeof(tokens), "%s/tokens", elsewhere);
    write_file(tokens, token.line);
    snprintf(text, sizeof(text),
             "ROLLCALL_ID=1\nROLLCALL_RAFT=127.0.0.1:7000\n"
             "ROLLCALL_MEMBERS=1=198.51.100.1:7000,2=198.51.100.2:7000\nROLLCALL_TOKENS=%s\n",
             tokens);
    write_text(text);
    struct ctl_arguments again = {.config = path, .word = {"1", "127.0.0.1"}};
    cr_assert(eq(int, ctl_setup_host(&again), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.http = "0.0.0.0:80"}), CTL_DONE));
    expect_value("ROLLCALL_TOKENS", tokens);
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_DONE));
    expect_value("ROLLCALL_TOKENS", tokens);
}

Test(setup, hides_a_key_that_stands_in_the_file_of_its_certificate)
{
    write_pair("a", "all.pem", "all.pem");
    struct ctl_arguments https = {.certificate = "all.pem", .key = "all.pem"};
    cr_assert(eq(int, set_up(https), CTL_DONE));
    expect_mode("tls/certificate.pem", 0640);
}

Test(setup, keeps_a_certificate_that_is_good_when_the_new_one_is_not)
{
    write_pair("a", "a.crt", "a.key");
    write_pair("b", "b.crt", "b.key");
    write_file("empty", "");
    struct ctl_arguments https = {.certificate = "a.crt", .key = "a.key"};
    cr_assert(eq(int, set_up(https), CTL_DONE));
    https.key = "b.key";
    cr_assert(eq(int, set_up(https), CTL_FAILED));
    https.key = "empty";
    cr_assert(eq(int, set_up(https), CTL_FAILED));
    cr_assert(eq(int, setup_check(path), CTL_DONE));
    cr_assert(eq(int, rename("b.crt", in_folder("tls/certificate.pem")), 0));
    cr_assert(eq(int, setup_check(path), CTL_DAMAGED));
}

Test(setup, takes_no_file_that_was_copied_in_part)
{
    struct ctl_arguments told = {.hosts = "198.51.100.1,198.51.100.2", .id = "1"};
    struct stat whole;
    cr_assert(eq(int, set_up(told), CTL_DONE));
    cr_assert(eq(int, stat("rollcall-host-2", &whole), 0));
    remove_folder(folder);
    cr_assert(eq(int, mkdir(folder, 0700), 0));
    for (long cut = 1; cut < whole.st_size; cut += 97) {
        cr_assert(eq(int, truncate("rollcall-host-2", whole.st_size - cut), 0));
        cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-2"}), CTL_FAILED));
    }
    cr_assert(eq(int, rmdir(folder), 0), "something was written");
    cr_assert(eq(int, mkdir(folder, 0700), 0));
}

Test(setup, changes_the_line_that_counts)
{
    write_text("ROLLCALL_HTTP=127.0.0.1:1\nROLLCALL_ID=1\nROLLCALL_HTTP=127.0.0.1:2\n");
    cr_assert(eq(int, set_up((struct ctl_arguments){.http = "127.0.0.1:3"}), CTL_DONE));
    expect_value("ROLLCALL_HTTP", "127.0.0.1:3");
    cr_assert(eq(int, conf_read(&conf, path), 0));
    cr_assert(conf_set(&conf, "ROLLCALL_HTTP", nullptr));
    char value[CONF_VALUE_MAX];
    cr_assert(not(conf_get(&conf, "ROLLCALL_HTTP", value)));
}

Test(setup, gives_no_token_to_a_front_nor_where_everybody_is_let_in)
{
    static const char *const texts[] = {
        "ROLLCALL_HTTP=0.0.0.0:8080\nROLLCALL_OPEN_ACCESS=yes\n",
        "ROLLCALL_HTTP=0.0.0.0:80\nROLLCALL_FRONT_OF=10.0.0.1:8080\n",
    };
    write_pair("a", "a.crt", "a.key");
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        write_text(texts[i]);
        struct ctl_arguments https = {.certificate = "a.crt", .key = "a.key"};
        cr_assert(eq(int, set_up(https), CTL_DONE));
        cr_assert(access(in_folder("tokens"), F_OK) != 0);
    }
}

Test(setup, of_hosts_with_ipv6_listens_there)
{
    struct ctl_arguments told = {.hosts = "2001:db8::1,2001:db8::2", .id = "1"};
    cr_assert(eq(int, set_up(told), CTL_DONE));
    expect_value("ROLLCALL_HTTP", "[::]:8080");
    told.hosts = "0.0.0.0,198.51.100.2";
    cr_assert(eq(int, set_up(told), CTL_USAGE), "nobody can call it");
}

Test(setup, refuses_what_would_not_start_and_writes_nothing)
{
    cr_assert(eq(int, set_up((struct ctl_arguments){.http = "nowhere"}), CTL_FAILED));
    cr_assert(eq(int, set_up((struct ctl_arguments){.hosts = "198.51.100.2"}), CTL_USAGE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "/dev/null"}), CTL_FAILED));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "/etc/passwd"}), CTL_FAILED));
    cr_assert(eq(int, rmdir(folder), 0), "something was written");
    cr_assert(eq(int, mkdir(folder, 0700), 0));
}

Test(setup, reads_and_changes_settings_with_any_blanks_and_line_ends)
{
    static const char *const texts[] = {
        " \n\t\n\u00a0\n  # a\n; b\nROLLCALL_WORKERS=3\n\x1a",
        "\ufeff# a\r\n\r\nROLLCALL_WORKERS=3\r\n",
        "# a\rROLLCALL_WORKERS=3\r# b\r",
        "ROLLCALL_WORKERS=5\n\t ROLLCALL_WORKERS = 3\t\n",
    };
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) {
        char value[CONF_VALUE_MAX];
        write_text(texts[i]);
        cr_assert(eq(int, setup_check(path), CTL_DONE), "text %zu", i);
        expect_value("ROLLCALL_WORKERS", "3");
        cr_assert(conf_set(&conf, "ROLLCALL_WORKERS", "4"));
        cr_assert(conf_get(&conf, "ROLLCALL_WORKERS", value));
        cr_assert(eq(str, value, "4"));
        cr_assert(conf_set(&conf, "ROLLCALL_WORKERS", nullptr));
        cr_assert(not(conf_get(&conf, "ROLLCALL_WORKERS", value)));
    }
}

Test(setup, check_names_the_line_that_is_wrong)
{
    static const struct {
        const char *text, *said;
    } bad[] = {
        {"\nROLLCALL_IDD=1\n", "line 2: this key is unknown"},
        {"ROLLCALL_ID=\"1'\n", "line 1: the value must not contain"},
        {"export ROLLCALL_ID=1\n", "line 1: expected KEY=value"},
        {"# a\r\n \r\nROLLCALL_IDD=1\r\n", "line 3: this key is unknown"},
        {"# a\rROLLCALL_WORKERS=many\r", "ROLLCALL_WORKERS must be"},
        {"\ufeffROLLCALL_ID=1\n", "line 1: systemd would ignore this key"},
        {"ROLLCALL_ID\n", "line 1: expected KEY=value"},
        {"ROLLCALL_DIR=/tmp\n", "the units set this"},
        {"ROLLCALL_ID=0\n", "ROLLCALL_ID must be"},
        {"ROLLCALL_WORKERS=many\n", "ROLLCALL_WORKERS must be"},
        {"ROLLCALL_WORKERS=0\n", "ROLLCALL_WORKERS: "},
        {"ROLLCALL_RAFT=198.51.100.1:7000\n", "ROLLCALL_OPEN_RAFT"},
        {"ROLLCALL_HTTP=0.0.0.0:80\n", "there are no tokens"},
        {"ROLLCALL_HTTPS=127.0.0.1:443\n", "certificate.pem"},
        {"ROLLCALL_NAMES=users.example.org users;\n", "'users;' is not a host name"},
        {"ROLLCALL_WATCHERS=10.0.0.0/8 10.1.0.0/33\n", "'10.1.0.0/33' is not an address or"},
        {"ROLLCALL_ORIGINS=*\n", "'*' is not an origin"},
        {"ROLLCALL_ORIGINS=http://a.test https://b.test/\n", "'https://b.test/' is not an origin"},
        {"ROLLCALL_ORIGINS=https://a.test:443\n", "'https://a.test:443' is not an origin"},
        {"ROLLCALL_ORIGINS=http://a.test:65536\n", "'http://a.test:65536' is not an origin"},
        {"ROLLCALL_PUBLIC_URL=a.test/users\n", "or fragment, not \"a.test/users\""},
        {"ROLLCALL_PUBLIC_URL=http://a.test/?b\n", "or fragment, not \"http://a.test/?***\""},
        {"ROLLCALL_BRAND=Caf\xe9\n", "must be UTF-8"},
        {"ROLLCALL_BRAND='Ann's Notes'\n", "line 1: this text must not contain"},
        {"ROLLCALL_BRAND=\"Ann\" Notes\n", "line 1: this text must not contain"},
        {"ROLLCALL_ATTRIBUTES=a=b\\c\n", "line 1: this text must not contain"},
        {"ROLLCALL_ATTRIBUTES=badge,Badge\n", "entry 2 repeats"},
        {"ROLLCALL_CLUSTER=a'b\n", "line 1: the value must not contain"},
        {"ROLLCALL_LOGO=/etc/logo.svg\n", "without user, not \"/etc/logo.svg\""},
        {"ROLLCALL_LOGO=http://a.test/l\n", "without user, not \"http://a.test/l\""},
        {"ROLLCALL_LOGO=https://u@a.test/l\n", "without user, not \"https://***@a.test/l\""},
        {"ROLLCALL_LOGO=https://a.test/l 2\n", "without user, not \"https://a.test/l 2\""},
        {"ROLLCALL_WATCHERS=10.1\n", "'10.1' is not an address or"},
        {"ROLLCALL_PROXIES=10.0.0.0/8 caddy\n", "'caddy' is not an address or"},
        {"ROLLCALL_FRONTS=front.example.org\n", "'front.example.org' is not an address"},
        {"ROLLCALL_FRONTS=2001:DB8::5\n", "'2001:DB8::5' is not an address"},
        {"ROLLCALL_FRONTS=2001:db8:0::5\n", "'2001:db8:0::5' is not an address"},
        {"ROLLCALL_FRONT_OF=node_1:8080\n", "'node_1:8080' is not ADDR:PORT"},
        {"ROLLCALL_FRONT_OF=10.0.0.1\n", "'10.0.0.1' is not ADDR:PORT"},
        {"ROLLCALL_DNS_SERVERS=ns.test\n", "ROLLCALL_DNS_SERVERS: expected"},
        {"ROLLCALL_WEBHOOK_NETWORKS=10.1.0.0/33\n", "ROLLCALL_WEBHOOK_NETWORKS: expected"},
        {"ROLLCALL_WEBHOOK_CA=/nowhere/ca\n", "ROLLCALL_WEBHOOK_CA: No such file"},
        {"ROLLCALL_TOKENS=/nowhere/tokens\n", "/nowhere/tokens"},
        {"ROLLCALL_PEER_TLS=require\nROLLCALL_PEER_KEY=/nowhere/key\n", "--peer-"},
    };
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        write_text(bad[i].text);
        cr_expect(eq(int, setup_check(path), CTL_DAMAGED), "%s", bad[i].text);
    }
    write_text("ROLLCALL_WEBHOOK_PROXY=http://a:walnut#42@b.test\nROLLCALL_WEBHOOK_CA=/\n");
    cr_expect(eq(int, setup_check(path), CTL_DONE));
    fflush(stderr);
    static char said[65536];
    FILE *output = cr_get_redirected_stderr();
    said[fread(said, 1, sizeof(said) - 1, output)] = '\0';
    for (size_t i = 0; i < ARRAY_LEN(bad); i++)
        cr_expect(strstr(said, bad[i].said) != nullptr, "%s does not say: %s", bad[i].text,
                  bad[i].said);
    cr_expect(strstr(said, "PROXY: expected a URL") != nullptr &&
              strstr(said, "in PEM") != nullptr);
    cr_expect(strstr(said, "walnut") == nullptr);
}

Test(setup, check_accepts_valid_settings)
{
    write_text("ROLLCALL_NAMES=a.example.org b-2\nROLLCALL_WATCHERS=10.0.0.0/8 ::1 2001:db8::/32\n"
               "ROLLCALL_ORIGINS=https://A.test http://[::1]:443\n"
               "ROLLCALL_BRAND='Café & Notes'\nROLLCALL_WORKERS= \"2\" \n"
               "ROLLCALL_LOGO=https://a.test/logo@2x.png?v=1&w=2\n"
               "ROLLCALL_PUBLIC_URL=https://a.test:8443/People/v1/\n"
               "ROLLCALL_FRONTS=10.0.0.5 2001:db8::5\nROLLCALL_FRONT_OF=10.0.0.1:8080\n");
    cr_expect(eq(int, setup_check(path), CTL_DONE));
    write_text("ROLLCALL_BRAND=\"Ann's Notes\"\n"
               "ROLLCALL_ATTRIBUTES=manager=Manager's name, size=Größe \"EU\"\n");
    cr_expect(eq(int, setup_check(path), CTL_DONE));
}

Test(setup, keeps_each_token_file_that_joining_replaces)
{
    struct ctl_arguments first = {.hosts = "192.0.2.1,192.0.2.2", .id = "1"};
    const char *const kept[] = {"tokens.old", "tokens.old.2"};
    cr_assert(eq(int, set_up(first), CTL_DONE));
    for (size_t i = 0; i <= ARRAY_LEN(kept); i++) {
        write_text("# A restore has removed the id.\n");
        if (i < ARRAY_LEN(kept))
            write_file(in_folder("tokens"), kept[i]);
        cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-2"}), CTL_DONE));
    }
    for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
        cr_assert(eq(int, conf_read(&conf, in_folder(kept[i])), 0));
        cr_expect(bytes_begin(bytes_of(conf.text, conf.len), kept[i]));
    }
    cr_expect(access(in_folder("tokens.old.3"), F_OK) != 0, "an equal file needs no copy");
    cr_expect(eq(int, setup_check(path), CTL_DONE));
}

Test(setup, reports_an_expired_certificate_but_lets_the_host_start)
{
    static struct certificate_pair authority, node;
    struct ctl_arguments first = {.hosts = "192.0.2.1,192.0.2.2", .id = "1"};
    cr_assert(eq(int, set_up(first), CTL_DONE));
    cr_assert(issue_authority(in_folder("tls"), "rollcall", &authority));
    cr_assert(eq(int, certificate_node(&authority, 1, 0, &node), 0));
    FILE *file = fopen(in_folder("tls/node.pem"), "we");
    cr_assert(fwrite(node.certificates.at, node.certificates.len, 1, file) == 1);
    cr_assert(fwrite(node.key.at, node.key.len, 1, file) == 1 && fclose(file) == 0);
    cr_expect(eq(int, setup_check(path), CTL_DAMAGED));
    cr_expect(eq(int, setup_check_start(path), CTL_DONE));

    struct ctl_arguments renewal = {.word = {"1", "192.0.2.1"}, .config = path};
    cr_assert(eq(int, ctl_setup_host(&renewal), CTL_DONE));
    cr_assert(eq(int, set_up((struct ctl_arguments){.join = "rollcall-host-1"}), CTL_DONE));
    cr_expect(eq(int, setup_check(path), CTL_DONE));
}

/* `cause` is a part of the problem's text, or nullptr if all must be in order. */
static struct setup_finding expect_finding(enum setup_topic topic, const char *cause)
{
    struct setup_finding findings[SETUP_TOPICS];
    setup_examine(path, findings);
    struct setup_finding found = findings[topic];
    cr_assert(found.state == (cause != nullptr ? SETUP_PROBLEM : SETUP_OK), "%s: %s, expected %s",
              found.kind, found.cause, cause != nullptr ? cause : "nothing");
    cr_assert(cause == nullptr || strstr(found.cause, cause) != nullptr, "%s", found.cause);
    return found;
}

Test(setup, finds_missing_and_unused_tokens_but_lets_the_host_start)
{
    write_text("ROLLCALL_OPEN_ACCESS=yes\n");
    struct setup_finding findings[SETUP_TOPICS];
    setup_examine(path, findings);
    cr_assert(findings[SETUP_TOPIC_TOKENS].state == SETUP_UNCHECKED);
    cr_assert(eq(int, set_up((struct ctl_arguments){.token = true}), CTL_USAGE));
    write_text("");
    expect_finding(SETUP_TOPIC_TOKENS, "requests without a token are refused");
    write_text("ROLLCALL_PUBLIC_URL=https://a.test\nROLLCALL_OPEN_ACCESS=yes\n");
    expect_finding(SETUP_TOPIC_TOKENS, "ROLLCALL_PUBLIC_URL is set");
    write_text("ROLLCALL_PUBLIC_URL=https://a.test\n");
    expect_finding(SETUP_TOPIC_TOKENS, "requests without a token are refused");
    cr_assert(eq(int, setup_check(path), CTL_DONE));
    for (int again = 0; again < 3; again++)
        cr_assert(eq(int, set_up((struct ctl_arguments){.token = true}), CTL_DONE));
    cr_assert(eq(int, conf_read(&conf, in_folder("tokens")), 0));
    cr_assert(strstr(conf.text, " admin\n") != nullptr &&
              strstr(conf.text, " admin-3\n") != nullptr);
    expect_finding(SETUP_TOPIC_TOKENS, nullptr);
    expect_finding(SETUP_TOPIC_SETTINGS, nullptr);
    write_text("ROLLCALL_TOKENS=/dev/null\n");
    expect_finding(SETUP_TOPIC_TOKENS, "tokens is unused");
}

Test(setup, finds_an_expiring_https_certificate_but_lets_the_host_start)
{
    static const struct {
        uint32_t days;
        const char *cause;
    } cases[] = {{0, "expired at"}, {13, "expires at"}, {15, nullptr}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        write_pair_for(cases[i].days, "a", "a.crt", "a.key");
        struct ctl_arguments https = {.certificate = "a.crt", .key = "a.key"};
        cr_assert(eq(int, set_up(https), CTL_DONE));
        expect_finding(SETUP_TOPIC_HTTPS, cases[i].cause);
        cr_assert(eq(int, setup_check(path), CTL_DONE));
    }
}

Test(setup, finds_backups_that_cannot_be_copied_but_lets_the_host_start)
{
    static const struct {
        const char *text, *cause;
    } cases[] = {
        {"ROLLCALL_BACKUP_REMOTE=vault:bucket/a\n", "set ROLLCALL_BACKUP_RECIPIENTS"},
        {"ROLLCALL_BACKUP_REMOTE=vault:\nROLLCALL_BACKUP_REMOTE_ENCRYPTS=true\n", "_ENCRYPTS"},
        {"ROLLCALL_BACKUP_REMOTE=:local:/mnt\nROLLCALL_BACKUP_DIR=\n", nullptr},
        {"ROLLCALL_BACKUP_REMOTE=bucket\n", "a colon"},
        {"ROLLCALL_BACKUP_REMOTE=/mnt/a:b\n", "a colon"},
        {"ROLLCALL_BACKUP_REMOTE=--vault:b\n", "a colon"},
        {"ROLLCALL_BACKUP_REMOTE=vault:\nROLLCALL_BACKUP_COPY=true\n", "remove one of the two"},
        {"ROLLCALL_BACKUP_DIR=/b\nROLLCALL_BACKUP_COPY=cp -t /nowhere\n", nullptr},
        {"ROLLCALL_BACKUP_DIR=/b\nROLLCALL_BACKUP_COPY=no-such-copy\n", "needs no-such-copy"},
        {"ROLLCALL_BACKUP_DIR=/b\nROLLCALL_BACKUP_COPY=sh /nowhere\n", "needs /nowhere"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        write_text(cases[i].text);
        expect_finding(SETUP_TOPIC_SETTINGS, cases[i].cause);
        cr_assert(eq(int, setup_check_start(path), CTL_DONE));
    }
}

Test(setup, checks_the_variables_of_a_container)
{
    if (access(CTL_CONFIG, F_OK) == 0)
        cr_skip_test("Rollcall is installed on this machine");
    snprintf(path, sizeof(path), CTL_CONFIG);
    setenv("ROLLCALL_SOCKET", in_folder("raft.sock"), 1);
    cr_assert(eq(int, setup_check(path), CTL_DAMAGED));

    write_file(in_folder(".container"), "");
    setenv("ROLLCALL_HTTP", "PORT", 1);
    setenv("PORT", "3000", 1);
    setenv("ROLLCALL_URL", "http://a.test", 1);
    setenv("ROLLCALL_BRAND", "Ann's \"Notes\"", 1);
    setenv("ROLLCALL_NAMES", "a.test\nb.test\n", 1);
    cr_assert(eq(int, setup_check(path), CTL_DONE));
    expect_finding(SETUP_TOPIC_SETTINGS, nullptr);
    expect_finding(SETUP_TOPIC_TOKENS, nullptr);

    unsetenv("ROLLCALL_TOKENS");
    write_file(in_folder("tokens"), "nonsense\n");
    expect_finding(SETUP_TOPIC_SETTINGS, "tokens, line 1");
    setenv("ROLLCALL_ID", "0", 1);
    const char *remedy = expect_finding(SETUP_TOPIC_SETTINGS, "ROLLCALL_ID").remedy;
    cr_assert(strstr(remedy, "container") != nullptr, "%s", remedy);
}
