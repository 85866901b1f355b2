#include "raft/wire/call.h"

#include <errno.h>

static void put_seat(struct writer *out, uint64_t seat)
{
    if (seat != 0)
        put_u64(out, seat);
}

static uint64_t get_seat(struct reader *in)
{
    return reader_left(in) > 0 ? get_u64(in) : 0;
}

#define print_seat print_u64

/* An optional field before a scope begins with a byte with which no scope begins. */
enum {
    MARK_ANNOUNCED = 0xf6,
    MARK_CONFIRMED = 0xf7,
    MARK_FILTER = 0xf8,
    MARK_CLAIMED = 0xf9,
    MARK_SCAN = 0xfa,
    MARK_ACTOR = 0xfc,
    MARK_CHOICE = 0xfd,
    MARK_FLAG = 0xfe,
    MARK_STEP = 0xff
};
static_assert(DIRECTORY_NAME_BYTES_MAX < MARK_ANNOUNCED,
              "a scope begins with the length of a name");

static bool get_mark(struct reader *in, uint8_t mark)
{
    return reader_left(in) > 0 && *in->at == mark && get_u8(in) == mark;
}

static void put_flag(struct writer *out, bool flag)
{
    if (flag)
        put_u8(out, MARK_FLAG);
}

#define get_flag(in) get_mark(in, MARK_FLAG)

static void print_flag(struct writer *out, const char *name, bool flag)
{
    if (flag)
        print_u8(out, name, flag);
}

static void put_activity(struct writer *out, enum user_activity activity)
{
    if (activity == ACTIVITY_ANY)
        return;
    put_u8(out, activity == ACTIVITY_ANNOUNCED   ? MARK_ANNOUNCED
                : activity >= ACTIVITY_CONFIRMED ? MARK_CONFIRMED
                : activity >= ACTIVITY_CLAIMED   ? MARK_CLAIMED
                                                 : MARK_FILTER);
    put_flag(out, activity == ACTIVITY_ACTIVE || activity == ACTIVITY_CLAIMED ||
                      activity == ACTIVITY_CONFIRMED);
}

static enum user_activity get_activity(struct reader *in)
{
    if (get_mark(in, MARK_ANNOUNCED))
        return ACTIVITY_ANNOUNCED;
    if (get_mark(in, MARK_CONFIRMED))
        return get_flag(in) ? ACTIVITY_CONFIRMED : ACTIVITY_UNCONFIRMED;
    if (get_mark(in, MARK_CLAIMED))
        return get_flag(in) ? ACTIVITY_CLAIMED : ACTIVITY_UNCLAIMED;
    if (!get_mark(in, MARK_FILTER))
        return ACTIVITY_ANY;
    return get_flag(in) ? ACTIVITY_ACTIVE : ACTIVITY_INACTIVE;
}

static void print_activity(struct writer *out, const char *name, enum user_activity activity)
{
    if (activity != ACTIVITY_ANY)
        print_u8(out, name, (uint8_t)activity);
}

static void put_step(struct writer *out, struct feed_step step)
{
    if (step.kind == 0)
        return;
    put_u8(out, MARK_STEP);
    put_feed_step(out, step);
}

static struct feed_step get_step(struct reader *in)
{
    if (!get_mark(in, MARK_STEP))
        return (struct feed_step){0};
    struct feed_step step = get_feed_step(in);
    in->bad |= step.kind == 0;
    return step;
}

#define print_step print_feed_step

static bool selects_all(const struct event_filter *filter)
{
    return filter->from_ms == 0 && filter->until_ms == 0 && filter->actor[0] == '\0';
}

static void put_filter(struct writer *out, const struct event_filter *filter)
{
    if (selects_all(filter))
        return;
    put_u8(out, MARK_FILTER);
    put_u64(out, filter->from_ms);
    put_u64(out, filter->until_ms);
    put_bytes(out, bytes_of_text(filter->actor));
}

static struct event_filter get_filter(struct reader *in)
{
    struct event_filter filter = {0};
    if (!get_mark(in, MARK_FILTER))
        return filter;
    filter.from_ms = get_u64(in);
    filter.until_ms = get_u64(in);
    struct bytes actor = get_bytes(in);
    in->bad |= actor.len > 0 ? !token_name_read(actor, filter.actor) : selects_all(&filter);
    return filter;
}

static void put_choice(struct writer *out, struct event_choice choice)
{
    if (choice.order == 0)
        return;
    put_u8(out, MARK_CHOICE);
    put_event_choice(out, choice);
    put_filter(out, &choice.filter);
}

static struct event_choice get_choice(struct reader *in)
{
    if (!get_mark(in, MARK_CHOICE))
        return (struct event_choice){0};
    struct event_choice choice = get_event_choice(in);
    choice.filter = get_filter(in);
    in->bad |= choice.order < EVENTS_ASCENDING || choice.order > EVENTS_END;
    return choice;
}

static void print_choice(struct writer *out, const char *name, struct event_choice choice)
{
    if (choice.order != 0)
        print_event_choice(out, name, choice);
}

static void put_scan(struct writer *out, struct sync_scan scan)
{
    if (sync_scan_is_empty(scan))
        return;
    put_u8(out, MARK_SCAN);
    put_sync_scan(out, scan);
}

static struct sync_scan get_scan(struct reader *in)
{
    if (!get_mark(in, MARK_SCAN))
        return (struct sync_scan){0};
    struct sync_scan scan = get_sync_scan(in);
    in->bad |= sync_scan_is_empty(scan);
    return scan;
}

