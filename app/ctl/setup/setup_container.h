/* A container has no rollcall.conf. Its settings are its variables, and what
 * deploy/container/entry adds to them, which `docker exec` does not pass on. */
#ifndef ROLLCALL_CTL_SETUP_CONTAINER_H
#define ROLLCALL_CTL_SETUP_CONTAINER_H

#include <stdbool.h>

/* Returns true if this process runs in Rollcall's image. */
bool setup_in_container(void);

/* Makes the variable's value one line, because one that comes from a file may have several. */
void setup_container_join_lines(const char *name);
/* Sets the variables that the entry would add. */
void setup_container_add_defaults(void);

#endif
