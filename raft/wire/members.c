#include "raft/wire/members.h"

#include "raft/base/json.h"
#include "raft/wire/peer.h"

#include <errno.h>
#include <string.h>

#define ROLES_ALL (MEMBER_ROLES_OF_CORE | MEMBER_JOINING | MEMBER_REPLACES | MEMBER_LEAVING)

/* --- what may be ------------------------------------------------------------------------------ */

/* Printable, without a blank: it stands between blanks in the text. */
bool member_address_valid(struct bytes address)
{
    bool good = address.len <= MEMBER_ADDRESS_BYTES_MAX;
    for (size_t i = 0; good && i < address.len; i++)
        good = address.at[i] > ' ' && address.at[i] < 0x7f;
    return good;
}

int member_address_read(struct bytes text, struct bytes *ret_host, uint16_t *ret_port)
{
    size_t colon = text.len;
    uint32_t port = 0;
    while (colon > 0 && text.at[colon - 1] != ':')
        colon--;
    if (colon < 2 || colon == text.len || !member_address_valid(text) ||
        memchr(text.at, ',', text.len) != nullptr)
        return -EINVAL;
    for (size_t i = colon; i < text.len; i++) {
        if (text.at[i] < '0' || text.at[i] > '9' || port > UINT16_MAX)
            return -EINVAL;
        port = 10 * port + (uint32_t)(text.at[i] - '0');
    }
    struct bytes host = bytes_of(text.at, colon - 1);
    if (host.len >= 2 && host.at[0] == '[' && host.at[host.len - 1] == ']')
        host = bytes_of(host.at + 1, host.len - 2);
    else if (memchr(host.at, ':', host.len) != nullptr)
        return -EINVAL; /* an IPv6 address without brackets */
    if (host.len == 0 || port == 0 || port > UINT16_MAX)
        return -EINVAL;
    *ret_host = host;
    *ret_port = (uint16_t)port;
    return 0;
}

static bool is_listed(const struct members *members, raft_node_id id)
{
    for (uint32_t i = 0; i < members->retired; i++) {
        if (members->retired_id[i] == id.n)
            return true;
    }
    return false;
}

bool members_is_retired(const struct members *members, raft_node_id id)
{
    return is_listed(members, id) ||
           (members->retired == MEMBERS_RETIRED_MAX && id.n < members->retired_id[0] &&
            members_find(members, id) == nullptr);
}

/* Only a learner joins, only who joins replaces somebody, and that one is a member. */
static bool are_intentions(const struct members *members, const struct member *member)
{
    bool joins = (member->roles & MEMBER_JOINING) != 0;
    bool replaces = (member->roles & MEMBER_REPLACES) != 0;
    return (!joins || (member->roles & MEMBER_ROLES_OF_CORE) == MEMBER_LEARNER) &&
           (!replaces || joins) && replaces == (member->replaces.n != 0) &&
           (!replaces || members_find(members, member->replaces) != nullptr);
}

static bool is_valid(const struct members *members)
{
    struct raft_configuration configuration = members_configuration(members);
    if (!raft_configuration_valid(&configuration))
        return false;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *member = &members->member[i];
        if ((member->roles & MEMBER_ROLES_OF_CORE) == 0 || (member->roles & ~ROLES_ALL) != 0 ||
            members_find(members, member->id) != member || is_listed(members, member->id) ||
            !are_intentions(members, member))
            return false;
    }
    for (uint32_t i = 1; i < members->retired; i++) {
        if (members->retired_id[i - 1] >= members->retired_id[i])
            return false;
    }
    return true;
}

static void take_address(struct reader *in, struct bytes address, struct member *member)
{
    if (!member_address_valid(address)) {
        in->bad = true;
        return;
    }
    memset(member->address, 0, sizeof(member->address));
    if (address.len > 0)
        memcpy(member->address, address.at, address.len);
}

/* --- bytes ------------------------------------------------------------------------------------ */

void members_put(struct writer *out, const struct members *members)
{
    put_u64(out, members->cluster.high);
    put_u64(out, members->cluster.low);
    put_u32(out, members->format);
    put_u8(out, (uint8_t)members->count);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *member = &members->member[i];
        put_u64(out, member->id.n);
        put_u8(out, member->roles);
        if ((member->roles & MEMBER_REPLACES) != 0)
            put_u64(out, member->replaces.n);
        put_u64(out, member->disk);
        put_bytes(out, bytes_of_text(member->address));
    }
    put_u16(out, (uint16_t)members->retired);
    for (uint32_t i = 0; i < members->retired; i++)
        put_u64(out, members->retired_id[i]);
    if (members->format > FORMAT_ROWS)
        put_u8(out, 0);
}

