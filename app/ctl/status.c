/* status: what a node says of itself and of the others, over the socket where its workers call. */
#include "app/ctl/ctl.h"

#include "raft/base/json.h"
#include "app/ctl/caller.h"
#include "raft/sys/log.h"

#include <inttypes.h>
#include <stdio.h>

static const char *text_or_none(const char *text)
{
    return text != nullptr ? text : "none";
}

static void print_status(const struct call_status_response *is)
{
    printf("node=%" PRIu64 " cluster=%.*s ready=%u role=%s term=%" PRIu64 " leader=%" PRIu64
           " commit=%" PRIu64 " applied=%" PRIu64 " last=%" PRIu64 " users=%" PRIu64
           " snapshot_index=%" PRIu64 " snapshot_state=%s wal_full=%u%s\n",
           is->node, (int)is->cluster.len, (const char *)is->cluster.at, is->ready,
           text_or_none(call_role_text(is->role)), is->term, is->leader, is->commit, is->applied,
           is->last, is->users, is->snapshot_index,
           text_or_none(call_snapshot_text(is->snapshot_state)), is->wal_full & CALL_WAL_FULL,
           call_findings_show_trial(is->findings) ? " trial=1" : "");
    struct reader members = reader_of(is->members);
    while (reader_left(&members) > 0) {
        struct call_member member = call_member_read(&members);
        printf("member=%" PRIu64 " address=%.*s voter=%u reachable=%u", member.id,
               (int)member.address.len, (const char *)member.address.at, member.voter,
               member.reachable);
        if (member.match_known)
            printf(" match=%" PRIu64, member.match);
        printf("\n");
    }
}

/* The fields of print_status, `draining` and `cluster_id`. */
static void print_json(const struct call_status_response *is)
{
    static uint8_t store[64 << 10];
    struct writer out = writer_of(store, sizeof(store));
    json_begin(&out, nullptr, '{');
    json_add_u64(&out, "node", is->node);
    json_add_string(&out, "cluster", is->cluster);
    json_add_bool(&out, "ready", is->ready != 0);
    json_add_bool(&out, "draining", is->draining != 0);
    json_add_string(&out, "role", bytes_of_text(text_or_none(call_role_text(is->role))));
    json_add_u64(&out, "term", is->term);
    if (is->leader != 0)
        json_add_u64(&out, "leader", is->leader);
    else
        json_add_null(&out, "leader");
    json_add_u64(&out, "commit", is->commit);
    json_add_u64(&out, "applied", is->applied);
    json_add_u64(&out, "last", is->last);
    json_add_u64(&out, "users", is->users);
    json_add_u64(&out, "snapshot_index", is->snapshot_index);
    json_add_string(&out, "snapshot_state",
                    bytes_of_text(text_or_none(call_snapshot_text(is->snapshot_state))));
    json_add_bool(&out, "wal_full", (is->wal_full & CALL_WAL_FULL) != 0);
    json_add_string(&out, "cluster_id", is->cluster_id);
    if (call_findings_show_trial(is->findings))
        json_add_bool(&out, "trial", true);
    json_begin(&out, "members", '[');
    for (struct reader members = reader_of(is->members); reader_left(&members) > 0;) {
        struct call_member member = call_member_read(&members);
        json_begin(&out, nullptr, '{');
        json_add_u64(&out, "id", member.id);
        json_add_string(&out, "address", member.address);
        json_add_bool(&out, "voter", member.voter != 0);
        json_add_bool(&out, "reachable", member.reachable != 0);
        if (member.match_known)
            json_add_u64(&out, "match", member.match);
        json_end(&out, '}');
    }
    json_end(&out, ']');
    json_end(&out, '}');
    printf("%.*s\n", (int)writer_len(&out), (const char *)store);
}

enum ctl_exit ctl_status(const struct ctl_arguments *arguments)
{
    struct caller caller;
    struct call call = {.kind = CALL_STATUS, .status = {.call = CALL_WANTS_FINDINGS}};
    int result = caller_open(&caller, arguments->socket);
    if (result == 0)
        result = caller_ask(&caller, call, CALL_STATUS_RESPONSE, &call);
    if (result == 0 && arguments->json)
        print_json(&call.status_response);
    else if (result == 0)
        print_status(&call.status_response);
    else
        log_event("status_unknown", "socket=%s text=\"%s\"", arguments->socket,
                  caller_text(&caller, result));
    caller_close(&caller);
    return result == 0 ? CTL_DONE : CTL_FAILED;
}
