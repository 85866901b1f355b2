/* The order and the cost of pages. tests/console/overview.js has the marks and the API. */
#include "raft/directory/admin/overview_walk.h"

#include "tests/unit/raft/directory/history/events_support.h"

#include <stdio.h>

TestSuite(overview_walk, .fini = end, .timeout = 120);

static void add_directories(unsigned first, unsigned end_at)
{
    char name[16];
    for (unsigned i = first; i < end_at; i++) {
        snprintf(name, sizeof(name), "e%04u", i);
        (void)RUN(&s, USERS_ADD_DIRECTORY, add_directory, T(name), 0);
    }
}

static void fill_up(const char *name)
{
    s.directory = name;
    must(add_user(&s, "Ann", "").kind == USERS_CREATED);
    (void)RUN(&s, USERS_ADMIN, admin, ADMIN_CHANGE,
              {ADMIN_DIRECTORY, .directory = {.name = T(name), .quota_bytes = 1}});
}

/* Returns the names on a page, and then the total. */
static char *page(struct overview_query query, uint32_t limit)
{
    static uint8_t chunk[2 * ADMIN_BYTES_MAX];
    struct overview_walk walk = {query, limit, .now_ms = s.time_ms};
    struct writer text = room(256);
    walk.query.type = ADMIN_DIRECTORY;
    walk.query.role = TOKEN_ADMIN;
    for (bool is_last = false; !is_last;) {
        struct writer out = writer_of(chunk, sizeof(chunk));
        uint64_t before = work_meter;
        is_last = overview_walk_next(s.view, &walk, &out);
        must(work_meter - before < 2 * WORK_MS);
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;
             (void)get_u32(&in)) {
            put_raw(&text, get_admin_object(&in).directory.name);
            put_u8(&text, ' ');
        }
    }
    put_decimal(&text, walk.total);
    put_u8(&text, 0);
    return (char *)text.start;
}

#define PAGE(limit, ...) page((struct overview_query){__VA_ARGS__}, limit)

Test(overview_walk, a_page_by_rank_equals_that_of_a_scan)
{
    begin(FORMAT_WARNINGS, 0);
    add_directories(0, 9);
    fill_up("e0008");
    fill_up("e0003");
    fill_up("e0002");
    fill_up("acme");
    cr_assert(eq(str, PAGE(8, .offset = 0), "acme e0002 e0003 e0008 default e0000 e0001 e0004 11"));
    cr_assert(eq(str, PAGE(2, .offset = 1, .only_warned = true), "e0002 e0003 4"));
    cr_assert(eq(str, PAGE(9, .search = T("Full  E0")), "e0002 e0003 e0008 3"));
    for (uint64_t offset = 0; offset < 13; offset++)
        cr_assert(eq(str, PAGE(3, .offset = offset), PAGE(3, .offset = offset, .search = T("e"))));
}

Test(overview_walk, the_last_page_of_3000_costs_as_much_as_that_of_30)
{
    begin(FORMAT_WARNINGS, 0);
    add_directories(2, 30);
    fill_up("e0003");
    uint64_t before = work_meter;
    (void)PAGE(25, .offset = 5);
    uint64_t of_few = work_meter - before;
    add_directories(30, 3000);
    before = work_meter;
    must(strstr(PAGE(25, .offset = 2975), "e2999 3000") != nullptr);
    cr_assert(lt(u64, work_meter - before, 2 * of_few));
    cr_assert(eq(str, PAGE(1, .offset = 2998, .only_marked = true), "e2999 2999"));
}
