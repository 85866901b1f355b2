/*
 * Decides which claimed domain is looked up next, and which outcomes are written. It does no I/O,
 * and reads no clock. The node's listings tell it which claims still need lookups.
 *
 *  1. A requested check comes before every repetition.
 *  2. A lookup is repeated after LOOKUPS_REPEAT_MS. A new leader does not know when the last one
 *     was, and repeats it at once. A new claim waits for a request or for LOOKUPS_NEW_MS, because a
 *     resolver would remember that the record is missing.
 *  3. Directories take turns. Each may have LOOKUPS_OWN_MAX under way, whatever hangs elsewhere,
 *     and more while fewer than LOOKUPS_SHARED_MAX run in all.
 *  4. A claim is looked up at most once in LOOKUPS_GAP_MS. After LOOKUPS_BURST requested lookups, a
 *     directory gets one in LOOKUPS_REFILL_MS, even if it replaces its claims.
 *  5. An outcome is written if it answers a request, or differs from the stored one. A failed
 *     repetition replaces no earlier outcome, or a resolver's outage would write each claim twice.
 *  6. A directory has one write under way, because writes count against its limit of requests.
 *     After a write, the claim waits for a listing that shows the result.
 */
#ifndef ROLLCALL_APP_SENDER_DNS_LOOKUPS_H
#define ROLLCALL_APP_SENDER_DNS_LOOKUPS_H

#include "raft/directory/protocol/admin.h"

#include <sys/queue.h>

#define LOOKUPS_REPEAT_MS  UINT64_C(300000)
#define LOOKUPS_NEW_MS     UINT64_C(3600000)
#define LOOKUPS_GAP_MS     UINT64_C(3000)
#define LOOKUPS_REFILL_MS  UINT64_C(1000)
#define LOOKUPS_BURST      (2 * DOMAINS_MAX)
#define LOOKUPS_OWN_MAX    4u
#define LOOKUPS_SHARED_MAX 256u

/* A claim stays valid from lookups_next until its outcome is dropped or written. */
struct lookups_claim {
    char owner[DIRECTORY_NAME_BYTES_MAX + 1];
    char name[DOMAIN_NAME_BYTES_MAX + 1];
    char value[DOMAIN_VALUE_BYTES + 1];
    enum domain_dns outcome; /* what is to be written */

    /* The remaining fields are private. */
    enum { LOOKUPS_IDLE, LOOKUPS_ASKING, LOOKUPS_UNWRITTEN, LOOKUPS_WRITING } state;
    enum domain_dns stored;
    bool is_requested;    /* It belongs to DOMAINS_REQUESTED, and not to DOMAINS_WAITING. */
    bool is_listed;       /* It needs lookups, by a listing that began after its last write. */
    uint64_t listed_in;   /* the number of the last listing that had it */
    uint64_t written_in;  /* Listings up to this number began before its last write ended. */
    uint64_t earliest_ms; /* when a requested lookup may begin */
    uint64_t repeat_ms;
    struct lookups_directory *directory;
    TAILQ_ENTRY(lookups_claim) link;
};

struct lookups {
    TAILQ_HEAD(, lookups_directory) directories; /* by rising number */
    struct lookups_directory *cursor;            /* how far the current listing has come */
    enum domain_list queue;                      /* what the current listing lists */
    uint64_t listings, turns;
    size_t asking;
};

void lookups_init(struct lookups *lookups);
void lookups_done(struct lookups *lookups);

/* A listing has the claims of one queue, by the rising number of their directories. It may be
 * abandoned before its end. lookups_list aborts if memory runs out. */
void lookups_begin_listing(struct lookups *lookups, enum domain_list queue);
void lookups_list(struct lookups *lookups, const struct admin_domain *domain, uint64_t now_ms,
                  uint64_t wall_ms);
void lookups_end_listing(struct lookups *lookups, uint64_t now_ms);

/* Returns a claim whose lookup the caller must begin, or nullptr. */
struct lookups_claim *lookups_next(struct lookups *lookups, uint64_t now_ms);

/* These end a lookup, and a write whether or not it has succeeded. Each returns a claim whose
 * outcome the caller must write now, or nullptr. */
struct lookups_claim *lookups_answered(struct lookups *lookups, struct lookups_claim *claim,
                                       enum domain_dns outcome);
struct lookups_claim *lookups_written(const struct lookups *lookups, struct lookups_claim *claim);

#endif
