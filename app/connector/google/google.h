/* Synchronises one Rollcall directory from its Google Workspace once. */
#ifndef ROLLCALL_APP_CONNECTOR_GOOGLE_GOOGLE_H
#define ROLLCALL_APP_CONNECTOR_GOOGLE_GOOGLE_H

#include "app/connector/google/key.h"

#define GOOGLE_API "https://admin.googleapis.com"

struct google_job {
    const struct google_key *key;
    const char *api;    /* GOOGLE_API, or a URL that http_url_fault accepts */
    const char *socket; /* the path of the local nginx's socket */
    const char *directory;
    const char *token; /* a token that is valid only for this run */
    uint64_t run;      /* the number of the run, which the caller has begun */
};

/*
 * Carries out the run, and reports it to the directory. After a failure the report may be lost too,
 * so the caller must end the run. Ending a run that was already reported has no effect.
 */
[[nodiscard]] int google_run(const struct google_job *job);

#endif
