/*
 * One load generator for all peers, so that each is driven, checked and timed in the same way.
 *
 *     peer_load PROTOCOL ADDRESS CONNECTIONS MS FIRST COUNT USERS GROUP REQUEST EXPECTED...
 *
 * Items are numbered from FIRST. Each connection takes the next item and sends its requests in
 * order, until MS have passed or COUNT items have begun. Each answer must contain its EXPECTED
 * text. These placeholders in a request are replaced:
 *
 *     {n}  the item's number, in 8 digits     {u} {U}  a random one of USERS; plain, in 8 digits
 *     {m}  the users in turn                  {g}      1,000 groups in turn, from GROUP on
 *     {i}  the last "id" that an answer to this item had
 *
 * The variable REPEAT may list statuses of HTTP. A request that gets one is sent again for up to a
 * minute, and is timed from its first attempt. The pause before that holds up all connections.
 *
 * It prints one line. cpu_us is the processor time of the rest of the machine, for each request.
 */
#include "tests/bench/peers/protocol.h"
#include "tests/bench/samples.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#define CONNECTIONS_MAX 256
#define NUMBER_BYTES    24
#define REPEAT_PAUSE_US 10000
#define REPEAT_MAX_NS   UINT64_C(60000000000)

struct client {
    void *connection;
    uint64_t item, sent_ns;
    unsigned step;
    char id[NUMBER_BYTES];
};

static const struct protocol *protocol;
static char **texts; /* a request and its expected text, for each step */
static uint64_t users, first_group, repeated;

static void send_step(struct client *client)
{
    static char request[PROTOCOL_TEXT_BYTES];
    uint64_t user = 1 + (uint64_t)random() % users;
    char *out = request;
    for (const char *in = texts[2 * client->step]; *in != '\0'; in++) {
        if (out + NUMBER_BYTES >= request + sizeof(request))
            die("a request is too long");
        if (in[0] != '{' || in[1] == '\0' || in[2] != '}') {
            *out++ = *in;
            continue;
        }
        uint64_t number = in[1] == 'n'   ? client->item
                          : in[1] == 'm' ? 1 + client->item % users
                          : in[1] == 'g' ? first_group + client->item % 1000
                                         : user;
        int digits = in[1] == 'n' || in[1] == 'U' ? 8 : 1;
        out += in[1] == 'i' ? snprintf(out, NUMBER_BYTES, "%s", client->id)
                            : snprintf(out, NUMBER_BYTES, "%0*" PRIu64, digits, number);
        in += 2;
    }
    *out = '\0';
    client->sent_ns = now_ns();
    protocol->send(client->connection, client->step, request);
}

static bool repeat_step(struct client *client, const char *answer)
{
    char status[4];
    if (strncmp(answer, "HTTP/", 5) != 0 || sscanf(answer, "%*s %3s", status) != 1)
        return false;
    const char *statuses = getenv("REPEAT");
    uint64_t first_ns = client->sent_ns;
    if (statuses == nullptr || strstr(statuses, status) == nullptr ||
        now_ns() - first_ns > REPEAT_MAX_NS)
        return false;
    repeated++;
    usleep(REPEAT_PAUSE_US);
    send_step(client);
    client->sent_ns = first_ns;
    return true;
}

static bool take_answer(struct client *client, const char *answer)
{
    const char *id = strstr(answer, "\"id\":\"");
    if (id != nullptr)
        snprintf(client->id, sizeof(client->id), "%.*s", (int)strcspn(id + 6, "\""), id + 6);
    return strncmp(answer, "ok", 2) == 0 && strstr(answer, texts[2 * client->step + 1]) != nullptr;
}

/* Returns the processor time that the machine has spent outside this process. */
static double others_us(void)
{
    char line[256], *at = line + strlen("cpu");
    double ticks = 0;
    FILE *stat = fopen("/proc/stat", "re");
    if (stat == nullptr || fgets(line, sizeof(line), stat) == nullptr)
        die("/proc/stat");
    fclose(stat);
    for (int column = 0; column < 7; column++) /* Columns 3 and 4 are idle and iowait. */
        ticks += strtod(at, &at) * (column != 3 && column != 4);
    return ticks * 1e6 / (double)sysconf(_SC_CLK_TCK) - (double)clock();
}

static int connect_all(struct client *clients, size_t count, const char *address)
{
    int epoll = epoll_create1(0), socket;
    for (size_t i = 0; i < count; i++) {
        clients[i].connection = protocol->open(address, &socket);
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &clients[i]};
        if (epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event) != 0)
            die("epoll");
    }
    return epoll;
}

int main(int argc, char **argv)
{
    static struct client clients[CONNECTIONS_MAX];
    const struct protocol *protocols[] = {&protocol_http, &protocol_postgres, &protocol_ldap};
    for (size_t i = 0; argc > 10 && argc % 2 == 1 && i < ARRAY_LEN(protocols); i++)
        protocol = strcmp(argv[1], protocols[i]->name) == 0 ? protocols[i] : protocol;
    if (protocol == nullptr)
        die("the head of tests/bench/peers/load.c has the usage");
    size_t connections = number_option("CONNECTIONS", argv[3], 1, CONNECTIONS_MAX), open = 0;
    uint64_t first = number_option("FIRST", argv[5], 0, UINT32_MAX), next = first, errors = 0;
    uint64_t end = first + number_option("COUNT", argv[6], 1, UINT32_MAX);
    unsigned steps = (unsigned)(argc - 9) / 2;
    users = number_option("USERS", argv[7], 1, UINT32_MAX);
    first_group = number_option("GROUP", argv[8], 0, UINT32_MAX);
    texts = argv + 9;
    srandom((unsigned)first + 1);
    int epoll = connect_all(clients, connections, argv[2]);

    struct samples samples = {0};
    double before_us = others_us();
    uint64_t began_ns = now_ns();
    uint64_t until_ns = began_ns + number_option("MS", argv[4], 1, UINT32_MAX) * 1000000;
    for (; open < connections && next < end; open++) {
        clients[open].item = next++;
        send_step(&clients[open]);
    }
    while (open > 0) {
        struct epoll_event events[CONNECTIONS_MAX];
        int ready = epoll_wait(epoll, events, CONNECTIONS_MAX, 300000);
        if (ready <= 0)
            die("no answer in five minutes");
        for (int i = 0; i < ready; i++) {
            struct client *client = events[i].data.ptr;
            const char *answer = protocol->receive(client->connection);
            if (answer == nullptr || repeat_step(client, answer))
                continue;
            samples_add(&samples, now_ns() - client->sent_ns);
            if (!take_answer(client, answer) && errors++ == 0)
                fprintf(stderr, "peer_load: %.60s: %.600s\n", texts[2 * client->step], answer);
            client->step = (client->step + 1) % steps;
            if (client->step == 0 && (next == end || now_ns() >= until_ns)) {
                open--;
                continue;
            }
            client->item = client->step == 0 ? next++ : client->item;
            send_step(client);
        }
    }
    double seconds = (double)(now_ns() - began_ns) / 1e9, requests = (double)samples.len;
    printf("items=%" PRIu64 " seconds=%.2f rate=%.2f errors=%" PRIu64 " cpu_us=%.1f", next - first,
           seconds, requests / seconds, errors, (others_us() - before_us) / requests);
    printf(" repeated=%" PRIu64, repeated);
    samples_print(&samples, "");
    printf(" tail=%.2f\n", samples_us(&samples, 0.99) / samples_us(&samples, 0.5));
    return 0;
}
