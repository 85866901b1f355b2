/* tests/e2e/webhooks/post_test.py has real certificates and connections. */
#include "app/shared/authorities.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <unistd.h>

Test(authorities, are_loaded_again_only_after_a_change, .init = cr_redirect_stderr)
{
    char path[] = "/tmp/rollcall-authorities-XXXXXX";
    int fd = mkstemp(path);
    struct authorities authorities = {.bundle = path};
    SSL_CTX *tls = SSL_CTX_new(TLS_client_method());
    cr_assert(authorities_apply(&authorities, tls));
    uintptr_t first = (uintptr_t)authorities.store;
    cr_expect(authorities_apply(&authorities, tls) && (uintptr_t)authorities.store == first);
    cr_expect(write(fd, "\n", 1) == 1);
    cr_expect(authorities_apply(&authorities, tls) && (uintptr_t)authorities.store != first);
    SSL_CTX_free(tls);
    X509_STORE_free(authorities.store);
    close(fd);
    unlink(path);
}
