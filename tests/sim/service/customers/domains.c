/* The operations on domains. The simulator has no DNS, so customers also send what a sender would:
 * any outcome of a lookup, at any time. */
#include "tests/sim/service/customers/customer.h"
#include "tests/sim/service/holders.h"

#include <stdio.h>
#include <string.h>

static struct bytes new_value(struct customer *c)
{
    snprintf(c->value, sizeof(c->value), "%032x", (unsigned)++ALL->serial);
    return bytes_of_text(c->value);
}

struct row customer_saved_domain(struct customer *c, uint64_t number)
{
    struct row row = {TABLE_DOMAINS, .domain = {.name = holders_domain(number),

                                                .value = new_value(c)}};
    row.domain.verified = !CHANCE(3);
    row.domain.checking = CHANCE(4);
    row.domain.dns = CHANCE(2) ? DNS_FOUND : DNS_MISSING;
    return row;
}

/* `value` is empty if there is no claim. A new value stands for the lookup of an earlier claim. */
static void draw_lookup(struct customer *c, struct bytes value)
{
    static const enum domain_dns others[] = {DNS_MISSING, DNS_OTHER_VALUE, DNS_ALIAS, DNS_FAILED};
    struct admin_domain *lookup = &c->domain.wanted.domain;
    c->domain.verb = ADMIN_TEST;
    lookup->dns = CHANCE(2) ? DNS_FOUND : others[service_below(ARRAY_LEN(others))];
    lookup->value = new_value(c);
    if (value.len > 0 && !CHANCE(6))
        memcpy(c->value, value.at, DOMAIN_VALUE_BYTES);
}

static void send_lookup(struct customer *c, const struct users_answer *answer)
{
    if (answer->kind != USERS_OBJECT)
        return;
    struct bytes name = c->domain.wanted.domain.name;
    c->domain.wanted = (struct admin_object){ADMIN_DOMAIN, .domain.name = name};
    c->scope.token.len = 0;
    draw_lookup(c, answer->object.now.domain.value);
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = c->domain));
}

/* A lookup follows most commands, so that a short run reaches all states of a claim. */
static void send_command(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->then = CHANCE(3) ? nullptr : send_lookup;
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = c->domain));
}

static void draw_command(struct customer *c)
{
    struct bytes name = holders_domain(CHANCE(2) ? 0 : service_below(HOLDERS_DOMAINS));
    struct row row = {TABLE_DOMAINS, .domain = {.directory = c->directory.number, .name = name}};
    struct admin_object *wanted = &c->domain.wanted;
    c->domain = (struct users_admin){ADMIN_CHANGE, {ADMIN_DOMAIN, .domain.name = name}};
    bool exists = view_get(c->view, &row), is_mistake = CHANCE(10);
    if (exists == is_mistake) {
        c->domain.verb = ADMIN_CREATE;
        wanted->domain.value = new_value(c);
    } else if (CHANCE(4)) {
        draw_lookup(c, row.domain.value);
    } else if (CHANCE(2)) {
        wanted->domain.checking = 1;
    } else if (CHANCE(2)) {
        c->domain.verb = ADMIN_DELETE;
    } else {
        wanted->sets = ADMIN_BIT(ADMIN_DOMAIN_verified);
        wanted->domain.verified = CHANCE(2);
        wanted->domain.checking = CHANCE(3);
    }
}

void customer_change_domain(struct customer *c)
{
    draw_command(c);
    if (CHANCE(6)) {
        c->then = send_command;
        customer_add_link(c, CHANCE(2));
        return;
    }
    if (!CHANCE(6))
        c->scope.token.len = 0;
    c->is_intruder = c->scope.token.len > 0; /* A provider's token may only read. */
    send_command(c, nullptr);
}

void customer_list_domains(struct customer *c)
{
    struct writer like = writer_of(c->whole, sizeof(c->whole));
    put_admin_object(&like, admin_empty(ADMIN_DOMAIN));
    customer_ask(c, (struct call){CALL_LIST, .list = {.consistency = CALL_STALE,
                                                      .by = CALL_BY_FIELDS,
                                                      .scope = c->scope,
                                                      .text = writer_bytes(&like)}});
}
