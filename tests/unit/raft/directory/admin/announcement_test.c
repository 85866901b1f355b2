/* The rules of warnings and their events that need a clock. */
#include "raft/directory/admin/sources.h"
#include "raft/directory/admin/warnings.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define HOUR_MS (DAY_MS / 24)
#define SET(member, value)                                           \
    (void)RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE,                  \
              {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_##member), \
               .directory = {T("acme"), .member = (value)}})
#define SOURCE(verb, ...) \
    (void)RUN(&s, USERS_ADMIN, admin, verb, {ADMIN_SOURCE, .source = {__VA_ARGS__}})

static struct warning last;

/* Lets time pass and does what the leader does. Returns the type of the one new event, or 0. */
static uint64_t announce(uint64_t later_ms)
{
    struct directory_row acme = directory_of(&s, "acme");
    bool has_news = warnings_have_news(s.view, &acme, s.time_ms += later_ms);
    (void)RUN(&s, USERS_ANNOUNCE, announce, s.time_ms);
    struct row row = {TABLE_EVENTS,
                      .event = {acme.number, .sequence = directory_of(&s, "acme").last_event}};
    must(row.event.sequence == acme.last_event + has_news);
    if (!has_news || !view_get(s.view, &row))
        return 0;
    struct reader in = reader_of(row.event.warning);
    last = get_warning(&in);
    return row.event.type;
}

static void use_new_token(uint8_t id, uint64_t days)
{
    uint8_t packed[NOTE_BYTES_MAX];
    struct writer out = writer_of(packed, sizeof(packed));
    (void)add_token(&s, (struct users_add_token){.role = TOKEN_WRITE,
                                                 .directory = T("acme"),
                                                 .expires_ms = s.time_ms + days * DAY_MS,
                                                 .hash = hash_of(id)});
    put_note(&out, (struct note){.token = id, .refusal.time_us = s.time_ms * 1000});
    (void)RUN(&s, USERS_NOTES, notes, writer_bytes(&out));
}

static void setup(void)
{
    begin(FORMAT_EVIDENCE, 0);
    SET(match, MATCH_EXTERNAL_ID);
    (void)post_user(&s, "{'userName':'ann','externalId':'7f3a'}");
}

TestSuite(announcement, .init = setup, .fini = end);

Test(announcement, a_kind_begins_at_most_hourly_and_not_while_frozen)
{
    SET(quota_bytes, 1);
    must(announce(0) == EVENT_WARNING && last.kind == WARNING_QUOTA && announce(1) == 0);
    SET(quota_bytes, 0);
    must(announce(1) == EVENT_WARNING_ENDED && last.kind == WARNING_QUOTA);
    SET(quota_bytes, 1);
    must(announce(HOUR_MS - 1000) == 0);
    SET(frozen, 1);
    must(announce(1000) == 0);
    SET(frozen, 0);
    must(announce(0) == EVENT_WARNING);
}

Test(announcement, a_long_token_warns_14_days_ahead_and_a_short_one_at_its_end)
{
    use_new_token(1, 30);
    must(announce(16 * DAY_MS - 1000) == 0);
    must(announce(1000) == EVENT_WARNING && last.kind == WARNING_TOKEN);
    use_new_token(2, 14);
    must(announce(0) == EVENT_WARNING_ENDED && announce(14 * DAY_MS - 1000) == 0);
    must(announce(1000) == EVENT_WARNING && warnings_count(s.view, WARNING_TOKEN, s.time_ms) == 1);
    s.directory = "default";
    for (uint64_t id = 1; id <= 2; id++)
        (void)RUN(&s, USERS_REVOKE_TOKEN, revoke_token, id);
    s.directory = "acme";
    must(announce(0) == EVENT_WARNING_ENDED);
}

Test(announcement, a_failing_source_still_becomes_overdue)
{
    SOURCE(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP, .every = 60);
    SOURCE(ADMIN_END_RUN, .run = sources_get(s.view, 1).run, .error = T("It is down."));
    must(announce(0) == EVENT_WARNING && last.values.cause == SOURCE_FAILING &&
         announce(60000) == 0);
    must(announce(180000) == EVENT_WARNING && last.values.cause == SOURCE_OVERDUE);
}

Test(announcement, an_unproven_source_warns_while_a_live_directory_has_claimed_users)
{
    SOURCE(ADMIN_ANNOUNCE, .client_id = T("1"));
    SET(rehearses, 1);
    SOURCE(ADMIN_PUT, .type = SOURCE_GOOGLE, .admin = T("it@a.example"), .proof = T("p"));
    must(announce(0) == 0);
    SET(rehearses, 0);
    must(announce(0) == EVENT_WARNING && last.values.cause == SOURCE_UNPROVEN);
    (void)RUN(&s, USERS_DELETE, delete, 1);
    must(announce(0) == EVENT_WARNING_ENDED);
}

Test(announcement, skipped_entries_get_their_end_without_a_beginning_from_format_9_on)
{
    state_skip(s.state, s.view->index + 1, FORMAT_CAUSES);
    SOURCE(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    SOURCE(ADMIN_END_RUN, .run = sources_get(s.view, 1).run, .refused = 1);
    SOURCE(ADMIN_BEGIN_RUN, .type = SOURCE_LDAP);
    SOURCE(ADMIN_END_RUN, .run = sources_get(s.view, 1).run);
    must(announce(0) == EVENT_WARNING_ENDED && last.kind == WARNING_SKIPPED);
}
