/*
 * Warnings tell applications and customers what needs attention in a directory. A warning "stands"
 * while it is in effect, and admin/warnings.h says when each kind begins and ends.
 *
 * A "mark" is a label of a directory in the overview. The table in warning.c has a row for each
 * mark, and says which marks are also warnings.
 */
#ifndef ROLLCALL_DIRECTORY_WARNING_H
#define ROLLCALL_DIRECTORY_WARNING_H

#include "raft/directory/protocol/overview.h"

/* The values are stored on disk, so they must not change. WARNING_KEYS and the kinds after it
 * require at least FORMAT_EVIDENCE. */
enum warning_kind {
    WARNING_MASS_REMOVAL,
    WARNING_ROLES_LOST,
    WARNING_RESTORED,
    WARNING_UNCLAIMED,
    WARNING_QUOTA,
    WARNING_SOURCE,
    WARNING_KEYS,
    WARNING_REFUSED,
    WARNING_TOKEN,
    WARNING_DELIVERY,
    WARNING_SKIPPED,
    WARNING_ROLES_KEPT,
    WARNING_SIGN_INS,       /* from FORMAT_REPORTS on */
    WARNING_CUT_OFF,        /* from FORMAT_CAUSES on */
    WARNING_APPLICATION,    /* from FORMAT_APPLICATION on */
    WARNING_GROUP_REPLACED, /* from FORMAT_GROUP_KEYS on */
    WARNING_KINDS
};
static_assert(WARNING_KINDS <= WARNING_STATES_MAX, "each kind has a state");

/* The `cause` of WARNING_KEYS. */
enum warning_keys_cause { KEYS_MISSED = 1, KEYS_ARE_NAMES };

/* The `cause` of WARNING_SOURCE. All but SOURCE_OVERDUE are values of enum source_state. */
enum warning_source_cause {
    SOURCE_OVERDUE,
    SOURCE_FAILING = SOURCE_IS_FAILING,
    SOURCE_HELD = SOURCE_IS_HELD,
    SOURCE_UNPROVEN = SOURCE_IS_UNPROVEN
};

/* The `cause` of WARNING_CUT_OFF. */
enum warning_cut_cause { CUT_NO_TOKEN, CUT_NO_SOURCE, CUT_REVOKED_TOKEN, CUT_WRONG_URL };

static inline bool warning_cut_cause_waits(uint64_t cause)
{
    return cause == CUT_NO_TOKEN || cause == CUT_NO_SOURCE;
}

/* The value of `waits` in a WARNING_DELIVERY that takes effect only after a delay. It is used from
 * FORMAT_CAUSES on. */
#define DELIVERY_WAITS 1u

/*
 * Returns true if this kind of warning can expire without a log entry. For the other kinds, the
 * passing of time can begin a warning but never end it.
 */
static inline bool warning_may_expire(unsigned kind)
{
    return kind == WARNING_MASS_REMOVAL || kind == WARNING_ROLES_LOST;
}

/* Describes one mark (a label in the overview of directories) and the warning that goes with it.
 * `name` is nullptr if the mark has no warning. */
struct warning_traits {
    const char *mark, *name;
    enum warning_kind kind;
    const char *amount_field, *detail_field; /* JSON names of `amount` and `detail`, or nullptr */
    bool amount_is_time;
    const char *remedy; /* how to end the warning, or nullptr if it can be dismissed */
    /* The messages that describe the warning to the customer. If a kind has several, the warning's
     * `detail` is the index into this array, and JSON shows `word` instead of the index. In a
     * message, # stands for `amount`, as a count of people or a date. */
    struct {
        const char *word, *message;
    } cases[4];
    const char *file_messages[4]; /* These replace the messages if the source is a file. */
};
const struct warning_traits *warning_traits_of_mark(enum overview_mark mark);
const struct warning_traits *warning_traits(unsigned kind);

/* A warning is active while the reader's clock is in the range [`from_ms`, `until_ms`). */
struct warning_times {
    uint64_t since_ms, from_ms, until_ms;
};
/* In these macros, `d` is a struct admin_directory or a struct profile_row. */
#define WARNING_TIMES(d, kind)                                                                    \
    warning_times(kind,                                                                           \
                  (const uint64_t[]){(d).mass_since_ms, (d).lost_since_ms, (d).restored_since_ms, \
                                     (d).unclaimed_since_ms, (d).quota_since_ms,                  \
                                     (d).source_since_ms},                                        \
                  (d).mass_until_ms, (d).lost_until_ms, (d).source_state, (d).warning_states)
#define WARNING_STANDS(d, kind, now_ms) warning_stands(WARNING_TIMES(d, kind), now_ms)

struct warning_times warning_times(unsigned kind, const uint64_t since_ms[static WARNING_KEYS],
                                   uint64_t mass_until_ms, uint64_t lost_until_ms,
                                   uint64_t source_state, struct bytes states);
bool warning_stands(struct warning_times times, uint64_t now_ms);
/* Returns the enum warning_source_cause of an active `source` warning. If the source is overdue and
 * has another problem too, the result is SOURCE_OVERDUE. */
uint64_t warning_source_state(uint64_t source_state, struct bytes states, uint64_t now_ms);

/* A warning in the form that answers and events carry. Its encoding is stored on disk. */
struct warning {
    uint8_t kind;
    uint64_t since_ms;
    struct warning_values values;
    /* For WARNING_ROLES_LOST a list of roles, and for WARNING_GROUP_REPLACED a packed struct
     * warning_replacement. */
    struct bytes roles;
};
/* clang-format off */
#define WARNING_FIELDS(F) \
    F(u8, kind) F(u64, since_ms) F(u64, values.amount) F(u64, values.detail) F(bytes, roles)
/* clang-format on */
#define WARNINGS_BYTES_MAX \
    (WARNING_KINDS * sizeof(struct warning) + ROLE_LIST_BYTES_MAX + WARNING_REPLACEMENT_BYTES_MAX)

struct warning warning_of(const struct admin_directory *directory, unsigned kind, uint64_t now_ms);
/* Encodes the directory's active warnings into `out`, and returns the encoded bytes. */
struct bytes warning_pack_all(struct writer *out, const struct admin_directory *directory,
                              uint64_t now_ms);
/* Returns true if `packed` is a valid sequence of zero or more encoded warnings. */
bool warning_list_valid(struct bytes packed);

void put_warning(struct writer *out, struct warning warning);
struct warning get_warning(struct reader *in);
void print_warning(struct writer *out, const char *name, struct warning warning);

/* A bit mask of the admin_directory fields that store the directory's warnings. */
#define WARNING_TAGS                                                                          \
    ((ADMIN_BIT(ADMIN_DIRECTORY_mass_users + 1) - ADMIN_BIT(ADMIN_DIRECTORY_mass_since_ms)) | \
     (ADMIN_BIT(ADMIN_DIRECTORY_quota_since_ms + 1) - ADMIN_BIT(ADMIN_DIRECTORY_mass_peak)) | \
     ADMIN_BIT(ADMIN_DIRECTORY_warning_states))

#endif
