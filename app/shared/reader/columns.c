#include "app/shared/reader/columns.h"

#include "app/shared/reader/words.h"
#include "raft/base/siphash.h"

#include <ctype.h>
#include <string.h>

/* The known column names, in the form that columns_put_key() writes. */
static const struct columns_known known[] = {
    {COLUMN_NAME, 0, " fullname displayname formatted anzeigename nomcomplet "},
    {COLUMN_NAME, 1, " name "},
    {COLUMN_NAME, 2, " realname contactname employeename commonname cn "},
    {COLUMN_GIVEN, 0, " firstname givenname forename first given vorname prénom "},
    {COLUMN_GIVEN, 1, " legalfirstname payrollfirstname legalnamefirstname "},
    {COLUMN_FAMILY, 0, " lastname familyname surname last family sn nachname nom "},
    {COLUMN_FAMILY, 1, " legallastname payrolllastname legalnamelastname "},
    {COLUMN_EMAIL, 0,
     " email mail emailaddress mailaddress primaryemail primaryemailaddress primarysmtpaddress"
     " emailadresse adresseemail courriel email1value email1address emailemail "},
    {COLUMN_EMAIL, 1, " workemail email(work) businessemail useremail "},
    {COLUMN_EMAIL, 2, WORDS_WORK_EMAIL_COLUMNS},
    {COLUMN_LOGIN, 0, " username login customattributesusername "},
    {COLUMN_LOGIN, 1, " nickname "},
    {COLUMN_PRINCIPAL, 0, " userprincipalname upn "},
    {COLUMN_TITLE, 0,
     " jobtitle employeetitle businesstitle organizationtitle organization1title"
     " customattributesjobtitle "},
    {COLUMN_TITLE, 1, " title position "},
    {COLUMN_DEPARTMENT, 0,
     " department dept departmentname organizationdepartment organization1department abteilung"
     " département customattributesdepartment customattributesdepartmentname "},
    {COLUMN_PHONE, 0, " workphone businessphone officephone phone(work) "},
    {COLUMN_PHONE, 1,
     " phone phonenumber telephone telephonenumber tel primaryphone phone1value telefon "
     "téléphone phonephone "},
    {COLUMN_MOBILE, 0, " mobile mobilephone mobilenumber cellphone mobiltelefon "},
    {COLUMN_EXTERNAL_ID, 0, " externalid scimexternalid "},
    {COLUMN_EXTERNAL_ID, 1, " idpid "},
    {COLUMN_EMPLOYEE_NUMBER, 0,
     " employeenumber employeeno personalnummer customattributesemployeenumber "},
    {COLUMN_EMPLOYEE_NUMBER, 1, " employeeid "},
    {COLUMN_GROUPS, 0,
     " groups group group1 group2 group3 group4 group5 group6 group7 group8 group9 groupname"
     " groupnames usergroups groupmembership groupmemberships memberof ismemberof gruppe gruppen"
     " groupe groupes "},
    {COLUMN_ACTIVE, 0,
     " active isactive enabled isenabled accountenabled status accountstatus userstatus"
     " signinstatus activated isactivated accountactive accountstate userstate useraccountcontrol"
     " uac enableduser aktiv actif statut "},
    /* `state` may also be part of a postal address; status.c decides by the values. */
    {COLUMN_ACTIVE, 1, " state "},
    {COLUMN_BLOCKED, 0,
     " blocked isblocked blockcredential blocksignin signinblocked suspended issuspended disabled"
     " isdisabled accountdisabled inactive deactivated archived gesperrt isinactive isdeactivated"
     " isarchived deleted isdeleted banned isbanned locked islocked accountlocked nsaccountlock"
     " blockedat suspendedat disabledat deactivatedat deletedat "},
    {COLUMN_ID, 0, " id "},
    {COLUMN_NOTE, 0, " line reason "},
};

/* TYPES lists columns that hold a row's type. OF_GROUPS lists columns that only groups have. */
#define TYPES                                                                              \
    " object type kind class objectclass objecttype objectcategory resourcetype"           \
    " metaresourcetype @odatatype typename entitytype recordtype principaltype membertype" \
    " recipienttype recipienttypedetails "
#define OF_GROUPS                                                                           \
    " members membercount memberscount directmemberscount uniquemember memberuid subgroups" \
    " subgroupcount grouptype grouptypes groupcategory groupscope securityenabled "

