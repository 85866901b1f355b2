/* struct workers, for workers*.c only. */
#ifndef ROLLCALL_NODE_WORKERS_STATE_H
#define ROLLCALL_NODE_WORKERS_STATE_H

#include "raft/base/fair.h"
#include "raft/base/loan.h"
#include "raft/directory/admin/overview_walk.h"
#include "raft/directory/admin/query.h"
#include "raft/directory/excerpt.h"
#include "raft/directory/history/findings.h"
#include "raft/directory/scim/ancestry.h"
#include "raft/directory/scim/group_search.h"
#include "raft/directory/scim/review_walk.h"
#include "raft/directory/scim/select.h"
#include "raft/directory/store/audit.h"
#include "raft/directory/webhooks/backlog.h"
#include "raft/node/calls/workers.h"
#include "raft/sys/clock.h"

#include <sys/queue.h>

#define WORKERS_BUCKETS 2048u

enum open_state {
    OPEN_RUNS,     /* It is being worked on now, or it is a seat. */
    OPEN_READS,    /* It waits in the replica for a state that is fresh enough. */
    OPEN_QUEUED,   /* It waits in the fair queue. */
    OPEN_PAUSED,   /* It waits for the worker's MORE. */
    OPEN_WAITS,    /* in its share's `waiting`: a FOLLOW for a change, a QUERY for its scan */
    OPEN_SUMS,     /* a METRICS that waits in `scrapes` for the sums of the backlog */
    OPEN_PROPOSED, /* a WRITE that waits in the replica for its result */
};

enum open_kind {
    OPEN_WRITE, /* with a scope or with `shows`; the latter may go on as an OPEN_QUERY */
    OPEN_LIST,  /* of users, directories or tokens */
    OPEN_REFUSALS,
    OPEN_CONNECTION,
    OPEN_LOGIN,
    OPEN_SIGN_INS,
    OPEN_GROUPS,
    OPEN_PERSON,
    OPEN_REVIEW,
    OPEN_OVERVIEW,
    OPEN_AUDIT,
    OPEN_WEBHOOKS,
    OPEN_QUERY,
    OPEN_FOLLOW,
    OPEN_AUTHORIZE,
    OPEN_BACKUP,
    OPEN_METRICS,
    OPEN_SEAT, /* It counts a stream until the worker's DROP. */
};

enum share_load { LOAD_REQUESTS, LOAD_LOGINS, LOAD_STREAMS, LOAD_SCANS, LOAD_COUNT };

struct open_list {
    struct call_list ask; /* Its limit counts down. */
    uint64_t changed, total;
    struct search search, counted;
    struct admin_walk walk; /* of a global list */
};

struct open_query {
    struct call_query ask;
    uint64_t changed;
    uint32_t empty_chunks; /* Most of them are not sent. */
    struct selection selection;
};

struct backup_diff {
    struct map base; /* The call has its own pin, because another call may replace the base. */
    struct map_diff walk;
    uint64_t digest; /* of the base with the changes that have been packed */
};

/* A call whose last answer is still to come. It is decoded from its own copy of the frame, so none
 * of its slices can point into the buffer of the connection. */
struct open_call {
    struct worker_connection *connection;
    struct share *share;
    LIST_ENTRY(open_call) by_call;
    TAILQ_ENTRY(open_call) queue;
    struct fair_item item;
    uint64_t number;
    enum open_state state;
    bool lasts;             /* a seat, or a FOLLOW with `wait_ms` */
    bool loads[LOAD_COUNT]; /* the limits of its share against which it counts */
    uint64_t opened_ms;
    uint64_t until_ms; /* when it has waited long enough */

    /* Who asks: workers_access.c. */
    struct scope scope;
    struct need need;
    bool granted;       /* Some version has allowed it, so a later denial is certain. */
    bool owes_grant;    /* A GRANTED with `token_name` is still to precede its first answer. */
    uint8_t token_role; /* A set-up link sees only `token_directory`. */
    uint64_t token;     /* the id of its replicated token, once it is granted */
    char token_name[TOKEN_NAME_MAX + 1];
    char token_directory[DIRECTORY_NAME_BYTES_MAX + 1]; /* that its token is bound to */

    /* Which version it reads. */
    bool stale;         /* The call allows a stale read. */
    bool fresh;         /* It has waited for a linearizable read. */
    bool pinned;        /* It has `view`. */
    uint64_t min_index; /* the entry that must be applied first */
    uint64_t directory; /* the number of its directory in that version */
    struct state_view view;

