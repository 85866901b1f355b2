/*
 * Random commands go to a matrix of memberships and to two states. One state applies each entry at
 * once, and the other in tiny slices, between which it must show the version before the entry.
 */
#include <errno.h>

#include "raft/directory/fsm.h"
#include "tests/unit/raft/directory/scim/members_support.h"

enum { IDS = 40, REFS = 2 * IDS + 2, KEPT = 1u << 12 };

struct members_model {
    struct chance chance;
    struct state *whole;
    struct fsm *sliced;
    uint64_t index, slices, refusals, quota;
    uint64_t last[2];       /* the last id of each type */
    uint64_t version[REFS]; /* 0: it does not exist */
    uint64_t bytes[REFS];
    uint64_t joined[REFS][REFS], departed[REFS][REFS]; /* versions, by group and member */
};

static void expect_untouched(const struct members_model *m, const struct fsm_request *request)
{
    const struct fsm *fsm = m->sliced;
    const struct state_view *view = state_view(state_of(m->sliced)), *old = state_view(m->whole);
    uint8_t buffer[FSM_ANSWER_BYTES_MAX];
    struct writer out = writer_of(buffer, sizeof(buffer));
    struct fsm_status expected = fsm_status(state_fsm(m->whole, nullptr)), status = fsm_status(fsm);
    struct fsm_version version = fsm->ops->pin(fsm);
    must(status.index == expected.index && status.digest == expected.digest);
    must(version.index == expected.index && version.rows.digest == expected.digest);
    must(map_equal(&view->indexes, &old->indexes));
    must(request == nullptr || fsm->ops->answered(fsm, request, &out) == FSM_UNANSWERED);
    map_drop(&version.rows);
}

static struct users_answer apply(struct members_model *m, struct users_command command)
{
    uint8_t buffers[2][FSM_ANSWER_BYTES_MAX];
    struct writer encoded = writer_of(buffers[0], sizeof(buffers[0]));
    struct writer out = writer_of(buffers[1], sizeof(buffers[1]));
    m->index++;
    command.keyed = m->index % 3 == 0;
    command.key.id = request_id_of(m->index);
    users_command_put(&encoded, &command);
    struct fsm_request request = {request_id_of(m->index), m->index, writer_bytes(&encoded), 0};
    const struct fsm_ops *ops = m->sliced->ops;
    for (; ops->apply(m->sliced, m->index, &request, 1 + chance_below(&m->chance, 4000), &out) ==
           -EAGAIN;
         m->slices++)
        expect_untouched(m, &request);
    struct users_answer other,
        answer = state_apply(m->whole, m->index,
                             &(struct users_request){request.id, request.time_ms, command, 0});
    must(users_answer_decode(writer_bytes(&out), &other) == 0 && answers_equal(&answer, &other));
    expect_untouched(m, nullptr);
    return answer;
}

static uint64_t used(const struct members_model *m)
{
    uint64_t bytes = 0;
    for (uint64_t ref = 0; ref < REFS; ref++) {
        bytes += m->version[ref] > 0 ? m->bytes[ref] : 0;
        for (uint64_t member = 0; member < REFS; member++)
            bytes += m->joined[ref][member] > 0 ? MEMBERSHIP_BYTES : 0;
    }
    return bytes;
}

static void set_member(struct members_model *m, uint64_t group, uint64_t member, bool is_member)
{
    if (is_member == (m->joined[group][member] > 0))
        return;
    m->joined[group][member] = is_member ? m->index : 0;
    m->departed[group][member] = is_member ? 0 : m->index;
    m->version[group] = m->index;
}

static void create_user(struct members_model *m)
{
    char json[64];
    struct users_answer answer = apply(m, create_request(0, T("n")).command);
    if (answer.kind == USERS_OVER_LIMIT)
        return;
    uint64_t id = ++m->last[ITEM_USER];
    must(is_created(answer, id));
    m->version[USER(id)] = m->index;
    m->bytes[USER(id)] =
        (uint64_t)snprintf(json, sizeof(json), "{\"id\":%u,\"name\":\"n\"}", (unsigned)id);
}

static void delete_one(struct members_model *m, uint64_t ref)
{
    struct users_command command = group_command(SCIM_DELETE, ref_id(ref), T(""));
    command.scim.type = (uint8_t)ref_type(ref);
    if (ref_type(ref) == ITEM_USER && m->index % 2 == 0)
        command = (struct users_command){.kind = USERS_DELETE, .delete = {ref_id(ref)}};
    must((apply(m, command).kind == USERS_NOT_FOUND) == (m->version[ref] == 0));
    for (uint64_t other = 0; other < REFS; other++) {
        set_member(m, other, ref, false);
        m->joined[ref][other] = 0;
    }
    m->version[ref] = 0;
}

