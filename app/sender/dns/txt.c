#include "app/sender/dns/txt.h"

#define CARES_NO_DEPRECATED /* Debian 12 lacks the successors of the calls below. */
#include <ares.h>
#include <arpa/nameser.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/queue.h>

#define TRIES        4 /* The deadline comes first, although newer releases shorten tries. */
#define FIRST_TRY_MS 1000
#define TICK_MS      100u
#define RCODE_MASK   0xfu
/* A longer record is no attempt to publish a value. */
#define ATTEMPT_BYTES_MAX 512u

struct txt_socket {
    uv_poll_t poll;
    ares_socket_t fd;
    LIST_ENTRY(txt_socket) link;
};

struct txt_lookup {
    struct txt_question question;
    char host[sizeof(DOMAIN_LABEL) + DOMAIN_NAME_BYTES_MAX];
    ares_channel channel;
    LIST_HEAD(, txt_socket) sockets;
    uv_timer_t timer;
    uint64_t deadline_ms;
    enum domain_dns outcome; /* DNS_UNCHECKED until the lookup has ended */
    const char *error;
};

/* --- the answer (RFC 1035, section 4) --------------------------------------------------------- */

static unsigned read_short(struct reader *in)
{
    unsigned high = get_u8(in);
    return high << 8 | get_u8(in);
}

/* Reads a name, and returns true if it is `host`. */
static bool read_name(struct reader *in, struct bytes message, const char *host)
{
    char *name;
    long len;
    if (in->bad ||
        ares_expand_name(in->at, message.at, (int)message.len, &name, &len) != ARES_SUCCESS) {
        in->bad = true;
        return false;
    }
    bool is_host = strcasecmp(name, host) == 0;
    ares_free_string(name);
    (void)get_raw(in, (size_t)len);
    return is_host;
}

/*
 * Returns true if the text looks like a mistyped or an earlier value. A wildcard record answers for
 * the challenge's name too, and holds something else, such as "v=spf1 -all" or another service's
 * "name=token". The customer then needs the advice for a missing record.
 */
