/*
 * What each directory held at each of its sequence numbers. It is read from the state's tables when
 * an entry is first applied, so it depends neither on events nor on the scan of a sync.
 */
#ifndef ROLLCALL_TESTS_SIM_TRUTH_H
#define ROLLCALL_TESTS_SIM_TRUTH_H

#include "tests/sim/service/service_state.h"

#define FACT_ROLES UINT64_MAX

/* A user or a group, or with `group` a membership. If `group` is FACT_ROLES, `value` is the set of
 * the user's roles (people.h). Only a message has the value 0. */
struct fact {
    uint64_t group, ref;
    uint64_t value; /* see truth_value; 0 for a membership */
    uint64_t stamp; /* at a receiver a sequence number, and in the truth the row's version */
};

static inline bool fact_is_empty(struct fact fact)
{
    return fact.group == FACT_ROLES && fact.value == 0;
}

/* They are sorted by `group` and `ref`. */
struct facts {
    size_t count;
    struct fact *at;
};

struct fact *facts_find(const struct facts *facts, struct fact key);
void facts_put(struct facts *facts, struct fact fact);
void facts_remove(struct facts *facts, struct fact key);
/* Returns the first fact of `some` that `all` lacks or has with another value, or nullptr. */
const struct fact *facts_beyond(const struct facts *some, const struct facts *all);

/* The past of one name. */
struct truth {
    bool exists;
    bool is_restored; /* Its directory came from the backup. */
    size_t count;
    struct truth_version {
        uint64_t sequence;
        struct facts facts;
        bool is_live;
    } *at;
};

void truth_done(struct truth *truth);
/* `directory` is nullptr if none has the name. */
void truth_record(struct truth *truth, uint32_t name, const struct state_view *view,
                  const struct directory_row *directory);
/* Returns nullptr if no entry left the directory with this sequence number. */
const struct facts *truth_at(const struct truth *truth, uint64_t sequence);
/* Returns the setting after the entry that gave this sequence number. */
bool truth_is_live(const struct truth *truth, uint64_t sequence);
struct facts truth_now(const struct truth *truth);
/* Returns a hash of the attributes that the customers vary, in a document or a SCIM resource. */
uint64_t truth_value(struct bytes json);

#endif
