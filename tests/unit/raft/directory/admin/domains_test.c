/* The rules of admin/domains.c, and the queues of lookups. */
#include "tests/unit/raft/directory/admin/warnings_support.h"

#define NAME  T("acme.test")
#define VALUE T("0123456789abcdef0123456789abcdef")

static struct users_answer send_to(const char *directory, uint8_t verb, struct admin_domain fields)
{
    s.directory = directory;
    return run(&s, ADMIN(verb, {ADMIN_DOMAIN, .domain = fields}));
}
#define SEND(directory, verb, ...) \
    send_to(directory, verb, (struct admin_domain){.name = __VA_ARGS__}).kind

static struct domain_row claim_of(const char *directory)
{
    struct row row = {TABLE_DOMAINS, .domain = {directory_of(&s, directory).number, .name = NAME}};
    must(view_get(s.view, &row));
    return row.domain;
}

static struct domain_row look_up(const char *directory, enum domain_dns outcome)
{
    (void)SEND(directory, ADMIN_TEST, NAME, .dns = outcome, .value = VALUE);
    return claim_of(directory);
}

static struct domain_row check(const char *directory, enum domain_dns outcome)
{
    must(SEND(directory, ADMIN_CHANGE, NAME, .checking = 1) == USERS_OBJECT);
    return look_up(directory, outcome);
}

static uint64_t queued(enum domain_list list)
{
    return admin_count(s.view, &(struct admin_object){ADMIN_DOMAIN, .domain.list = list});
}

static void setup(void)
{
    begin(FORMAT_DOMAINS, 0);
    (void)add_directory(&s, "rival");
    must(SEND("acme", ADMIN_CREATE, NAME, .value = VALUE) == USERS_OBJECT);
    must(SEND("rival", ADMIN_CREATE, NAME, .value = VALUE) == USERS_OBJECT);
}

TestSuite(domains, .init = setup, .fini = end);

Test(domains, only_a_found_record_verifies_and_no_lookup_ends_that)
{
    for (enum domain_dns outcome = DNS_MISSING; outcome <= DNS_FAILED; outcome++)
        must(check("acme", outcome).verified == 0);
    must(look_up("acme", DNS_FOUND).verified == 1);
    for (enum domain_dns outcome = DNS_MISSING; outcome <= DNS_FAILED; outcome++) {
        struct domain_row claim = check("acme", outcome);
        must(claim.verified == 1 && claim.dns == outcome && claim.checking == 0);
    }
}

Test(domains, a_deleted_directory_frees_its_domain_which_passes_on_only_on_request)
{
    must(look_up("acme", DNS_FOUND).verified == 1);
    must(look_up("rival", DNS_FOUND).dns == DNS_TAKEN);
    (void)remove_directory(&s, "acme");
    (void)add_directory(&s, "acme");
    must(rows_in(&s, TABLE_DOMAINS) == 2);
    must(look_up("rival", DNS_FOUND).verified == 0);
    must(check("rival", DNS_FOUND).verified == 1);
    while (directory_has_garbage(s.view))
        (void)RUN(&s, USERS_SWEEP, sweep, 100);
    must(rows_in(&s, TABLE_DOMAINS) == 1);
}

Test(domains, an_administrator_shares_a_domain_and_ends_a_verification)
{
    must(look_up("acme", DNS_FOUND).verified == 1);
    succeed(
        ADMIN(ADMIN_CHANGE, {ADMIN_DOMAIN, ADMIN_BIT(ADMIN_DOMAIN_verified), .domain.name = NAME}));
    must(look_up("acme", DNS_FOUND).verified == 0);
    must(look_up("rival", DNS_FOUND).verified == 1);
    must(SEND("acme", ADMIN_CHANGE, NAME, .verified = 1) == USERS_OBJECT);
    must(check("acme", DNS_FOUND).verified == 1 && check("rival", DNS_FOUND).dns == DNS_FOUND);
}

Test(domains, support_of_a_token_file_neither_verifies_nor_reports_an_outcome)
{
    struct users_command commands[] = {
        ADMIN(ADMIN_CHANGE, {ADMIN_DOMAIN, .domain = {NAME, .verified = 1, .checking = 1}}),
        ADMIN(ADMIN_TEST, {ADMIN_DOMAIN, .domain = {NAME, .dns = DNS_FOUND, .value = VALUE}})};
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        commands[i].is_of_support = true;
        must(is_denied(run(&s, commands[i]), DENIAL_ROLE));
    }
}

Test(domains, a_late_outcome_does_not_verify_a_new_claim)
{
    must(SEND("acme", ADMIN_DELETE, NAME) == USERS_DONE);
    must(SEND("acme", ADMIN_CREATE, NAME, .value = T("ffffffffffffffffffffffffffffffff")) ==
         USERS_OBJECT);
    must(look_up("acme", DNS_FOUND).dns == DNS_UNCHECKED);
}

Test(domains, the_queues_omit_settled_claims_and_frozen_or_deleted_directories)
{
    must(SEND("", ADMIN_CREATE, NAME, .value = VALUE) == USERS_OBJECT);
    must(SEND("acme", ADMIN_CREATE, T("acme.test.test"), .value = VALUE) == USERS_OBJECT);
    must(queued(DOMAINS_WAITING) == 4 && queued(DOMAINS_REQUESTED) == 0);
    must(SEND("", ADMIN_CHANGE, NAME, .checking = 1) == USERS_OBJECT);
    must(queued(DOMAINS_WAITING) == 3 && queued(DOMAINS_REQUESTED) == 1);
    must(look_up("", DNS_FOUND).verified == 1 && queued(DOMAINS_REQUESTED) == 0);
    succeed(CHANGE(frozen, 1));
    must(queued(DOMAINS_WAITING) == 1);
    (void)remove_directory(&s, "rival");
    must(queued(DOMAINS_WAITING) == 0);
}

Test(domains, only_news_is_audited_and_within_the_customers_budget)
{
    uint64_t first = s.view->counters.audited;
    for (unsigned i = 0; i < 10; i++)
        (void)check("acme", DNS_MISSING);
    must(s.view->counters.audited == first + 1);
    for (unsigned i = 0; s.view->counters.evicted == 0; i++)
        (void)look_up("acme", i % 2 == 0 ? DNS_ALIAS : DNS_MISSING);
    must(!view_get(s.view, &(struct row){TABLE_AUDIT, .audit.sequence = first + 1}));
}
