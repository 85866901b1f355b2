/* tests/e2e/post_test.py has real certificates and connections. */
#include "app/sender/authorities.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <stdlib.h>
#include <unistd.h>

Test(authorities, are_loaded_again_only_after_a_change, .init = cr_redirect_stderr)
{
    char path[] = "/tmp/rollcall-authorities-XXXXXX";
    int fd = mkstemp(path);
    struct authorities authorities = {.bundle = path};
    X509_STORE *first = authorities_store(&authorities);
    cr_assert(X509_STORE_up_ref(first) == 1);
    cr_expect(authorities_store(&authorities) == first);
    cr_expect(write(fd, "\n", 1) == 1);
    cr_expect(authorities_store(&authorities) != first);
    X509_STORE_free(first);
    X509_STORE_free(authorities.store);
    close(fd);
    unlink(path);
}
