#include "app/documents.h"

#include "app/page.h"
#include "raft/sys/embed.h"

EMBED(openapi_json, "app/openapi.json");

void documents_get_openapi(struct exchange *x)
{
    struct response response = {
        .status = 200,
        .content_type = "application/json",
        .cache_control = "no-cache",
    };
    page_respond(x, &response, embedded(openapi_json, openapi_json_end), NULL);
}
