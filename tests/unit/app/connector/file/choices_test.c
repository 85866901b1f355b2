#include "app/connector/file/choices.h"

#include <criterion/criterion.h>
#include <stdio.h>

/* `fields` are those of the memo, which the source has as a JSON string. */
static bool recalls_access(const char *fields)
{
    static struct choices choices;
    char source[256];
    snprintf(source, sizeof(source), "{\"memo\":\"{%s}\"}", fields);
    choices_recall(&choices, bytes_of_text(source));
    return choices.named_access;
}

#define STATUSES(list) "\\\"statuses\\\":\\\"" list "\\\""

Test(file_choices, an_early_memo_names_access_if_one_of_its_explanations_does)
{
    cr_assert(recalls_access(STATUSES("In post=active,X=inactive")));
    cr_assert(!recalls_access(STATUSES("X=inactive")));
    cr_assert(!recalls_access(STATUSES("")));
}

Test(file_choices, a_memo_that_says_whether_it_names_access_is_believed)
{
    cr_assert(recalls_access(STATUSES("") ",\\\"names_access\\\":true"));
    cr_assert(!recalls_access(STATUSES("In post=active") ",\\\"names_access\\\":false"));
}
