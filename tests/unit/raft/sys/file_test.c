#include "raft/sys/file.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

Test(file, a_replaced_file_is_read_whole_or_up_to_the_size_but_not_through_a_link)
{
    char path[] = "/tmp/rollcall-file-XXXXXX", text[16] = "";
    cr_assert_not_null(mkdtemp(path));
    int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cr_assert_geq(directory, 0);
    cr_expect_eq(file_read_at(directory, "a", text, sizeof(text)), -ENOENT);
    cr_expect_eq(file_read(path, text, sizeof(text)), -EISDIR);

    cr_expect_eq(file_replace_at(directory, "a", bytes_of_text("the old text")), 0);
    cr_expect_eq(file_replace_at(directory, "a", bytes_of_text("new text")), 0);
    cr_expect_eq(file_read_at(directory, "a", text, 3), 3);
    cr_expect_str_eq(text, "new");
    cr_expect_eq(file_read_at(directory, "a", text, sizeof(text)), 8);
    cr_expect_str_eq(text, "new text");

    cr_expect_eq(symlinkat("a", directory, "link"), 0);
    cr_expect_eq(file_read_at(directory, "link", text, sizeof(text)), -ELOOP);

    unlinkat(directory, "a", 0);
    unlinkat(directory, "link", 0);
    close(directory);
    cr_expect_eq(rmdir(path), 0, "a temporary file is left");
}