/* Prefixes and suffixes that are removed before a column's name is looked up. */
static const char *const prefixes[] = {"user.", "human.", "traits.", "profile.", "name.", "'"};
static const char *const suffixes[] = {"(required)", "(optional)"};

/* The fields that --columns can name. */
static const char *const field_names[COLUMN_IGNORED + 1] = {
    "name",       "email",          "given",      "family", "login",
    "principal",  "title",          "department", "phone",  "mobile",
    "externalId", "employeeNumber", "start",      "end",    "manager",
    "groups",     "active",         "blocked",    "id",     "ignore"};

#define ROSTER_FIELDS (1u << COLUMN_START | 1u << COLUMN_END | 1u << COLUMN_MANAGER)

const struct columns columns_usual = {.chosen = ""};

const char *columns_field_name(enum column_field field)
{
    assert(field <= COLUMN_IGNORED);
    return field_names[field];
}

void columns_put_key(struct bytes name, char ret_key[static COLUMN_NAME_BYTES])
{
    size_t len = 1;
    ret_key[0] = ' ';
    while (name.len > 0 && len < COLUMN_NAME_BYTES - 2 && (name.at[0] != '[' || len == 1)) {
        size_t blanks = csv_blank_len(name);
        if (blanks == 0 && strchr("-_.*:[]", name.at[0]) == nullptr)
            ret_key[len++] = (char)user_text_lower(name.at[0]);
        name = bytes_from(name, blanks > 0 ? blanks : 1);
    }
    memcpy(ret_key + len, " ", 2);
}

struct bytes columns_last_part(const struct column *column)
{
    const char *dot = strrchr(column->name, '.');
    return bytes_of_text(dot != nullptr ? dot + 1 : column->name);
}

bool columns_same_name(struct bytes a, struct bytes b)
{
    char key[2][COLUMN_NAME_BYTES];
    columns_put_key(a, key[0]);
    columns_put_key(b, key[1]);
    return strcmp(key[0], key[1]) == 0;
}

bool columns_is_among(struct bytes name, const char *words)
{
    char key[COLUMN_NAME_BYTES];
    columns_put_key(name, key);
    return key[1] != ' ' && strstr(words, key) != nullptr;
}

bool columns_has_stem(struct bytes name, const char *stems)
{
    char key[COLUMN_NAME_BYTES];
    columns_put_key(name, key);
    for (size_t len; (len = strcspn(stems, " ")) > 0; stems += len + 1) {
        if (memmem(key, strlen(key), stems, len) != nullptr)
            return true;
    }
    return false;
}

/* --- the option --columns FIELD=COLUMN,... ---------------------------------------------------- */

/* Parses the next FIELD=COLUMN pair and advances `*chosen`. Returns FIELD, or COLUMN_UNKNOWN. */
static enum column_field take_choice(const char **chosen, struct bytes *ret_name)
{
    struct bytes pair = bytes_of(*chosen, strcspn(*chosen, ","));
    size_t len = strcspn(*chosen, "=,");
    *chosen += pair.len + ((*chosen)[pair.len] != '\0');
    *ret_name = csv_trim(bytes_from(pair, len + (len < pair.len)));
    for (unsigned field = 0; field <= COLUMN_IGNORED && len < pair.len; field++) {
        if (columns_same_name(bytes_of(pair.at, len), bytes_of_text(field_names[field])))
            return (enum column_field)field;
    }
    return COLUMN_UNKNOWN;
}

bool columns_enter(const struct columns *columns, struct bytes path)
{
    char start[COLUMN_NAME_BYTES + 2];
    snprintf(start, sizeof(start), "%.*s.", (int)path.len, (const char *)path.at);
    struct bytes name;
    for (const char *at = columns->chosen; *at != '\0';)
        if (take_choice(&at, &name) != COLUMN_IGNORED && name.len > path.len &&
            strncasecmp((const char *)name.at, start, strlen(start)) == 0)
            return true;
    return false;
}

bool columns_index(const struct columns *columns, struct bytes path)
{
    struct bytes name;
    for (const char *at = columns->chosen; *at != '\0';) {
        if (take_choice(&at, &name) == COLUMN_IGNORED || name.len < path.len + 2 ||
            user_text_compare(bytes_of(name.at, path.len), path) != 0)
            continue;
        const uint8_t *rest = name.at + path.len;
        if (rest[0] == '.' && rest[1] >= '0' && rest[1] <= '9')
            return true;
    }
    return false;
}

static bool columns_is_chosen(const struct columns *columns, enum column_field field)
{
    return (columns->chosen_fields >> field & 1) != 0;
}