    enum open_kind kind;
    union {
        struct call_write write;
        struct open_list list;
        struct {
            uint64_t rank; /* of the next row */
        } refusals;
        struct {
            uint64_t rank;               /* of the next row of the whole state */
            struct excerpt_walk excerpt; /* is used instead, if it has a name */
            bool uses_base;              /* This field and `since` are those of the call. */
            uint64_t since;
            struct backup_diff *diff; /* is used instead, if `since` is not 0 */
        } backup;
        struct open_login {
            struct bytes question;
            struct ancestry walk;
        } login;
        struct group_search groups;
        struct findings person;
        struct review_walk review;
        struct overview_walk overview;
        struct audit_reader audit;
        struct backlog_walk webhooks;
        struct open_query query;
        struct call_follow follow;
        struct call_authorize authorize;
    };
    uint8_t frame[];
};

/* The open calls of one account, over all connections. Each keeps the account open. */
struct share {
    struct fair_account account;
    TAILQ_HEAD(, open_call) waiting;
    uint32_t load[LOAD_COUNT];
};

struct worker_connection {
    struct workers *workers;
    uint32_t slot;
    uint32_t generation; /* of this slot; answers for an earlier generation are dropped */
    uint32_t version;    /* of its HELLO; 0 before that */
    workers_sink *sink;  /* nullptr: the slot is free */
    void *context;
    bool wants_to_send; /* It has read events as a sender of webhooks. */
    uint32_t calls[2];  /* how many are open, by `lasts` */
    LIST_HEAD(, open_call) by_call[WORKERS_BUCKETS];
};

struct workers {
    struct workers_options options;
    struct worker_connection *connection[WORKERS_MAX];
    struct worker_connection *sender; /* the one that may send webhooks, or nullptr */
    struct fair fair;
    uint64_t bytes;    /* what the queries of this turn have sent */
    bool asked;        /* one of them has given the replica work for another turn */
    bool ready;        /* the replica was, at the end of the last turn */
    uint64_t ready_ms; /* when it last was */
    uint64_t scan_ms;  /* when the FOLLOWs that wait are next checked for their time */
    struct doctor doctor;
    uint64_t examine_ms, review_ms; /* when the doctor does these next */
    struct upkeep {
        uint64_t next_ms;   /* when the next entry may be proposed */
        uint64_t stages_ms; /* when there were last no parts of staged commands, or a SWEEP */
        uint64_t round_ms;  /* when the next round over the directories begins */
        uint64_t rank;      /* of the directory that the round has reached */
        bool has_tried;     /* That one has had an EXPIRE. */
        uint64_t news_ms, news_rank; /* as `round_ms` and `rank`, for the round of warnings */
        uint32_t due_users;          /* the LAST_DAYs so far for the directory at `news_rank` */
        bool has_left_due;           /* This round has passed a directory that may need more. */
    } upkeep;
    struct sender_watch {
        uint64_t up_until_ms; /* The sender counts as alive until then. */
        uint64_t since_ms;    /* when the leader began to wait for it */
        uint32_t tries;       /* to hand over, since the sender was last heard */
    } watch;
    struct backlog_walk walk; /* for the metrics; its id is 0 unless it is under way */
    struct workers_backlog sums;
    TAILQ_HEAD(, open_call) scrapes;
    struct workers_measures measures;
    /* The version of the last full backup that asked to become the base of changes. */
    struct backup_base {
        struct fsm_version version; /* Its index is 0 if there is no base. */
        const struct fsm *fsm;      /* the state that it was taken from; only compared */
        uint64_t taken_ms;
    } base;
};

/* --- workers_answers.c */

/*
 * Whom the replica knows as its client: a connection's slot and generation, and the number of the
 * worker's call; this bit says that the call is a struct open_call.
 */
#define CLIENT_IS_READ (UINT64_C(1) << 31)
struct replica_client workers_client(const struct worker_connection *connection, uint64_t call);
/* nullptr: that connection has ended. */
struct worker_connection *workers_connection(struct workers *workers, struct replica_client client);
/* Gathers one frame, `variable_bytes` of it in its variable part, for the end of the turn. */
void workers_send(struct worker_connection *connection, const struct call *call,
                  size_t variable_bytes);
void workers_refuse(struct worker_connection *connection, uint64_t call, enum call_reason reason);
/* Like workers_send, for an answer to a call. */
void workers_answer(struct open_call *open, const struct call *call, size_t variable_bytes);

/* --- workers_open.c. A function that is given a call may close it, which frees it. */

/* Returns the name of a directory's account. */
struct bytes workers_account(struct bytes directory);
/* Makes a running call count for another account. Returns false if there is no memory. */
[[nodiscard]] bool workers_change_share(struct open_call *open, struct bytes name);
/* Files a call that comes from malloc. Returns false, after freeing it, if there are too many
 * calls or there is no memory. */
