/* The remedies that `rollcallctl doctor` prints for problems of the running processes. */
#ifndef ROLLCALL_CTL_DOCTOR_REMEDIES_H
#define ROLLCALL_CTL_DOCTOR_REMEDIES_H

#include "raft/node/doctor.h"

/* Returns the remedy for a problem. Pass DOCTOR_KINDS for a kind that only a newer node knows. */
const char *doctor_remedy(enum doctor_kind kind, bool in_container);
const char *doctor_remedy_for_silence(bool in_container);
const char *doctor_remedy_for_edge(bool in_container);

#endif
