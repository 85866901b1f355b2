/* The remedies that `rollcallctl doctor` prints for problems of the running processes. */
#ifndef ROLLCALL_CTL_DOCTOR_REMEDIES_H
#define ROLLCALL_CTL_DOCTOR_REMEDIES_H

#include "raft/node/doctor.h"

/* If a newer node reports a kind that this program does not know, pass DOCTOR_KINDS. */
const char *doctor_remedy(enum doctor_kind kind, bool in_container);
const char *doctor_remedy_for_silence(bool in_container);
const char *doctor_remedy_for_edge(bool in_container);

#endif