static bool is_attempt(struct bytes text, const char *value)
{
    if (memmem(text.at, text.len, value, strlen(value)) != nullptr)
        return true;
    size_t run = 0, longest = 0;
    for (size_t i = 0; i < text.len; i++) {
        run = isxdigit(text.at[i]) ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    return longest >= DOMAIN_VALUE_BYTES / 2 && memchr(text.at, '=', text.len) == nullptr;
}

/* Joins the strings of one record, and compares them with the value. */
static enum domain_dns compare(struct bytes data, const char *value)
{
    uint8_t store[ATTEMPT_BYTES_MAX];
    struct writer joined = writer_of(store, sizeof(store));
    struct reader in = reader_of(data);
    while (!in.bad && reader_left(&in) > 0)
        put_raw(&joined, get_raw(&in, get_u8(&in)));
    if (in.bad)
        return DNS_FAILED;
    if (joined.bad || !is_attempt(writer_bytes(&joined), value))
        return DNS_MISSING;
    return bytes_equal(writer_bytes(&joined), bytes_of_text(value)) ? DNS_FOUND : DNS_OTHER_VALUE;
}

/* ares_parse_txt_reply is not used, because it hides aliases and the names of the records. */
enum domain_dns txt_outcome(struct bytes message, const char *host, const char *value)
{
    struct reader in = reader_of(message);
    (void)read_short(&in); /* the id, which c-ares has checked */
    unsigned rcode = read_short(&in) & RCODE_MASK;
    unsigned questions = read_short(&in);
    unsigned records = read_short(&in);
    (void)get_raw(&in, NS_INT32SZ); /* the sizes of the other two sections */
    if ((rcode != ns_r_noerror && rcode != ns_r_nxdomain) || questions != 1 ||
        !read_name(&in, message, host))
        return DNS_FAILED;
    (void)get_raw(&in, NS_QFIXEDSZ);

    enum domain_dns outcome = DNS_MISSING;
    for (; records > 0 && !in.bad; records--) {
        bool is_host = read_name(&in, message, host);
        unsigned type = read_short(&in);
        bool is_internet = read_short(&in) == ns_c_in;
        (void)get_raw(&in, NS_INT32SZ); /* the TTL */
        struct bytes data = get_raw(&in, read_short(&in));
        /* An alias never counts, or a wildcard would let a web host verify the domain. */
        if (type == ns_t_cname)
            outcome = DNS_ALIAS;
        bool is_open = outcome == DNS_MISSING || outcome == DNS_OTHER_VALUE;
        if (is_open && type == ns_t_txt && is_host && is_internet && rcode == ns_r_noerror) {
            enum domain_dns own = compare(data, value);
            outcome = own == DNS_MISSING ? outcome : own;
        }
    }
    return in.bad ? DNS_FAILED : outcome;
}

/* --- c-ares on libuv -------------------------------------------------------------------------- */

// NOLINTNEXTLINE(readability-non-const-parameter): c-ares gives the signature.
static void on_answer(void *context, int status, int timeouts, unsigned char *answer, int len)
{
    struct txt_lookup *lookup = context;
    (void)timeouts;
    if (status == ARES_SUCCESS || status == ARES_ENOTFOUND || status == ARES_ENODATA) {
        /* c-ares denies a name below .onion without asking, so there is no message. */
        lookup->outcome = answer == nullptr ? DNS_MISSING
                                            : txt_outcome(bytes_of(answer, (size_t)len),
                                                          lookup->host, lookup->question.value);
        lookup->error = ares_strerror(ARES_EBADRESP);
    } else {
        lookup->outcome = DNS_FAILED;
        lookup->error = ares_strerror(status == ARES_EDESTRUCTION ? ARES_ETIMEOUT : status);
    }
    /* c-ares 1.18 reports SERVFAIL and REFUSED in the same way as a closed port. */
    if (status == ARES_ECONNREFUSED)
        lookup->error = "The resolver cannot be reached, or has answered with an error";
}

static void free_lookup(uv_handle_t *timer)
{
    free(timer->data);
}

static void free_socket(uv_handle_t *poll)
{
    free(poll);
}

/* Runs c-ares, and ends the lookup if it is over. A callback must not destroy its own channel. */
static void advance(struct txt_lookup *lookup, ares_socket_t readable, ares_socket_t writable)
{
    if (lookup->outcome == DNS_UNCHECKED)
        ares_process_fd(lookup->channel, readable, writable);
    if (lookup->outcome == DNS_UNCHECKED && uv_now(lookup->timer.loop) < lookup->deadline_ms)
        return;
    if (lookup->channel != nullptr)
        ares_destroy(lookup->channel); /* This closes the sockets, and fails an open query. */
    uv_close((uv_handle_t *)&lookup->timer, free_lookup);
    lookup->question.on_done(lookup->question.context, lookup->outcome, lookup->error);
}

static void on_tick(uv_timer_t *timer)
{
    advance(timer->data, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    ares_socket_t fd = CONTAINER_OF(poll, struct txt_socket, poll)->fd;
    advance(poll->data, status < 0 || (events & UV_READABLE) != 0 ? fd : ARES_SOCKET_BAD,
            (events & UV_WRITABLE) != 0 ? fd : ARES_SOCKET_BAD);
}

/* If a socket cannot be polled, its lookup is left to time out. */
static void on_socket(void *context, ares_socket_t fd, int reads, int writes)
{
    struct txt_lookup *lookup = context;
    struct txt_socket *s = LIST_FIRST(&lookup->sockets);
    while (s != nullptr && s->fd != fd)
        s = LIST_NEXT(s, link);
    if (s == nullptr) {
        s = malloc(sizeof(*s));
        if (s == nullptr || uv_poll_init_socket(lookup->timer.loop, &s->poll, fd) != 0) {
            free(s);
            return;
        }
        s->fd = fd;
        s->poll.data = lookup;
        LIST_INSERT_HEAD(&lookup->sockets, s, link);
    }
    int events = (reads ? UV_READABLE : 0) | (writes ? UV_WRITABLE : 0);
    if (events != 0) {
        (void)uv_poll_start(&s->poll, events, on_poll);
    } else {
        LIST_REMOVE(s, link);
        uv_close((uv_handle_t *)&s->poll, free_socket);
    }
}

/* Returns a status of c-ares. */
static int open_channel(struct txt_lookup *lookup, const struct resolvers *resolvers)
{
    struct ares_options options = {.flags = 0, /* The default differs between releases. */
                                   .timeout = FIRST_TRY_MS,
                                   .tries = TRIES,
                                   .sock_state_cb = on_socket,
                                   .sock_state_cb_data = lookup};
    int mask = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB;
    int status = ares_init_options(&lookup->channel, &options, mask);
    if (status != ARES_SUCCESS || resolvers->count == 0)
        return status;

    struct ares_addr_port_node servers[RESOLVERS_MAX] = {0};
    for (size_t i = 0; i < resolvers->count; i++) {
        servers[i].next = i + 1 < resolvers->count ? &servers[i + 1] : nullptr;
        servers[i].family = resolvers->at[i].family;
        servers[i].udp_port = servers[i].tcp_port = resolvers->at[i].port;
        memcpy(&servers[i].addr, resolvers->at[i].address, sizeof(servers[i].addr));
    }
    return ares_set_servers_ports(lookup->channel, servers);
}

void txt_ask(uv_loop_t *loop, const struct resolvers *resolvers, struct txt_question question)
{
    struct txt_lookup *lookup = calloc(1, sizeof(*lookup));
    if (lookup == nullptr || uv_timer_init(loop, &lookup->timer) != 0)
        abort();
    lookup->question = question;
    lookup->deadline_ms = uv_now(loop) + TXT_DEADLINE_MS;
    lookup->timer.data = lookup;
    snprintf(lookup->host, sizeof(lookup->host), DOMAIN_LABEL "%s", question.domain);
    (void)uv_timer_start(&lookup->timer, on_tick, TICK_MS, TICK_MS);

    int status = open_channel(lookup, resolvers);
    if (status == ARES_SUCCESS) /* Unlike ares_search, this appends no search domain. */
        ares_query(lookup->channel, lookup->host, ns_c_in, ns_t_txt, on_answer, lookup);
    else
        on_answer(lookup, status, 0, nullptr, 0);
}

bool txt_open(void)
{
    return ares_library_init(ARES_LIB_INIT_ALL) == ARES_SUCCESS;
}
