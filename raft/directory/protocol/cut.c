#include "raft/directory/protocol/cut.h"

#include "raft/base/siphash.h"

size_t cut_command_bytes(const struct users_command *command)
{
    bool is_scim = command->kind == USERS_SCIM;
    const struct admin_object *wanted = &command->admin.wanted;
    bool is_source = command->kind == USERS_ADMIN && wanted->type == ADMIN_SOURCE;
    bool is_rules = command->kind == USERS_ADMIN && wanted->type == ADMIN_RULE;
    bool is_days = command->kind == USERS_ADMIN && wanted->type == ADMIN_LAST_DAYS;
    return USERS_COMMAND_BYTES_MAX + (command->kind == USERS_ADMIN ? ADMIN_BYTES_MAX : 0) +
           (is_source ? wanted->source.items.len + wanted->source.memo.len : 0) +
           (is_source ? SOURCE_PEOPLE_BYTES_MAX : 0) +
           (is_days ? wanted->last_days.days.len + wanted->last_days.lapsed.len : 0) +
           (is_rules ? wanted->rule.list.len : 0) +
           (is_scim ? command->scim.change.len + command->scim.members.len : 0);
}

uint32_t cut_parts(const struct cut *cut)
{
    size_t len = cut->command.len;
    return len <= cut->part_bytes ? 0 : (uint32_t)((len - 1) / cut->part_bytes + 1);
}

uint64_t cut_digest(struct bytes command)
{
    return siphash((struct siphash_key){.low = 4}, command);
}

void cut_put(struct writer *out, const struct cut *cut, uint32_t number)
{
    struct users_command entry;
    uint32_t parts = cut_parts(cut);
    int bad = users_command_decode(cut->command, &entry);
    assert(bad == 0 && number <= parts && (parts == 0 || entry.kind == USERS_SCIM));
    if (number < parts) {
        struct bytes part = bytes_from(cut->command, number * cut->part_bytes);
        part.len = part.len < cut->part_bytes ? part.len : cut->part_bytes;
        entry = (struct users_command){
            .scope = entry.scope, .kind = USERS_STAGE, .stage = {cut->id, number, part}};
    } else if (parts > 0) {
        /* The FINISH keeps the original command's scope, Idempotency-Key and conditions. */
        entry.kind = USERS_FINISH;
        entry.finish = (struct users_finish){cut->id, parts, cut_digest(cut->command)};
    }
    users_command_put(out, &entry);
}
