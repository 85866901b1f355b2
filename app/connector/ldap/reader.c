#include "app/connector/ldap/reader.h"

#include "app/connector/display.h"
#include "app/connector/inventory.h"
#include "app/connector/ldap/cutoff.h"
#include "app/connector/ldap/exclusion.h"
#include "app/connector/ldap/key.h"

#include <stdio.h>

static void choose_key(struct ldap_reader *reader, struct siphash_key seed)
{
    struct session *session = &reader->listing.session;
    struct records directory = {.seed = seed};
    struct error_text error;
    if (inventory_read(reader->target, &directory, &error) != 0) {
        session_fail(session, "%s", error.text);
        session->broken = true;
    }
    ldap_key_choose(session, &directory);
    records_done(&directory);
}

static void report_hidden(struct ldap_reader *reader)
{
    struct hidden_signs signs = {0};
    hidden_search(&signs, &reader->listing, &(struct records){0}, &reader->memo);
    /* An error is ignored here, because confirming a removal repeats the search. */
    session_recover(&reader->listing.session);
    const char *sign = signs.container[RECORD_USER].text;
    if (*sign == '\0')
        sign = signs.container[RECORD_GROUP].text;
    display_clear();
    if (*sign != '\0')
        printf("The next deletion will be held. %s\n", sign);
    hidden_done(&signs);
}

static void report_several_values(const struct ldap_listing *listing)
{
    for (size_t i = 0; i < DIALECT_ATTRIBUTES; i++) {
        if (listing->several[i].users == 0)
            continue;
        display_clear();
        printf("Users with several values of %s: %u, such as %s. Only the first value is copied, "
               "so rules see no other. Give such roles by groups.\n",
               listing->session.dialect.name[i], listing->several[i].users,
               display_label(&listing->records->at[listing->several[i].example]).text);
    }
}

int ldap_reader_read(void *context, struct records *records, struct error_text *ret_error)
{
    struct ldap_reader *reader = context;
    struct session *session = &reader->listing.session;
    struct source_memo *memo = &reader->memo;
    session_open(session, reader->settings);
    if (!session->failed)
        session_add_scope(session, memo);
    if (session->dialect.server == DIALECT_389 && reader->settings->name[DIALECT_KEY] == nullptr)
        choose_key(reader, records->seed);
    struct error_text advice;
    exclusion_follow(session, memo, &advice);
    int result = ldap_listing_read(&reader->listing, records, ret_error);
    if (result != 0)
        return result;
    report_several_values(&reader->listing);
    for (enum record_class kind = RECORD_USER; kind <= RECORD_GROUP; kind++)
        selectors_read(&reader->selectors[kind], &reader->listing, kind, memo);
    if (*advice.text != '\0') {
        records_skip(records, advice.text);
        records_admit_none(records, advice.text);
    }
    /*
     * Looking for containers whose entries are hidden from us visits every entry, so most runs skip
     * it. A dry run and a run with new bases or filters look, to warn the administrator early. A
     * run also looks if the memo lists containers approved as hidden, so that it can drop those
     * that are visible again.
     */
    if (reader->dry_run || memo->stored.scope != memo->seen.scope || memo->stored.count > 0)
        report_hidden(reader);
    if (reader->dry_run && records->groups > 0)
        cutoff_print(&reader->listing);
    return 0;
}

void ldap_reader_done(struct ldap_reader *reader)
{
    ldap_listing_done(&reader->listing);
    hidden_done(&reader->signs);
    selectors_done(&reader->selectors[RECORD_USER]);
    selectors_done(&reader->selectors[RECORD_GROUP]);
    dn_index_done(&reader->disabled);
}
