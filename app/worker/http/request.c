#include "app/worker/http/request.h"

#include "app/worker/fastcgi/fcgi_request.h"
#include "app/shared/options.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* The parameters that mean something here: no other HTTP_…, and HTTP_PROXY least of all. Those of
 * the first list come once, the others any number of times. */
/* clang-format off */
#define SINGLE_PARAMETERS(P) \
    P(REQUEST_METHOD) P(REQUEST_URI) P(CONTENT_TYPE) P(CONTENT_LENGTH) P(REQUEST_ID) \
    P(REQUEST_ELSEWHERE) P(REQUEST_CROWDED) P(SERVER_ADDR) P(SERVER_RESTORES_TYPE) \
    P(SERVER_ORIGIN) P(HTTP_AUTHORIZATION) P(HTTP_IDEMPOTENCY_KEY) \
    P(HTTP_CONTENT_RANGE) P(HTTP_LAST_EVENT_ID) P(HTTP_ROLLCALL_PROBE) P(HTTP_ROLLCALL_RUN)
#define REPEATED_PARAMETERS(P) \
    P(HTTP_IF_MATCH) P(HTTP_IF_NONE_MATCH) P(HTTP_CONTENT_ENCODING) P(HTTP_ACCEPT) \
    P(HTTP_USER_AGENT) P(HTTP_HOST) P(HTTP_ORIGIN) P(HTTP_SEC_FETCH_SITE) P(SERVER_PORT)
/* clang-format on */

#define PARAMETER_VALUE(name) name,
#define PARAMETER_TEXT(name)  [name] = {#name "=", sizeof(#name "=") - 1},

enum parameter {
    SINGLE_PARAMETERS(PARAMETER_VALUE) SINGLE,
    SINGLE_LAST = SINGLE - 1,
    REPEATED_PARAMETERS(PARAMETER_VALUE) PARAMETERS
};

static const struct {
    const char *text;
    size_t len;
} parameter_names[] = {SINGLE_PARAMETERS(PARAMETER_TEXT) REPEATED_PARAMETERS(PARAMETER_TEXT)};

/* Which parameter this entry is; PARAMETERS for one that means nothing here. */
static size_t find_parameter(const char *entry)
{
    size_t i = 0, len = (size_t)(strchrnul(entry, '=') - entry) + 1;
    while (i < PARAMETERS &&
           (parameter_names[i].len != len || memcmp(entry, parameter_names[i].text, len) != 0))
        i++;
    return i;
}

static bool is_of_a_proxy(const char *entry)
{
    static const char *const beginnings[] = {
        "HTTP_FORWARDED=",        "HTTP_X_FORWARDED_",    "HTTP_X_REAL_IP=",  "HTTP_VIA=",
        "HTTP_CF_CONNECTING_IP=", "HTTP_TRUE_CLIENT_IP=", "HTTP_X_CLIENT_IP="};
    for (size_t i = 0; i < ARRAY_LEN(beginnings); i++)
        if (strncmp(entry, beginnings[i], strlen(beginnings[i])) == 0)
            return true;
    return false;
}

/* One pass over the environment; nullptr where a parameter is not there. False: one is doubled. */
static bool collect(char **environment, const char *values[SINGLE],
                    struct request_lines lines[PARAMETERS - SINGLE], bool *forwarded)
{
    for (; *environment != nullptr; environment++) {
        size_t i = find_parameter(*environment);
        if (i == PARAMETERS) {
            *forwarded |= is_of_a_proxy(*environment);
            continue;
        }
        const char *value = *environment + parameter_names[i].len;
        if (i >= SINGLE) {
            struct request_lines *many = &lines[i - SINGLE];
            if (many->count == REQUEST_LINES_MAX)
                return false;
            many->line[many->count++] = value;
            continue;
        }
        if (values[i] != nullptr)
            return false;
        values[i] = value;
    }
    return true;
}

const char *const method_names[METHOD_OTHER + 1] = {
    [METHOD_GET] = "GET",         [METHOD_HEAD] = "HEAD",   [METHOD_POST] = "POST",
    [METHOD_PUT] = "PUT",         [METHOD_PATCH] = "PATCH", [METHOD_DELETE] = "DELETE",
    [METHOD_OPTIONS] = "OPTIONS", [METHOD_OTHER] = "other",
};

