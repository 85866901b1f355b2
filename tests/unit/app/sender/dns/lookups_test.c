#include "app/sender/dns/lookups.h"

#include <criterion/criterion.h>
#include <stdio.h>

static struct lookups lookups;
static uint64_t now_ms;

static void set_up(void)
{
    lookups_init(&lookups);
}

static void tear_down(void)
{
    lookups_done(&lookups);
}

TestSuite(lookups, .init = set_up, .fini = tear_down);

/* Lists a claim that was created at time 0. */
static void add(unsigned directory, unsigned number, enum domain_dns dns)
{
    char owner[16], name[16];
    snprintf(owner, sizeof(owner), "%u", directory);
    snprintf(name, sizeof(name), "%u", number);
    struct admin_domain domain = {.directory = directory,
                                  .owner = bytes_of_text(owner),
                                  .name = bytes_of_text(name),
                                  .value = bytes_of_text(name),
                                  .dns = dns};
    lookups_list(&lookups, &domain, now_ms, now_ms);
}

/* Lists a queue with this many claims, which fill one directory after another. */
static void list(enum domain_list queue, unsigned count, enum domain_dns dns)
{
    lookups_begin_listing(&lookups, queue);
    for (unsigned i = 0; i < count; i++)
        add(i / DOMAINS_MAX, i, dns);
    lookups_end_listing(&lookups, now_ms);
}

static void request_only(unsigned directory, unsigned number)
{
    lookups_begin_listing(&lookups, DOMAINS_REQUESTED);
    add(directory, number, DNS_UNCHECKED);
    lookups_end_listing(&lookups, now_ms);
}

static struct lookups_claim *next(void)
{
    struct lookups_claim *claim = lookups_next(&lookups, now_ms);
    cr_assert_not_null(claim);
    return claim;
}

/* Moves the clock to the time of the next lookup, and begins that. */
static struct lookups_claim *next_after(uint64_t wait_ms)
{
    now_ms += wait_ms;
    cr_assert_null(lookups_next(&lookups, now_ms - 1));
    return next();
}

/* Ends a lookup and its write. Returns false if there was no write. */
static bool answer(struct lookups_claim *claim, enum domain_dns outcome)
{
    if (lookups_answered(&lookups, claim, outcome) == nullptr)
        return false;
    cr_assert_null(lookups_written(&lookups, claim));
    return true;
}

Test(lookups, wait_until_a_claim_is_an_hour_old_without_a_request)
{
    now_ms = 600000;
    list(DOMAINS_WAITING, 1, DNS_UNCHECKED);
    cr_assert(answer(next_after(3000000), DNS_FAILED));
}

Test(lookups, are_repeated_every_five_minutes_and_only_news_is_written)
{
    list(DOMAINS_REQUESTED, 1, DNS_MISSING);
    cr_assert(answer(next(), DNS_MISSING));
    now_ms = 10000;
    list(DOMAINS_REQUESTED, 0, DNS_MISSING);
    list(DOMAINS_WAITING, 1, DNS_MISSING);
    cr_assert_not(answer(next_after(290000), DNS_MISSING));
    list(DOMAINS_REQUESTED, 0, DNS_MISSING);
    cr_assert_not(answer(next_after(300000), DNS_FAILED));
    cr_assert(answer(next_after(300000), DNS_FOUND));
    cr_assert_null(lookups_next(&lookups, LOOKUPS_NEW_MS));
}

Test(lookups, take_turns_by_directory_with_requests_first)
{
    list(DOMAINS_WAITING, 300, DNS_MISSING);
    for (int i = 0; i < 9; i++)
        cr_assert_eq(next()->owner[0], '0' + i % 3);
    request_only(2, 299);
    cr_assert_str_eq(next()->name, "299");
}

Test(lookups, that_hang_are_bounded_and_leave_room_for_other_directories)
{
    unsigned hanging = 0;
    list(DOMAINS_REQUESTED, 1000, DNS_MISSING);
    while (lookups_next(&lookups, now_ms) != nullptr)
        hanging++;
    cr_assert_eq(hanging, LOOKUPS_SHARED_MAX);
    list(DOMAINS_REQUESTED, 1001, DNS_MISSING);
    cr_assert_str_eq(next()->name, "1000");
}

Test(lookups, keep_their_gap_even_if_no_queue_has_the_claim_between_requests)
{
    request_only(0, 0);
    cr_assert(answer(next(), DNS_FOUND));
    list(DOMAINS_REQUESTED, 0, DNS_FOUND);
    list(DOMAINS_WAITING, 0, DNS_FOUND);
    request_only(0, 0);
    cr_assert(answer(next_after(LOOKUPS_GAP_MS), DNS_FOUND));
}

Test(lookups, come_once_a_second_if_claims_are_replaced_without_end)
{
    for (unsigned i = 0; i < LOOKUPS_BURST + 10; i++) {
        request_only(0, i);
        cr_assert(answer(i < LOOKUPS_BURST ? next() : next_after(1000), DNS_MISSING));
    }
    request_only(1, 0);
    cr_assert_str_eq(next()->owner, "1");
}

Test(lookups, ignore_a_listing_that_began_before_their_write_ended)
{
    request_only(0, 0);
    lookups_begin_listing(&lookups, DOMAINS_REQUESTED);
    cr_assert(answer(next(), DNS_MISSING));
    add(0, 0, DNS_UNCHECKED);
    lookups_end_listing(&lookups, now_ms);
    cr_assert_null(lookups_next(&lookups, LOOKUPS_GAP_MS));
    request_only(0, 0); /* The write has failed, or the check was requested again. */
    cr_assert(answer(next_after(LOOKUPS_GAP_MS), DNS_MISSING));
}

Test(lookups, of_one_directory_are_written_one_at_a_time)
{
    list(DOMAINS_REQUESTED, 2, DNS_MISSING);
    struct lookups_claim *first = next(), *second = next();
    cr_assert_eq(lookups_answered(&lookups, first, DNS_FOUND), first);
    cr_assert_null(lookups_answered(&lookups, second, DNS_ALIAS));
    cr_assert_eq(lookups_written(&lookups, first), second);
    cr_assert_eq(second->outcome, DNS_ALIAS);
}

Test(lookups, write_nothing_for_a_vanished_claim_and_free_it)
{
    list(DOMAINS_WAITING, 2, DNS_MISSING);
    struct lookups_claim *claim = next();
    now_ms += LOOKUPS_GAP_MS;
    list(DOMAINS_WAITING, 0, DNS_MISSING);
    cr_assert_not(answer(claim, DNS_FOUND));
    list(DOMAINS_WAITING, 0, DNS_MISSING);
    cr_assert(TAILQ_EMPTY(&lookups.directories));
}
