/* Provides the results of `rollcallctl setup --check` as structs, for `rollcallctl doctor`. */
#ifndef ROLLCALL_CTL_FINDINGS_H
#define ROLLCALL_CTL_FINDINGS_H

#include "app/ctl/setup/setup_container.h"

enum setup_topic { SETUP_TOPIC_SETTINGS, SETUP_TOPIC_TOKENS, SETUP_TOPIC_HTTPS, SETUP_TOPICS };

struct setup_finding {
    const char *kind; /* the check's name, which ROLLCALL_DOCTOR_IGNORE can list */
    enum { SETUP_UNCHECKED, SETUP_OK, SETUP_PROBLEM } state;
    char cause[1024];   /* one line: the problem, or why nothing was checked */
    const char *remedy; /* how the operator can fix it; set only for SETUP_PROBLEM */
    bool is_unused; /* The host does not use what this checks, so only the JSON report has it. */
};

/* Checks the settings in the file `path`, or a container's variables, and prints nothing. It loads
 * the settings into the environment, so earlier results of getenv() may be outdated. */
void setup_examine(const char *path, struct setup_finding ret_findings[static SETUP_TOPICS]);

#endif
