/* Checks the webhook sender's settings for `rollcallctl setup --check`. */
#ifndef ROLLCALL_CTL_SETUP_SENDER_H
#define ROLLCALL_CTL_SETUP_SENDER_H

#include "raft/sys/settings.h"

extern const struct settings sender_options_settings;

/* Validates the sender's settings in the environment, and prints what is wrong. Sets `*ret_ca` to
 * the path of the CA file, or nullptr. That file is not opened here, because it may be readable
 * only by the sender's user. */
[[nodiscard]] bool setup_sender_read(const char **ret_ca);

#endif
