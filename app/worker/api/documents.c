#include "app/worker/api/documents.h"

#include "app/worker/http/page.h"
#include "app/shared/public_url.h"
#include "raft/sys/embed.h"

#include <stdlib.h>
#include <string.h>

EMBED(openapi_json, "app/openapi.json");

/* Copies the document, with the public URL as its server and before each problem type. The key
 * "/problems/{type}" is a path below the server, and stays. */
static void put_with_public_url(struct writer *out, struct bytes document)
{
    static const char server[] = "\"url\": \"/\"";
    for (size_t i = 0; i < document.len; i++) {
        struct bytes rest = bytes_from(document, i);
        put_u8(out, rest.at[0]);
        if (rest.at[0] != '"')
            continue;
        if (bytes_begin(rest, server)) {
            put_text(out, "url\": \"");
            public_url_put(out, "\"");
            i += strlen(server) - 1;
        } else if (bytes_begin(rest, "\"/problems/") && !bytes_begin(rest, "\"/problems/{")) {
            put_raw(out, public_url());
        }
    }
}

void documents_get_openapi(struct exchange *x)
{
    struct response response = {
        .status = 200,
        .content_type = "application/json",
        .cache_control = "no-cache",
    };
    struct bytes document = embedded(openapi_json, openapi_json_end);
    if (public_url().len == 0) {
        page_respond(x, &response, document, nullptr);
        return;
    }
    size_t size = 2 * document.len; /* the URLs add a few KiB */
    uint8_t *owned = malloc(size);
    if (owned == nullptr) {
        respond_refused(x, "the worker has no memory");
        return;
    }
    struct writer out = writer_of(owned, size);
    put_with_public_url(&out, document);
    assert(!out.bad);
    page_respond(x, &response, writer_bytes(&out), owned);
}
