/* The bounds of a lookup at login, and of a search for groups. */
#include "raft/directory/scim/ancestry.h"

#include "raft/directory/history/events.h"
#include "raft/directory/scim/group_search.h"
#include "raft/directory/scim/review_walk.h"
#include "raft/directory/scim/select.h"
#include "raft/directory/store/values.h"
#include "tests/unit/raft/directory/scim/members_support.h"

TestSuite(ancestry, .timeout = 120);

static uint8_t chunk[64 << 10];

/* Group 1 contains user 1, and each later one the `width` groups before it. */
static void add_group(struct script *script, uint64_t id, uint64_t width)
{
    struct writer out = writer_of(chunk, sizeof(chunk));
    uint64_t previous = 0;
    put_u8(&out, MEMBERS_AMEND);
    if (id == 1)
        member_change_put(&out, &previous, (struct member_change){USER(1), false});
    for (uint64_t below = id > width ? id - width : 1; below < id; below++)
        member_change_put(&out, &previous, (struct member_change){GROUP(below), false});
    must(run(script, group_command(SCIM_CREATE, id, writer_bytes(&out))).kind == USERS_SCIM_DONE);
}

static struct script with_groups(uint64_t groups, uint64_t width)
{
    struct script script = script_begin(64, FORMAT_ADMIN);
    must(is_created(add_user(&script, "n", ""), 1));
    for (uint64_t id = 1; id <= groups; id++)
        add_group(&script, id, width);
    return script;
}

/* Returns true if the list is cut. It must have the first `groups` groups, in short steps. */
static bool is_cut_after(const struct script *script, uint64_t groups)
{
    const struct state_view *view = script->view;
    struct ancestry walk = {0};
    struct writer out = writer_of(chunk, sizeof(chunk));
    uint64_t count = 0;
    bool is_cut = false;
    must(ancestry_begin(view, &walk, 0, bytes_of((uint8_t[]){LOGIN_ID, '1'}, 2), &out) == 1);
    for (bool last = false; !last;) {
        uint64_t before = work_meter;
        out = writer_of(chunk, sizeof(chunk));
        last = ancestry_next(view, &walk, &out);
        must(!out.bad && work_meter - before < 2 * SELECT_WORK);
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
            uint64_t ref = get_login_group(&in).ref;
            is_cut = ref == 0;
            count += !is_cut;
            must(is_cut || ref == GROUP(count));
        }
    }
    cr_assert(eq(u64, count, groups));
    ancestry_done(&walk);
    return is_cut;
}

Test(ancestry, a_chain_is_cut_only_beyond_the_limit)
{
    struct script script = with_groups(LOGIN_GROUPS_MAX, 1);
    must(!is_cut_after(&script, LOGIN_GROUPS_MAX));
    add_group(&script, LOGIN_GROUPS_MAX + 1, 1);
    must(is_cut_after(&script, LOGIN_GROUPS_MAX));
    script_end(&script);
}

Test(ancestry, a_dense_graph_is_cut_by_its_links, .description = "slow")
{
    struct script script = with_groups(447, 447); /* 99,682 links */
    must(!is_cut_after(&script, 447));
    add_group(&script, 448, 447);
    must(is_cut_after(&script, 448));
    script_end(&script);
}

Test(ancestry, a_search_of_many_groups_takes_short_steps)
{
    struct script script = with_groups(9000, 0);
    struct group_search search = {.text = T("999")};
    struct writer out = writer_of(chunk, sizeof(chunk));
    for (bool last = false; !last;) {
        uint64_t before = work_meter;
        last = group_search_next(script.view, 0, &search, &out);
        must(work_meter - before < 2 * SELECT_WORK);
    }
    struct reader in = reader_of(writer_bytes(&out));
    for (uint64_t id = 999; id < 9000; id += 1000)
        must(get_group_summary(&in).ref == GROUP(id));
    must(reader_done(&in));
    script_end(&script);
}

Test(ancestry, a_user_is_described_as_in_an_event)
{
    struct script script = with_groups(0, 0);
    struct bytes json = bytes_of_text("{\"userName\":\"u\",\"name\":{\"givenName\":\"G\\n\"},"
                                      "\"emails\":[{\"value\":\"e@x\"}],\"active\":false}");
    (void)RUN(&script, USERS_SCIM, scim, SCIM_CREATE, ITEM_USER, .change = json);
    for (uint8_t question[] = {LOGIN_ID, '1'}; question[1] <= '2'; question[1]++) {
        struct ancestry walk = {0};
        struct writer out = writer_of(chunk, sizeof(chunk));
        must(ancestry_begin(script.view, &walk, 0, bytes_of(question, 2), &out) == 1);
        struct reader in = reader_of(writer_bytes(&out));
        struct event got = get_event(&in), derived = got;
        struct row row = row_of_ref(0, USER(question[1] - '0'));
        uint8_t buffer[PERSON_PLAIN_BYTES_MAX];
        struct writer scratch = writer_of(buffer, sizeof(buffer));
        must(view_get(script.view, &row));
        derived.subject.document = values_document(script.view, &row.user, &scratch);
        events_describe_user(&derived, script.view->counters.format);
        must(bytes_equal(got.name, derived.name) && bytes_equal(got.email, derived.email));
        must(got.inactive == derived.inactive);
        ancestry_done(&walk);
    }
    script_end(&script);
}

/* The answers are small, so only the work of reading the documents can end a chunk or the page. */
Test(ancestry, large_documents_take_short_steps_and_end_a_page_of_the_access_list)
{
    static uint8_t buffer[RESOURCE_DOCUMENT_BYTES_MAX];
    struct script script = script_begin(64, FORMAT_EVIDENCE);
    for (uint64_t id = 1; id <= 400; id++) {
        struct writer json = writer_of(buffer, sizeof(buffer));
        put_text(&json, "{\"x\":[0");
        while (writer_room(&json) > 100)
            put_text(&json, ",0");
        put_text(&json, "],\"userName\":\"u");
        put_decimal(&json, id);
        put_text(&json, "\"}");
        must(RUN(&script, USERS_SCIM, scim, SCIM_CREATE, ITEM_USER, .change = writer_bytes(&json))
                 .kind == USERS_SCIM_DONE);
    }
    struct review_walk walk = {.limit = REVIEW_ITEMS_MAX};
    for (bool last = false; !last;) {
        uint64_t before = work_meter;
        struct writer out = writer_of(chunk, sizeof(chunk));
        last = review_walk_next(script.view, 0, &walk, &out);
        must(!out.bad && work_meter - before < 2 * SELECT_WORK);
    }
    must(walk.state == REVIEW_MORE && walk.chunks == REVIEW_CHUNKS_MAX + 1);
    review_walk_done(&walk);
    script_end(&script);
}