int members_decode(struct bytes bytes, struct members *ret_members)
{
    struct reader in = reader_of(bytes);
    memset(ret_members, 0, sizeof(*ret_members));
    ret_members->cluster.high = get_u64(&in);
    ret_members->cluster.low = get_u64(&in);
    ret_members->format = get_u32(&in);
    uint32_t count = get_u8(&in);
    if (count > RAFT_PEERS_MAX)
        return -EBADMSG;
    ret_members->count = count;
    for (uint32_t i = 0; i < count; i++) {
        struct member *member = &ret_members->member[i];
        member->id.n = get_u64(&in);
        member->roles = get_u8(&in);
        if ((member->roles & MEMBER_REPLACES) != 0)
            member->replaces.n = get_u64(&in);
        member->disk = get_u64(&in);
        take_address(&in, get_bytes(&in), member);
    }
    uint32_t retired = get_u16(&in);
    if (retired > MEMBERS_RETIRED_MAX)
        return -EBADMSG;
    ret_members->retired = retired;
    for (uint32_t i = 0; i < retired; i++)
        ret_members->retired_id[i] = get_u64(&in);
    if (ret_members->format > FORMAT_NEWEST ||
        (ret_members->format > FORMAT_ROWS && get_u8(&in) != 0))
        return -EBADMSG;
    return reader_done(&in) && is_valid(ret_members) ? 0 : -EBADMSG;
}

/* --- text ------------------------------------------------------------------------------------- */

static const struct {
    enum member_role role;
    const char *name;
} role_names[] = {
    {MEMBER_VOTER, "voter"},     {MEMBER_OUTGOING, "outgoing"},  {MEMBER_LEARNER, "learner"},
    {MEMBER_JOINING, "joining"}, {MEMBER_REPLACES, "replaces-"}, {MEMBER_LEAVING, "leaving"},
};

static void print_roles(struct writer *out, const struct member *member)
{
    const char *before = "";
    for (uint32_t i = 0; i < ARRAY_LEN(role_names); i++) {
        if ((member->roles & role_names[i].role) == 0)
            continue;
        put_text(out, before);
        put_text(out, role_names[i].name);
        if (role_names[i].role == MEMBER_REPLACES)
            put_decimal(out, member->replaces.n);
        before = "+";
    }
}

void members_print(struct writer *out, const struct members *members)
{
    put_text(out, "cluster=");
    put_hex(out, members->cluster.high, 16);
    put_hex(out, members->cluster.low, 16);
    put_text(out, " format=");
    put_decimal(out, members->format);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *member = &members->member[i];
        put_text(out, " ");
        put_decimal(out, member->id.n);
        put_text(out, ":");
        print_roles(out, member);
        put_text(out, ":");
        put_hex(out, member->disk, 16);
        put_text(out, "@");
        put_text(out, member->address);
    }
    for (uint32_t i = 0; i < members->retired; i++) {
        put_text(out, i == 0 ? " retired=" : ",");
        put_decimal(out, members->retired_id[i]);
    }
}

static bool skip(struct reader *in, const char *text)
{
    size_t len = strlen(text);
    bool here = reader_left(in) >= len && memcmp(in->at, text, len) == 0;
    if (here)
        in->at += len;
    return here;
}

static struct bytes word(struct reader *in, uint8_t end)
{
    size_t len = 0;
    while (len < reader_left(in) && in->at[len] != end)
        len++;
    return get_raw(in, len);
}

static void read_roles(struct reader *in, struct member *member)
{
    bool more = true;
    while (more && !in->bad) {
        uint32_t i = 0;
        while (i < ARRAY_LEN(role_names) && !skip(in, role_names[i].name))
            i++;
        in->bad = i == ARRAY_LEN(role_names);
        if (!in->bad)
            member->roles |= (uint8_t)role_names[i].role;
        if (!in->bad && role_names[i].role == MEMBER_REPLACES)
            member->replaces.n = json_get_u64(in);
        more = skip(in, "+");
    }
}

static void read_member(struct reader *in, struct members *members)
{
    if (members->count == RAFT_PEERS_MAX) {
        in->bad = true;
        return;
    }
    struct member *member = &members->member[members->count++];
    member->id.n = json_get_u64(in);
    json_get_literal(in, ":");
    read_roles(in, member);
    json_get_literal(in, ":");
    member->disk = get_hex(in, 16);
    json_get_literal(in, "@");
    take_address(in, word(in, ' '), member);
}

int members_read(struct bytes text, struct members *ret_members)
{
    struct reader in = reader_of(text);
    memset(ret_members, 0, sizeof(*ret_members));
    json_get_literal(&in, "cluster=");
    ret_members->cluster.high = get_hex(&in, 16);
    ret_members->cluster.low = get_hex(&in, 16);
    json_get_literal(&in, " format=");
    uint64_t format = json_get_u64(&in);
    ret_members->format = (uint32_t)format;
    in.bad = in.bad || format > UINT32_MAX;
    bool retired = skip(&in, " retired=");
    while (!in.bad && !retired && reader_left(&in) > 0) {
        json_get_literal(&in, " ");
        read_member(&in, ret_members);
        retired = skip(&in, " retired=");
    }
    while (retired && !in.bad) {
        if (ret_members->retired == MEMBERS_RETIRED_MAX)
            return -EBADMSG;
        ret_members->retired_id[ret_members->retired++] = json_get_u64(&in);
        retired = skip(&in, ",");
    }
    return reader_done(&in) && is_valid(ret_members) ? 0 : -EBADMSG;
}