static void print_scan(struct writer *out, const char *name, struct sync_scan scan)
{
    if (!sync_scan_is_empty(scan))
        print_sync_scan(out, name, scan);
}

static void put_actor(struct writer *out, struct bytes actor)
{
    if (actor.len == 0)
        return;
    put_u8(out, MARK_ACTOR);
    put_bytes(out, actor);
}

static struct bytes get_actor(struct reader *in)
{
    if (!get_mark(in, MARK_ACTOR))
        return (struct bytes){0};
    struct bytes actor = get_bytes(in);
    in->bad |= !token_name_read(actor, (char[TOKEN_NAME_MAX + 1]){0});
    return actor;
}

static void print_actor(struct writer *out, const char *name, struct bytes actor)
{
    if (actor.len > 0)
        print_bytes(out, name, actor);
}

static void put_evidence(struct writer *out, struct login_evidence evidence)
{
    if (evidence.outcome != LOGIN_UNNOTED)
        put_u8(out, evidence.outcome);
    if (evidence.outcome == LOGIN_REPORTED)
        put_u64(out, evidence.user);
    if (evidence.outcome == LOGIN_MISSED) {
        put_u64(out, evidence.user);
        put_u64(out, evidence.holder);
    }
}

static struct login_evidence get_evidence(struct reader *in)
{
    if (get_mark(in, LOGIN_REPORTED))
        return (struct login_evidence){LOGIN_REPORTED, get_u64(in), 0};
    if (!get_mark(in, LOGIN_MISSED))
        return (struct login_evidence){.outcome =
                                           get_mark(in, LOGIN_FOUND) ? LOGIN_FOUND : LOGIN_UNNOTED};
    uint64_t user = get_u64(in);
    return (struct login_evidence){LOGIN_MISSED, user, get_u64(in)};
}

static void print_evidence(struct writer *out, const char *name, struct login_evidence evidence)
{
    if (evidence.outcome != LOGIN_UNNOTED)
        print_u8(out, name, evidence.outcome);
}

static void put_tail(struct writer *out, struct bytes tail)
{
    if (tail.len > 0)
        put_bytes(out, tail);
}

static struct bytes get_tail(struct reader *in)
{
    if (reader_left(in) == 0)
        return (struct bytes){0};
    struct bytes tail = get_bytes(in);
    in->bad |= tail.len == 0;
    return tail;
}

#define print_tail print_actor

CALLS(SCHEMA_FAMILY_CODEC)
SCHEMA_CODEC(call_finding, CALL_FINDING_FIELDS)
SCHEMA_CODEC(call_member, CALL_MEMBER_FIELDS)

#define TEXT_ROW(name, number, text) [number] = (text),

const char *call_reason_text(uint8_t reason)
{
    static const char *const texts[] = {CALL_REASONS(TEXT_ROW)};
    return reason < ARRAY_LEN(texts) ? texts[reason] : nullptr;
}

const char *call_role_text(uint8_t role)
{
    static const char *const texts[] = {CALL_ROLES(TEXT_ROW)};
    return role < ARRAY_LEN(texts) ? texts[role] : nullptr;
}

const char *call_snapshot_text(uint8_t state)
{
    static const char *const texts[] = {CALL_SNAPSHOTS(TEXT_ROW)};
    return state < ARRAY_LEN(texts) ? texts[state] : nullptr;
}

static void put_fields(struct writer *out, const struct call *value)
{
    switch (value->kind) {
        CALLS(SCHEMA_CASE_PUT)
    }
    UNREACHABLE();
}

void call_put(struct writer *out, const struct call *value)
{
    size_t begin = frame_begin(out);
    put_fields(out, value);
    frame_end(out, begin, (uint16_t)value->kind);
}

static void get_fields(struct reader *in, uint16_t kind, struct call *value)
{
    switch (kind) {
        CALLS(SCHEMA_CASE_GET)
    default:
        in->bad = true;
    }
}

int call_decode(struct frame frame, struct call *ret_call)
{
    struct reader in = reader_of(frame.payload);
    struct call call;
    get_fields(&in, frame.kind, &call);
    if (!reader_done(&in))
        return -EBADMSG;
    *ret_call = call;
    return 0;
}

void call_member_encode(struct writer *out, const struct call_member *member)
{
    call_member_put(out, member);
}

struct call_member call_member_read(struct reader *in)
{
    struct call_member member;
    call_member_get(in, &member);
    return member;
}

void call_finding_encode(struct writer *out, const struct call_finding *finding)
{
    call_finding_put(out, finding);
}

bool call_finding_next(struct reader *in, struct call_finding *ret_finding)
{
    if (reader_left(in) == 0)
        return false;
    call_finding_get(in, ret_finding);
    in->bad |= ret_finding->state > CALL_FINDING_IGNORED;
    return !in->bad;
}

bool call_findings_show_trial(struct bytes findings)
{
    struct reader in = reader_of(findings);
    for (struct call_finding finding; call_finding_next(&in, &finding);) {
        if (bytes_equal(finding.kind, bytes_of_text(CALL_FINDING_TRIAL)))
            return true;
    }
    return false;
}

void call_print(struct writer *out, const struct call *value)
{
    switch (value->kind) {
        CALLS(SCHEMA_CASE_PRINT)
    }
    UNREACHABLE();
}
