#include "app/worker/api/user_list.h"

#include "app/worker/api/reading.h"
#include "app/worker/api/state.h"
#include "raft/directory/protocol/fold.h"
#include "raft/directory/protocol/user_csv.h"

/* The search parameters. A query may have only one of them. */
static const struct {
    const char *name;
    enum call_by by;
} ways[] = {{"name", CALL_BY_NAME}, {"email", CALL_BY_EMAIL}, {"prefix", CALL_BY_BEGINNING}};

/* Reads the search parameter, if any, into x->call.ask.list. Returns nullptr, or what is wrong. */
static const char *look_for(struct exchange *x)
{
    struct call_list *list = &x->call.ask.list;
    for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
        struct writer out = writer_of(x->text, USER_NAME_BYTES_MAX);
        if (!request_has_parameter(&x->request, ways[i].name))
            continue;
        if (list->by != CALL_BY_ID)
            return "only one of `name`, `email` and `prefix` can be given";
        if (request_parameter(&x->request, ways[i].name, &out) < 0)
            return "`name`, `email` and `prefix` must be percent-encoded, at most 1024 bytes long, "
                   "and given once";
        list->by = (uint8_t)ways[i].by;
        list->text = writer_bytes(&out);
        if (list->by == CALL_BY_EMAIL)
            listing_restore_pluses(x->request.query, x->text, list->text.len);
    }
    if (list->by == CALL_BY_BEGINNING && list->text.len > LISTING_PREFIX_BYTES_MAX)
        return "`prefix` must be at most 254 bytes";
    return json_utf8_valid(list->text) ? nullptr : "`name`, `email` and `prefix` must be UTF-8";
}

/* Parses a search cursor such as "7-name-Alice". Returns false if the text is not one. */
static bool read_cursor(struct bytes text, struct call_list *list)
{
    struct reader in = reader_of(text);
    list->after = json_get_u64(&in);
    bool by_name = bytes_begin(bytes_of(in.at, reader_left(&in)), "-name-");
    json_get_literal(&in, by_name ? "-name-" : "-email-");
    list->after_by = by_name ? USER_TEXT_name : USER_TEXT_email;
    list->after_text = get_raw(&in, reader_left(&in));
    return !in.bad && list->after > 0 && list->after <= USER_ID_MAX &&
           list->after_text.len <= (by_name ? USER_NAME_BYTES_MAX : USER_EMAIL_BYTES_MAX);
}

/* Reads `after` or `from`, where the list begins. Returns nullptr, or what is wrong. */
static const char *read_begin(struct exchange *x)
{
    struct call_list *list = &x->call.ask.list;
    struct writer out = writer_of(x->text + list->text.len, sizeof(x->text) - list->text.len);
    int found = request_parameter(&x->request, "from", &out);
    bool searches = list->by == CALL_BY_BEGINNING;
    if (reading_number(&x->request, "after", 0, USER_ID_MAX, &list->after) < 0)
        return "`after` must be the id of a user, given once";
    if (searches && request_has_parameter(&x->request, "after"))
        return "with `prefix` use `from`, as in `Link`, instead of `after`: the list is not sorted "
               "by id";
    if (found == 0)
        return nullptr;
    return found > 0 && searches && read_cursor(writer_bytes(&out), list)
               ? nullptr
               : "`from` must be copied from the `Link` to the next page, with the same `prefix`, "
                 "and given once";
}

/*
 * Chooses the output format by the Accept header. Among equal q-values, JSON wins, then NDJSON. The
 * default is JSON.
 */
static enum listing_form form_of(const struct request *request)
{
    static const char json[] = "application/json", ndjson[] = "application/x-ndjson";
    bool lines = request_prefers(request, ndjson, json);
    if (request_prefers(request, "text/csv", lines ? ndjson : json))
        return LISTING_CSV;
    return lines ? LISTING_NDJSON : LISTING_JSON;
}

