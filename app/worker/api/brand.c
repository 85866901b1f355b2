#include "app/worker/api/brand.h"

#include "app/shared/options.h"
#include "raft/base/json.h"

static const char *brand = "";

void brand_set(const char *name)
{
    brand = name != NULL ? name : "";
}

void brand_get(struct exchange *x)
{
    uint8_t body[JSON_STRING_BYTES_MAX(OPTIONS_BRAND_BYTES_MAX) + 16];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, NULL, '{');
    json_add_string_or_null(&out, "name", bytes_of_text(brand));
    json_end(&out, '}');
    assert(!out.bad);
    respond(x, &(struct response){.status = 200,
                                  .content_type = "application/json",
                                  .cache_control = "no-cache",
                                  .body = writer_bytes(&out)});
}
