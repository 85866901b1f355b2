/* The index by which the Google source finds a manager. */
#include "app/connector/google/emails.h"

#include "tests/unit/raft/directory/scim/programs.h"

#include <stdio.h>

static struct email_index emails;

static void end(void)
{
    email_index_done(&emails);
}

TestSuite(email_index, .fini = end, .timeout = 120);

Test(email_index, finds_each_of_many_emails_in_any_case)
{
    char email[32];
    must(email_index_find(&emails, "u0@x.example").user == RECORD_NONE);
    for (uint32_t i = 0; i < 100; i++) {
        snprintf(email, sizeof email, "U%u@x.example", i);
        email_index_add(&emails, email, (struct email_owner){.user = i});
    }
    for (uint32_t i = 0; i <= 100; i++) {
        snprintf(email, sizeof email, "u%u@X.example", i);
        must(email_index_find(&emails, email).user == (i < 100 ? i : RECORD_NONE));
    }
}

Test(email_index, an_email_of_two_users_names_nobody)
{
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 1});
    email_index_add(&emails, "ANN@x.example", (struct email_owner){.user = 1});
    must(email_index_find(&emails, "ann@x.example").user == 1);
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 2});
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 1});
    must(email_index_find(&emails, "ann@x.example").user == RECORD_NONE);
}

Test(email_index, emails_are_limited)
{
    emails.count = emails.capacity = EMAIL_INDEX_MAX;
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 1});
    must(emails.full && emails.count == EMAIL_INDEX_MAX);
}

Test(email_index, a_primary_email_that_is_also_listed_as_an_alias_is_no_alias)
{
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 1, .is_alias = true});
    must(email_index_find(&emails, "ann@x.example").is_alias);
    email_index_add(&emails, "ann@x.example", (struct email_owner){.user = 1});
    must(!email_index_find(&emails, "ann@x.example").is_alias);
}