/* Reads the query parameters that are specific to /users. Returns nullptr, or what is wrong. */
static const char *read_query(struct exchange *x)
{
    struct listing *l = &x->state->listing;
    l->form = form_of(&x->request);
    int exact = reading_choice(&x->request, "exact", "false", "true");
    if (exact < 0)
        return "`exact` must be `true` or `false`, given once";
    l->csv_mode = exact > 0 ? CSV_EXACT : CSV_GUARDED;
    int active = reading_choice(&x->request, "active", "false", "true");
    if (active < 0)
        return "`active` must be `true` or `false`, given once";
    if (request_has_parameter(&x->request, "active"))
        x->call.ask.list.activity = active > 0 ? ACTIVITY_ACTIVE : ACTIVITY_INACTIVE;
    int claimed = reading_choice(&x->request, "claimed", "false", "true");
    if (request_has_parameter(&x->request, "claimed")) {
        if (claimed < 0 || x->call.ask.list.activity == ACTIVITY_INACTIVE)
            return "`claimed` must be `true` or `false`, given once; it selects among active users";
        x->call.ask.list.activity = claimed > 0 ? ACTIVITY_CLAIMED : ACTIVITY_UNCLAIMED;
        x->request.route.links = claimed > 0 ? 0 : OR_MAPPING_LINK;
    }
    int confirmed = reading_choice(&x->request, "confirmed", "false", "true");
    if (request_has_parameter(&x->request, "confirmed")) {
        if (confirmed < 0 || x->call.ask.list.activity > ACTIVITY_ACTIVE)
            return "`confirmed` must be `true` or `false`, given once and without `claimed`; it "
                   "selects among active users";
        x->call.ask.list.activity = confirmed > 0 ? ACTIVITY_CONFIRMED : ACTIVITY_UNCONFIRMED;
        x->request.route.links = confirmed > 0 ? 0 : OR_MAPPING_LINK;
    }
    const char *fault = look_for(x);
    return fault != nullptr ? fault : read_begin(x);
}

static void put_user(struct writer *out, const struct exchange *x, struct reader *in)
{
    struct user user = user_get(in);
    if (x->state->listing.form == LISTING_CSV)
        user_csv_put(out, &user, x->state->listing.csv_mode);
    else
        user_json_put(out, &user);
    if (x->state->listing.form == LISTING_NDJSON)
        put_text(out, "\n");
}

/* Writes the parameter that continues the list after this user. read_begin parses it. */
static void put_cursor(struct writer *out, const struct exchange *x, struct reader *in)
{
    const struct call_list *list = &x->call.ask.list;
    const struct user last = user_get(in), *user = &last;
    put_text(out, list->by == CALL_BY_BEGINNING ? "&from=" : "&after=");
    put_decimal(out, user->id);
    if (list->by != CALL_BY_BEGINNING || out->bad)
        return;
    bool by_name = fold_begins(user->name, list->text);
    put_text(out, by_name ? "-name-" : "-email-");
    listing_put_encoded(out, by_name ? user->name : user->email);
}

/* Writes the cursor and the filters for the Link to the next page. */
static void put_after(struct writer *out, const struct exchange *x, struct reader *in)
{
    const struct call_list *list = &x->call.ask.list;
    put_cursor(out, x, in);
    /* listing.c skips over a user by calling this function with a writer that has no room. The user
     * has been read from `in` by now, so nothing is left to do. */
    if (out->bad)
        return;
    for (size_t i = 0; i < ARRAY_LEN(ways); i++) {
        if (list->by != (uint8_t)ways[i].by)
            continue;
        put_text(out, "&");
        put_text(out, ways[i].name);
        put_text(out, "=");
        listing_put_encoded(out, list->text);
    }
    static const char *const activities[] = {[ACTIVITY_ANY] = "",
                                             [ACTIVITY_ACTIVE] = "&active=true",
                                             [ACTIVITY_INACTIVE] = "&active=false",
                                             [ACTIVITY_CLAIMED] = "&claimed=true",
                                             [ACTIVITY_UNCLAIMED] = "&claimed=false",
                                             [ACTIVITY_CONFIRMED] = "&confirmed=true",
                                             [ACTIVITY_UNCONFIRMED] = "&confirmed=false"};
    put_text(out, activities[list->activity]);
    put_text(out, x->state->listing.csv_mode == CSV_EXACT ? "&exact=true" : "");
}

const char *user_list_begin(struct exchange *x)
{
    static const struct listing_kind users = {"/users", CALL_BY_ID, put_user, put_after,
                                              NO_SUCH_USER};
    const char *fault = listing_begin(x, &users);
    return fault != nullptr ? fault : read_query(x);
}