/* --- what the core sees ----------------------------------------------------------------------- */

static void add(raft_node_id *ids, uint32_t *count, raft_node_id id)
{
    if (*count < RAFT_MEMBERS_MAX)
        ids[*count] = id;
    (*count)++; /* one too many is no valid configuration */
}

struct raft_configuration members_configuration(const struct members *members)
{
    struct raft_configuration c = {.voters = 0};
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *member = &members->member[i];
        if ((member->roles & MEMBER_VOTER) != 0)
            add(c.voter, &c.voters, member->id);
        if ((member->roles & MEMBER_OUTGOING) != 0)
            add(c.outgoing_voter, &c.outgoing, member->id);
        if ((member->roles & MEMBER_LEARNER) != 0)
            add(c.learner, &c.learners, member->id);
    }
    return c;
}

static void give_role(struct members *members, raft_node_id id, enum member_role role)
{
    uint32_t i = 0;
    while (i < members->count && !node_id_equal(members->member[i].id, id))
        i++;
    if (i == members->count) {
        assert(i < RAFT_PEERS_MAX);
        members->member[members->count++] = (struct member){.id = id};
    }
    members->member[i].roles |= (uint8_t)role;
}

static void give_roles(struct members *members, const struct raft_configuration *configuration)
{
    for (uint32_t i = 0; i < configuration->voters; i++)
        give_role(members, configuration->voter[i], MEMBER_VOTER);
    for (uint32_t i = 0; i < configuration->outgoing; i++)
        give_role(members, configuration->outgoing_voter[i], MEMBER_OUTGOING);
    for (uint32_t i = 0; i < configuration->learners; i++)
        give_role(members, configuration->learner[i], MEMBER_LEARNER);
}

struct members members_of(const raft_node_id *voters, uint32_t count)
{
    struct members members = {.count = 0};
    for (uint32_t i = 0; i < count; i++)
        give_role(&members, voters[i], MEMBER_VOTER);
    return members;
}

static void retire(struct members *members, raft_node_id id)
{
    uint64_t *ids = members->retired_id;
    if (members->retired == MEMBERS_RETIRED_MAX && id.n < ids[0])
        return;
    if (members->retired == MEMBERS_RETIRED_MAX) /* the first stands for all below */
        memmove(ids, ids + 1, (--members->retired) * sizeof(ids[0]));
    uint32_t i = members->retired++;
    for (; i > 0 && ids[i - 1] > id.n; i--)
        ids[i] = ids[i - 1];
    ids[i] = id.n;
}

/* Those that are not fulfilled yet. */
static void keep_intentions(const struct members *members, struct member *member, uint8_t before)
{
    if (member->roles == MEMBER_LEARNER)
        member->roles |= before & (MEMBER_JOINING | MEMBER_REPLACES);
    member->roles |= before & MEMBER_LEAVING;
    if ((member->roles & MEMBER_REPLACES) != 0 &&
        members_find(members, member->replaces) == nullptr)
        member->roles &= (uint8_t)~MEMBER_REPLACES;
    if ((member->roles & MEMBER_REPLACES) == 0)
        member->replaces.n = 0;
}

void members_change(struct members *members, const struct raft_configuration *configuration)
{
    struct members before = *members, wanted = {.count = 0};
    give_roles(&wanted, configuration);
    members->count = 0;
    for (uint32_t i = 0; i < before.count; i++) {
        const struct member *now = members_find(&wanted, before.member[i].id);
        if (now != nullptr) {
            members->member[members->count] = before.member[i];
            members->member[members->count++].roles = 0;
        } else {
            retire(members, before.member[i].id);
        }
    }
    give_roles(members, configuration);
    for (uint32_t i = 0; i < members->count; i++) {
        const struct member *was = members_find(&before, members->member[i].id);
        keep_intentions(members, &members->member[i], was != nullptr ? was->roles : 0);
    }
}

bool members_move(struct members *members, const struct members *moved)
{
    bool changed = false;
    for (uint32_t i = 0; i < members->count; i++) {
        struct member *member = &members->member[i];
        const struct member *there = members_find(moved, member->id);
        if (there == nullptr ||
            bytes_equal(bytes_of_text(there->address), bytes_of_text(member->address)))
            continue;
        memcpy(member->address, there->address, sizeof(member->address));
        changed = true;
    }
    return changed;
}

const struct member *members_find(const struct members *members, raft_node_id id)
{
    for (uint32_t i = 0; i < members->count; i++) {
        if (node_id_equal(members->member[i].id, id))
            return &members->member[i];
    }
    return nullptr;
}
