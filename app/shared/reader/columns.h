/*
 * The columns of a CSV file, or the fields of JSON objects, and the fields of a user that they
 * fill. Names are compared without case, blanks, hyphens, underscores, dots and `[remarks]`.
 *
 * The reader serves import and rosters. A roster is a customer's upload (app/connector/file). Its
 * columns are chosen on a page, so its messages name no option of a command.
 */
#ifndef ROLLCALL_SHARED_READER_COLUMNS_H
#define ROLLCALL_SHARED_READER_COLUMNS_H

#include "raft/base/csv.h"
#include "app/shared/reader/why.h"
#include "raft/directory/protocol/user.h"

#define COLUMN_NAME_BYTES 96u

/* The user field that a column fills. The first values equal those of enum user_text. */
enum column_field {
    COLUMN_NAME = USER_TEXT_name,
    COLUMN_EMAIL = USER_TEXT_email,
    COLUMN_GIVEN = USER_TEXTS_COUNT,
    COLUMN_FAMILY,
    COLUMN_LOGIN,     /* used as the name if the row has no name */
    COLUMN_PRINCIPAL, /* userPrincipalName: the email, if there is no email column */
    COLUMN_TITLE,     /* The fields from here to COLUMN_BLOCKED are attributes and groups. */
    COLUMN_DEPARTMENT,
    COLUMN_PHONE,
    COLUMN_MOBILE,
    COLUMN_EXTERNAL_ID,
    COLUMN_EMPLOYEE_NUMBER,
    COLUMN_START, /* Only a roster has these three fields. */
    COLUMN_END,
    COLUMN_MANAGER,
    COLUMN_GROUPS,
    COLUMN_ACTIVE,
    COLUMN_BLOCKED,
    COLUMN_ID,      /* the old id; a row that has one may have an empty name */
    COLUMN_IGNORED, /* --columns says to ignore the column. */
    COLUMN_NOTE,    /* the column `line` or `reason`, which import adds to FILE.refused */
    COLUMN_UNKNOWN,
    COLUMN_FIELDS,
};

/* A bit for each field that says who a person is. A header names some of them. */
#define COLUMNS_PERSON_FIELDS ((2u << COLUMN_PRINCIPAL) - 1)

static inline bool column_is_attribute(enum column_field field)
{
    return field >= COLUMN_TITLE && field <= COLUMN_BLOCKED;
}

static inline bool column_is_status(enum column_field field)
{
    return field == COLUMN_ACTIVE || field == COLUMN_BLOCKED;
}

/* What the value `T` means in a status column (status.c). */
enum column_meaning { MEANS_TRUE, MEANS_TERMINATED, MEANS_EITHER };

struct column {
    char name[COLUMN_NAME_BYTES]; /* as spelled in the file, truncated if too long */
    enum column_field field;
    unsigned also; /* a bit for each further enum column_field that the column fills */
    /* If several columns fill one field, the nonempty one with the lowest rank is used. */
    uint8_t rank;
    bool is_type;      /* The column holds the row's type, such as `user` or `group`. */
    bool is_of_groups; /* Only groups have a value in this column, as in `memberCount`. */
    bool is_secondary; /* --columns has `active=` or `blocked=`, but does not name this column. */
    bool is_unclear;   /* `is_secondary` is set, and a value that may be a status was ignored. */
    bool holds_addresses;
    bool holds_objects; /* A value is an array of objects. */
    bool holds_status;  /* Its values look like an account status (status_survey()). */
    /*
     * A weaker hint than `holds_status`. It stops the import only if the file has no recognized
     * status column (status_settle()).
     */
    bool may_hold_status;
    /*
     * This status column has kinds of employment, such as `Full-time`. A person who has left may
     * keep that value, so status_settle() still looks for a status in other columns.
     */
    bool holds_employment;
    bool holds_t, holds_a_or_l; /* A value is that letter, in either case. */
    bool holds_capital_t, holds_f;
    bool holds_other_than_t;          /* A value is neither empty nor that letter. */
    bool holds_status_word;           /* A value is a word such as `Active` or `Suspended`. */
    bool is_no_status;                /* Its name rules out a status, so words need no lookup. */
    enum column_meaning meaning_of_t; /* status_settle_letters() sets it. */
    bool holds_lists;                 /* It lists groups with a separator other than the comma. */
    /*
     * The kind of status column that the name suggests: COLUMN_ACTIVE, COLUMN_BLOCKED or
     * COLUMN_UNKNOWN. It is 0 until status_needs_value() computes it.
     */
    enum column_field likeness;
};

