/* A container has no rollcall.conf. Its settings are environment variables, to which
 * deploy/container/entry adds defaults. A process of `docker exec` does not inherit those defaults,
 * so this module repeats them. */
#ifndef ROLLCALL_CTL_SETUP_CONTAINER_H
#define ROLLCALL_CTL_SETUP_CONTAINER_H

/* Returns true if this process runs in Rollcall's image. */
bool setup_in_container(void);

/* Replaces the newlines in the environment variable `name` with spaces. A value that was read from
 * a file may have several lines. */
void setup_container_join_lines(const char *name);
/* Sets the variables that deploy/container/entry would add. */
void setup_container_add_defaults(void);

#endif
