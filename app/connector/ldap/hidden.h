/*
 * Looks for evidence that missing entries still exist, but are hidden from the --bind-dn account.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_HIDDEN_H
#define ROLLCALL_APP_CONNECTOR_LDAP_HIDDEN_H

#include "app/connector/ldap/listing.h"

#define HIDDEN_ADVICE \
    " Restore the rights of the account of --bind-dn, or approve if this is intended."

/* The evidence that hidden_search found. Initialise it with zeros. */
struct hidden_signs {
    /*
     * If an LDAP container's entries are hidden and no administrator has approved that, the message
     * that reports it; otherwise "". Indexed by RECORD_USER and RECORD_GROUP.
     */
    struct error_text container[2];
    /*
     * The keys of missing entries that other entries still refer to. Each item's `record` is the
     * index of its message in `reasons`.
     */
    struct dn_index keys;
    struct dn_index reasons; /* messages; never sorted, so that their positions stay valid */
};

/*
 * Fills in `signs`, and records the hidden containers in the memo. If `directory` is empty, it
 * finds only containers.
 */
void hidden_search(struct hidden_signs *signs, struct ldap_listing *listing,
                   const struct records *directory, struct source_memo *memo);
/* Returns the evidence that a missing record's LDAP entry is hidden rather than deleted, or "". */
const char *hidden_reason(struct hidden_signs *signs, const struct record_item *stored);
/* Indexes the folded names that a record's LDAP entry may have as its cn or uid. */
void hidden_index_names(struct dn_index *index, const struct record_item *stored, uint32_t number);
void hidden_done(struct hidden_signs *signs);

#endif
