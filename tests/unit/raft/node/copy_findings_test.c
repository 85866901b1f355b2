#include "raft/node/copy_findings.h"

#include <criterion/criterion.h>
#include <stdio.h>

Test(copy_findings, are_the_first_line_of_each_known_kind)
{
    struct copy_findings found = copy_findings_parse(
        bytes_of_text("\nbackup_uncopied_later No.\nbackup_foreign First.\nbackup_foreign "
                      "Second.\ncluster_replaced Last."));
    cr_expect_str_empty(found.uncopied);
    cr_expect_str_eq(found.foreign, "First.");
    cr_expect_str_eq(found.replaced, "Last.");
}

Test(copy_findings, are_printable)
{
    static const char text[] = "backup_uncopied \0\033[2J\xff\r\n";
    struct copy_findings found = copy_findings_parse(bytes_of(text, sizeof(text) - 1));
    cr_expect_str_eq(found.uncopied, "??[2J??");
}

Test(copy_findings, never_show_a_part_of_a_path)
{
    char text[1024];
    snprintf(text, sizeof(text),
             "backup_foreign Delete a/b vault:c/%0300d\ncluster_replaced %0300d", 0, 0);
    struct copy_findings found = copy_findings_parse(bytes_of_text(text));
    cr_expect_str_eq(found.foreign, "Delete a/b ...");
    cr_expect(bytes_of_text(found.replaced).len == COPY_FINDING_BYTES_MAX);
}
