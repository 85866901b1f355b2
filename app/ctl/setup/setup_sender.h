/* The sender's part of setup --check. */
#ifndef ROLLCALL_CTL_SETUP_SENDER_H
#define ROLLCALL_CTL_SETUP_SENDER_H

#include "raft/sys/settings.h"

extern const struct settings sender_options_settings;

/* Validates the sender's settings in the environment, and prints what is wrong. `ret_ca` is NULL
 * or a path. It is not opened here, because perhaps only the sender's user may read it. */
NODISCARD bool setup_sender_read(const char **ret_ca);

#endif
