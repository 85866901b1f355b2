/* struct workers, for workers*.c only. */
#ifndef ROLLCALL_NODE_WORKERS_STATE_H
#define ROLLCALL_NODE_WORKERS_STATE_H

#include "raft/directory/query.h"
#include "raft/directory/scim/select.h"
#include "raft/directory/webhooks/backlog.h"
#include "raft/node/peers/channel.h"
#include "raft/node/workers/workers.h"

#include <sys/queue.h>
#include <sys/un.h>

#define WORKERS_IN_BYTES  262144u
#define WORKERS_BUCKETS   2048u
#define WORKERS_LONG_WORK (2 * WORK_MS) /* A directory rests after this: workers_turns.c. */

enum list_state {
    LIST_RUNS,     /* it is being worked on now */
    LIST_READS,    /* it waits in the replica for a state that is fresh enough */
    LIST_QUEUED,   /* it waits in its share's `queued` for the budget of a turn */
    LIST_PAUSED,   /* it waits for the worker's MORE */
    LIST_WAITS,    /* in its share's `waiting`: a FOLLOW for a change, a QUERY for its scan */
    LIST_PROPOSED, /* a WRITE that waits in the replica for its result */
    LIST_SEAT,     /* no call: it counts a stream or a large write until the worker's DROP */
};

enum share_load { LOAD_REQUESTS, LOAD_STREAMS, LOAD_SCANS, LOAD_LARGE, LOAD_COUNT };

/* An open LIST, QUERY, FOLLOW, AUTHORIZE or BACKUP, an open WRITE with a scope or with `shows`,
 * or a seat. */
struct list {
    struct worker_connection *connection;
    struct share *share;
    LIST_ENTRY(list) by_call;
    TAILQ_ENTRY(list) queue;
    uint64_t call;
    struct call ask; /* borrows from `bytes`, like `scope`; a LIST's limit counts down */
    struct scope scope;
    struct need need;
    enum list_state state;
    bool stale;             /* the call allows a stale read */
    uint64_t min_index;     /* the entry that must be applied first */
    bool lasts;             /* a seat, or a FOLLOW with `wait_ms` */
    bool fresh;             /* it has waited for a linearizable read */
    bool granted;           /* some version has allowed it, so a later denial is certain */
    bool loads[LOAD_COUNT]; /* the limits of its share against which it counts */
    uint64_t token;         /* the id of its replicated token, once it is granted */
    bool owes_grant;        /* a GRANTED with `token_name` is still to precede its first answer */
    char token_name[TOKEN_NAME_MAX + 1];
    char token_directory[DIRECTORY_NAME_BYTES_MAX + 1]; /* that its token is bound to */
    bool is_of_link; /* Its token is a set-up link, which sees only that directory. */
    uint64_t opened_ms;
    uint64_t until_ms; /* when a FOLLOW or a QUERY has waited long enough */
    bool pinned;       /* it has `view` */
    struct state_view view;
    uint64_t after; /* the rank at which a BACKUP or a list of refusals continues */
    uint64_t changed, total;
    uint32_t empty_chunks; /* of a QUERY; most of them are not sent */
    struct search search, counted;
    struct backlog_walk walk;
    struct selection selection;             /* of a QUERY */
    uint8_t name[DIRECTORY_NAME_BYTES_MAX]; /* the last directory that was listed */
    uint8_t bytes[];
};

/* The open lists of one directory, over all connections. It exists while there are any. */
struct share {
    LIST_ENTRY(share) by_name;
    /* The share is in `resting` while it rests, and else in `turns` while `queued` has a list. */
    TAILQ_ENTRY(share) turn;
    TAILQ_HEAD(, list) queued, waiting;
    uint32_t lists, load[LOAD_COUNT]; /* `lists` includes 1 while it is served or rests. */
    uint64_t rests_until_ms; /* 0, or until when it is not served, because a step took long */
    uint64_t rendering; /* the work that its answers have given the workers since its last rest */
    size_t name_len;    /* 0 for `default` */
    uint8_t name[DIRECTORY_NAME_BYTES_MAX];
};

struct worker_connection {
    struct workers *workers;
    uint32_t place;
    uint32_t generation; /* of this place: a client of an earlier one is nobody */
    uint32_t version;    /* of its HELLO; 0 before that */
    bool open, closing;
    bool broken; /* there was no memory for an answer: it ends with the turn */
    struct channel channel;
    uint32_t lists[2]; /* how many are open, by `lasts` */
    LIST_HEAD(, list) by_call[WORKERS_BUCKETS];
    uint8_t in[WORKERS_IN_BYTES];
};

struct workers {
    struct workers_options options;
    uv_pipe_t listener;
    bool listening;
    char path[sizeof(((struct sockaddr_un *)0)->sun_path)];
    struct worker_connection *connection[WORKERS_MAX];
    LIST_HEAD(, share) by_name[WORKERS_BUCKETS];
    TAILQ_HEAD(, share) turns, resting;
    uint64_t bytes;           /* what the queries of this turn have sent */
    bool asked;               /* one of them has given the replica work for another turn */
    uv_idle_t busy;           /* keeps the loop turning while there is work */
    uv_timer_t wake;          /* makes it turn for the next SWEEP, or the end of a rest */
    uint64_t served;          /* the hash of the name of the directory that read or wrote last */
    uint64_t served_ms;       /* when that was */
    uint64_t shared_until_ms; /* Until then, a directory other than that one counts as active. */
    bool ready;               /* the replica was, at the end of the last turn */
    uint64_t ready_ms;        /* when it last was */
    uint64_t scan_ms;         /* when the FOLLOWs that wait are next checked for their time */
    struct upkeep {
        uint64_t next_ms;   /* when the next entry may be proposed */
        uint64_t stages_ms; /* when there were last no parts of staged commands, or a SWEEP */
        uint64_t round_ms;  /* when the next round over the directories begins */
        uint64_t rank;      /* of the directory that the round has reached */
        bool has_tried;     /* That one has had an EXPIRE. */
    } upkeep;
    struct backlog_walk walk; /* for the metrics; its id is 0 unless it is under way */
    struct workers_backlog sums;
    struct workers_measures measures;
};

