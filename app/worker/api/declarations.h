/* GET /attributes: the attributes that the vendor declares in ROLLCALL_ATTRIBUTES. /Schemas and
 * /profiles read the same list. */
#ifndef ROLLCALL_APP_DECLARATIONS_H
#define ROLLCALL_APP_DECLARATIONS_H

#include "raft/directory/protocol/declared.h"

struct exchange;

/* `setting` is nullptr, or has passed declared_read. */
void declarations_set(const char *setting);
const struct declared *declarations_all(void);

void declarations_get(struct exchange *x);

#endif
