/* Why a SCIM request is refused (RFC 7644 §3.12). */
#ifndef ROLLCALL_APP_SCIM_FAULT_H
#define ROLLCALL_APP_SCIM_FAULT_H

#include "raft/base/attr.h"

/* In an error message, this marker precedes quoted input. The input may hold personal data, so the
 * directory's log of refusals omits it. */
#define SCIM_FAULT_QUOTE ", but found `"

struct scim_fault {
    unsigned status;
    const char *type; /* the scimType, or nullptr */
    char detail[400]; /* names the attribute or the position, and says what is expected */
    bool lacks_name;  /* The userName, or a group's displayName, is missing or blank. */
};

/* Fills in a fault with status 400, and returns false. The detail is valid UTF-8. */
[[gnu::format(printf, 3, 4)]] bool scim_refuse(struct scim_fault *ret_fault, const char *type,
                                               const char *format, ...);

#endif