/* --- workers_answers.c */

/*
 * Whom the replica knows as its client: a connection's place and generation, and the number of the
 * worker's call; this bit says that the call has a list.
 */
#define CLIENT_IS_READ (UINT64_C(1) << 31)
struct replica_client workers_client(const struct worker_connection *connection, uint64_t call);
/* NULL: that connection has ended. */
struct worker_connection *workers_connection(struct workers *workers, struct replica_client client);
/* Gathers one frame, `variable_bytes` of it in its variable part, for the end of the turn. */
void workers_send(struct worker_connection *connection, const struct call *call,
                  size_t variable_bytes);
void workers_refuse(struct worker_connection *connection, uint64_t call, enum call_reason reason);
/* Like workers_send, for an answer to a list. */
void workers_answer(struct list *list, const struct call *call, size_t variable_bytes);

/* --- workers_lists.c. A function that is given a list may close it, which frees it. */

/* Returns the share of a directory. If there is none, it makes one or returns NULL. */
struct share *workers_share(struct workers *workers, struct bytes name, bool make);
/* Makes a running list count for another directory. Returns false if there is no memory. */
NODISCARD bool workers_change_share(struct list *list, struct bytes name);
/* Takes back one of `lists`, and frees the share with the last. */
void workers_release_share(struct share *share);
/* Returns a copy that owns its bytes, or NULL if there are too many lists, or no memory. */
struct list *workers_new_list(const struct list *asked);
/* Sets the state, and moves the list to the queue of that state. */
void workers_move(struct list *list, enum list_state state);
/* Counts the list against a limit of its directory. Returns false if that limit is reached. */
NODISCARD bool workers_load(struct list *list, enum share_load load);
struct replica_client workers_list_client(const struct worker_connection *connection,
                                          uint64_t call);
/* Finds a list by the worker's number, or by the replica's client. Both may return NULL. */
struct list *workers_find_list(struct worker_connection *connection, uint64_t call);
struct list *workers_waiting_list(struct worker_connection *connection,
                                  struct replica_client client);
void workers_drop(struct worker_connection *connection, uint64_t call);
void workers_refuse_list(struct list *list, enum call_reason reason);
void workers_close_list(struct list *list);
void workers_close_lists(struct worker_connection *connection);
/* The connection is gone, with those of its lists that still waited: not from within a hook. */
void workers_forget_reads(const struct worker_connection *connection);

/* --- workers_access.c */

/* Opens a list for the call. Returns false for what no worker asks. */
NODISCARD bool workers_open_list(struct worker_connection *connection, const struct call *call);
/* Takes the next step of a list that is new, or whose turn has come. */
void workers_advance(struct list *list);

/* --- workers_turns.c: the steps that the budget allows */

void workers_turn(struct workers *workers);
/* Lets the shares be served again whose rest is over at `now_ms`. */
void workers_end_rests(struct workers *workers, uint64_t now_ms);

/* --- workers_upkeep.c */

#define WORKERS_UPKEEP_PAUSE_MS 10u
/* Proposes an entry if one is due. Returns true if it wants another turn after that pause. */
bool workers_upkeep(struct workers *workers);
void workers_upkeep_applied(struct workers *workers, const struct users_command *command);

/* --- workers_users.c: the next chunk of a LIST */

void workers_send_users(struct list *list, const struct directory_row *directory);
void workers_send_refusals(struct list *list, const struct directory_row *directory);
/* Sends a chunk that was read from `view`, and closes or pauses the list. If `scans`, a list that
 * goes on counts as a scan; beyond the limit the chunk is dropped, and the list waits or is
 * refused. */
void workers_send_chunk(struct list *list, const struct state_view *view, struct bytes items,
                        bool last, bool scans);

/* --- workers_webhooks.c */

void workers_send_webhooks(struct list *list);
/* The first begins to sum up the backlog, unless that is under way. The second goes on with it. */
void workers_measure_backlog(struct workers *workers);
void workers_sum_backlog(struct workers *workers);

/* --- workers_query.c: the next chunk of a QUERY */

void workers_send_resources(struct list *list, const struct directory_row *directory);
/* Answers a WRITE with `shows`. If it has written a resource, it goes on as a QUERY of that in the
 * current version. */
void workers_show_written(struct list *list, struct call_written written);

/* --- workers_backup.c: the first answer to a BACKUP that is readable, and each later one */

void workers_send_version(struct worker_connection *connection, struct list *list);
void workers_send_piece(struct worker_connection *connection, struct list *list);

/* --- workers_feed.c */

/* Returns true if the place of this FOLLOW belongs to another feed than the directory's. */
bool workers_is_foreign(const struct list *list, const struct directory_row *directory);
/* Answers a FOLLOW from the current version, or lets it wait. */
void workers_follow(struct list *list, const struct directory_row *directory);

/* --- workers_calls.c */

/* False when the worker broke the protocol: a call that only the node sends, or one out of turn. */
NODISCARD bool workers_on_call(struct worker_connection *connection, const struct call *call);

#endif
