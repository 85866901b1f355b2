/* What ends each problem that `rollcallctl doctor` finds in the running parts. */
#ifndef ROLLCALL_CTL_DOCTOR_REMEDIES_H
#define ROLLCALL_CTL_DOCTOR_REMEDIES_H

#include "raft/node/doctor.h"

/* A newer node may report a kind that is unknown here, which is DOCTOR_KINDS. */
const char *doctor_remedy(enum doctor_kind kind, bool in_container);
const char *doctor_remedy_for_silence(bool in_container);
const char *doctor_remedy_for_edge(bool in_container);

#endif
