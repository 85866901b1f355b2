/* The words that HR systems use for statuses, and the names of their columns. */
#ifndef ROLLCALL_SHARED_READER_WORDS_H
#define ROLLCALL_SHARED_READER_WORDS_H

#include "raft/base/bytes.h"

/*
 * Names of columns, in the form for columns_is_among(). A roster's preview proposes to use these
 * columns. Import stops if one of them seems to disable a user, until --columns names it.
 */
#define WORDS_STATUS_COLUMNS                                                                    \
    " positionstatus employmentstatus employeestatus workerstatus lifecyclestatus activestatus" \
    " hrstatus active? active(y/n) currentlyactive beschäftigungsstatus mitarbeiterstatus "
#define WORDS_END_COLUMNS                                                                         \
    " terminationdate termdate enddate lastday lastworkingday lastdayofwork leavingdate exitdate" \
    " employmentenddate separationdate contractenddate contractends dateofleaving dateleft"       \
    " leftdate lefton leaverdate dateoftermination dateterminated terminatedon dateofexit"        \
    " endofemployment lastdayofemployment lastworkingdate lastworkday"                            \
    " austrittsdatum austritt austrittam ausgetretenam ausgeschiedenam vertragsende"              \
    " beschäftigungsende endedesarbeitsverhältnisses letzterarbeitstag datedesortie"              \
    " datededépart fechadebaja datumuitdienst "
/* These may also be about something else, so a preview only asks for them. */
#define WORDS_POSSIBLE_END_COLUMNS                                                              \
    " endat endsat endedat endson contractend endofcontract employmentend leavedate leftat"     \
    " departuredate employeeleavedatetime validuntil validto activeuntil employeduntil expires" \
    " expiresat expireson expiredat expiry expirydate expirationdate accountexpires"            \
    " accountexpirationdate lastdayworked "

/* Import prefers a column `Email` to these, and a roster does the opposite. */
#define WORDS_WORK_EMAIL_COLUMNS " workcontactworkemail primaryworkemail emailprimarywork "

/* These words disable a user in any status column. */
#define WORDS_DISABLED                                                                            \
    " inactive disabled deactivated suspended deprovisioned staged blocked blocksignin"           \
    " signinblocked archived deleted terminated notactive deactive locked banned revoked"         \
    " offboarded ldapblocked accountdisable accountdisabled inaktiv deaktiviert gesperrt inactif" \
    " désactivé suspendu inactivo suspendido "

enum words_status {
    WORDS_UNKNOWN,
    WORDS_ACTIVE,   /* such as `Hired` */
    WORDS_ON_LEAVE, /* such as `Parental leave` */
    /* It begins with a word such as `Resigned`, which is also said of people who still work. */
    WORDS_LEAVING,
    /* It begins with such a word and also has the word `leave`, as `Left on garden leave` does. */
    WORDS_LEAVING_OR_ON_LEAVE,
    WORDS_INACTIVE, /* It begins with an inactive word, as `Terminated - Voluntary` does. */
};

/* Reads a value of an `active` column that is neither yes or no, nor a word such as `Enabled`. */
enum words_status words_read_status(struct bytes text);
/* Returns true if `leave` is one of the words of a status. */
bool words_has_leave(struct bytes text);

#endif
