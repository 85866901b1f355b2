/* Which deletions an endpoint gets: in a whole sync, and from the time before an upgrade. */
#include "raft/directory/webhooks/ghosts.h"

#include "tests/unit/raft/directory/history/events_support.h"

#define ACME(verb, ...) \
    admin(verb,         \
          (struct admin_object){ADMIN_DIRECTORY, .directory = {.name = T("acme"), __VA_ARGS__}})
#define HOOK(verb, ...) admin(verb, (struct admin_object){ADMIN_WEBHOOK, .webhook = {__VA_ARGS__}})
#define ADD_HOOK(...) \
    HOOK(ADMIN_CREATE, .url = T("https://app.example"), .secret = hash_of(1), __VA_ARGS__)
#define ID (s.view->counters.webhooks)

TestSuite(ghosts, .fini = end, .timeout = 60);

static struct users_answer admin(enum admin_verb verb, struct admin_object wanted)
{
    struct users_command command = {.kind = USERS_ADMIN, .admin = {(uint8_t)verb, wanted}};
    if (s.view->counters.format < FORMAT_ADMIN)
        released_downgrade(&command);
    struct users_answer answer = run(&s, command);
    must(answer.kind != USERS_REJECTED && answer.kind != USERS_NOT_FOUND);
    return answer;
}

static struct webhook_row endpoint(void)
{
    struct row row = {TABLE_WEBHOOKS, .webhook.id = ID};
    must(view_get(s.view, &row));
    return row.webhook;
}

/* Returns the first item of the lane, or zeros, and saves the position after its events. */
static struct event deliver(const char *lane)
{
    static uint8_t page[EVENT_BYTES_MAX];
    struct writer out = writer_of(page, sizeof(page)), report = room(512);
    struct events_reader reader = {.choice.webhook = ID, .is_linearizable = true};
    must(backlog_read(s.view, T(lane), &reader, &out));
    put_webhook_report(&report, (struct webhook_report){ID, T(lane), s.view->index,
                                                        .position = reader.cursor.step.first});
    (void)RUN(&s, USERS_DELIVERED, delivered, writer_bytes(&report));
    struct reader in = reader_of(writer_bytes(&out));
    return writer_len(&out) > 0 ? get_event(&in) : (struct event){.type = 0};
}

static void rise(void)
{
    state_skip(s.state, s.view->index + 1, FORMAT_ORDER);
}

static void resume(void)
{
    admin(ADMIN_CHANGE,
          (struct admin_object){ADMIN_WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_paused), .webhook.id = ID});
}

static void expire_deletions(void)
{
    s.time_ms += STATE_TOMBSTONES_MS + DAY_MS;
    (void)add_directory(&s, "other");
    (void)remove_directory(&s, "other");
    must(view_count(s.view, TABLE_REMOVALS) == 1);
}

Test(ghosts, every_whole_sync_repeats_a_deletion_also_after_it_has_expired)
{
    begin(FORMAT_ORDER, 0);
    ACME(ADMIN_CHANGE, .customer_id = T("c1"));
    (void)remove_directory(&s, "acme");
    ADD_HOOK(.sync = 1);
    struct event first = deliver("acme");
    must(first.type == EVENT_DIRECTORY_DELETED && first.sequence == 1);
    HOOK(ADMIN_SYNC, ID, .sync_lane = T("default"));
    must(deliver("acme").type == 0 && deliver(SYNC_NAMES_LANE).type == 0);
    expire_deletions();
    HOOK(ADMIN_SYNC, .id = ID);
    struct event again = deliver("acme");
    must(again.sequence == 1 && again.nonce == first.nonce && again.time_ms == first.time_ms);
    must(bytes_equal(again.customer_id, T("c1")) && deliver("acme").type == 0);
}

Test(ghosts, only_a_sync_of_format_7_repeats_deletions)
{
    begin(FORMAT_LANES, 0);
    (void)remove_directory(&s, "acme");
    expire_deletions();
    ADD_HOOK(.sync = 1);
    must(view_count(s.view, TABLE_POSITIONS) == 0);
    rise();
    must(deliver("acme").type == 0);
    HOOK(ADMIN_SYNC, .id = ID);
    struct event event = deliver("acme");
    must(event.type == EVENT_DIRECTORY_DELETED && event.time_ms != 0 && event.nonce != 0);
}

Test(ghosts, a_successor_is_synced_if_it_overtakes_the_repeat)
{
    begin(FORMAT_ORDER, 0);
    (void)remove_directory(&s, "acme");
    ADD_HOOK(.sync = 0);
    ADD_HOOK(.sync = 1, .directory = T("default"));
    must(view_count(s.view, TABLE_POSITIONS) == 0);
    ADD_HOOK(.sync = 1);
    (void)add_directory(&s, "acme");
    struct event event = deliver("acme");
    must(event.type == SYNC_FINISHED && event.first == 1);
}

Test(ghosts, a_new_endpoint_of_a_restored_cluster_gets_the_names_and_syncs_new_directories)
{
    begin(FORMAT_ORDER, 0);
    must(state_begin_life(s.state, 1));
    ADD_HOOK(.sync = 1);
    (void)add_directory(&s, "lost");
    must(s.view->counters.webhooks_changed == s.view->index);
    struct event names = deliver(SYNC_NAMES_LANE);
    must(names.type == SYNC_DIRECTORIES && names.first == sequence_of_clock(s.time_ms));
    must(deliver("lost").type == SYNC_FINISHED);
}

