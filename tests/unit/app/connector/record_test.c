/* The limits of a record set. The large ones are reached by setting its counters. */
#include "app/connector/record.h"

#include "tests/unit/raft/directory/scim/programs.h"

static struct records set;

static void end(void)
{
    records_done(&set);
}

TestSuite(record_set, .fini = end, .timeout = 120);

static uint32_t add(const char *key, bool disabled)
{
    return records_add(
        &set, &(struct record_input){
                  RECORD_USER, bytes_of_text(key), {bytes_of_text("x")}, .disabled = disabled});
}

Test(record_set, an_unusable_key_is_a_lasting_fault)
{
    char key[RECORD_KEY_BYTES_MAX + 2] = "";
    memset(key, 'k', sizeof key - 1);
    const char *bad[] = {key, "", "\xff"};
    for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
        records_done(&set);
        must(add(key + 1, false) == 0 && add(bad[i], false) == RECORD_NONE);
        must(add("ann", false) == RECORD_NONE && strstr(set.fault, "255 bytes"));
    }
}

Test(record_set, a_repeated_person_is_disabled_if_any_entry_is)
{
    must(add("ann", false) == 0 && add("ann", true) == 0);
    must(add("ann", false) == 0 && set.count == 1 && set.at[0].disabled);
}

Test(record_set, records_are_limited)
{
    add("ann", false);
    set.count = RECORDS_MAX;
    must(add("bob", false) == RECORD_NONE && strstr(set.fault, "1,000,000 users"));
}

Test(record_set, memberships_are_limited)
{
    set.edges = RECORDS_EDGES_MAX;
    records_join(&set, 0, 1);
    must(set.edges == RECORDS_EDGES_MAX && strstr(set.fault, "10,000,000 memberships"));
}

Test(record_set, texts_are_limited)
{
    set.text_bytes = RECORDS_TEXT_BYTES_MAX - 1;
    must(add("ann", false) == 0 && !set.fault);
    for (unsigned i = 0; i < 100000 && !set.fault; i++)
        records_add_stored(&set, &(struct record_input){.key = bytes_of_text("key")}, i);
    must(set.fault && strstr(set.fault, "256 MiB"));
}
