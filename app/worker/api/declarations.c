#include "app/worker/api/declarations.h"

#include "app/worker/http/exchange.h"
#include "raft/base/json.h"

#include <stdio.h>

#define PATH_BYTES_MAX (sizeof(DECLARED_ENTERPRISE_URN ":") + DECLARED_NAME_BYTES_MAX)
#define ITEM_BYTES_MAX                                                                \
    (40 + DECLARED_NAME_BYTES_MAX + JSON_STRING_BYTES_MAX(DECLARED_LABEL_BYTES_MAX) + \
     PATH_BYTES_MAX)

static struct declared declared;

void declarations_set(const char *setting)
{
    const char *fault = declared_read(bytes_of_text(setting != nullptr ? setting : ""), &declared);
    assert(fault == nullptr);
}

const struct declared *declarations_all(void)
{
    return &declared;
}

static void add_item(struct writer *out, const struct declared_attribute *attribute)
{
    char path[PATH_BYTES_MAX];
    const char *urn = declared_extension(attribute);
    (void)snprintf(path, sizeof(path), "%s%s%s", urn != nullptr ? urn : "",
                   urn != nullptr ? ":" : "", attribute->field);
    json_begin(out, nullptr, '{');
    json_add_string(out, "name", bytes_of_text(attribute->name));
    json_add_string(out, "label", bytes_of_text(attribute->label));
    json_add_string(out, "path", bytes_of_text(path));
    json_end(out, '}');
}

void declarations_get(struct exchange *x)
{
    uint8_t body[DECLARED_MAX * ITEM_BYTES_MAX];
    struct writer out = writer_of(body, sizeof(body));
    json_begin(&out, nullptr, '[');
    for (unsigned i = 0; i < declared.count; i++)
        add_item(&out, &declared.at[i]);
    json_end(&out, ']');
    assert(!out.bad);
    respond(x, &(struct response){.status = 200,
                                  .content_type = "application/json",
                                  .cache_control = "private, no-cache",
                                  .body = writer_bytes(&out)});
}
