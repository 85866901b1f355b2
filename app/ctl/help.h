/* Prints --help. deploy/manual, deploy/completion and deploy/docs/generate.py parse its layout. */
#ifndef ROLLCALL_CTL_HELP_H
#define ROLLCALL_CTL_HELP_H

/* Describes the command or group that `words` name. Without words it lists the commands, and with
 * the word "all" it describes each. Returns false, and prints nothing, if the name is unknown. */
bool ctl_help(int count, char **words);

#endif