bool columns_choose_status(const struct columns *columns)
{
    return columns_is_chosen(columns, COLUMN_ACTIVE) || columns_is_chosen(columns, COLUMN_BLOCKED);
}

static uint64_t hash_name(struct bytes name)
{
    char key[COLUMN_NAME_BYTES];
    columns_put_key(name, key);
    return siphash((struct siphash_key){0}, bytes_of_text(key));
}

bool columns_init(struct columns *columns, const char *chosen, char why[static WHY_BYTES])
{
    columns->chosen = chosen != nullptr ? chosen : "";
    columns->count = columns->choices = columns->chosen_fields = 0;
    struct bytes name;
    for (const char *at = columns->chosen; *at != '\0';) {
        enum column_field field = take_choice(&at, &name);
        columns->chosen_fields |= 1u << field;
        if (name.len == 0 || field == COLUMN_UNKNOWN)
            continue;
        if (columns->choices == COLUMNS_CHOICES_MAX)
            return WHY(why, "over %u columns are chosen", COLUMNS_CHOICES_MAX);
        columns->choice[columns->choices++] = (struct columns_choice){hash_name(name), field};
    }
    if (columns->roster != nullptr)
        return !columns_is_chosen(columns, COLUMN_UNKNOWN) ||
               WHY(why, "`columns` takes FIELD=COLUMN,... with the fields externalId, email, name, "
                        "given, family, login, title, department, employeeNumber, manager, groups, "
                        "active, blocked, start, end and ignore");
    return (columns->chosen_fields & (1u << COLUMN_UNKNOWN | ROSTER_FIELDS)) == 0 ||
           WHY(why, "--columns takes FIELD=COLUMN,... with the fields name, given, family, login, "
                    "principal, email, title, department, phone, mobile, externalId, "
                    "employeeNumber, groups, active, blocked, id and ignore");
}

/* --- the mapping ------------------------------------------------------------------------------ */

static const struct columns_known *find_known(const struct columns_known *table, size_t count,
                                              const char *key)
{
    for (size_t i = 0; i < count; i++) {
        if (strstr(table[i].keys, key) != nullptr)
            return &table[i];
    }
    return nullptr;
}

static void look_up(const struct columns_roster *roster, struct bytes name, struct column *column)
{
    char key[COLUMN_NAME_BYTES];
    for (size_t i = 0; i < ARRAY_LEN(prefixes); i++) {
        if (bytes_begin(name, prefixes[i]))
            name = bytes_from(name, strlen(prefixes[i]));
    }
    columns_put_key(name, key);
    for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
        char *suffix = strstr(key, suffixes[i]);
        if (suffix != nullptr)
            memcpy(suffix, " ", 2);
    }
    const struct columns_known *found =
        roster != nullptr ? find_known(roster->known, roster->known_count, key) : nullptr;
    if (found == nullptr)
        found = find_known(known, ARRAY_LEN(known), key);
    if (found != nullptr) {
        column->field = found->field;
        column->rank = found->rank;
    }
}

/*
 * A column that a roster's confirmed settings do not name is unused, even if its name is known.
 * If it is named like a status or an end date, status_survey() must still read it as one.
 */
static void leave_unused(struct column *column)
{
    if (column->field == COLUMN_END)
        column->likeness = COLUMN_BLOCKED;
    else if (column_is_status(column->field) && column->rank == 0)
        column->likeness = column->field;
    column->field = COLUMN_UNKNOWN;
}

/* Stores a column's name, and returns the text by which --columns calls the column. */
static struct bytes set_name(const struct columns *columns, struct bytes name,
                             struct column *column)
{
    size_t len = name.len < COLUMN_NAME_BYTES ? name.len : COLUMN_NAME_BYTES - 1;
    while (len < name.len && len > 0 && (name.at[len] & 0xc0) == 0x80)
        len--;
    if (len > 0)
        memcpy(column->name, name.at, len);
    if (columns->roster == nullptr)
        return name;
    /* A roster's choices are made from the stored names, and commas separate those choices. */
    for (char *comma = column->name; (comma = strchr(comma, ',')) != nullptr;)
        *comma = ' ';
    return bytes_of_text(column->name);
}

static unsigned chosen_fields_of(const struct columns *columns, struct bytes name)
{
    unsigned fields = 0;
    uint64_t hash = columns->choices > 0 ? hash_name(name) : 0;
    for (uint32_t i = 0; i < columns->choices; i++)
        fields |= columns->choice[i].name == hash ? 1u << columns->choice[i].field : 0;
    return fields;
}

