/* Serves GET /directories and GET /tokens when the query has `offset`, `search`, `person` or
 * `filter`. See raft/directory/protocol/overview.h. */
#include "app/worker/api/admin/admin.h"

#include "app/worker/api/person_search.h"
#include "app/worker/api/reading.h"
#include "raft/directory/protocol/overview.h"

#define DEFAULT_LIMIT    100u
#define PEOPLE_BYTES_MAX (OVERVIEW_PEOPLE_MAX * PERSON_SEARCH_JSON_BYTES_MAX)

static_assert(PEOPLE_BYTES_MAX <= LISTING_EXTRA_BYTES_MAX, "a directory fits with its people");

static struct overview_query query_of(const struct exchange *x)
{
    struct overview_query query;
    (void)overview_query_read(x->call.ask.list.text, &query);
    return query;
}

static void add_people(struct writer *out, const struct exchange *x, struct reader *in)
{
    json_add_bool(out, "more_people", get_u8(in) != 0);
    struct reader people = reader_of(get_bytes(in));
    json_begin(out, "people", '[');
    for (const char *comma = ""; !people.bad && reader_left(&people) > 0; comma = ",") {
        put_text(out, comma);
        person_search_put(out, x, &people);
    }
    json_end(out, ']');
    in->bad |= people.bad;
}

static void put_item(struct writer *out, const struct exchange *x, struct reader *in)
{
    uint8_t buffer[OVERVIEW_MARKS_BYTES_MAX];
    struct writer marks = writer_of(buffer, sizeof(buffer));
    struct admin_object object = get_admin_object(in);
    uint32_t status = get_u32(in);
    overview_put_marks(&marks, status);
    fields_put(out, x, &object);
    if (object.type == ADMIN_DIRECTORY) {
        role_list_json(out, "marks", writer_bytes(&marks));
        json_add_string(out, "connection",
                        bytes_of_text(connection_state_text(status >> OVERVIEW_STATE_SHIFT)));
    }
    if (query_of(x).seeks_person)
        add_people(out, x, in);
    json_end(out, '}');
}

static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct overview_query query = query_of(x);
    (void)get_admin_object(in);
    (void)get_u32(in);
    if (query.seeks_person) {
        (void)get_u8(in);
        (void)get_bytes(in);
    }
    put_text(out, "&offset=");
    put_decimal(out, query.offset + x->state->listing.limit);
    put_text(out, query.only_warned ? "&warnings=true" : "");
    put_text(out, query.only_marked ? "&filter=marked" : "");
    put_text(out, query.seeks_person ? "&person=" : query.search.len > 0 ? "&search=" : "");
    listing_put_encoded(out, query.search);
}

static bool seeks_person(const struct request *request, enum admin_type type)
{
    return type == ADMIN_DIRECTORY && request_has_parameter(request, "person");
}

static const char *read_person(struct exchange *x, struct overview_query *query)
{
    if (query->only_marked || request_has_parameter(&x->request, "search"))
        return "with `person`, leave out `search` and `filter`";
    query->seeks_person = true;
    x->state->listing.extra_bytes = PEOPLE_BYTES_MAX;
    return person_search_read(x, &query->search);
}

static const char *read_query(struct exchange *x, enum admin_type type)
{
    const struct request *request = &x->request;
    struct writer search = writer_of(x->text, OVERVIEW_SEARCH_BYTES_MAX);
    struct writer packed = writer_of(x->command, sizeof(x->command));
    /* A request that gets here without a token has admin rights. If the token is one that is stored
     * in the cluster, the node validates it. */
    struct overview_query query = {
        .type = (uint8_t)type,
        .role = (uint8_t)(x->scope.role != TOKEN_NONE ? x->scope.role : TOKEN_ADMIN),
        .only_warned = type == ADMIN_DIRECTORY && request_has_parameter(request, "warnings"),
        .only_marked = request_has_parameter(request, "filter")};
    if (request_has_parameter(request, "after") ||
        request_has_parameter(request, type == ADMIN_TOKEN ? "directory" : "customer_id"))
        return seeks_person(request, type)
                   ? "with `person`, leave out `after` and `customer_id`"
                   : "with `offset`, `search` or `filter`, leave out `after`, `customer_id` and "
                     "`directory`";
    if (reading_number(request, "offset", 0, UINT32_MAX, &query.offset) < 0)
        return "`offset` must be a number from 0 to 4294967295, given once";
    if (request_parameter(request, "search", &search) < 0 ||
        !json_utf8_valid(writer_bytes(&search)))
        return "`search` must be at most 256 bytes of UTF-8, percent-encoded, and given once";
    if (query.only_warned && reading_choice(request, "warnings", "false", "true") <= 0)
        return "`warnings` must be `true`, given once; leave it out for all directories";
    if (query.only_marked && reading_choice(request, "filter", "", "marked") <= 0)
        return "`filter` must be `marked`, given once; leave it out for all directories";
    query.search = writer_bytes(&search);
    const char *fault = seeks_person(request, type) ? read_person(x, &query) : nullptr;
    if (fault != nullptr)
        return fault;
    overview_query_put(&packed, &query);
    x->call.ask.list.text = writer_bytes(&packed);
    if (x->state->listing.limit == 0) {
        x->state->listing.limit = DEFAULT_LIMIT;
        x->call.ask.list.limit = DEFAULT_LIMIT + 1;
    }
    return nullptr;
}

bool overviews_get(struct exchange *x, enum admin_type type)
{
    static const struct listing_kind kinds[] = {
        [ADMIN_DIRECTORY] = {"/directories", CALL_BY_OVERVIEW, put_item, put_after, nullptr},
        [ADMIN_TOKEN] = {"/tokens", CALL_BY_OVERVIEW, put_item, put_after, nullptr}};
    if (!request_has_parameter(&x->request, "offset") &&
        !request_has_parameter(&x->request, "search") &&
        !request_has_parameter(&x->request, "filter") && !seeks_person(&x->request, type))
        return false;
    const char *fault = listing_begin(x, &kinds[type]);
    listing_ask(x, fault != nullptr ? fault : read_query(x, type));
    return true;
}
