/*
 * Clients that enrol users as fast as they can, each under a name that no other request has, and
 * remember what they were told; others that read them; and the judgement over it.
 */
#ifndef ROLLCALL_TESTS_E2E_LOAD_H
#define ROLLCALL_TESTS_E2E_LOAD_H

#include "raft/base/attr.h"

struct load;

struct load_counts {
    long created, refused /* 503 */, unknown /* 504 */, other, read;
};

/*
 * With `keep`, clients keep their connections. Without, every request has its own: where the front
 * is killed, libcurl would send a request again by itself that it saw no answer to on a kept one.
 */
struct load *load_start(int port, int clients, bool keep);
/* One more client, who reads the user that was acknowledged last; it must be there. */
void load_add_reader(struct load *load);
struct load_counts load_counts(struct load *load);
/* Waits until so many more users were created, and read if there are readers. */
void load_await(struct load *load, long count);
/* Ends the clients; the load can still be judged. */
struct load_counts load_stop(struct load *load);

/*
 * Compares with GET /users: every acknowledged user is there, once, under its id and name; what was
 * refused is not there; nothing is there twice; ids are dense. Fails the test otherwise.
 */
void load_judge(struct load *load, int port);
void load_free(struct load *load);
/* Stops, judges and frees a load of which every request must have succeeded. */
void load_end_without_failure(struct load *load, int port);

#endif