static enum method method_of(const char *text)
{
    enum method method = METHOD_GET;
    while (method < METHOD_OTHER && strcmp(text, method_names[method]) != 0)
        method++;
    return method;
}

/* -1 for what is no digit. By table: the digits of an id are random, which branches take badly. */
static int hex_value(uint8_t byte)
{
    static const uint8_t plus_one[256] = {
        ['0'] = 1,  ['1'] = 2,  ['2'] = 3,  ['3'] = 4,  ['4'] = 5,  ['5'] = 6,
        ['6'] = 7,  ['7'] = 8,  ['8'] = 9,  ['9'] = 10, ['a'] = 11, ['b'] = 12,
        ['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16, ['A'] = 11, ['B'] = 12,
        ['C'] = 13, ['D'] = 14, ['E'] = 15, ['F'] = 16,
    };
    return plus_one[byte] - 1;
}

/* 32 hexadecimal digits, of either case. */
static bool parse_id(struct bytes text, struct request_id *ret_id)
{
    struct request_id id;
    if (text.len != 2 * sizeof(id.at))
        return false;
    for (size_t i = 0; i < sizeof(id.at); i++) {
        int high = hex_value(text.at[2 * i]), low = hex_value(text.at[2 * i + 1]);
        if (high < 0 || low < 0)
            return false;
        id.at[i] = (uint8_t)(high << 4 | low);
    }
    *ret_id = id;
    return true;
}

struct request_id request_random_id(void)
{
    struct request_id id;
    ssize_t got = getrandom(id.at, sizeof(id.at), 0);
    /* Up to 256 bytes are given in one piece (getrandom(2)); without them no write is safe. */
    assert(got == (ssize_t)sizeof(id.at));
    return id;
}

/* CONTENT_LENGTH; SIZE_MAX when it is none. Missing or empty it says nothing: `otherwise`. */
static size_t declared_length(const char *text, size_t otherwise)
{
    size_t value = 0;
    if (text == nullptr || *text == '\0')
        return otherwise;
    for (; *text != '\0'; text++) {
        if (*text < '0' || *text > '9' || value > SIZE_MAX / 100)
            return SIZE_MAX;
        value = value * 10 + (size_t)(*text - '0');
    }
    return value;
}

/* Returns true if the text has a host, and needs no escaping in a header or in JSON. */
static bool is_origin(const char *text)
{
    size_t len =
        strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-:/[]");
    return text[len] == '\0' && len > 0 && len <= OPTIONS_URL_BYTES_MAX && text[len - 1] != '/';
}

/* Returns the value of a parameter; it is empty if the parameter is missing. */
static struct bytes value_of(const char *text)
{
    return bytes_of_text(text != nullptr ? text : "");
}

/* Reads up to the separator, which is skipped, or else to the end. */
static struct bytes get_until(struct reader *in, uint8_t separator)
{
    const uint8_t *end = memchr(in->at, separator, reader_left(in));
    struct bytes part = get_raw(in, end != nullptr ? (size_t)(end - in->at) : reader_left(in));
    in->at += end != nullptr;
    return part;
}

/* Returns what follows the scheme of an origin. It is empty for the origin `null`. */
static const char *authority_of(const char *origin)
{
    const char *slashes = strstr(origin, "://");
    return slashes != nullptr ? slashes + strlen("://") : "";
}

/*
 * Browsers say in Sec-Fetch-Site whose page sends a request. Older ones only send Origin, which is
 * then compared with what was asked for. A front replaces Host, so SERVER_ORIGIN comes first.
 * Debian's fastcgi_params removes the port from Host, so SERVER_PORT completes it.
 */
static bool is_cross_origin(const char *asked_origin,
                            const struct request_lines lines[PARAMETERS - SINGLE])
{
    const char *site = lines[HTTP_SEC_FETCH_SITE - SINGLE].line[0];
    const char *origin = lines[HTTP_ORIGIN - SINGLE].line[0];
    const char *port = lines[SERVER_PORT - SINGLE].line[0];
    if (site != nullptr)
        return strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0;
    if (origin == nullptr)
        return false;
    const char *page = authority_of(origin);
    const char *host =
        asked_origin != nullptr ? authority_of(asked_origin) : lines[HTTP_HOST - SINGLE].line[0];
    if (host == nullptr || *host == '\0' || strncasecmp(page, host, strlen(host)) != 0)
        return true;
    const char *page_port = page + strlen(host), *colon = strrchr(host, ':');
    if (port == nullptr || (colon != nullptr && strchr(colon, ']') == nullptr))
        return *page_port != '\0';
    if (*page_port == '\0')
        return strcmp(port, bytes_begin(bytes_of_text(origin), "https:") ? "443" : "80") != 0;
    return *page_port != ':' || strcmp(page_port + 1, port) != 0;
}

const char *request_read(char **environment, struct bytes body, bool too_big,
                         struct request *ret_request)
{
    const char *values[SINGLE] = {nullptr};
    struct request_lines lines[PARAMETERS - SINGLE] = {{.count = 0}};
    bool forwarded = false, single = collect(environment, values, lines, &forwarded);
    struct reader uri = reader_of(value_of(values[REQUEST_URI]));
    struct request request = {.method = METHOD_OTHER, .path = get_until(&uri, '?')};
    if (values[REQUEST_METHOD] != nullptr && values[REQUEST_URI] != nullptr)
        request.method = method_of(values[REQUEST_METHOD]);
    *ret_request = request;
    if (values[REQUEST_METHOD] == nullptr || values[REQUEST_URI] == nullptr)
        return "the web server did not say what was requested";
    if (!single)
        return "a header field or parameter of the request is repeated too often";
    size_t declared = declared_length(values[CONTENT_LENGTH], body.len);
    if (declared > REQUEST_BODY_BYTES_MAX && declared != SIZE_MAX)
        too_big = true; /* nginx does not pass on what it need not read */
    if (!too_big && declared != body.len)
        return "the body is not as long as Content-Length says";

    request.forwarded = forwarded;
    request.cross_origin = is_cross_origin(values[SERVER_ORIGIN], lines);
    request.host = value_of(lines[HTTP_HOST - SINGLE].line[0]);
    request.query = get_raw(&uri, reader_left(&uri));
    request.content_type = value_of(values[CONTENT_TYPE]);
    request.if_match = lines[HTTP_IF_MATCH - SINGLE];
    request.if_none_match = lines[HTTP_IF_NONE_MATCH - SINGLE];
    request.content_encoding = lines[HTTP_CONTENT_ENCODING - SINGLE];
    request.accept = lines[HTTP_ACCEPT - SINGLE];
    request.user_agent = value_of(lines[HTTP_USER_AGENT - SINGLE].line[0]);
    request.last_event_id = values[HTTP_LAST_EVENT_ID];
    request.idempotency_key = values[HTTP_IDEMPOTENCY_KEY];
    request.run = values[HTTP_ROLLCALL_RUN];
    request.partial = values[HTTP_CONTENT_RANGE] != nullptr;
    request.address = value_of(values[SERVER_ADDR]);
    if (values[SERVER_ORIGIN] != nullptr && is_origin(values[SERVER_ORIGIN]))
        request.origin = bytes_of_text(values[SERVER_ORIGIN]);
    request.authorization = value_of(values[HTTP_AUTHORIZATION]);
    if (!too_big)
        request.body = body;
    request.too_big = too_big;
    request.probe = values[HTTP_ROLLCALL_PROBE] != nullptr;
    request.crowded = value_of(values[REQUEST_CROWDED]).len > 0;
    request.elsewhere = value_of(values[REQUEST_ELSEWHERE]).len > 0;
    request.restores_type = values[SERVER_RESTORES_TYPE] != nullptr;
    if (!parse_id(value_of(values[REQUEST_ID]), &request.id))
        request.id = request_random_id();
    *ret_request = request;
    return nullptr;
}

/* --- Content-Type: type "/" subtype *( OWS ";" OWS [ name "=" ( token / quoted ) ] ) ---------- */

/* RFC 9110 §5.6.2. */
static bool is_token_byte(uint8_t byte)
{
    return (byte >= '0' && byte <= '9') || ((byte | 0x20) >= 'a' && (byte | 0x20) <= 'z') ||
           (byte != '\0' && strchr("!#$%&'*+-.^_`|~", byte) != nullptr);
}

static struct bytes get_token(struct reader *in)
{
    const uint8_t *start = in->at;
    while (in->at != in->end && is_token_byte(*in->at))
        in->at++;
    return bytes_of(start, (size_t)(in->at - start));
}

static bool get_byte(struct reader *in, uint8_t byte)
{
    if (in->at == in->end || *in->at != byte)
        return false;
    in->at++;
    return true;
}

static void skip_blanks(struct reader *in)
{
    while (in->at != in->end && (*in->at == ' ' || *in->at == '\t'))
        in->at++;
}

static bool get_quoted(struct reader *in)
{
    if (!get_byte(in, '"'))
        return false;
    while (in->at != in->end && *in->at != '"') {
        if (*in->at == '\\')
            in->at++;
        if (in->at != in->end)
            in->at++;
    }
    return get_byte(in, '"');
}

static bool equals_ignoring_case(struct bytes a, const char *b)
{
    return a.len == strlen(b) && strncasecmp((const char *)a.at, b, a.len) == 0;
}

static bool ends_with_json(struct bytes subtype)
{
    static const char suffix[] = "+json";
    size_t len = sizeof(suffix) - 1;
    return subtype.len > len &&
           equals_ignoring_case(bytes_of(subtype.at + subtype.len - len, len), suffix);
}

/* The parameters mean nothing here, but must be ones: "application/json, text/plain" is no type. */
static bool parameters_are_good(struct reader *in)
{
    for (;;) {
        skip_blanks(in);
        if (in->at == in->end)
            return true;
        if (!get_byte(in, ';'))
            return false;
        skip_blanks(in);
        if (get_token(in).len == 0)
            continue; /* a trailing ';' */
        if (!get_byte(in, '=') || (get_token(in).len == 0 && !get_quoted(in)))
            return false;
    }
}

/* The subtype of application/SUBTYPE; empty for any other, or for what is no type. */
static struct bytes application_subtype(const struct request *request)
{
    struct reader in = reader_of(request->content_type);
    skip_blanks(&in);
    struct bytes type = get_token(&in);
    bool slash = get_byte(&in, '/');
    struct bytes subtype = get_token(&in);
    if (!slash || !equals_ignoring_case(type, "application") || !parameters_are_good(&in))
        subtype.len = 0;
    return subtype;
}

bool request_is_json(const struct request *request)
{
    struct bytes subtype = application_subtype(request);
    return equals_ignoring_case(subtype, "json") || ends_with_json(subtype);
}

bool request_is_form(const struct request *request)
{
    return equals_ignoring_case(application_subtype(request), "x-www-form-urlencoded");
}

bool request_is_merge_patch(const struct request *request)
{
    struct bytes subtype = application_subtype(request);
    return equals_ignoring_case(subtype, "merge-patch+json") ||
           equals_ignoring_case(subtype, "json");
}

/* A list of codings; an empty element is none, and neither is "identity". */
bool request_is_coded(const struct request *request)
{
    for (uint32_t i = 0; i < request->content_encoding.count; i++) {
        struct reader in = reader_of(bytes_of_text(request->content_encoding.line[i]));
        while (reader_left(&in) > 0) {
            skip_blanks(&in);
            struct bytes coding = get_token(&in);
            skip_blanks(&in);
            bool ended = reader_left(&in) == 0 || get_byte(&in, ',');
            if (!ended || (coding.len > 0 && !equals_ignoring_case(coding, "identity")))
                return true;
        }
    }
    return false;
}

/* The parameter q among those that `in` is at, in thousandths; 1000 without it. */
static int get_weight(struct reader *in)
{
    int weight = 1000;
    for (skip_blanks(in); get_byte(in, ';'); skip_blanks(in)) {
        skip_blanks(in);
        bool is_q = equals_ignoring_case(get_token(in), "q");
        if (!get_byte(in, '=') || get_quoted(in))
            continue;
        struct bytes value = get_token(in);
        if (!is_q || value.len == 0 || (value.at[0] != '0' && value.at[0] != '.'))
            continue;
        struct reader digits = reader_of(value);
        (void)get_byte(&digits, '0');
        (void)get_byte(&digits, '.');
        weight = 0;
        for (int unit = 100; unit > 0; unit /= 10) {
            uint8_t digit = (uint8_t)(get_u8(&digits) - '0');
            weight += digit <= 9 ? unit * digit : 0;
        }
    }
    return weight;
}

/* The weight that Accept gives to exactly this media range (RFC 9110 §12.4.2); -1 if none. */
static int weight_of(const struct request *request, const char *range)
{
    for (uint32_t i = 0; i < request->accept.count; i++) {
        for (const char *at = request->accept.line[i]; *at != '\0'; at += strcspn(at, ",")) {
            at += strspn(at, " \t,");
            size_t len = strcspn(at, " \t,;");
            if (equals_ignoring_case(bytes_of(at, len), range)) {
                struct reader in = reader_of(bytes_of_text(at + len));
                return get_weight(&in);
            }
        }
    }
    return -1;
}

bool request_prefers(const struct request *request, const char *type, const char *other)
{
    int weight = weight_of(request, type), rival = weight_of(request, other);
    if (rival >= 0)
        return weight > rival;
    if (strncmp(other, "application/", strlen("application/")) == 0)
        rival = weight_of(request, "application/*");
    return weight > 0 && weight >= (rival >= 0 ? rival : weight_of(request, "*/*"));
}

const char *request_scim_media_type(const struct request *request)
{
    return request_prefers(request, "application/json", SCIM_MEDIA_TYPE) ? "application/json"
                                                                         : SCIM_MEDIA_TYPE;
}

/* --- query ------------------------------------------------------------------------------------ */

int request_decode(struct bytes text, struct writer *out)
{
    for (size_t i = 0; i < text.len; i++) {
        uint8_t byte = text.at[i];
        if (byte == '+') {
            byte = ' ';
        } else if (byte == '%') {
            int high = text.len - i > 2 ? hex_value(text.at[i + 1]) : -1;
            int low = text.len - i > 2 ? hex_value(text.at[i + 2]) : -1;
            if (high < 0 || low < 0)
                return -EINVAL;
            byte = (uint8_t)(high << 4 | low);
            i += 2;
        }
        put_u8(out, byte);
    }
    return out->bad ? -EINVAL : 0;
}

/* The next pair of the query; false when there is none. The value is empty when there is no '='. */
static bool next_pair(struct reader *in, struct bytes *ret_name, struct bytes *ret_value)
{
    if (reader_left(in) == 0)
        return false;
    struct reader pair = reader_of(get_until(in, '&'));
    *ret_name = get_until(&pair, '=');
    *ret_value = get_raw(&pair, reader_left(&pair));
    return true;
}

/* Is the name, as it was sent, this one? Names are encoded as values are. */
static bool is_name(struct bytes sent, struct bytes wanted)
{
    uint8_t text[REQUEST_NAME_BYTES_MAX];
    struct writer out = writer_of(text, sizeof(text));
    return request_decode(sent, &out) == 0 && bytes_equal(writer_bytes(&out), wanted);
}

bool request_next_name(struct reader *in, uint8_t store[static REQUEST_NAME_BYTES_MAX],
                       struct bytes *ret_name)
{
    struct writer out = writer_of(store, REQUEST_NAME_BYTES_MAX);
    struct bytes sent, value;
    if (!next_pair(in, &sent, &value))
        return false;
    *ret_name = request_decode(sent, &out) == 0 ? writer_bytes(&out) : sent;
    return true;
}

int request_parameter_next(struct reader *in, const char *name, struct writer *out)
{
    struct bytes wanted = bytes_of_text(name), found, value;
    while (next_pair(in, &found, &value))
        if (is_name(found, wanted))
            return request_decode(value, out) == 0 ? 1 : -EINVAL;
    return 0;
}

bool request_has_parameter(const struct request *request, const char *name)
{
    struct reader in = reader_of(request->query);
    struct writer nothing = writer_of(nullptr, 0);
    return request_parameter_next(&in, name, &nothing) != 0;
}

int request_parameter(const struct request *request, const char *name, struct writer *out)
{
    struct reader in = reader_of(request->query);
    int found = request_parameter_next(&in, name, out);
    struct writer nothing = writer_of(nullptr, 0);
    if (found == 1 && request_parameter_next(&in, name, &nothing) != 0)
        return -EINVAL;
    return found;
}
