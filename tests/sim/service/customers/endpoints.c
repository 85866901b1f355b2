/* The operations on webhook endpoints, and those that let deliveries finish at the end. */
#include "tests/sim/service/customers/customer.h"

#include <stdio.h>

static struct users_webhook any_settings(uint8_t verb)
{
    static const uint32_t batches[] = {1, 1, 7, WEBHOOK_BATCH_MAX};
    static const uint64_t types[] = {0,
                                     0,
                                     0,
                                     0,
                                     1u << EVENT_USER_DEACTIVATED,
                                     1u << EVENT_USER_ROLES_CHANGED,
                                     1u << EVENT_GROUP_DELETED | 1u << EVENT_DIRECTORY_DELETED};
    struct users_webhook webhook = {.verb = verb};
    webhook.types = types[service_below(ARRAY_LEN(types))];
    webhook.batch = batches[service_below(ARRAY_LEN(batches))];
    return webhook;
}

void customer_add_endpoint(struct customer *c)
{
    char url[32];
    struct users_webhook webhook = any_settings(WEBHOOK_CREATE);
    snprintf(url, sizeof(url), "http://app/%u", (unsigned)++ALL->endpoints);
    webhook.url = bytes_of_text(url);
    webhook.sets = WEBHOOK_URL | WEBHOOK_TYPES | WEBHOOK_BATCH;
    webhook.secret = bytes_of(c->fresh, WEBHOOK_SECRET_BYTES);
    if (CHANCE(3))
        webhook.directory = service_name(c->name);
    struct users_command command = COMMAND(USERS_WEBHOOK, .webhook = webhook);
    if (webhook.types == 0 && CHANCE(2)) {
        released_upgrade(&command);
        command.admin.wanted.webhook.sync = 1;
    }
    customer_submit(c, command);
}

void customer_change_endpoint(struct customer *c)
{
    static const uint8_t verbs[] = {WEBHOOK_CHANGE, WEBHOOK_CHANGE, WEBHOOK_CHANGE,
                                    WEBHOOK_CHANGE, WEBHOOK_SEEK,   WEBHOOK_SEEK,
                                    WEBHOOK_TEST,   WEBHOOK_ROTATE, WEBHOOK_DELETE};
    struct users_webhook webhook = any_settings(verbs[service_below(ARRAY_LEN(verbs))]);
    uint64_t last = c->directory.last_event;
    if (world_now->faults.over)
        return; /* A change wakes all lanes, which would hide one that the sender has forgotten. */
    webhook.id = 1 + service_below(c->view->counters.webhooks);
    if (webhook.verb == WEBHOOK_CHANGE) {
        webhook.sets = WEBHOOK_BATCH | WEBHOOK_PAUSED | (CHANCE(8) ? WEBHOOK_TYPES : 0);
        webhook.paused = CHANCE(5);
    } else if (webhook.verb == WEBHOOK_SEEK) {
        webhook.directory = service_name(c->name);
        webhook.sequence = last + 1 - service_below(last < 40 ? last + 1 : 40);
    } else if (webhook.verb == WEBHOOK_ROTATE) {
        webhook.secret = bytes_of(c->fresh, WEBHOOK_SECRET_BYTES);
    }
    customer_submit(c, COMMAND(USERS_WEBHOOK, .webhook = webhook));
}

/* Every third endpoint is left as it is, so that some keep their `types`. */
void customer_ask_for_sync(struct customer *c)
{
    struct row row = {TABLE_WEBHOOKS, .webhook.id = 1 + service_below(c->view->counters.webhooks)};
    struct users_admin admin = {ADMIN_SYNC, {ADMIN_WEBHOOK, .webhook.id = row.webhook.id}};
    if (world_now->faults.over || !view_get(c->view, &row) || row.webhook.id % 3 == 0)
        return;
    if (row.webhook.id_base != c->view->counters.id_base) {
        admin.verb = ADMIN_CHANGE;
        admin.wanted.sets = ADMIN_BIT(ADMIN_WEBHOOK_paused);
    } else if (row.webhook.sync == 0 || CHANCE(8)) {
        admin.verb = ADMIN_CHANGE;
        admin.wanted.sets = ADMIN_BIT(ADMIN_WEBHOOK_sync) | ADMIN_BIT(ADMIN_WEBHOOK_types);
        admin.wanted.webhook.sync = row.webhook.sync == 0;
    } else if (!CHANCE(3)) {
        admin.wanted.webhook.sync_lane = service_name(c->name);
    }
    customer_submit(c, COMMAND(USERS_ADMIN, .admin = admin));
}

/* A sync cannot finish before that. */
void customer_thaw_directory(struct customer *c)
{
    c->is_intruder = false;
    for (c->name = 1; c->name < world_now->service->names; c->name++) {
        struct bytes name = service_name(c->name);
        if (c->name != SERVICE_MOVER && directory_find(c->view, name, &c->directory) &&
            c->directory.frozen != 0) {
            customer_submit(
                c, COMMAND(USERS_CONFIGURE, .configure = {name, .sets = CONFIGURE_FROZEN}));
            return;
        }
    }
}

/* At the end each endpoint is resumed once, which also ends its pauses. */
void customer_resume_endpoints(struct customer *c, const struct users_answer *answer)
{
    ALL->resumed += answer != nullptr;
    c->then = customer_resume_endpoints;
    if (ALL->resumed < ALL->endpoints)
        customer_submit(c, COMMAND(USERS_WEBHOOK, .webhook = {.verb = WEBHOOK_CHANGE,
                                                              .id = ALL->resumed + 1,
                                                              .sets = WEBHOOK_PAUSED}));
}
