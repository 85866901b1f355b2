#include "raft/wire/members.h"

#include "raft/wire/peer.h"

#include <errno.h>
#include <string.h>

#include <criterion/criterion.h>

#define must(what) cr_assert((what), "%s", #what)

/* Joint: 3 goes, 4 comes, 5 learns; 6 was there once. */
static struct members some_members(void)
{
    return (struct members){
        .cluster = {0x0123456789abcdefu, 42},
        .format = 2,
        .count = 5,
        .member = {{{1}, MEMBER_VOTER | MEMBER_OUTGOING, {0}, 11, "10.0.0.1:7000"},
                   {{3}, MEMBER_OUTGOING | MEMBER_LEAVING, {0}, 33, "[fe80::3]:7000"},
                   {{4}, MEMBER_VOTER, {0}, UINT64_MAX, ""},
                   {{5}, MEMBER_LEARNER, {0}, 0, "host.example:1"},
                   {{8}, MEMBER_LEARNER | MEMBER_JOINING | MEMBER_REPLACES, {4}, 0, "host:2"}},
        .retired = 1,
        .retired_id = {6},
    };
}

static void must_be_same(const struct members *a, const struct members *b)
{
    uint8_t of_a[MEMBERS_BYTES_MAX], of_b[MEMBERS_BYTES_MAX];
    struct writer out_a = writer_of(of_a, sizeof(of_a)), out_b = writer_of(of_b, sizeof(of_b));
    members_put(&out_a, a);
    members_put(&out_b, b);
    must(!out_a.bad && bytes_equal(writer_bytes(&out_a), writer_bytes(&out_b)));
}

Test(members, come_back_from_bytes_and_from_text)
{
    struct members members = some_members(), back;
    uint8_t at[MEMBERS_BYTES_MAX], text[MEMBERS_TEXT_BYTES_MAX];
    struct writer out = writer_of(at, sizeof(at)), line = writer_of(text, sizeof(text));
    members_put(&out, &members);
    must(members_decode(writer_bytes(&out), &back) == 0);
    must_be_same(&members, &back);
    members_print(&line, &members);
    must(members_read(writer_bytes(&line), &back) == 0);
    must_be_same(&members, &back);
    must(bytes_equal(writer_bytes(&line),
                     bytes_of_text("cluster=0123456789abcdef000000000000002a format=2 "
                                   "1:voter+outgoing:000000000000000b@10.0.0.1:7000 "
                                   "3:outgoing+leaving:0000000000000021@[fe80::3]:7000 "
                                   "4:voter:ffffffffffffffff@ "
                                   "5:learner:0000000000000000@host.example:1 "
                                   "8:learner+joining+replaces-4:0000000000000000@host:2 "
                                   "retired=6")));
}

/* Whatever is cut off, or follows: no prefix of one is another. */
Test(members, are_whole_or_none)
{
    struct members members = some_members(), back;
    uint8_t at[MEMBERS_BYTES_MAX + 1], text[MEMBERS_TEXT_BYTES_MAX];
    struct writer out = writer_of(at, sizeof(at)), line = writer_of(text, sizeof(text));
    members_put(&out, &members);
    put_u8(&out, 0);
    for (size_t len = 0; len <= writer_len(&out); len++)
        must(members_decode(bytes_of(at, len), &back) ==
             (len + 1 == writer_len(&out) ? 0 : -EBADMSG));
    members_print(&line, &members);
    for (size_t len = 0; len < strlen("cluster=0123456789abcdef000000000000002a format=2"); len++)
        must(members_read(bytes_of(text, len), &back) == -EBADMSG);
    put_text(&line, ",");
    must(members_read(writer_bytes(&line), &back) == -EBADMSG);
}

/* Release 0.3.0 takes any format, but nothing after the retired ids. */
Test(members, of_a_later_format_cannot_be_read_by_an_earlier_version)
{
    struct members members = some_members(), back;
    uint8_t at[MEMBERS_BYTES_MAX];
    size_t len_before = 0;
    for (members.format = FORMAT_ROWS; members.format <= FORMAT_NEWEST + 1; members.format++) {
        struct writer out = writer_of(at, sizeof(at));
        members_put(&out, &members);
        must(members_decode(writer_bytes(&out), &back) ==
             (members.format <= FORMAT_NEWEST ? 0 : -EBADMSG));
        if (members.format == FORMAT_ROWS)
            len_before = writer_len(&out);
        else
            must(writer_len(&out) > len_before);
    }
}

Test(members, as_many_as_there_may_be_fit)
{
    struct members members = {.cluster = {UINT64_MAX, UINT64_MAX}, .format = FORMAT_NEWEST}, back;
    uint8_t at[MEMBERS_BYTES_MAX], text[MEMBERS_TEXT_BYTES_MAX];
    struct writer out = writer_of(at, sizeof(at)), line = writer_of(text, sizeof(text));
    for (uint32_t i = 0; i < RAFT_PEERS_MAX; i++) {
        struct member *member = &members.member[members.count++];
        member->id.n = UINT64_MAX - i;
        member->disk = UINT64_MAX;
        memset(member->address, 'a', MEMBER_ADDRESS_BYTES_MAX);
        member->roles = i < 7 ? MEMBER_VOTER : i < 14 ? MEMBER_OUTGOING : MEMBER_LEARNER;
    }
    for (; members.retired < MEMBERS_RETIRED_MAX; members.retired++)
        members.retired_id[members.retired] = UINT64_MAX / 2 + members.retired;
    members_put(&out, &members);
    must(!out.bad && members_decode(writer_bytes(&out), &back) == 0);
    must_be_same(&members, &back);
    members_print(&line, &members);
    must(!line.bad && members_read(writer_bytes(&line), &back) == 0);
    must_be_same(&members, &back);
}

