#include "app/shared/public_url.h"

static const char *base = "";

void public_url_set(const char *url)
{
    base = url != nullptr ? url : "";
}

struct bytes public_url(void)
{
    struct bytes url = bytes_of_text(base);
    if (url.len > 0 && url.at[url.len - 1] == '/')
        url.len--;
    return url;
}

void public_url_put(struct writer *out, const char *path)
{
    put_raw(out, public_url());
    put_text(out, path);
}