Test(ghosts, events_do_not_wait_for_the_names_of_a_later_sync)
{
    begin(FORMAT_ORDER, 0);
    ADD_HOOK(.sync = 1);
    must(state_begin_life(s.state, 1));
    resume();
    must(deliver("acme").type == 0);
    HOOK(ADMIN_SYNC, .id = ID);
    must(deliver("acme").type == EVENT_DIRECTORY_RESTORED);
}

static void skip_stale_copy(uint32_t format)
{
    begin(format, 0);
    ADD_HOOK(.sync = 1);
    must(state_begin_life(s.state, 1));
    (void)remove_directory(&s, "acme");
    HOOK(ADMIN_SEEK, ID, .lane = T("acme"), .sequence = sequence_reached(s.view, 0) + 3);
    resume();
    rise();
    ADD_HOOK(.sync = 1);
    must(deliver("acme").type == 0);
}

Test(ghosts, the_skipped_deletion_of_a_stale_copy_is_not_repeated)
{
    skip_stale_copy(FORMAT_LANES);
    end();
    skip_stale_copy(FORMAT_ORDER);
}

static struct removed_row removed(void)
{
    struct row row = {TABLE_REMOVED, .removed.name = T("acme")};
    must(view_get(s.view, &row));
    return row.removed;
}

Test(ghosts, format_6_stores_neither_a_skip_nor_the_event_of_a_deletion)
{
    skip_stale_copy(FORMAT_LANES);
    must(removed().withheld == 0);
    end();
    begin(FORMAT_LANES, 0);
    (void)remove_directory(&s, "acme");
    expire_deletions();
    must(removed().wall_ms == 0 && removed().nonce == 0);
}

Test(ghosts, a_reclaim_thaws_and_syncs)
{
    begin(FORMAT_ORDER, 0);
    (void)remove_directory(&s, "acme");
    ADD_HOOK(.sync = 1);
    ACME(ADMIN_CREATE, .frozen = 1);
    must(ACME(ADMIN_RECLAIM, .frozen = 0).object.now.directory.frozen == 0);
    struct webhook_row row = endpoint();
    must(backlog_position(s.view, &row, T("acme")).due == s.view->index);
    must(deliver("acme").type == EVENT_DIRECTORY_LOADED);
}

/* --- deletions of release 0.4.0 --------------------------------------------------------------- */

Test(ghosts, types_hold_for_deletions_from_before_the_upgrade)
{
    begin(FORMAT_WEBHOOKS, 0);
    ADD_HOOK(.types = 1u << EVENT_USER_DELETED);
    (void)remove_directory(&s, "acme");
    rise();
    must(deliver("acme").type == 0);
    expire_deletions();
    must(s.view->counters.lost_ms == 0 && deliver("other").type == EVENT_DIRECTORY_DELETED);
}

Test(ghosts, format_5_lets_an_undelivered_deletion_expire_without_a_trace)
{
    begin(FORMAT_WEBHOOKS, 0);
    ADD_HOOK(.types = 0);
    (void)remove_directory(&s, "acme");
    expire_deletions();
    must(s.view->counters.lost_ms == 0 && view_count(s.view, TABLE_POSITIONS) == 0);
}

Test(ghosts, format_5_asks_for_no_sync_when_a_restored_endpoint_is_resumed)
{
    begin(FORMAT_WEBHOOKS, 0);
    ADD_HOOK(.types = 0);
    must(state_begin_life(s.state, 1));
    resume();
    struct webhook_row row = endpoint();
    must(row.id_base == s.view->counters.id_base && row.restored == 0 && row.sync_due == 0);
}

static bool pauses_in(uint32_t format, const char *before, enum admin_verb verb, const char *after)
{
    if (s.state != nullptr)
        end();
    begin(FORMAT_WEBHOOKS, 0);
    ACME(ADMIN_CHANGE, .customer_id = T(before), .history_days = 1);
    ADD_HOOK(.directory = T("acme"));
    (void)remove_directory(&s, "acme");
    state_skip(s.state, s.view->index + 1, format);
    uint64_t load = verb == ADMIN_LOAD ? ACME(ADMIN_BEGIN_LOAD, .load = 0).scim_done.ref : 0;
    ACME(verb, .customer_id = T(after), .load = load);
    return endpoint().succeeded != 0;
}

static bool pauses(const char *before, enum admin_verb verb, const char *after)
{
    return pauses_in(FORMAT_PAST, before, verb, after);
}

Test(ghosts, the_owner_of_a_name_is_known_from_a_deletion_before_the_upgrade)
{
    must(pauses("c1", ADMIN_LOAD, "c2") && pauses("c1", ADMIN_CREATE, "c2"));
    must(pauses("c1", ADMIN_LOAD, "") && pauses("", ADMIN_LOAD, ""));
    must(!pauses("c1", ADMIN_LOAD, "c1") && !pauses("c1", ADMIN_CREATE, "c1"));
}

Test(ghosts, format_6_takes_any_load_and_no_creation_for_the_owner_of_such_a_name)
{
    must(!pauses_in(FORMAT_LANES, "c1", ADMIN_LOAD, "c2"));
    must(pauses_in(FORMAT_LANES, "c1", ADMIN_CREATE, "c1"));
}
