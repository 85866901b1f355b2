#include "tests/sim/service/choices.h"

#include "raft/directory/protocol/document.h"
#include "tests/sim/service/people.h"

#include <strings.h>

#define BEFORE (&world_now->service->before)

/* --- the model of rules ----------------------------------------------------------------------- */

struct role_rule choices_rule(unsigned number)
{
    static const char *const attributes[] = {"title", "roles.value", (CHOICES_EXTENSION ":unit")};
    static const char *const values[CHOICES_VALUES] = {"Nurse", "Nurse 2", "admin"};
    return (struct role_rule){.attribute = bytes_of_text(attributes[number / CHOICES_VALUES]),
                              .value = bytes_of_text(values[number % CHOICES_VALUES])};
}

static struct rule_sets sets_of(struct bytes list)
{
    struct rule_sets sets = {{0}};
    for (struct role_rule rule; rule_list_next(&list, &rule);)
        for (unsigned i = 0; i < CHOICES_RULES; i++)
            if (bytes_equal(rule.attribute, choices_rule(i).attribute) &&
                bytes_equal(rule.value, choices_rule(i).value))
                sets.roles[i] = people_set_of(rule.roles);
    return sets;
}

struct rule_sets choices_rules(const struct state_view *view, uint64_t directory)
{
    struct row row = (struct row){TABLE_RULES, .rules.directory = directory};
    return sets_of(view_get(view, &row) ? row.rules.list : bytes_of_text(""));
}

static uint64_t all_of(const struct rule_sets *rules)
{
    uint64_t roles = 0;
    for (unsigned i = 0; i < CHOICES_RULES; i++)
        roles |= rules->roles[i];
    return roles;
}

static uint64_t match_text(const struct rule_sets *rules, unsigned attribute, struct bytes text)
{
    for (unsigned i = attribute * CHOICES_VALUES; i < (attribute + 1) * CHOICES_VALUES; i++) {
        struct bytes value = choices_rule(i).value;
        if (value.len == text.len &&
            strncasecmp((const char *)value.at, (const char *)text.at, text.len) == 0)
            return rules->roles[i];
    }
    return 0;
}

uint64_t choices_match(const struct rule_sets *rules, struct bytes document)
{
    if (document.len == 0 || all_of(rules) == 0)
        return 0;
    uint64_t roles = match_text(rules, 0, service_text(document, "title"));
    struct bytes array = document_member(document, "roles"), item;
    for (struct reader in = reader_of(array);
         array.len > 0 && document_next_element(&in, array, &item);)
        roles |= match_text(rules, 1, service_text(item, "value"));
    item = document_member(document, CHOICES_EXTENSION);
    return item.len > 0 ? roles | match_text(rules, 2, service_text(item, "unit")) : roles;
}

/* --- commands --------------------------------------------------------------------------------- */

/* Rule 3. Returns the roles that mappings had. */
static uint64_t check_mappings(const struct state_view *view, uint64_t directory, uint64_t deleted)
{
    uint64_t used = 0;
    struct row old = row_of_directory(TABLE_MAPPINGS, directory);
    for (; view_find_from(BEFORE, &old, 1); old.mapping.group++) {
        struct row now = old;
        uint64_t had = people_set_of(old.mapping.roles),
                 has = view_get(view, &now) ? people_set_of(now.mapping.roles) : 0;
        RULE(world_now, has == (had & ~deleted), "deleting a role leaves a wrong mapping");
        used |= had;
    }
    old = row_of_directory(TABLE_WAITING, directory);
    for (; view_find_from(BEFORE, &old, 1); old.waiting.group++) {
        struct row now = old; /* Any entry may let it expire. */
        RULE(world_now,
             !view_get(view, &now) ||
                 people_set_of(now.waiting.roles) == (people_set_of(old.waiting.roles) & ~deleted),
             "deleting a role leaves a wrong waiting mapping");
    }
    return used;
}

/* `asked` is nullptr unless the entry has a permitted command for the directory's roles or rules.
 */
static unsigned check_directory(const struct state_view *view, uint64_t directory,
                                const struct users_admin *asked, bool is_done)
{
    struct rule_sets old = choices_rules(BEFORE, directory), now = choices_rules(view, directory),
                     wanted = old;
    uint64_t known = people_known(BEFORE, directory), deleted = 0, used = all_of(&old);
    unsigned records = 0;
    bool may = is_done;
    if (asked != nullptr && asked->wanted.type == ADMIN_RULE) {
        struct rule_sets sent = sets_of(asked->wanted.rule.list);
        may = (all_of(&sent) & ~known) == 0;
        wanted = may ? sent : old;
    } else if (asked != nullptr) {
        uint64_t role = people_set_of(asked->wanted.own_role.name);
        may = ((known & role) == 0) == (asked->verb == ADMIN_CREATE);
        known |= asked->verb == ADMIN_CREATE ? role : 0;
        if (asked->verb == ADMIN_DELETE) {
            deleted = is_done ? role : 0;
            used |= check_mappings(view, directory, deleted);
            may &= (used & role) == 0 || asked->wanted.own_role.unmap != 0;
            world_now->counts.identities[COUNT_UNMAPPED_ROLES] += (used & deleted) != 0;
        }
    }
    RULE(world_now, may == is_done, "a change of own roles or rules is wrongly %s",
         is_done ? "accepted" : "refused");
    known &= ~deleted;
    uint64_t present = people_known(view, directory);
    RULE(world_now, (present & PEOPLE_OWN) == (known & PEOPLE_OWN), "the own roles are wrong");
    RULE(world_now, (all_of(&now) & ~present) == 0, "a rule has a role that was deleted");
    for (unsigned i = 0; i < CHOICES_RULES; i++) {
        RULE(world_now, now.roles[i] == (wanted.roles[i] & ~deleted), "rule %u has wrong roles", i);
        records += now.roles[i] != old.roles[i];
    }
    return records;
}

unsigned choices_record(const struct state_view *view, const struct users_command *command,
                        const struct users_answer *answer)
{
    if (command == nullptr || BEFORE->index == 0)
        return 0;
    const struct users_admin *admin = command->kind == USERS_ADMIN ? &command->admin : nullptr;
    bool is_done = answer->kind == USERS_DONE || answer->kind == USERS_OBJECT;
    bool chooses = admin != nullptr && !answer->replayed && answer->index == view->index &&
                   (admin->wanted.type == ADMIN_RULE || admin->wanted.type == ADMIN_OWN_ROLE) &&
                   (is_done || answer->kind == USERS_ROLE_FAULT || answer->kind == USERS_NOT_FOUND);
    unsigned records = 0;
    for (uint32_t name = 0; name < world_now->service->names; name++) {
        struct directory_row old, now;
        bool is_target = bytes_equal(service_name(name), users_directory_of(command));
        if ((is_target || admin != nullptr) && directory_find(BEFORE, service_name(name), &old) &&
            directory_find(view, service_name(name), &now)) {
            bool is_asked = is_target && chooses;
            RULE(world_now, !is_asked || old.frozen == 0, "a frozen directory takes a write");
            records += check_directory(view, now.number, is_asked ? admin : nullptr, is_done);
        }
    }
    return records;
}
