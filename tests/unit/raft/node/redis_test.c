/* A real Redis: over its socket, over TCP with a password, and with TLS. */
#include "raft/node/redis.h"

#include "tests/unit/raft/node/net_rig.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#define PASSWORD "correct horse"

struct server {
    char dir[32], socket[64], password_file[64], certificate[64], key[64], address[32], port[8];
    char *option, *value; /* One more setting; nullptr: none. */
    pid_t pid;
};

struct client {
    uv_loop_t loop;
    uv_timer_t tick;
    struct redis *redis;
    uint32_t connected, disconnected, replies, lost;
    char why[512], text[64];
};

extern char **environ;

/* Valid for this machine's loopback address, and signed by itself. */
static void write_certificate(const struct server *server)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    X509V3_CTX context;
    must(X509_set_version(certificate, X509_VERSION_3) == 1 &&
         X509_set_pubkey(certificate, key) == 1);
    must(X509_gmtime_adj(X509_getm_notBefore(certificate), -60) != nullptr &&
         X509_gmtime_adj(X509_getm_notAfter(certificate), 3600) != nullptr);
    X509V3_set_ctx(&context, certificate, certificate, nullptr, nullptr, 0);
    X509_EXTENSION *name =
        X509V3_EXT_conf_nid(nullptr, &context, NID_subject_alt_name, "IP:127.0.0.1");
    must(name != nullptr && X509_add_ext(certificate, name, -1) == 1 &&
         X509_sign(certificate, key, EVP_sha256()) > 0);
    FILE *file = fopen(server->certificate, "we"), *secret = fopen(server->key, "we");
    must(PEM_write_X509(file, certificate) == 1 && fclose(file) == 0);
    must(PEM_write_PrivateKey(secret, key, nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
         fclose(secret) == 0);
    X509_EXTENSION_free(name);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

static void start(struct server *server, bool tls)
{
    char *arguments[] = {"env",
                         "LC_ALL=C",
                         "redis-server",
                         "--dir",
                         server->dir,
                         "--unixsocket",
                         server->socket,
                         "--bind",
                         "127.0.0.1",
                         "--save",
                         "",
                         "--logfile",
                         "/dev/null",
                         "--requirepass",
                         PASSWORD,
                         "--port",
                         tls ? "0" : server->port,
                         "--tls-port",
                         tls ? server->port : "0",
                         "--tls-cert-file",
                         server->certificate,
                         "--tls-key-file",
                         server->key,
                         "--tls-ca-cert-file",
                         server->certificate,
                         "--tls-auth-clients",
                         "no",
                         server->option,
                         server->value,
                         nullptr};
    must(posix_spawnp(&server->pid, arguments[0], nullptr, nullptr, arguments, environ) == 0);
}

static void stop(struct server *server)
{
    must(kill(server->pid, SIGKILL) == 0 && waitpid(server->pid, nullptr, 0) == server->pid);
}

static struct server server_with(bool tls, char *option, char *value)
{
    struct server server = {.dir = "/tmp/rollcall-redis-XXXXXX", .option = option, .value = value};
    must(mkdtemp(server.dir) != nullptr);
    snprintf(server.socket, sizeof(server.socket), "%s/socket", server.dir);
    snprintf(server.password_file, sizeof(server.password_file), "%s/password", server.dir);
    snprintf(server.certificate, sizeof(server.certificate), "%s/crt", server.dir);
    snprintf(server.key, sizeof(server.key), "%s/key", server.dir);
    snprintf(server.port, sizeof(server.port), "%u", port_reserve());
    snprintf(server.address, sizeof(server.address), "127.0.0.1:%s", server.port);
    FILE *file = fopen(server.password_file, "we");
    must(fputs("\ufeff" PASSWORD "\r\n", file) >= 0 && fclose(file) == 0);
    write_certificate(&server);
    start(&server, tls);
    return server;
}

static struct server server_new(bool tls)
{
    return server_with(tls, nullptr, nullptr);
}

static void server_free(struct server *server)
{
    stop(server);
    must(unlink(server->password_file) == 0 && unlink(server->certificate) == 0 &&
         unlink(server->key) == 0);
    (void)unlink(server->socket);
    must(rmdir(server->dir) == 0);
}

static void on_connected(void *context)
{
    struct client *client = context;
    client->connected++;
}

static void on_disconnected(void *context, const char *why)
{
    struct client *client = context;
    client->disconnected++;
    snprintf(client->why, sizeof(client->why), "%s", why);
}

static void on_tick(uv_timer_t *tick)
{
    (void)tick;
}

static struct client *client_new(const struct redis_server *server)
{
    static const struct redis_hooks hooks = {on_connected, on_disconnected};
    struct client *client = calloc(1, sizeof(*client));
    signal(SIGPIPE, SIG_IGN); /* as in the node */
    must(client != nullptr && uv_loop_init(&client->loop) == 0 &&
         uv_timer_init(&client->loop, &client->tick) == 0 &&
         uv_timer_start(&client->tick, on_tick, 2, 2) == 0);
    client->redis = redis_open(&client->loop, server, &hooks, client);
    return client;
}

static void client_free(struct client *client)
{
    redis_close(client->redis);
    uv_close((uv_handle_t *)&client->tick, nullptr);
    must(uv_run(&client->loop, UV_RUN_DEFAULT) == 0 && uv_loop_close(&client->loop) == 0);
    redis_free(client->redis);
    free(client);
}

static void await(struct client *client, const uint32_t *number, uint32_t least)
{
    for (uint64_t from_ms = net_now_ms(); *number < least;) {
        cr_assert(net_now_ms() - from_ms < patience_ms(), "%s", client->why);
        (void)uv_run(&client->loop, UV_RUN_ONCE);
    }
}

static void on_reply(void *context, const struct store_reply *reply)
{
    struct client *client = context;
    client->lost += reply == nullptr;
    client->replies++;
    if (reply != nullptr && reply->kind == STORE_TEXT)
        snprintf(client->text, sizeof(client->text), "%.*s", (int)reply->text.len,
                 (const char *)reply->text.at);
}

static void ask(struct client *client, const char *command, const char *key, const char *value)
{
    struct store *store = redis_store(client->redis);
    const struct bytes arguments[] = {bytes_of_text(command), bytes_of_text(key),
                                      bytes_of_text(value)};
    store->command(store, value[0] != '\0' ? 3 : 2, arguments, on_reply, client);
}

/* Commands are answered in order, also by a server that comes back. */
static void expect_service(struct client *client)
{
    await(client, &client->connected, 1);
    for (int i = 0; i < 1000; i++)
        ask(client, "SET", "key", i < 999 ? "early" : "last");
    ask(client, "GET", "key", "");
    await(client, &client->replies, 1001);
    cr_assert(eq(u32, client->lost, 0));
    cr_assert(eq(str, client->text, "last"));
}

Test(redis, answers_in_order_over_its_socket_and_over_tcp)
{
    struct server server = server_new(false);
    const char *const at[] = {server.socket, server.address};
    for (size_t i = 0; i < ARRAY_LEN(at); i++) {
        struct client *client =
            client_new(&(struct redis_server){at[i], "", server.password_file, ""});
        expect_service(client);
        client_free(client);
    }
    server_free(&server);
}

Test(redis, answers_in_tls_to_who_trusts_its_certificate)
{
    struct server server = server_new(true);
    struct client *client = client_new(&(struct redis_server){
        server.address, "default", server.password_file, server.certificate});
    expect_service(client);
    client_free(client);
    server_free(&server);
}

Test(redis, that_goes_away_leaves_no_command_open_and_is_found_again)
{
    struct server server = server_new(false);
    struct client *client =
        client_new(&(struct redis_server){server.socket, "", server.password_file, ""});
    expect_service(client);
    stop(&server);
    ask(client, "GET", "key", "");
    await(client, &client->lost, 1);
    await(client, &client->disconnected, 1);
    ask(client, "GET", "key", "");
    cr_assert(eq(u32, client->lost, 2), "at once");
    start(&server, false);
    await(client, &client->connected, 2);
    client->replies = client->lost = 0;
    expect_service(client);
    client_free(client);
    server_free(&server);
}

/* Replaces /etc/hosts for this process alone. Returns false if the system does not allow it. */
static bool use_hosts(const char *lines)
{
    char path[] = "/tmp/rollcall-hosts-XXXXXX";
    int fd = mkstemp(path);
    must(fd >= 0 && dprintf(fd, "%s", lines) > 0 && close(fd) == 0);
    bool used = (unshare(CLONE_NEWNS) == 0 || unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0) &&
                mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                mount(path, "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
    must(unlink(path) == 0 && setenv("RESOLV_MULTI", "on", 1) == 0);
    return used;
}

/* The resolver chooses the order, so the server listens on each address in turn. */
Test(redis, is_found_at_any_address_of_its_name)
{
    char *const addresses[] = {"127.0.0.1", "127.0.0.2"};
    char name[32];
    if (!use_hosts("127.0.0.1 localhost\n127.0.0.2 localhost\n::1 localhost\n"))
        cr_skip_test("this test needs a mount namespace for its own /etc/hosts");
    for (size_t i = 0; i < ARRAY_LEN(addresses); i++) {
        struct server server = server_with(false, "--bind", addresses[i]);
        snprintf(name, sizeof(name), "localhost:%s", server.port);
        struct client *client =
            client_new(&(struct redis_server){name, "", server.password_file, ""});
        expect_service(client);
        client_free(client);

        /* The refusal of the server is reported, and not that of an address without a server. */
        client = client_new(&(struct redis_server){name, "nobody", server.password_file, ""});
        await(client, &client->disconnected, 1);
        cr_expect(strstr(client->why, "WRONGPASS") != nullptr, "%s", client->why);
        client_free(client);
        server_free(&server);
    }
}

/* Timers never fire early, so this bound holds on a busy machine, too. */
static void expect_back_off(struct client *client, void (*then)(struct client *client))
{
    uint64_t from_ms = net_now_ms();
    for (uint32_t i = 1; i <= 5; i++) {
        await(client, &client->disconnected, i);
        then(client);
    }
    cr_expect(ge(u64, net_now_ms() - from_ms, 700), "it waits 50, 100, 200 and 400 ms");
}

static void expect_no_room(struct client *client)
{
    cr_expect(strstr(client->why, "raise maxclients") != nullptr, "%s", client->why);
    cr_expect(eq(u32, client->connected, 0));
}

Test(redis, that_accepts_and_turns_away_is_not_up_and_is_called_with_back_off,
     .description = "slow")
{
    struct server server = server_with(false, "--maxclients", "1");
    struct client *other =
        client_new(&(struct redis_server){server.socket, "", server.password_file, ""});
    expect_service(other);
    const struct redis_server rows[] = {{server.socket, "", "", ""},
                                        {server.address, "", "", ""},
                                        {server.address, "", server.password_file, ""}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct client *client = client_new(&rows[i]);
        expect_back_off(client, expect_no_room);
        client_free(client);
    }
    client_free(other);
    server_free(&server);
}

static void quit_when_up(struct client *client)
{
    struct store *store = redis_store(client->redis);
    const struct bytes quit = bytes_of_text("QUIT");
    await(client, &client->connected, client->connected + 1);
    store->command(store, 1, &quit, on_reply, client);
}

Test(redis, that_greets_and_hangs_up_is_called_with_back_off, .description = "slow")
{
    struct server server = server_new(false);
    struct client *client =
        client_new(&(struct redis_server){server.socket, "", server.password_file, ""});
    quit_when_up(client);
    client->disconnected = 0;
    expect_back_off(client, quit_when_up);
    client_free(client);
    server_free(&server);
}

Test(redis, that_wants_a_client_certificate_is_not_up_and_names_the_setting)
{
    struct server server = server_with(true, "--tls-auth-clients", "yes");
    struct client *client =
        client_new(&(struct redis_server){server.address, "", "", server.certificate});
    for (uint64_t from_ms = net_now_ms(); strstr(client->why, "tls-auth-clients no") == nullptr;) {
        cr_assert(net_now_ms() - from_ms < patience_ms(), "%s", client->why);
        (void)uv_run(&client->loop, UV_RUN_ONCE);
    }
    cr_expect(eq(u32, client->connected, 0));
    client_free(client);
    server_free(&server);
}

Test(redis, that_refuses_says_why)
{
    struct server server = server_new(true);
    struct server impostor = server_new(true);
    char other[64], by_name[32];
    snprintf(by_name, sizeof(by_name), "localhost:%s", server.port);
    snprintf(other, sizeof(other), "%s/none", server.dir);
    const struct {
        struct redis_server server;
        const char *why;
    } rows[] = {
        {{server.socket, "nobody", server.password_file, ""}, "WRONGPASS"},
        {{server.socket, "", server.key, ""}, "WRONGPASS"},
        {{server.socket, "", other, ""}, "No such file"},
        {{server.address, "", server.password_file, ""}, ""}, /* it wants TLS, and hangs up */
        {{server.address, "", server.password_file, other}, "none: "},
        {{impostor.address, "", server.password_file, server.certificate}, "certificate"},
        {{by_name, "", server.password_file, server.certificate}, "mismatch"},
        {{other, "", server.password_file, ""}, "no such file"},
        {{"localhost:1", "", server.password_file, ""}, "connection refused"},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct client *client = client_new(&rows[i].server);
        /* The server may still be starting. */
        for (uint64_t from_ms = net_now_ms();
             strstr(client->why, rows[i].why) == nullptr || client->disconnected == 0;) {
            cr_assert(net_now_ms() - from_ms < patience_ms(), "row %zu: %s", i, client->why);
            (void)uv_run(&client->loop, UV_RUN_ONCE);
        }
        cr_expect(eq(u32, client->connected, 0), "row %zu", i);
        client_free(client);
    }
    server_free(&server);
    server_free(&impostor);
}
