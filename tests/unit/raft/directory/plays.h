/* What random plays upon the directory are made of: requests, steps of time, and loads. */
#ifndef ROLLCALL_TESTS_USERS_PLAYS_H
#define ROLLCALL_TESTS_USERS_PLAYS_H

#include "tests/unit/raft/directory/model/model.h"
#include "tests/unit/raft/directory/support.h"

/* Of 100 requests so many are … (the rest are creations), and of 100 so many have a key. */
struct plays_style {
    unsigned replace, patch, delete, keyed;
    bool long_names;  /* so that the texts of answers reach their limit before their number does */
    bool directories; /* from format 4 on, requests use several directories, and tokens */
};

struct plays_style plays_style(uint64_t seed);

struct bytes plays_name(struct chance *chance, const struct plays_style *style);
struct bytes plays_email(struct chance *chance);

/* All but its id and time. Conditions are in memory that the next call writes to. */
struct users_request plays_request(struct chance *chance, const struct plays_style *style,
                                   const struct model *model);

/* Mostly nothing or some seconds, at times hours, or a day. */
uint64_t plays_time_step(struct chance *chance);

/* Returns a copy of a state that was loaded from packed rows, or from texts in random order. */
struct state *plays_load(struct chance *chance, struct state *state);

#endif
