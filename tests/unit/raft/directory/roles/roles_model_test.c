/*
 * Random commands go to two states, of which one applies them in tiny slices. After each, the
 * roles and their events are compared with a model that computes them from scratch.
 */
#include "raft/directory/roles/roles.h"
#include "tests/unit/raft/directory/history/events_support.h"

enum { IDS = 24, REFS = 2 * IDS + 2, COMMON = 4, NAMES = 7, NO_ROLES = 1 << NAMES };

static struct roles_model {
    struct chance chance;
    struct state *sliced;
    uint64_t last[2], slices, events;
    uint64_t announced; /* a new user that gets an event even without a role */
    bool exists[REFS], is_inactive[REFS], contains[REFS][REFS], has_roles;
    unsigned mapped[REFS], held[REFS], fallback; /* as bits of `all_names` */
    unsigned names;                              /* how many of those are in use */
} m;

static const char *const all_names[NAMES] = {"0", "b", "c", "d", "_x", "_y", "_z"};

static unsigned below(unsigned n)
{
    return (unsigned)chance_below(&m.chance, n);
}

/* The next call overwrites the list. */
static struct bytes names_of(unsigned bits)
{
    static uint8_t buffer[3 * NAMES];
    struct writer out = writer_of(buffer, sizeof(buffer));
    for (unsigned i = 0; i < NAMES; i++)
        if ((bits >> i & 1) != 0)
            role_list_add(&out, T(all_names[i]));
    return writer_bytes(&out);
}

static void apply(struct users_command command)
{
    uint64_t index = s.view->index + 1;
    command.scope.directory = T(s.directory);
    command.keyed = index % 3 == 0;
    command.key.id = request_id_of(index);
    struct users_request request = {request_id_of(index), index, .command = command};
    const struct state_view *view = state_view(m.sliced);
    struct users_answer answer;
    for (; !state_apply_slice(m.sliced, index, &request, 1 + below(4000), &answer); m.slices++)
        must(view->index == s.view->index && view->rows.digest == s.view->rows.digest);
    struct users_answer whole = state_apply(s.state, index, &request);
    must(answers_equal(&answer, &whole) && view->rows.digest == s.view->rows.digest);
    must(answer.kind == USERS_SCIM_DONE || answer.kind == USERS_DONE ||
         answer.kind == USERS_OBJECT);
}

#define APPLY(KIND, arm, ...) apply((struct users_command){.kind = (KIND), .arm = {__VA_ARGS__}})

static void write_user(enum scim_verb verb, uint64_t id)
{
    char document[64];
    m.is_inactive[USER(id)] = below(3) == 0;
    (void)snprintf(document, sizeof(document), "{\"userName\":\"u%u\",\"active\":%s}", (unsigned)id,
                   m.is_inactive[USER(id)] ? "false" : "true");
    APPLY(USERS_SCIM, scim, (uint8_t)verb, ITEM_USER, verb == SCIM_CREATE ? 0 : id,
          .change = T(document));
}

static void write_members(enum scim_verb verb, uint64_t id, unsigned rarity)
{
    uint8_t buffer[4 * REFS];
    struct writer out = writer_of(buffer, sizeof(buffer));
    put_u8(&out, verb == SCIM_PATCH ? MEMBERS_AMEND : MEMBERS_REPLACE);
    for (uint64_t ref = 2, previous = 0; ref < REFS; ref++) {
        bool *has = &m.contains[GROUP(id)][ref], had = *has;
        *has = m.exists[ref] && (had ? below(2) == 0 : below(rarity) == 0);
        if (verb == SCIM_PATCH ? *has != had : *has)
            member_change_put(&out, &previous, (struct member_change){ref, !*has});
    }
    apply(group_command(verb, id, writer_bytes(&out)));
}

static void create_own(struct bytes name)
{
    APPLY(USERS_ADMIN, admin, ADMIN_CREATE, {ADMIN_OWN_ROLE, .own_role.name = name});
}

/* Unused roles between them put the own roles into several words of a mask. */
static void create_own_roles(void)
{
    for (unsigned i = COMMON; i < m.names; i++) {
        for (unsigned n = 0; n < 84; n++) {
            char name[32];
            (void)snprintf(name, sizeof(name), "_%u.%u", i, n);
            create_own(T(name));
        }
        create_own(names_of(1u << i));
    }
}

static void recreate_own_role(void)
{
    unsigned bit = 1u << (COMMON + below(NAMES - COMMON));
    APPLY(USERS_ADMIN, admin, ADMIN_DELETE,
          {ADMIN_OWN_ROLE, .own_role = {names_of(bit), .unmap = 1}});
    create_own(names_of(bit));
    for (unsigned ref = 0; ref < REFS; ref++)
        m.mapped[ref] &= ~bit;
}

