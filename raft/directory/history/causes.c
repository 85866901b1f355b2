#include "raft/directory/history/causes.h"

#include "raft/directory/protocol/event.h"
#include "raft/directory/protocol/key.h"
#include "raft/directory/store/events_index.h"

/* Returns the entry's first event, whose type is 0 if there is none yet. */
static struct event_row first_event_of(const struct applying *entry)
{
    uint8_t buffer[MAP_KEY_MAX];
    struct writer key = view_index_key(buffer, INDEX_ALL_EVENTS, entry->view->index);
    struct row row = ROW(TABLE_EVENTS, event, entry->directory.number,
                         .sequence = view_index_next(entry->view, key, 0));
    (void)view_get(entry->view, &row);
    return row.event;
}

/* One command can set both `live` and the default role, and may change only one of them. */
static enum event_cause cause_of_settings(const struct applying *entry,
                                          const struct event_row *event)
{
    if (event->type == EVENT_USER_DEACTIVATED ||
        !admin_has(&entry->command->admin.wanted, ADMIN_DIRECTORY_default_role))
        return CAUSE_GOING_LIVE;
    struct event_row first = first_event_of(entry);
    return first.type == EVENT_DIRECTORY_LIVE && first.rehearses == 0 ? CAUSE_GOING_LIVE
                                                                      : CAUSE_DEFAULT_ROLE;
}

static enum event_cause cause_of_admin(const struct applying *entry, const struct event_row *event)
{
    const struct users_admin *admin = &entry->command->admin;
    if (admin->wanted.type == ADMIN_DIRECTORY && admin->verb == ADMIN_CHANGE)
        return cause_of_settings(entry, event);
    /* A directory's first mapping or rule gives an event even to users whom it does not concern. */
    if (event->had_roles == 0 && event->roles.len == 0)
        return CAUSE_NONE;
    return admin->wanted.type == ADMIN_MAPPING    ? CAUSE_MAPPING
           : admin->wanted.type == ADMIN_RULE     ? CAUSE_RULES
           : admin->wanted.type == ADMIN_OWN_ROLE ? CAUSE_ROLE_DELETED
                                                  : CAUSE_NONE;
}

/* If the entry has changed how groups are nested, and none of the user's own memberships, returns
 * the group that it has written. Otherwise it returns 0. */
static uint64_t distant_group_of(const struct applying *entry, const struct event_row *event)
{
    uint8_t buffer[MAP_KEY_MAX];
    const struct pending_change *groups = &entry->state->pending.of_groups;
    if (!role_mask_any(role_mask_or(groups->gained, groups->doubted)))
        return 0;
    struct event_row first = first_event_of(entry);
    uint64_t group = first.group != 0 ? first.group : first.ref;
    struct writer key = view_index_key(buffer, INDEX_TRACES, entry->directory.number);
    key_put_number(&key, event->ref);
    key_put_number(&key, TRACE_BARE_EVENT);
    if (ref_type(group) != ITEM_GROUP || view_index_next(entry->view, key, first.sequence - 1) != 0)
        return 0;
    return group;
}

void causes_set(const struct applying *entry, struct event_row *event)
{
    if ((event->type != EVENT_USER_DEACTIVATED && event->type != EVENT_USER_ROLES_CHANGED) ||
        entry->view->counters.format < FORMAT_DEFAULTS)
        return;
    if (entry->command->kind == USERS_ADMIN) {
        event->cause = cause_of_admin(entry, event);
        if (event->cause == CAUSE_MAPPING)
            event->cause_group = ref_of(ITEM_GROUP, entry->command->admin.wanted.mapping.group);
    } else if (entry->command->kind == USERS_LAST_DAY && event->type == EVENT_USER_DEACTIVATED) {
        event->cause = entry->command->last_day.is_approved != 0 ? CAUSE_APPROVAL : CAUSE_LAST_DAY;
    } else if (event->type == EVENT_USER_ROLES_CHANGED) {
        event->cause_group = distant_group_of(entry, event);
        event->cause = event->cause_group != 0 ? CAUSE_GROUP : CAUSE_NONE;
    }
}
