#include "app/worker/api/brand.h"

#include "app/shared/options.h"
#include "raft/base/json.h"

static const char *brand = "";
static const char *logo;

void brand_set(const char *name, const char *logo_url)
{
    brand = name != nullptr ? name : "";
    logo = logo_url;
}

void brand_get(struct exchange *x)
{
    uint8_t body[JSON_STRING_BYTES_MAX(OPTIONS_BRAND_BYTES_MAX + OPTIONS_LOGO_BYTES_MAX) + 32];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, nullptr, '{');
    json_add_string_or_null(&out, "name", bytes_of_text(brand));
    if (logo != nullptr)
        json_add_string(&out, "logo", bytes_of_text(logo));
    json_end(&out, '}');
    assert(!out.bad);
    respond(x, &(struct response){.status = 200,
                                  .content_type = "application/json",
                                  .cache_control = "no-cache",
                                  .body = writer_bytes(&out)});
}
