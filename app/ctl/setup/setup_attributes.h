/* Finds likely mistakes in a value of ROLLCALL_ATTRIBUTES that the workers accept. The value is
 * nullptr if the setting is absent. */
#ifndef ROLLCALL_CTL_SETUP_ATTRIBUTES_H
#define ROLLCALL_CTL_SETUP_ATTRIBUTES_H

/* Reports each label that clearly contains a further entry, because a comma is missing. Returns
 * false if there is one, unless `only_warns` is set. */
bool setup_attributes_check_labels(const char *setting, bool only_warns);
/* Warns of each label that may contain a further entry, and of each custom attribute whose name
 * SCIM's core schema has too. The setting may be right, so the doctor does not call this. */
void setup_attributes_warn(const char *setting);

#endif