unsigned columns_person_fields(const struct columns *columns, struct bytes name)
{
    char key[COLUMN_NAME_BYTES];
    columns_put_key(name, key);
    unsigned fields = chosen_fields_of(columns, name);
    for (size_t i = 0; i < ARRAY_LEN(known) && isalpha((unsigned char)key[1]); i++) {
        if (known[i].field <= COLUMN_PRINCIPAL && strstr(known[i].keys, key) != nullptr)
            fields |= 1u << known[i].field;
    }
    return fields & COLUMNS_PERSON_FIELDS;
}

struct column columns_describe(const struct columns *columns, struct bytes name)
{
    const struct columns_roster *roster = columns->roster;
    struct column column = {.field = COLUMN_UNKNOWN};
    name = set_name(columns, csv_trim(name), &column);
    column.also = chosen_fields_of(columns, name);
    /*
     * --columns may map one column to several fields, as in `externalId=Key,id=Key`. The field with
     * the highest enum value moves to `column.field`, and the others stay in `column.also`. That
     * favours groups, status and id, which come late in the enum and whose code reads only
     * `column.field`.
     */
    if (column.also != 0) {
        column.field = (enum column_field)(31 - __builtin_clz(column.also));
        column.also ^= 1u << column.field;
        return column;
    }
    column.is_secondary = columns_choose_status(columns);
    column.is_type = roster == nullptr && columns_is_among(name, TYPES);
    column.is_of_groups = roster == nullptr && columns_is_among(name, OF_GROUPS);
    look_up(roster, name, &column);
    if (roster != nullptr && (roster->is_fixed || column.field == COLUMN_NOTE))
        leave_unused(&column);
    /*
     * --columns overrides the recognition by name: with `email=Contact`, a column called `Mail` is
     * not used. Status columns stay in use, so that no disabled user is imported as active.
     */
    bool parts =
        columns_is_chosen(columns, COLUMN_GIVEN) || columns_is_chosen(columns, COLUMN_FAMILY);
    if ((columns_is_chosen(columns, column.field) && !column_is_status(column.field)) ||
        (column.field == COLUMN_NAME && parts))
        column.field = COLUMN_UNKNOWN;
    return column;
}

const struct column *columns_find(const struct columns *columns, enum column_field field)
{
    for (uint32_t i = 0; i < columns->count; i++) {
        if (column_fills(&columns->at[i], field))
            return &columns->at[i];
    }
    return nullptr;
}

static bool check_choices(const struct columns *columns, char why[static WHY_BYTES])
{
    struct bytes name;
    for (const char *at = columns->chosen; *at != '\0';) {
        enum column_field field = take_choice(&at, &name);
        bool found = columns->roster == nullptr && !column_is_status(field) &&
                     columns_find(columns, field) != nullptr;
        for (uint32_t i = 0; i < columns->count; i++)
            found |= columns_same_name(name, bytes_of_text(columns->at[i].name));
        if (name.len == 0 || found || field >= COLUMN_IGNORED)
            continue;
        if (columns->roster != nullptr)
            return WHY(why,
                       "it has no column `%.*s`: export that column too, or choose the "
                       "columns again",
                       (int)name.len, (const char *)name.at);
        return WHY(why, "--columns: the file has no column `%.*s` for %s", (int)name.len,
                   (const char *)name.at, field_names[field]);
    }
    return true;
}

