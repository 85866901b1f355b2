/* The operations of a vendor's application: reports, announcements and withdrawals. They are also
 * sent with tokens that must be denied. */
#include "raft/directory/protocol/program.h"
#include "raft/directory/protocol/warning.h"
#include "tests/sim/service/causes/causes.h"
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>

/* --- reports ---------------------------------------------------------------------------------- */

static void send_report(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    c->is_intruder = c->scope.token.len > 0;
    struct users_command command = COMMAND(USERS_ADMIN, .admin = c->mapping);
    if (!c->is_intruder && !CHANCE(8))
        command.actor = causes_announcer_name(CHANCE(8) ? ANNOUNCER_STAGING : ANNOUNCER_APP);
    customer_submit(c, command);
}

static void draw_people(struct customer *c, struct admin_report *report)
{
    struct writer out = writer_of(c->reported, sizeof(c->reported));
    for (uint64_t left = CHANCE(20) ? REPORT_PEOPLE_MAX : service_below(4); left > 0; left--)
        put_report_entry(&out, (struct report_entry){(uint8_t)service_below(REPORT_REASONS),
                                                     larger(customer_any_id(c, ITEM_USER), 1)});
    report->people = writer_bytes(&out);
    const uint8_t *start = out.at;
    for (enum report_reason reason = 0; reason < REPORT_REASONS; reason++)
        if (CHANCE(4))
            put_report_entry(&out, (struct report_entry){(uint8_t)reason, 1 + service_below(500)});
    report->totals = writer_since(&out, start);
}

static struct admin_report draw_report(struct customer *c)
{
    struct row row = {TABLE_REPORTS, .report.directory = c->directory.number};
    (void)view_get(c->view, &row);
    uint64_t newest = c->directory.last_event;
    uint64_t stored = larger(row.report.sequence, 1), needed = larger(row.report.needed, 1);
    const uint64_t edges[] = {stored - 1, stored, needed - 1, needed, newest + 1};
    struct admin_report report = {.connected = !CHANCE(12)};
    report.sequence = CHANCE(3) ? newest : edges[service_below(ARRAY_LEN(edges))];
    report.remaining = CHANCE(5);
    report.unmanaged = service_below(3);
    if (CHANCE(3))
        draw_people(c, &report);
    return report;
}

void customer_report(struct customer *c)
{
    struct admin_directory dismissal = {service_name(c->name), .warning = 1 + WARNING_APPLICATION};
    c->mapping = (struct users_admin){ADMIN_PUT, {ADMIN_REPORT, .report = draw_report(c)}};
    if (CHANCE(15)) {
        c->then = send_report;
        customer_add_link(c, true);
        return;
    }
    if (CHANCE(12))
        c->mapping = (struct users_admin){ADMIN_CHANGE, {ADMIN_DIRECTORY, .directory = dismissal}};
    if (!CHANCE(8))
        c->scope.token.len = 0;
    send_report(c, nullptr);
}

/* --- announcements ---------------------------------------------------------------------------- */

static void submit_as_application(struct customer *c, struct users_command command)
{
    if (!CHANCE(8)) {
        c->scope.token.len = 0;
        command.is_of_support = !CHANCE(10);
        command.actor = causes_announcer_name(CHANCE(8) ? ANNOUNCER_STAGING : ANNOUNCER_APP);
    }
    customer_submit(c, command);
}

static void withdraw(struct customer *c, const struct users_answer *answer)
{
    (void)answer;
    submit_as_application(c, COMMAND(USERS_WITHDRAW, .withdraw = {c->announced}));
}

/* Gives the announced userName to a new person, which is a match, or to the user with this id. */
static void take_name(struct customer *c, uint64_t id)
{
    char document[192];
    snprintf(document, sizeof(document),
             "{\"userName\":\"%s@example.org\",\"active\":true,\"externalId\":\"%s\"}", c->mark,
             c->mark);
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {id != 0 ? SCIM_REPLACE : SCIM_CREATE, ITEM_USER,
                                                    id, .change = bytes_of_text(document)}));
}

static void add_to_group(struct customer *c)
{
    char document[96];
    uint8_t members[32];
    struct writer out = writer_of(members, sizeof(members));
    uint64_t previous = 0;
    snprintf(document, sizeof(document), "{\"displayName\":\"%s\"}", c->mark);
    put_u8(&out, MEMBERS_REPLACE);
    member_change_put(&out, &previous,
                      (struct member_change){ref_of(ITEM_USER, c->announced), false});
    customer_submit(c, COMMAND(USERS_SCIM, .scim = {SCIM_CREATE, ITEM_GROUP, 0,
                                                    bytes_of_text(document), writer_bytes(&out)}));
}

/* Another write mostly overtakes the withdrawal. Some announcements stay for other operations. */
static void overtake(struct customer *c, const struct users_answer *answer)
{
    struct admin_object live = {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_rehearses),
                                .directory.name = service_name(c->name)};
    uint64_t dice = service_below(20);
    c->announced = answer->created.id;
    c->then = withdraw;
    if (dice < 3)
        take_name(c, 0);
    else if (dice < 8)
        take_name(c, c->announced - 1);
    else if (dice < 11)
        add_to_group(c);
    else if (dice < 13)
        customer_submit(c,
                        COMMAND(USERS_PATCH, .patch = {c->announced, .sets = USERS_SETS_ACTIVE}));
    else if (dice == 13 && c->name != 0)
        customer_submit(c, COMMAND(USERS_ADMIN, .admin = {ADMIN_CHANGE, live}));
}

void customer_announce_or_withdraw(struct customer *c)
{
    if (CHANCE(3)) {
        c->announced = customer_any_id(c, ITEM_USER);
        withdraw(c, nullptr);
        return;
    }
    char email[64];
    snprintf(email, sizeof(email), "%s@example.org", c->mark);
    c->then = overtake;
    submit_as_application(
        c, COMMAND(USERS_CREATE, .create = {{bytes_of_text(c->mark), bytes_of_text(email)}}));
}