Test(members, that_cannot_be_in_effect_are_refused)
{
    const struct members rows[] = {
        {.count = 0},
        {.count = 1, .member = {{.id = {0}, .roles = MEMBER_VOTER}}},
        {.count = 1, .member = {{.id = {1}, .roles = MEMBER_LEARNER}}},
        {.count = 2, .member = {{.id = {1}, .roles = MEMBER_VOTER}, {.id = {2}, .roles = 0}}},
        {.count = 2,
         .member = {{.id = {1}, .roles = MEMBER_VOTER}, {.id = {2}, .roles = MEMBER_JOINING}}},
        {.count = 2, .member = {{.id = {1}, .roles = MEMBER_VOTER}, {.id = {2}, .roles = 64}}},
        {.count = 1, .member = {{.id = {1}, .roles = MEMBER_VOTER | MEMBER_JOINING}}},
        {.count = 2,
         .member = {{.id = {1}, .roles = MEMBER_VOTER},
                    {.id = {2}, .roles = MEMBER_LEARNER | MEMBER_REPLACES, .replaces = {1}}}},
        {.count = 2,
         .member = {{.id = {1}, .roles = MEMBER_VOTER},
                    {.id = {2},
                     .roles = MEMBER_LEARNER | MEMBER_JOINING | MEMBER_REPLACES,
                     .replaces = {3}}}},
        {.count = 2,
         .member = {{.id = {1}, .roles = MEMBER_VOTER}, {.id = {1}, .roles = MEMBER_VOTER}}},
        {.count = 2,
         .member = {{.id = {1}, .roles = MEMBER_VOTER}, {.id = {1}, .roles = MEMBER_OUTGOING}}},
        {.count = 1, .member = {{.id = {1}, .roles = MEMBER_VOTER | MEMBER_LEARNER}}},
        {.count = 1, .member = {{.id = {1}, .roles = MEMBER_VOTER, .address = "a b"}}},
        {.count = 1, .member = {{.id = {1}, .roles = MEMBER_VOTER, .address = "a\n"}}},
        {.count = 1,
         .member = {{.id = {1}, .roles = MEMBER_VOTER}},
         .retired = 1,
         .retired_id = {1}},
        {.count = 1,
         .member = {{.id = {1}, .roles = MEMBER_VOTER}},
         .retired = 2,
         .retired_id = {3, 2}},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        uint8_t at[MEMBERS_BYTES_MAX];
        struct writer out = writer_of(at, sizeof(at));
        struct members back;
        members_put(&out, &rows[i]);
        cr_assert_eq(members_decode(writer_bytes(&out), &back), -EBADMSG, "row %zu", i);
    }
}

Test(members, change_with_the_configuration_and_remember_who_left)
{
    struct members members = some_members();
    const struct raft_configuration next = {
        .voters = 2, .voter = {{1}, {4}}, .learners = 2, .learner = {{5}, {7}}};
    members_change(&members, &next);
    struct raft_configuration seen = members_configuration(&members);
    must(seen.voters == 2 && seen.outgoing == 0 && seen.learners == 2);
    must(members_find(&members, (raft_node_id){3}) == nullptr);
    must(members.retired == 3 && members.retired_id[0] == 3 && members.retired_id[2] == 8);
    must(members_is_retired(&members, (raft_node_id){6}));
    must(strcmp(members_find(&members, (raft_node_id){1})->address, "10.0.0.1:7000") == 0);
    must(members_find(&members, (raft_node_id){7})->roles == MEMBER_LEARNER);
}

/* An intention goes when it is fulfilled, or when there is nobody left to replace. */
Test(members, keep_their_intentions_until_those_are_fulfilled)
{
    struct members members = some_members();
    const struct raft_configuration without_4 = {
        .voters = 1, .voter = {{1}}, .learners = 1, .learner = {{8}}};
    members_change(&members, &without_4);
    const struct member *joins = members_find(&members, (raft_node_id){8});
    must(joins->roles == (MEMBER_LEARNER | MEMBER_JOINING) && joins->replaces.n == 0);
    const struct raft_configuration with_8 = {.voters = 2, .voter = {{1}, {8}}};
    members_change(&members, &with_8);
    must(members_find(&members, (raft_node_id){8})->roles == MEMBER_VOTER);
}

/* No more ids are listed than fit: the lowest then stands for all that are lower. */
Test(members, never_forget_an_id_that_was_removed)
{
    struct members members = members_of(&(raft_node_id){1}, 1);
    for (uint64_t id = 2; id < 2 + 2 * MEMBERS_RETIRED_MAX; id++) {
        const struct raft_configuration with = {
            .voters = 1, .voter = {{1}}, .learners = 1, .learner = {{id}}};
        const struct raft_configuration without = {.voters = 1, .voter = {{1}}};
        members_change(&members, &with);
        members_change(&members, &without);
    }
    for (uint64_t id = 2; id < 2 + 2 * MEMBERS_RETIRED_MAX; id++)
        must(members_is_retired(&members, (raft_node_id){id}));
    must(!members_is_retired(&members, (raft_node_id){1}));
    must(!members_is_retired(&members, (raft_node_id){2 + 2 * MEMBERS_RETIRED_MAX}));
}
