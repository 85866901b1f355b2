#include "raft/directory/protocol/connection.h"

SCHEMA_FIELD_CODEC(connection_info, CONNECTION_INFO_FIELDS)
SCHEMA_FIELD_CODEC(connection_person, CONNECTION_PERSON_FIELDS)

enum refusal_cause refusal_cause_known(uint64_t number)
{
    return number < REFUSAL_CAUSES ? (enum refusal_cause)number : REFUSED_OTHER;
}

#define CAUSE_WORD(name, word) [name] = (word),

const char *refusal_cause_text(enum refusal_cause cause)
{
    static const char *const words[] = {REFUSAL_CAUSE_WORDS(CAUSE_WORD)};
    return words[refusal_cause_known(cause)];
}

const char *connection_state_text(unsigned state)
{
    static const char *const words[] = {[CONNECTION_UNKNOWN] = "unknown",
                                        [CONNECTION_BLOCKED] = "blocked",
                                        [CONNECTION_WAITING] = "waiting",
                                        [CONNECTION_ATTENTION] = "attention",
                                        [CONNECTION_GOOD] = "good"};
    return words[state < ARRAY_LEN(words) ? state : CONNECTION_UNKNOWN];
}

const char *connection_loss_text(unsigned loss)
{
    static const char *const words[] = {[LOST_CREATION] = "creation",
                                        [LOST_REMOVAL] = "removal",
                                        [LOST_CHANGE] = "change",
                                        [LOST_UNKNOWN] = "unknown"};
    return words[loss < ARRAY_LEN(words) ? loss : LOST_UNKNOWN];
}