static void write_group(struct members_model *m, enum scim_verb verb, uint64_t id)
{
    static struct members_model next;
    uint8_t buffer[3 * REFS];
    struct writer out = writer_of(buffer, sizeof(buffer));
    bool replaces = chance_below(&m->chance, 3) == 0;
    uint64_t sparse = 1 + chance_below(&m->chance, REFS / 2), group = GROUP(id), skipped = 0;
    next = *m;
    next.index++;
    put_u8(&out, replaces ? MEMBERS_REPLACE : MEMBERS_AMEND);
    for (uint64_t ref = USER(1), previous = 0; ref < REFS; ref++) {
        bool is_listed = chance_below(&m->chance, sparse) == 0;
        bool adds = is_listed && chance_below(&m->chance, 4) > 0;
        if (is_listed)
            member_change_put(&out, &previous, (struct member_change){ref, !adds});
        skipped += adds && m->version[ref] == 0;
        if (is_listed || replaces)
            set_member(&next, group, ref, adds && m->version[ref] > 0);
    }
    if (verb == SCIM_CREATE) {
        next.version[group] = next.index;
        next.bytes[group] = GROUP_BYTES;
        next.last[ITEM_GROUP] = id;
    }
    struct users_answer answer = apply(m, group_command(verb, id, writer_bytes(&out)));
    if (verb != SCIM_CREATE && m->version[group] == 0) {
        must(answer.kind == USERS_NOT_FOUND);
    } else if (m->quota > 0 && used(&next) > m->quota && used(&next) > used(m)) {
        must(answer.kind == USERS_OVER_LIMIT);
        m->refusals++;
    } else {
        must(answer.kind == USERS_SCIM_DONE && answer.scim_done.ref == group);
        must(answer.scim_done.etag == next.version[group] && answer.scim_done.skipped == skipped);
        next.chance = m->chance;
        next.slices = m->slices;
        *m = next;
    }
}

static uint64_t version_of(const struct state_view *view, struct row row)
{
    if (!view_get(view, &row))
        return 0;
    if (row.table == TABLE_USERS || row.table == TABLE_GROUPS)
        return row.table == TABLE_USERS ? row.user.version : row.group.version;
    return row.table == TABLE_MEMBERS ? row.member.version : row.departure.version;
}

static void compare_links(const struct members_model *m, const struct state_view *view,
                          uint64_t ref)
{
    bool is_group = ref_type(ref) == ITEM_GROUP;
    uint64_t member = 0, group = 0, id = ref_id(ref);
    for (uint64_t other = USER(1); other < REFS; other++) {
        bool has = m->joined[ref][other] > 0, is_in = m->joined[other][ref] > 0;
        member = has ? links_members_next(view, 0, ref, member) : member;
        group = is_in ? links_groups_next(view, 0, ref, group) : group;
        must((!has || member == other) && (!is_in || group == other));
        must(links_has(view, 0, ref, other) == (is_group ? has : is_in));
        if (!is_group || m->version[ref] == 0)
            continue;
        must(version_of(view, (struct row){TABLE_MEMBERS, .member = {0, id, .member = other}}) ==
             m->joined[ref][other]);
        must(version_of(view,
                        (struct row){TABLE_DEPARTURES, .departure = {0, id, .member = other}}) ==
             m->departed[ref][other]);
    }
    must(links_members_next(view, 0, ref, member) + links_groups_next(view, 0, ref, group) == 0);
    must(links_has(view, 0, ref, 0) == ((is_group ? member : group) > 0));
}

static void compare(const struct members_model *m)
{
    const struct state_view *view = state_view(m->whole);
    struct directory_row directory;
    uint64_t groups = 0;
    for (uint64_t id = 1; id <= IDS; id++) {
        must(version_of(view, (struct row){TABLE_USERS, .user = {.id = id}}) ==
             m->version[USER(id)]);
        must(version_of(view, (struct row){TABLE_GROUPS, .group = {.id = id}}) ==
             m->version[GROUP(id)]);
        compare_links(m, view, USER(id));
        compare_links(m, view, GROUP(id));
        groups += m->version[GROUP(id)] > 0;
    }
    must(directory_find(view, T(""), &directory) && directory.bytes == used(m));
    must(directory_describe(view, &(struct row){TABLE_DIRECTORIES, .directory = directory})
             .directory.groups == groups);
    state_check(state_of(m->sliced));
}

static void play(struct members_model *m)
{
    uint64_t draw = chance_below(&m->chance, 40), type = chance_below(&m->chance, 2);
    uint64_t group = 1 + chance_below(&m->chance, m->last[ITEM_GROUP] + 1) % IDS;
    if (draw < 6 && m->last[ITEM_USER] < IDS) {
        create_user(m);
    } else if (draw < 9 && m->last[ITEM_GROUP] < IDS) {
        write_group(m, SCIM_CREATE, m->last[ITEM_GROUP] + 1);
    } else if (draw < 12) {
        uint64_t id = 1 + chance_below(&m->chance, m->last[type] + 1) % IDS;
        delete_one(m, ref_of((enum item_type)type, id));
    } else if (draw == 12) {
        (void)apply(m, (struct users_command){.kind = USERS_SWEEP, .sweep = {5}});
    } else if (draw == 13) {
        m->quota = type * (used(m) / 2 + chance_below(&m->chance, used(m) + 1));
        (void)apply(m, (struct users_command){.kind = USERS_SET_QUOTA,
                                              .set_quota = {T(DIRECTORY_DEFAULT), m->quota}});
    } else {
        write_group(m, type == 0 ? SCIM_PATCH : SCIM_REPLACE, group);
    }
}

Test(scim_members_model, whole_and_sliced_entries_agree_with_the_model, .timeout = 120,
     .description = "slow")
{
    static struct members_model m;
    uint64_t slices = 0, refusals = 0;
    for (uint64_t seed = 1; seed <= 12; seed++) {
        m = (struct members_model){
            {seed}, state_new(KEPT), state_fsm(state_new(KEPT), nullptr), .index = 1};
        state_skip(m.whole, 1, FORMAT_ROWS);
        state_skip(state_of(m.sliced), 1, FORMAT_ROWS);
        for (unsigned i = 1; i <= 400; i++) {
            play(&m);
            if (i % 10 == 0)
                compare(&m);
        }
        slices += m.slices;
        refusals += m.refusals;
        state_free(m.whole);
        fsm_destroy(m.sliced);
    }
    cr_assert(gt(u64, slices, 1000));
    cr_assert(gt(u64, refusals, 10));
}