static inline bool column_fills(const struct column *column, unsigned field)
{
    return column->field == field || (column->also >> field & 1) != 0;
}

/* Column names that mean one field. `keys` is a list in the form for columns_is_among(). */
struct columns_known {
    enum column_field field;
    uint8_t rank;
    const char *keys;
};

struct columns_roster {
    /* These names are looked up before the usual ones. */
    const struct columns_known *known;
    size_t known_count;
    /* Only the chosen columns are used. The name of another one only sets its `likeness`. */
    bool is_fixed;
    /* lines_open() fails as soon as the file exceeds one of these limits. */
    uint32_t rows_max, cells_max;
};

/* No more choices that name a column fit into 4,000 bytes. */
#define COLUMNS_CHOICES_MAX 800u

struct columns {
    const struct columns_roster *roster; /* nullptr for import; set it before columns_init() */
    const char *chosen;                  /* the value of --columns, or "" without that option */
    /* `chosen` is parsed once into these fields, because any cell may be compared with it. */
    unsigned chosen_fields; /* a bit for each enum column_field */
    uint32_t choices;
    struct columns_choice {
        uint64_t name; /* the hash of the column's key */
        enum column_field field;
    } choice[COLUMNS_CHOICES_MAX];
    uint32_t count;
    struct column at[CSV_FIELDS_MAX];
};

extern const struct columns columns_usual; /* the mapping that applies without --columns */

/* Initialises an empty mapping, and validates `chosen` (--columns), which is not copied. */
[[nodiscard]] bool columns_init(struct columns *columns, const char *chosen,
                                char why[static WHY_BYTES]);
/* Returns the name by which --columns calls a field, up to COLUMN_IGNORED. */
const char *columns_field_name(enum column_field field);
/* Maps a column name to a user field. The returned column is not added to `columns`. */
struct column columns_describe(const struct columns *columns, struct bytes name);
/* Returns the COLUMNS_PERSON_FIELDS that this name is chosen or usual for. It is much cheaper. */
unsigned columns_person_fields(const struct columns *columns, struct bytes name);
/* Normalises a name for comparison, with a blank at each end: `E-Mail` becomes " email ". */
void columns_put_key(struct bytes name, char ret_key[static COLUMN_NAME_BYTES]);
/* Returns the last part of a nested field's name: `email` for `profile.email`. */
struct bytes columns_last_part(const struct column *column);
/* Returns true if --columns names a field that is nested under `path`. */
bool columns_enter(const struct columns *columns, struct bytes path);
/* Returns true if --columns names an element of this array by its position, as `emails.0` does. */
bool columns_index(const struct columns *columns, struct bytes path);
/* Returns true if --columns has `active=` or `blocked=`, even with nothing after the `=`. */
bool columns_choose_status(const struct columns *columns);
bool columns_same_name(struct bytes a, struct bytes b);
/* Returns true if the name is in `words`, a list of the form " one two ". */
bool columns_is_among(struct bytes name, const char *words);
/* Returns true if the name contains one of `stems`, a list of the form "one two ". */
bool columns_has_stem(struct bytes name, const char *stems);
/* Returns the first column of this field, or nullptr. */
const struct column *columns_find(const struct columns *columns, enum column_field field);

/* Completes the mapping after all rows were seen. Fails if it would lose the name or the email. */
[[nodiscard]] bool columns_settle(struct columns *columns, bool csv, char why[static WHY_BYTES]);
/*
 * Lists the imported columns with their fields if `used` is true, and otherwise the columns that
 * are not imported. A long list is truncated.
 */
void columns_list(const struct columns *columns, bool used, char ret_list[static WHY_BYTES]);

#endif
