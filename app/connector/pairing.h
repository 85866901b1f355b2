/*
 * Pairs a source's records with a directory's, and decides who gets each userName.
 *
 * Records with equal keys (externalId) are a pair. A directory record without a key is called
 * unclaimed. A source record with a new key may claim it: the two are matched by name or email, by
 * the rules of docs/reference/people.md. The server would make the same match for a POST, but would
 * then replace the whole record, including attributes and members that the connector does not copy.
 * So the connector matches the records itself.
 *
 * If several source records share a name or email, none of them is matched by it. So the result
 * does not depend on the source's order.
 */
#ifndef ROLLCALL_APP_CONNECTOR_PAIRING_H
#define ROLLCALL_APP_CONNECTOR_PAIRING_H

#include "app/connector/record.h"

/* The directory records that concern one source record. RECORD_NONE means that there is none. */
struct pair {
    uint32_t stored; /* the directory record that is paired with the source record */
    uint32_t holder; /* the directory user who now has the source record's userName */
    /* `contested` and `namesake` are set only if `stored` is RECORD_NONE. */
    uint32_t contested; /* a keyless record whose name or email matches, but not uniquely */
    uint32_t namesake;  /* a record with the same name and a key that the source lacks */
    bool outranked;     /* Another user of the source wants the same userName, and gets it. */
    bool repeats_name;  /* An earlier group of the source has the same name. */
};

enum { PAIRING_ENABLED = 1, PAIRING_UNREADABLE = 2 };

struct pairing {
    struct pair *of_source; /* for each record of the source */
    uint32_t *wanted;       /* for each directory record, the paired source record or RECORD_NONE */
    /*
     * For each unclaimed or missing directory record, PAIRING_* flags that tell whether an enabled
     * or an unreadable source entry has the same name or email.
     */
    uint8_t *sharers;
};

/* Returns false if there is no memory. Call pairing_done even after a failure. */
[[nodiscard]] bool pairing_init(struct pairing *pairing, const struct records *source,
                                const struct records *directory);
void pairing_done(struct pairing *pairing);

#endif