static bool check_name(const struct columns *columns, bool csv, char why[static WHY_BYTES])
{
    const struct column *name = columns_find(columns, COLUMN_NAME);
    const struct column *given = columns_find(columns, COLUMN_GIVEN);
    const struct column *family = columns_find(columns, COLUMN_FAMILY);
    if (columns_is_chosen(columns, COLUMN_NAME) || columns_is_chosen(columns, COLUMN_GIVEN) ||
        columns_is_chosen(columns, COLUMN_FAMILY))
        return true;
    bool may_be_family =
        csv && name != nullptr && name->rank == 1 && given != nullptr && family == nullptr;
    if (may_be_family && columns->roster != nullptr)
        return WHY(why,
                   "beside `%s`, the column `%s` may be the full name or the last name: "
                   "choose its field",
                   given->name, name->name);
    if (may_be_family)
        return WHY(why,
                   "beside `%s`, the column `%s` may be the full name or the family name: add "
                   "--columns 'name=%s' or --columns 'family=%s'",
                   given->name, name->name, name->name, name->name);
    if (name != nullptr || (given != nullptr && family != nullptr) ||
        columns_find(columns, COLUMN_LOGIN) != nullptr)
        return true;
    /* Without a name column the email is the name, unless some column seems to hold names. */
    bool has_names = given != nullptr || family != nullptr;
    bool has_email = columns_find(columns, COLUMN_EMAIL) != nullptr ||
                     columns_find(columns, COLUMN_PRINCIPAL) != nullptr;
    for (const struct column *at = columns->at; at < columns->at + columns->count; at++) {
        if (at->holds_objects && at->holds_addresses && !has_email)
            return WHY(why,
                       "if `%s` is the list of users, save it as a file of its own, as with jq; "
                       "otherwise add --columns 'name=COLUMN'",
                       at->name);
        has_names |=
            at->field == COLUMN_UNKNOWN && columns_has_stem(bytes_of_text(at->name), "name ");
    }
    if (!has_names && has_email)
        return true;
    if (columns->roster != nullptr)
        return WHY(why, "no column is known to hold the whole name: choose the column of the full "
                        "name, or those of the first and the last name");
    return WHY(why, "no column is known to hold the whole name: call one `name`, or add --columns "
                    "'name=COLUMN' or --columns 'given=COLUMN,family=COLUMN'; "
                    "--columns 'name=' imports no names");
}

static bool settle_email(struct columns *columns, char why[static WHY_BYTES])
{
    char names[WHY_BYTES / 2] = "";
    if (columns_find(columns, COLUMN_EMAIL) != nullptr || columns_is_chosen(columns, COLUMN_EMAIL))
        return true;
    for (uint32_t i = 0; i < columns->count; i++) {
        struct column *column = &columns->at[i];
        size_t len = strlen(names);
        if (column->field == COLUMN_PRINCIPAL) {
            column->field = COLUMN_EMAIL;
            return true;
        }
        if (column->field == COLUMN_IGNORED)
            continue;
        struct column usual = columns_describe(&columns_usual, bytes_of_text(column->name));
        if (usual.field == COLUMN_EMAIL ||
            (usual.field == COLUMN_PRINCIPAL && column->field == COLUMN_NAME)) {
            /* --columns mapped this column to another field, so it now fills both. */
            column->also |= 1u << COLUMN_EMAIL;
            return true;
        }
        if (column->holds_addresses)
            snprintf(names + len, sizeof(names) - len, "%s`%s`", len > 0 ? ", " : "", column->name);
    }
    if (names[0] != '\0' && columns->roster != nullptr)
        return WHY(why,
                   "no column is known to be the email, but there are addresses in %s: choose "
                   "the column of the email, or choose to ignore these",
                   names);
    return names[0] == '\0' ||
           WHY(why,
               "no column is known to be the email, but there are addresses in %s: add --columns "
               "'email=COLUMN', or --columns 'email=' to import no emails",
               names);
}

/*
 * If the file has both `Job Title` and `Title`, as Outlook's files do, `Title` means Mr or Ms and
 * is not imported.
 */
static void settle_title(struct columns *columns)
{
    bool has_job = false;
    for (uint32_t i = 0; i < columns->count; i++)
        has_job |= columns->at[i].field == COLUMN_TITLE && columns->at[i].rank == 0;
    for (uint32_t i = 0; i < columns->count && has_job; i++) {
        if (columns->at[i].field == COLUMN_TITLE && columns->at[i].rank > 0)
            columns->at[i].field = COLUMN_UNKNOWN;
    }
}

bool columns_settle(struct columns *columns, bool csv, char why[static WHY_BYTES])
{
    settle_title(columns);
    return columns->count == 0 || (check_choices(columns, why) && check_name(columns, csv, why) &&
                                   settle_email(columns, why));
}

void columns_list(const struct columns *columns, bool used, char ret_list[static WHY_BYTES])
{
    ret_list[0] = '\0';
    for (uint32_t i = 0; i < columns->count; i++) {
        const struct column *column = &columns->at[i];
        size_t len = strlen(ret_list);
        if ((column->field <= COLUMN_ID) != used || column->name[0] == '\0')
            continue;
        int more = snprintf(ret_list + len, WHY_BYTES - len, "%s%s%s%s", len > 0 ? ", " : "",
                            used ? field_names[column->field] : "", used ? ": " : "", column->name);
        if (len + (size_t)more + sizeof(", ...") > WHY_BYTES) {
            memcpy(ret_list + len, ", ...", sizeof(", ..."));
            return;
        }
    }
}
