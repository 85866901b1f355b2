/* Lookups by DN stay fast, even if a faulty LDAP server gives all entries the same DN. */
#include "app/connector/ldap/listing.h"

#include "tests/unit/raft/directory/scim/programs.h"

#include <stdlib.h>

#define ENTRIES 200000u

TestSuite(dn_index, .timeout = 60);

Test(dn_index, counts_equal_names_without_visiting_them)
{
    struct dn_index index = {0};
    const struct dn_item *first;
    dn_index_add(&index, "cn=c", 3);
    dn_index_add(&index, "cn=a", 1);
    for (uint32_t i = 0; i < ENTRIES; i++)
        dn_index_add(&index, "cn=b", 2);
    for (uint32_t i = 0; i < ENTRIES; i++)
        must(dn_index_find(&index, "cn=b", &first) == ENTRIES && first == &index.at[1]);
    must(dn_index_find(&index, "cn=a", &first) == 1 && first->record == 1);
    must(dn_index_find(&index, "cn=c", &first) == 1 && first->record == 3);
    must(dn_index_find(&index, "cn=", &first) == 0 && dn_index_find(&index, "cn=bb", &first) == 0);
    must(dn_index_find(&index, "cn=d", &first) == 0);
    dn_index_done(&index);
}

Test(dn_index, a_listing_folds_invalid_names_only_once)
{
    static struct ldap_listing listing;
    struct records records = {.count = ENTRIES};
    listing.records = &records;
    listing.entries = calloc(ENTRIES, sizeof *listing.entries);
    must(listing.entries != nullptr);
    for (uint32_t i = 0; i < ENTRIES; i++)
        listing.entries[i].dn = "invalid";
    for (uint32_t i = 0; i < ENTRIES; i++)
        must(ldap_listing_resolve(&listing, "cn=a") == RECORD_NONE);
    free(listing.entries);
}
