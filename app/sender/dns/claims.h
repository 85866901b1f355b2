/*
 * Decides which claimed domain is looked up next, and which outcomes are written. It does no I/O,
 * and reads no clock. The node's listings tell it which claims still need lookups.
 *
 *  1. A requested check comes before every repetition.
 *  2. A lookup is repeated after CLAIMS_REPEAT_MS. A new leader does not know when the last one
 *     was, and repeats it at once. A new claim waits for a request or for CLAIMS_NEW_MS, because a
 *     resolver would remember that the record is missing.
 *  3. Directories take turns. Each may have CLAIMS_OWN_LOOKUPS under way, whatever hangs elsewhere,
 *     and more while fewer than CLAIMS_SHARED_LOOKUPS run in all.
 *  4. A claim is looked up at most once in CLAIMS_GAP_MS. After CLAIMS_BURST requested lookups, a
 *     directory gets one in CLAIMS_REFILL_MS, even if it replaces its claims.
 *  5. An outcome is written if it answers a request, or differs from the stored one. A failed
 *     repetition replaces no earlier outcome, or a resolver's outage would write each claim twice.
 *  6. A directory has one write under way, because writes count against its limit of requests.
 *     After a write, the claim waits for a listing that shows the result.
 */
#ifndef ROLLCALL_APP_SENDER_DNS_CLAIMS_H
#define ROLLCALL_APP_SENDER_DNS_CLAIMS_H

#include "raft/directory/protocol/admin.h"

#include <sys/queue.h>

#define CLAIMS_REPEAT_MS      UINT64_C(300000)
#define CLAIMS_NEW_MS         UINT64_C(3600000)
#define CLAIMS_GAP_MS         UINT64_C(3000)
#define CLAIMS_REFILL_MS      UINT64_C(1000)
#define CLAIMS_BURST          (2 * DOMAINS_MAX)
#define CLAIMS_OWN_LOOKUPS    4u
#define CLAIMS_SHARED_LOOKUPS 256u

/* An entry stays valid from claims_next until its outcome is dropped or written. */
struct claims_entry {
    char owner[DIRECTORY_NAME_BYTES_MAX + 1];
    char name[DOMAIN_NAME_BYTES_MAX + 1];
    char value[DOMAIN_VALUE_BYTES + 1];
    enum domain_dns outcome; /* what is to be written */

    /* The remaining fields are private. */
    enum { CLAIMS_IDLE, CLAIMS_ASKING, CLAIMS_UNWRITTEN, CLAIMS_WRITING } state;
    enum domain_dns stored;
    bool is_requested;    /* It belongs to DOMAINS_REQUESTED, and not to DOMAINS_WAITING. */
    bool is_listed;       /* It needs lookups, by a listing that began after its last write. */
    uint64_t listed_in;   /* the number of the last listing that had it */
    uint64_t written_in;  /* Listings up to this number began before its last write ended. */
    uint64_t earliest_ms; /* when a requested lookup may begin */
    uint64_t repeat_ms;
    struct claims_directory *directory;
    TAILQ_ENTRY(claims_entry) link;
};

struct claims {
    TAILQ_HEAD(, claims_directory) directories; /* by rising number */
    struct claims_directory *cursor;            /* how far the current listing has come */
    enum domain_list queue;                     /* what the current listing lists */
    uint64_t listings, turns;
    size_t asking;
};

void claims_init(struct claims *claims);
void claims_done(struct claims *claims);

/* A listing has the claims of one queue, by the rising number of their directories. It may be
 * abandoned before its end. claims_list aborts if memory runs out. */
void claims_begin_listing(struct claims *claims, enum domain_list queue);
void claims_list(struct claims *claims, const struct admin_domain *domain, uint64_t now_ms,
                 uint64_t wall_ms);
void claims_end_listing(struct claims *claims, uint64_t now_ms);

/* Returns a claim whose lookup the caller must begin, or NULL. */
struct claims_entry *claims_next(struct claims *claims, uint64_t now_ms);

/* These end a lookup, and a write whether or not it has succeeded. Each returns a claim whose
 * outcome the caller must write now, or NULL. */
struct claims_entry *claims_answered(struct claims *claims, struct claims_entry *claim,
                                     enum domain_dns outcome);
struct claims_entry *claims_written(const struct claims *claims, struct claims_entry *claim);

#endif
