#include "raft/directory/webhooks/webhook.h"

SCHEMA_FIELD_CODEC(webhook_failure, WEBHOOK_FAILURE_FIELDS)
SCHEMA_FIELD_CODEC(webhook_report, WEBHOOK_REPORT_FIELDS)
WEBHOOK_ITEMS(SCHEMA_FAMILY_CODEC)

void webhook_item_put(struct writer *out, const struct webhook_item *value)
{
    put_u8(out, (uint8_t)value->kind);
    switch (value->kind) {
        WEBHOOK_ITEMS(SCHEMA_CASE_PUT)
    }
    UNREACHABLE();
}

void webhook_item_get(struct reader *in, struct webhook_item *value)
{
    switch (get_u8(in)) {
        WEBHOOK_ITEMS(SCHEMA_CASE_GET)
    default:
        in->bad = true;
    }
}
