/*
 * The connector's environment variables. The service gets them from ldap.conf through systemd's
 * EnvironmentFile=. A dry run must select the same people, so it reads the file by the same rules.
 * Warnings go to stderr. No warning or error has a value.
 */
#ifndef ROLLCALL_APP_CONNECTOR_LDAP_ENVIRONMENT_H
#define ROLLCALL_APP_CONNECTOR_LDAP_ENVIRONMENT_H

#include "app/connector/error.h"
#include "raft/sys/settings.h"

#define ENVIRONMENT_FILE_BYTES_MAX (1u << 20)

/* Fails if a variable begins with ROLLCALL_LDAP_, in either case, and is not among the settings.
 * The variables that Kubernetes sets for a Service are exempt. */
[[nodiscard]] int environment_check(const struct settings *settings, struct error_text *ret_error);

/*
 * Removes the variables of the settings, and then sets all variables of the file. It warns of lines
 * that have no effect, or probably not the intended one. It fails if systemd would not start the
 * service with this file, if systemd's versions read it differently, or if a line whose name has
 * ROLLCALL_LDAP_ sets nothing.
 */
[[nodiscard]] int environment_load(const struct settings *settings, const char *path,
                                   struct error_text *ret_error);

#endif
