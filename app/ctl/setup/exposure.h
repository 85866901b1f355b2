/* Checks the tokens and the HTTPS certificate for problems that do not prevent a start. `conf` is
 * the path of rollcall.conf; tokens and certificate are looked for beside it. */
#ifndef ROLLCALL_CTL_EXPOSURE_H
#define ROLLCALL_CTL_EXPOSURE_H

#include "app/shared/options.h"
#include "app/ctl/setup/findings.h"
#include "app/ctl/setup/setup.h"

/* Each of these two checks stores its result in `finding`. */
void exposure_check_tokens(const struct edge *edge, const struct options *app, const char *conf,
                           struct setup_finding *finding);
void exposure_check_https(const struct edge *edge, const char *conf, struct setup_finding *finding);

/* Checks the tokens and the certificate, and prints a warning for each problem. */
void exposure_warn(const struct edge *edge, const struct options *app, const char *conf);

#endif
