/*
 * What a directory stores about its warnings from FORMAT_EVIDENCE on. All kinds share the field
 * `warning_states`, so a new kind needs no new field, and is included when a directory moves.
 *
 * The field holds one struct warning_state for each kind in turn, as numbers in the encoding of
 * key.h. Trailing zeros are left out.
 */
#ifndef ROLLCALL_DIRECTORY_WARNING_STATE_H
#define ROLLCALL_DIRECTORY_WARNING_STATE_H

#include "raft/base/bytes.h"

/*
 * Every warning stores two numbers, whose meaning depends on its kind. Generic code, such as the
 * encoder, calls them `amount` and `detail`. The other names are aliases, and the comment on each
 * begins with the kinds of warning that use it.
 */
struct warning_values {
    union {
        uint64_t amount;
        uint64_t users;           /* all kinds that count the affected users */
        uint64_t backup_ms;       /* restored: when the backup was taken */
        uint64_t bytes;           /* quota: the size of the directory */
        uint64_t expires_ms;      /* token: when the token expires */
        uint64_t is_refused;      /* delivery: 1 if a receiver refuses an event */
        uint64_t has_old_cause;   /* roles_kept: 1 if it began before FORMAT_CAUSES */
        uint64_t from_ms;         /* cut_off: when the warning begins (admin/cut_off.h) */
        uint64_t group;           /* group_replaced: the id of the first such group */
        uint64_t announced_large; /* roles_lost: 1 if its last event announced a large loss */
        uint64_t announced_cause; /* source: the `cause` that its last event announced */
        uint64_t is_of_file;      /* source, as it is shown: 1 if the source is a file */
    };
    union {
        uint64_t detail;
        uint64_t cause;            /* source, keys, cut_off: a value of its enum in warning.h */
        uint64_t reason;           /* sign_ins: an enum miss_reason */
        uint64_t groups;           /* refused, group_replaced: the number of affected groups */
        uint64_t quota_bytes;      /* quota: the limit */
        uint64_t waits;            /* delivery: DELIVERY_WAITS or 0 */
        uint64_t has_marked_users; /* roles_kept: 1 if an active user is marked (roles/kept.h) */
        uint64_t has_file_source;  /* source, as it is stored: 1 if the source is a file */
    };
};
static_assert(sizeof(struct warning_values) == 2 * sizeof(uint64_t), "the layout is stored");

struct warning_state {
    uint64_t since_ms; /* when the warning begins, or 0 if it has no cause */
    struct warning_values values;
    /* Events announce when a warning begins and when it ends. Between those two events, `announced`
     * is the `since_ms` that was announced. Otherwise it is 0. `announced_ms` is the time of the
     * last event that announced a beginning (admin/announcement.c). */
    uint64_t announced, announced_ms;
};

#define WARNING_STATES_MAX       16u
#define WARNING_STATE_NUMBERS    (sizeof(struct warning_state) / sizeof(uint64_t))
#define WARNING_STATES_BYTES_MAX (WARNING_STATES_MAX * WARNING_STATE_NUMBERS * 9)

struct warning_state warning_states_get(struct bytes states, unsigned kind);
/* Copies `states` into `buffer` with the state of `kind` replaced, and returns the copy. `states`
 * may point into `buffer`. */
struct bytes warning_states_set(struct bytes states, unsigned kind, struct warning_state state,
                                uint8_t buffer[static WARNING_STATES_BYTES_MAX]);
bool warning_states_valid(struct bytes states);

/* The part of the warning `group_replaced` that does not fit its state (roles/replaced.h). Its
 * texts are cut, because the reply cache must hold a whole directory. */
struct warning_replacement {
    uint64_t round; /* 0 if there is no warning; it is then packed as no bytes */
    struct bytes roles;
    struct bytes group_name; /* with JSON's escapes, but without quotes */
};
#define WARNING_REPLACED_ROLES_BYTES 192u
#define WARNING_GROUP_NAME_BYTES     128u
#define WARNING_REPLACEMENT_BYTES_MAX \
    (16u + WARNING_REPLACED_ROLES_BYTES + WARNING_GROUP_NAME_BYTES)

struct bytes warning_replacement_pack(struct warning_replacement replacement,
                                      uint8_t buffer[static WARNING_REPLACEMENT_BYTES_MAX]);
struct warning_replacement warning_replacement_get(struct bytes packed);
bool warning_replacement_valid(struct bytes packed);

#endif
