#include "app/connector/ldap/key.h"

struct key_count {
    const struct dialect *dialect;
    const struct records *directory;
    /* How many users have a readable key, and how many of those keys the directory has. */
    uint32_t readable, stored;
};

static void visit_user(void *context, const struct dialect_entry *entry)
{
    struct key_count *count = context;
    char key[DIALECT_KEY_BYTES];
    dialect_record(count->dialect, entry, RECORD_USER, key);
    if (!dialect_is_key(count->dialect, key))
        return;
    count->readable++;
    count->stored += records_find(count->directory, RECORD_USER, bytes_of_text(key)) != RECORD_NONE;
}

/*
 * Tries `attribute` as the key: counts the LDAP users who have a valid value for it, and how many
 * of those values the directory stores as externalId. The search ignores the configured bases and
 * filter, which would find nobody if they were mistyped. Even then the run needs the right
 * attribute, to recognise and deactivate disabled users.
 */
static struct key_count count_keys(struct session *session, const struct records *directory,
                                   const char *attribute)
{
    session->dialect.name[DIALECT_KEY] = attribute;
    struct key_count count = {.dialect = &session->dialect, .directory = directory};
    struct session_search search = {.filter = session->dialect.classes[RECORD_USER],
                                    .attributes = DIALECT_BIT(KEY),
                                    .partial = true,
                                    .visit = visit_user,
                                    .context = &count};
    session_search_all(session, session_roots(session), search);
    /* If the wider search failed, search only the configured base DNs. */
    if (session_recover(session))
        session_search_all(session, &session->bases[RECORD_USER], search);
    session_recover(session);
    return count;
}

static const char *key_for(struct session *session, const struct records *directory)
{
    uint32_t uuids = 0, unique_ids = 0;
    for (uint32_t i = 0; i < directory->count; i++) {
        uuids += dialect_is_key(&dialect_openldap, directory->at[i].key);
        unique_ids += dialect_is_key(&dialect_389, directory->at[i].key);
    }
    /*
     * Stored keys that are UUIDs may come from entryUUID, which release 0.6.0 read, or from
     * ipaUniqueID. The counts below decide between the two.
     */
    bool has_uuids = uuids > unique_ids;
    const char *usual = (has_uuids ? &dialect_openldap : &dialect_389)->name[DIALECT_KEY];
    if ((!has_uuids && unique_ids > 0) || !session_knows(session, DIALECT_FREEIPA_KEY))
        return usual;
    struct key_count of_freeipa = count_keys(session, directory, DIALECT_FREEIPA_KEY);
    if (of_freeipa.readable == 0)
        return usual;
    struct key_count of_usual = count_keys(session, directory, usual);
    bool is_freeipa = has_uuids ? of_freeipa.stored > of_usual.stored : of_usual.readable == 0;
    return is_freeipa ? DIALECT_FREEIPA_KEY : usual;
}

void ldap_key_choose(struct session *session, const struct records *directory)
{
    struct error_text earlier = session->error;
    bool had_failed = session_recover(session);
    const char *key = key_for(session, directory);
    session->dialect.name[DIALECT_KEY] = key;
    if (had_failed)
        session_fail(session, "%s", earlier.text);
}
