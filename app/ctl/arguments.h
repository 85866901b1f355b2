/* The options of all commands. commands.c says which command takes which. */
#ifndef ROLLCALL_CTL_ARGUMENTS_H
#define ROLLCALL_CTL_ARGUMENTS_H

#include "raft/sys/settings.h"

enum option_row {
    SOCKET,
    LOG,
    CLUSTER,
    REDIS,
    REDIS_USER,
    REDIS_PASSWORD_FILE,
    REDIS_CA,
    ACCEPT_LOSS,
    WITHOUT_LOG,
    BOUNDED,
    SINCE,
    CHANGES,
    CHECKSUMS,
    IGNORE_CLOCK,
    TRIAL,
    ROLE,
    LEARNER,
    NO_WAIT,
    JSON,
    UNDO,
    RENEW,
    DAYS,
    TOKEN_DAYS,
    MAY_MAP,
    RETURN_URL,
    CONTACT,
    CSV,
    SCIM,
    EXACT,
    BOM,
    DRY_RUN,
    ENCODING,
    COLUMNS,
    MANAGER_BY,
    DIRECTORY,
    DISPLAY_NAME,
    CUSTOMER_ID,
    MATCH,
    REHEARSE,
    LOSE_GROUPS,
    KEEP_GROUPS,
    REVOKE_TOKENS,
    CONFIG,
    CHECK,
    CHECK_START,
    HOSTS,
    JOIN,
    ID,
    HTTP,
    TOKEN,
    CERTIFICATE,
    KEY,
    CTL_OPTIONS
};

#define BIT(row) (UINT64_C(1) << (row))

/* If an option's meaning depends on the command, its `help` is nullptr and commands.c has the text.
 */
extern const struct setting ctl_options[CTL_OPTIONS];

#endif
