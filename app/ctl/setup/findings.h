/* What `setup --check` finds, as data for `rollcallctl doctor`. */
#ifndef ROLLCALL_CTL_FINDINGS_H
#define ROLLCALL_CTL_FINDINGS_H

#include "app/ctl/setup/setup_container.h"

enum setup_topic { SETUP_TOPIC_SETTINGS, SETUP_TOPIC_TOKENS, SETUP_TOPIC_HTTPS, SETUP_TOPICS };

struct setup_finding {
    const char *kind; /* as in ROLLCALL_DOCTOR_IGNORE */
    enum { SETUP_UNCHECKED, SETUP_OK, SETUP_PROBLEM } state;
    char cause[1024];   /* one line: the problem, or why nothing was checked */
    const char *remedy; /* for SETUP_PROBLEM; worded for a package or for a container */
};

/* Checks the settings at `path`, or a container's variables, and prints nothing. The environment
 * then holds those settings, so earlier results of getenv() may be outdated. */
void setup_examine(const char *path, struct setup_finding ret_findings[static SETUP_TOPICS]);

#endif