[[nodiscard]] bool workers_add_call(struct open_call *take_open, struct bytes account);
/* Returns the version that the call has pinned, or else the current one. */
const struct state_view *workers_view(const struct open_call *open);
/* Sets the state, and moves the call to the queue of that state. */
void workers_move(struct open_call *open, enum open_state state);
/* Counts the call against a limit of its directory. Returns false if that limit is reached. */
[[nodiscard]] bool workers_load(struct open_call *open, enum share_load load);
struct replica_client workers_call_client(const struct worker_connection *connection,
                                          uint64_t call);
/* Finds a call by the worker's number, or by the replica's client. Both may return nullptr. */
struct open_call *workers_find_call(struct worker_connection *connection, uint64_t call);
struct open_call *workers_waiting_call(struct worker_connection *connection,
                                       struct replica_client client);
void workers_drop(struct worker_connection *connection, uint64_t call);
void workers_refuse_call(struct open_call *open, enum call_reason reason);
void workers_close_call(struct open_call *open);

/* --- workers_access.c */

/* Opens the call in this valid frame. Returns false for what no worker asks. */
[[nodiscard]] bool workers_open_call(struct worker_connection *connection, struct frame frame);
/* Takes the next step of a call that is new, or whose turn has come. */
void workers_advance(struct open_call *open);

/* --- workers_sender.c */

void workers_sender_heard(struct workers *workers);
/* Returns true, and counts a try, if a leader has waited long enough for its sender. */
bool workers_sender_is_overdue(struct sender_watch *watch, bool leads, uint64_t now_ms);
void workers_watch_sender(struct workers *workers, bool leads, uint64_t now_ms);

/* --- workers_upkeep.c */

#define WORKERS_UPKEEP_PAUSE_MS 10u
/* Proposes an entry if one is due. Returns true if it wants another turn after that pause. */
bool workers_upkeep(struct workers *workers);
void workers_upkeep_applied(struct workers *workers, const struct users_command *command);

/* --- workers_users.c: the next chunk of a LIST */

/* Sets what a global list walks over, and who may read it. Returns false if it is malformed. */
bool workers_select_objects(struct open_call *open);
void workers_send_users(struct open_call *open, const struct grant *grant);
void workers_send_audit(struct open_call *open);
void workers_send_overview(struct open_call *open);
void workers_send_person(struct open_call *open);
void workers_send_connection(struct open_call *open, const struct grant *grant);
void workers_send_refusals(struct open_call *open, const struct directory_row *directory);
/* Sends a chunk that was read from workers_view, and closes or pauses the call. If `scans`, a call
 * that goes on counts as a scan; beyond the limit the chunk is dropped, and the call waits or is
 * refused. */
void workers_send_chunk(struct open_call *open, struct call_users chunk, bool scans);

/* --- workers_login.c */

void workers_send_login(struct open_call *open, const struct directory_row *directory);
void workers_send_review(struct open_call *open, const struct directory_row *directory);
void workers_send_sign_ins(struct open_call *open);
void workers_send_groups(struct open_call *open);

/* --- workers_webhooks.c */

void workers_send_webhooks(struct open_call *open);
/* Answers a METRICS once the backlog is summed up, and after FAIR_WAIT_MS with the last sums. */
void workers_open_metrics(struct worker_connection *connection, uint64_t call);
/* Takes the next step of that. */
void workers_sum_backlog(struct workers *workers);
/* Each turn calls the first before workers_sum_backlog, and the second after it. */
void workers_prepare_doctor(struct workers *workers, uint64_t now_ms);
void workers_run_doctor(struct workers *workers, bool has_leader, uint64_t now_ms);
/* Writes a call_member for each member. */
void workers_put_members(const struct workers_options *options, const struct raft_status *status,
                         struct writer *out);

/* --- workers_query.c: the next chunk of a QUERY */

void workers_send_resources(struct open_call *open, const struct directory_row *directory);
/* Answers a WRITE with `shows`. If it has written a resource, it goes on as a QUERY of that in the
 * current version. */
void workers_show_written(struct open_call *open, struct call_written written);

/* --- workers_backup.c: the first answer to a BACKUP that is readable, and each later one */

void workers_send_backup(struct open_call *open);
/* Releases the base once it would only hold on to memory. */
void workers_expire_base(struct workers *workers, uint64_t now_ms);

/* --- workers_feed.c */

/* Returns true if the cursor of this FOLLOW belongs to another feed than the directory's. */
bool workers_is_foreign(const struct open_call *open, const struct directory_row *directory);
/* Answers a FOLLOW from the current version, or lets it wait. */
void workers_follow(struct open_call *open, const struct directory_row *directory);

#endif
