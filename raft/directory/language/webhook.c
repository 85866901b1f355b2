#include "raft/directory/language/webhook.h"

#include "raft/base/siphash.h"
#include "raft/directory/language/released.h"

#include <string.h>

#define STATUS_HAS_DETAILS (UINT32_C(1) << 31)
#define ITEM_OBJECT        3u /* the tag of an endpoint that has no released form */

/* --- failures --------------------------------------------------------------------------------- */

static bool has_details(struct webhook_failure failure)
{
    return failure.through != 0 || failure.type != 0;
}

void put_webhook_failure(struct writer *out, struct webhook_failure failure)
{
    const struct webhook_failure *value = &failure;
    put_u64(out, failure.sequence);
    put_u32(out, failure.status | (has_details(failure) ? STATUS_HAS_DETAILS : 0));
    put_bytes(out, failure.text);
    put_u64(out, failure.since_ms);
    put_u64(out, failure.next_ms);
    if (has_details(failure)) {
        WEBHOOK_DETAIL_FIELDS(SCHEMA_PUT)
    }
}

struct webhook_failure get_webhook_failure(struct reader *in)
{
    struct webhook_failure failure = {.sequence = get_u64(in)}, *value = &failure;
    uint32_t status = get_u32(in);
    failure.status = status & ~STATUS_HAS_DETAILS;
    failure.text = get_bytes(in);
    failure.since_ms = get_u64(in);
    failure.next_ms = get_u64(in);
    if (status != failure.status) {
        WEBHOOK_DETAIL_FIELDS(SCHEMA_GET)
    }
    return failure;
}

void print_webhook_failure(struct writer *out, const char *name, struct webhook_failure failure)
{
    const struct webhook_failure *value = &failure;
    (void)name;
    WEBHOOK_FAILURE_FIELDS(SCHEMA_PRINT)
}

bool webhook_reports_have_details(struct bytes reports)
{
    for (struct reader in = reader_of(reports); !in.bad && reader_left(&in) > 0;)
        if (has_details(get_webhook_report(&in).failure))
            return true;
    return false;
}

/* --- headers ---------------------------------------------------------------------------------- */

bool webhook_header_next(struct bytes *headers, struct webhook_header *ret_header)
{
    size_t colon = 0, end = 0;
    while (end < headers->len && headers->at[end] != '\n')
        end++;
    while (colon < end && headers->at[colon] != ':')
        colon++;
    if (end == headers->len || !bytes_begin(bytes_from(*headers, colon), ": "))
        return false;
    *ret_header = (struct webhook_header){bytes_of(headers->at, colon),
                                          bytes_from(bytes_of(headers->at, end), colon + 2)};
    *headers = bytes_from(*headers, end + 1);
    return true;
}

static unsigned lower(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? c | 0x20u : c;
}

static bool is_same_name(struct bytes a, struct bytes b)
{
    size_t i = 0;
    while (i < a.len && i < b.len && lower(a.at[i]) == lower(b.at[i]))
        i++;
    return i == a.len && i == b.len;
}

/* RFC 9110 §5.6.2. */
static bool is_token(struct bytes name)
{
    static const char delimiters[] = "\"(),/:;<=>?@[\\]{}";
    for (size_t i = 0; i < name.len; i++)
        if (name.at[i] <= ' ' || name.at[i] > '~' ||
            memchr(delimiters, name.at[i], sizeof(delimiters)) != NULL)
            return false;
    return name.len > 0;
}

static bool is_reserved(struct bytes name)
{
    static const char *const names[] = {
        "webhook-id",   "webhook-timestamp", "webhook-signature", "user-agent",
        "content-type", "content-length",    "content-encoding",  "transfer-encoding",
        "host",         "connection",        "proxy-connection",  "keep-alive",
        "te",           "trailer",           "upgrade",           "http2-settings",
        "expect"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (is_same_name(name, bytes_of_text(names[i])))
            return true;
    return false;
}

const char *webhook_header_fault(struct bytes before, struct webhook_header header)
{
    struct bytes value = header.value;
    size_t count = 1, bytes = header.name.len + value.len;
    if (!is_token(header.name))
        return "its name must consist of letters, digits and !#$%&'*+-.^_`|~";
    if (is_reserved(header.name))
        return "Rollcall or HTTP sets this header; leave it out";
    for (struct webhook_header other; webhook_header_next(&before, &other); count++) {
        if (is_same_name(other.name, header.name))
            return "its name is repeated, and names ignore case; join the values with a comma";
        bytes += other.name.len + other.value.len;
    }
    if (count > WEBHOOK_HEADERS_MAX || bytes > WEBHOOK_HEADERS_TEXT_BYTES_MAX)
        return "an endpoint has at most 8 headers, with 4096 bytes of names and values";
    if (value.len == 0 || value.at[0] == ' ' || value.at[value.len - 1] == ' ')
        return "its value must be a string that is not empty and has no blank at either end";
    for (size_t i = 0; i < value.len; i++)
        if (value.at[i] < ' ' || value.at[i] > '~')
            return "its value has a control character or one beyond ASCII; remove or encode it";
    return NULL;
}

bool webhook_headers_valid(struct bytes headers)
{
    struct webhook_header header;
    for (struct bytes rest = headers; rest.len > 0;) {
        struct bytes before = bytes_of(headers.at, headers.len - rest.len);
        if (!webhook_header_next(&rest, &header) || webhook_header_fault(before, header) != NULL)
            return false;
    }
    return true;
}

/* --- reports and items ------------------------------------------------------------------------ */

SCHEMA_FIELD_CODEC(webhook_report, WEBHOOK_REPORT_FIELDS)
SCHEMA_CODEC(webhook_lane, WEBHOOK_LANE_FIELDS)

uint64_t webhook_lane_mark(struct bytes name)
{
    return siphash((struct siphash_key){0}, name);
}

void webhook_item_put(struct writer *out, const struct webhook_item *value)
{
    if (value->kind == WEBHOOK_LANE) {
        put_u8(out, WEBHOOK_LANE);
        webhook_lane_put(out, &value->lane);
        return;
    }
    struct admin_object object = {ADMIN_WEBHOOK, .webhook = value->endpoint};
    put_u8(out, released_knows(&object) ? WEBHOOK_ENDPOINT : ITEM_OBJECT);
    if (released_knows(&object))
        released_item_put(out, &object, true);
    else
        put_admin_object(out, object);
}

void webhook_item_get(struct reader *in, struct webhook_item *value)
{
    uint8_t tag = get_u8(in);
    value->kind = tag == WEBHOOK_LANE ? WEBHOOK_LANE : WEBHOOK_ENDPOINT;
    if (tag == WEBHOOK_LANE) {
        webhook_lane_get(in, &value->lane);
    } else if (tag == WEBHOOK_ENDPOINT) {
        value->endpoint = released_endpoint_get(in);
    } else {
        struct admin_object object = get_admin_object(in);
        in->bad |= tag != ITEM_OBJECT || object.type != ADMIN_WEBHOOK;
        value->endpoint = object.webhook;
    }
}
