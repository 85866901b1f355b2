/* Limits the process that reads a customer's file, so that a hostile file harms nobody else. */
#ifndef ROLLCALL_APP_CONNECTOR_FILE_CONFINE_H
#define ROLLCALL_APP_CONNECTOR_FILE_CONFINE_H

#include "app/connector/error.h"

#define CONFINE_MEMORY_MIB 512u

/*
 * Lowers the priority, raises the OOM score, limits the memory, forbids a core file, closes the
 * descriptors from `first_closed` on, and lets the process end with its parent.
 */
[[nodiscard]] int confine_process(int first_closed, struct error_text *ret_error);

#endif
