/* The cost of finding a person, and what expiry does. tests/e2e/api/person_search_test.py has the
 * rules of matching. */
#include "raft/directory/history/findings.h"

#include "raft/directory/admin/overview_walk.h"
#include "tests/unit/raft/directory/history/events_support.h"

#include <stdio.h>

#define ANN "{'userName':'ann','externalId':'Hr-5','emails':[{'value':'ann@acme.example'}]}"

TestSuite(findings, .fini = end, .timeout = 120);

/* Returns the number of directories that have the person. Every slice is bounded. */
static uint64_t count_directories(const char *text)
{
    static uint8_t chunk[1u << 16];
    struct overview_walk walk = {
        {ADMIN_DIRECTORY, TOKEN_ADMIN, .search = T(text), .seeks_person = true}, .limit = 5};
    for (bool is_last = false; !is_last;) {
        struct writer out = writer_of(chunk, sizeof(chunk));
        uint64_t before = work_meter;
        is_last = overview_walk_next(s.view, &walk, &out);
        must(work_meter - before < 2 * WORK_MS);
    }
    return walk.total;
}

static struct findings scan(const char *text, uint64_t *ret_slices)
{
    struct findings findings = {T(text), directory_of(&s, "acme").number, .most = FOUND_USERS_MAX};
    *ret_slices = 0;
    for (bool is_last = false; !is_last; ++*ret_slices) {
        uint64_t before = work_meter;
        is_last = findings_scan(s.view, &findings);
        must(work_meter - before < 2 * WORK_MS);
    }
    return findings;
}

static void add_and_delete(unsigned count)
{
    char document[128];
    while (count-- > 0) {
        snprintf(document, sizeof(document), "{'userName':'u%u','externalId':'k%u'}", count, count);
        struct users_answer answer = post_user(&s, document);
        must(answer.kind == USERS_SCIM_DONE);
        (void)delete_user(&s, ref_id(answer.scim_done.ref));
    }
}

Test(findings, the_search_of_10000_directories_does_not_grow_with_their_users_or_history)
{
    char name[16];
    begin(FORMAT_NEWEST, 0);
    must(post_user(&s, ANN).kind == USERS_SCIM_DONE);
    for (unsigned i = 0; i < 10000; i++) {
        snprintf(name, sizeof(name), "e%04u", i);
        (void)add_directory(&s, name);
    }
    s.directory = name;
    must(post_user(&s, ANN).kind == USERS_SCIM_DONE);
    (void)delete_user(&s, 1);
    uint64_t before = work_meter;
    must(count_directories("ANN@acme.example") == 2);
    uint64_t work = work_meter - before;
    cr_assert(lt(u64, work, 50 * WORK_MS));
    add_and_delete(3000);
    before = work_meter;
    must(count_directories("ANN@acme.example") == 2);
    cr_assert(lt(u64, work_meter - before, work + 10 * WORK_US));
}

Test(findings, a_long_history_is_read_in_slices)
{
    uint64_t slices;
    begin(FORMAT_NEWEST, 0);
    must(post_user(&s, ANN).kind == USERS_SCIM_DONE);
    (void)set_email(&s, 1, "lee@acme.example");
    add_and_delete(3000);
    struct findings former = scan("ann@acme.example", &slices);
    must(slices > 1 && former.count == 1 && former.holders == 0 && former.at[0].id == 1);
    struct findings deleted = scan("u", &slices);
    must(deleted.count == FOUND_USERS_MAX);
    for (uint64_t i = 0; i < deleted.count; i++)
        must(deleted.at[i].id == 3001 - i);
}

Test(findings, a_deleted_user_is_found_until_the_event_expires)
{
    uint64_t slices;
    begin(FORMAT_FILES, 0);
    must(post_user(&s, ANN).kind == USERS_SCIM_DONE);
    (void)delete_user(&s, 1);
    must(count_directories("Hr-5") == 1 && scan("Hr-5", &slices).count == 1);
    s.time_ms += 30 * DAY_MS;
    must(RUN(&s, USERS_EXPIRE, expire, STATE_EXPIRE_ROUNDS).kind == USERS_DONE);
    must(count_directories("Hr-5") == 0 && scan("Hr-5", &slices).count == 0);
}