static void take_turn(unsigned rarity)
{
    uint64_t ref = 2 + below(REFS - 2), id = ref_id(ref);
    enum item_type type = ref_type(ref);
    if (m.names > COMMON && below(25) == 0) {
        recreate_own_role();
    } else if (id > m.last[type]) {
        id = ++m.last[type];
        type == ITEM_USER ? write_user(SCIM_CREATE, id) : write_members(SCIM_CREATE, id, rarity);
        m.exists[ref_of(type, id)] = true;
        m.held[ref_of(type, id)] = m.has_roles ? 0 : NO_ROLES;
        m.announced = m.has_roles && m.names > COMMON ? ref_of(type, id) : 0;
    } else if (!m.exists[ref] || below(30) == 0) {
        m.fallback = (1u << below(COMMON + 1)) % (1u << COMMON);
        m.has_roles |= m.fallback != 0;
        APPLY(USERS_ADMIN, admin, ADMIN_CHANGE,
              {ADMIN_DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_default_role),
               .directory = {.name = T(s.directory), .default_role = names_of(m.fallback)}});
    } else if (below(20) == 0) {
        m.exists[ref] = false;
        if (type == ITEM_USER && below(2) == 0)
            APPLY(USERS_ERASE, erase, id);
        else
            APPLY(USERS_SCIM, scim, SCIM_DELETE, (uint8_t)type, .id = id);
    } else if (type == ITEM_USER) {
        write_user(SCIM_REPLACE, id);
    } else if (below(3) == 0) {
        m.mapped[ref] = below(3) == 0 ? below(1u << m.names) : 0;
        m.has_roles |= m.mapped[ref] != 0;
        APPLY(USERS_ADMIN, admin, ADMIN_PUT,
              {ADMIN_MAPPING, ADMIN_BIT(ADMIN_MAPPING_roles),
               .mapping = {.group = id, .roles = names_of(m.mapped[ref])}});
    } else {
        write_members(below(2) == 0 ? SCIM_PATCH : SCIM_REPLACE, id, rarity);
    }
}

static unsigned roles_from_scratch(uint64_t user)
{
    uint64_t queue[REFS] = {user}, seen = 0;
    unsigned bits = 0;
    for (unsigned i = 0, count = 1; i < count; i++) {
        bits |= m.mapped[queue[i]];
        for (uint64_t group = GROUP(1); group < REFS; group += 2) {
            if (m.exists[group] && m.contains[group][queue[i]] && (seen >> group & 1) == 0) {
                seen |= UINT64_C(1) << group;
                queue[count++] = group;
            }
        }
    }
    return !m.has_roles ? NO_ROLES : m.is_inactive[user] ? 0 : bits != 0 ? bits : m.fallback;
}

static void compare(struct follower *follower)
{
    struct event event;
    bool has_event = next_event(follower, &event);
    while (has_event && event.type != EVENT_USER_ROLES_CHANGED)
        has_event = next_event(follower, &event);
    for (uint64_t ref = USER(1); ref < REFS; ref += 2) {
        uint8_t buffer[ROLE_LIST_BYTES_MAX];
        struct writer names = writer_of(buffer, sizeof(buffer));
        struct row row = {TABLE_USERS,
                          .user = {directory_of(&s, s.directory).number, .id = ref_id(ref)}};
        if (!view_get(s.view, &row))
            continue;
        unsigned before = m.held[ref], now = m.held[ref] = roles_from_scratch(ref);
        must(roles_of_user(s.view, &row.user, &names) == m.has_roles);
        must(bytes_equal(writer_bytes(&names), names_of(now)));
        if (now == before && ref != m.announced)
            continue;
        must(has_event && event.type == EVENT_USER_ROLES_CHANGED && event.subject.ref == ref);
        must(event.inactive == m.is_inactive[ref] && event.had_roles == (before != NO_ROLES));
        must(bytes_equal(event.roles, names_of(now)));
        must(bytes_equal(event.previous_roles, names_of(before)));
        has_event = next_event(follower, &event);
        m.events++;
    }
    must(!has_event);
    m.announced = 0;
}

Test(roles_model, agrees_with_the_state_in_any_slices, .timeout = 300, .description = "slow")
{
    for (unsigned seed = 1; seed <= 60; seed++) {
        uint32_t format = seed % 2 == 0 ? FORMAT_EVIDENCE : FORMAT_ADMIN;
        m = (struct roles_model){{seed}, .sliced = script_begin(1024, format).state};
        s = script_begin(1024, format);
        APPLY(USERS_ADMIN, admin, ADMIN_CREATE, {ADMIN_DIRECTORY, .directory.name = T("acme")});
        for (unsigned i = COMMON; i-- > 0;) /* Slots are not in the order of names. */
            APPLY(USERS_ADMIN, admin, ADMIN_CREATE, {ADMIN_ROLE, .role.name = names_of(1u << i)});
        s.directory = seed % 5 == 0 ? "default" : "acme";
        m.names = format == FORMAT_ADMIN ? COMMON : NAMES;
        create_own_roles();
        struct follower follower = {.name = s.directory};
        for (unsigned turn = 0; turn < 400; turn++) {
            take_turn(6u << seed % 3);
            compare(&follower);
            roles_check(s.view);
        }
        must(m.events > 50 && m.slices > 500);
        state_free(m.sliced);
        end();
    }
}
