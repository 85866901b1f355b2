/* Queries, compared with a walk over all ids that uses neither indexes nor ranks. */
#include "raft/directory/protocol/fold.h"
#include "raft/directory/store/links.h"
#include "tests/unit/raft/directory/scim/people_support.h"

#include <stdio.h>

#define IDS 40u

static struct script s;
static struct chance chance;

TestSuite(scim_select, .timeout = 120);

static uint64_t below(uint64_t n)
{
    return chance_below(&chance, n);
}

/* Returns one of few texts, many of which are equal when they are folded. */
static const char *some_text(void)
{
    static const char *const stems[] = {"a", "A", "\u00f6", "\u00d6", "o\u0308", "b"};
    char *text = (char *)room(32).at;
    if (below(8) == 0)
        (void)snprintf(text, 32, "user-%u", (unsigned)below(IDS));
    else
        (void)snprintf(text, 32, "%s%u@x", stems[below(ARRAY_LEN(stems))], (unsigned)below(6));
    return text;
}

static uint64_t some_ref(void)
{
    return below(3) == 0 ? ref_of(ITEM_GROUP, 1 + below(6)) : ref_of(ITEM_USER, 1 + below(IDS));
}

static void write_something(void)
{
    char json[256];
    uint64_t id = 1 + below(IDS), previous = 0;
    const char *a = some_text(), *b = some_text(), *c = some_text(), *d = some_text();
    (void)snprintf(json, sizeof(json),
                   "{'userName':'%s','displayName':'%s','externalId':'%s','emails':[{'value':'%s',"
                   "'type':'work'},{'value':'%s'}]}",
                   a, b, c, d, c);
    struct writer members = room(16);
    put_u8(&members, MEMBERS_AMEND);
    member_change_put(&members, &previous, (struct member_change){some_ref(), false});
    uint64_t dice = below(16);
    bool may_create = directory_of(&s, "").last_id < IDS;
    if (dice < 3 && may_create)
        (void)add_user(&s, a, dice == 0 ? "" : b);
    else if (dice < 5 && may_create)
        (void)post_user(&s, json);
    else if (dice < 7)
        (void)set_email(&s, id, a);
    else if (dice == 7)
        (void)(below(2) ? put_user(&s, id, json) : patch_user(&s, id, "title", "'t'"));
    else if (dice == 8)
        (void)(below(4) ? delete_user(&s, id)
                        : RUN(&s, USERS_SCIM, scim, SCIM_DELETE, ITEM_GROUP, .id = id % 8));
    else if (dice == 9 && directory_of(&s, "").last_group < IDS)
        (void)RUN(&s, USERS_SCIM, scim, SCIM_CREATE, ITEM_GROUP, .change = quoted(json));
    else
        (void)RUN(&s, USERS_SCIM, scim, SCIM_PATCH, ITEM_GROUP, 1 + id % 6,
                  .members = writer_bytes(&members));
}

static struct bytes folded(const char *text)
{
    struct writer out = room(96);
    fold_put(&out, T(text));
    return writer_bytes(&out);
}

static struct bytes on_ref(uint8_t source, uint64_t ref)
{
    struct writer text = room(24);
    ref_put(&text, ref);
    return compiled(
        (struct filter_node){FILTER_EQ, FILTER_EXACT, source, .operand = writer_bytes(&text)});
}

static struct bytes some_filter(unsigned depth)
{
    static const char *const paths[] = {"userName", "displayName", "emails.value", "emails"};
    static const uint8_t sources[] = {FILTER_ID, FILTER_MEMBERS, FILTER_GROUPS};
    uint64_t dice = below(depth > 0 ? 14 : 9);
    if (dice < 4)
        return term(paths[dice], FILTER_EQ, FILTER_CASELESS, folded(some_text()));
    if (dice < 7)
        return on_ref(sources[dice - 4], some_ref());
    if (dice == 7)
        return term("externalId", FILTER_EQ, FILTER_EXACT, T(some_text()));
    if (dice == 8) {
        struct bytes value = term("value", FILTER_EQ, FILTER_CASELESS, folded(some_text()));
        return term("emails", FILTER_ANY, 0,
                    joined(below(4) ? FILTER_AND : FILTER_OR, equals("type", "work"), value));
    }
    struct bytes first = some_filter(depth - 1);
    if (dice == 9)
        return term("", FILTER_NOT, 0, first);
    return joined(dice < 12 ? FILTER_AND : FILTER_OR, first, some_filter(depth - 1));
}

static bool is_linked(const void *view, uint64_t resource, uint64_t ref)
{
    return links_has(view, 0, resource, ref);
}

static uint64_t order_of(uint64_t ref)
{
    return (uint64_t)ref_type(ref) << 32 | ref_id(ref);
}

/* Writes the references of the items that the query must give, and returns the total. */
static uint64_t walk_all(struct selection q, struct writer *refs)
{
    uint8_t plain[PERSON_PLAIN_BYTES_MAX];
    uint64_t total = 0;
    for (unsigned i = 0; i < 2 * IDS; i++) {
        enum item_type type = i < IDS ? ITEM_USER : ITEM_GROUP;
        uint64_t ref = ref_of(type, 1 + i % IDS);
        struct writer scratch = writer_of(plain, sizeof(plain));
        struct filter_subject subject = {.is_linked = is_linked, .context = s.view};
        if ((q.types >> type & 1) == 0 || (q.ref != 0 && q.ref != ref) ||
            !select_get(s.view, 0, ref, &scratch, &subject.resource) ||
            (q.filters[type].len > 0 && !filter_matches(q.filters[type], &subject)))
            continue;
        total++;
        if (order_of(ref) <= order_of(q.after) || (q.skip > 0 && q.skip--) || q.limit == 0)
            continue;
        q.limit--;
        put_u64(refs, ref);
        for (uint64_t link = 2; (q.links >> type & 1) && link < 2 * IDS + 2; link++)
            if (links_has(s.view, 0, ref, link))
                put_u64(refs, link);
    }
    return total;
}

/* Runs a query in the smallest chunks, writes the references of its items, and returns the work. */
static uint64_t run_query(struct selection *q, struct writer *refs, uint64_t *ret_calls)
{
    static uint8_t chunk[SELECT_ITEM_BYTES_MAX];
    uint64_t before = work_meter, calls = 0;
    for (bool last = false; !last; calls++) {
        struct writer out = writer_of(chunk, sizeof(chunk));
        last = select_next(s.view, q, &out);
        struct resource_item item;
        for (struct reader in = reader_of(writer_bytes(&out)); reader_left(&in) > 0;) {
            resource_item_get(&in, &item);
            must(!in.bad);
            put_u64(refs, item.kind == RESOURCE_ITEM ? item.resource.ref : item.link.ref);
        }
    }
    *ret_calls = calls;
    return work_meter - before;
}

static void expect_unique_names(void)
{
    for (uint64_t id = 1, calls; id <= IDS; id++) {
        struct writer scratch = room(PERSON_PLAIN_BYTES_MAX), name = room(96), refs = room(8);
        struct resource user;
        if (!select_get(s.view, 0, ref_of(ITEM_USER, id), &scratch, &user))
            continue;
        fold_put(&name, document_text(document_member(user.document, "userName"), &scratch));
        struct selection q = {.types = 1};
        q.filters[0] = term("userName", FILTER_EQ, FILTER_CASELESS, writer_bytes(&name));
        must(walk_all(q, &refs) == 1);
        (void)run_query(&q, &refs, &calls);
        must(q.total == 1);
    }
}

Test(scim_select, an_index_answers_as_a_scan_does)
{
    uint64_t indexed_matches = 0, calls;
    for (uint64_t seed = 1; seed <= 30; seed++) {
        chance = (struct chance){seed};
        s = script_begin(64, FORMAT_TOMBSTONES);
        for (unsigned step = 0; step < 400; step++) {
            if (step == seed % 4 * 30)
                state_skip(s.state, s.view->index + 1, FORMAT_ROWS);
            write_something();
            struct selection q = {.types = (uint8_t)(1 + below(3)), .links = (uint8_t)below(4)};
            q.ref = below(10) == 0 ? some_ref() : 0;
            q.after = below(3) == 0 ? some_ref() : 0;
            q.skip = below(3) == 0 ? below(IDS) : 0;
            q.limit = (uint32_t)below(20);
            for (unsigned type = 0; type < 2; type++)
                q.filters[type] = below(5) > 0 ? some_filter((unsigned)below(3)) : T("");
            struct writer expected = room(8192), got = room(8192);
            uint64_t total = walk_all(q, &expected);
            bool is_indexed = q.types == 1 && q.filters[0].len > 0 && !select_scans(s.view, &q);
            (void)run_query(&q, &got, &calls);
            if (q.total != total || !bytes_equal(writer_bytes(&got), writer_bytes(&expected)))
                cr_fatal("seed %u, step %u", (unsigned)seed, step);
            indexed_matches += is_indexed ? total : 0;
            if (step % 100 == 99)
                expect_unique_names();
        }
        script_end(&s);
    }
    cr_assert(gt(u64, indexed_matches, 300));
}

Test(scim_select, lookups_and_pages_read_few_rows_and_scans_take_slices)
{
    enum { USERS = 6000 };
    s = script_begin(64, FORMAT_ROWS);
    struct writer members = room(1 + 2 * USERS), refs = room(8 * USERS + 8);
    put_u8(&members, MEMBERS_AMEND);
    for (uint64_t id = 1, previous = 0; id <= USERS; id++) {
        (void)add_user(&s, "", "");
        member_change_put(&members, &previous, (struct member_change){ref_of(ITEM_USER, id), 0});
    }
    (void)put_user(&s, 5000, "{'userName':'U','externalId':'x','emails':[{'value':'e@x'}]}");
    (void)RUN(&s, USERS_SCIM, scim, SCIM_CREATE, ITEM_GROUP, 0, quoted("{'displayName':'g'}"),
              writer_bytes(&members));
    const struct bytes filters[] = {
        equals("userName", "u"),
        equals("userName", "user-4000"),
        term("externalId", FILTER_EQ, FILTER_EXACT, T("x")),
        term("emails", FILTER_ANY, 0, equals("value", "e@x")),
        joined(FILTER_AND, on_ref(FILTER_GROUPS, 3), on_ref(FILTER_ID, ref_of(ITEM_USER, 77))),
        joined(FILTER_OR, equals("userName", "nobody"), equals("emails.value", "e@x")),
        T(""),
    };
    uint64_t calls;
    for (size_t i = 0; i < ARRAY_LEN(filters); i++) {
        struct selection q = {.types = 1, .limit = 9, .filters = {filters[i]}};
        q.skip = filters[i].len == 0 ? USERS - 1 : 0;
        struct writer one = room(16);
        cr_assert(not(select_scans(s.view, &q)));
        cr_assert(lt(u64, run_query(&q, &one, &calls), 10 * WORK_US), "filter %zu", i);
        cr_assert(writer_len(&one) == 8 && q.total == (filters[i].len > 0 ? 1 : USERS));
    }
    struct selection scan = {.types = 1, .filters = {term("userName", FILTER_SW, 0, T("user"))}};
    cr_assert(select_scans(s.view, &scan));
    (void)run_query(&scan, &refs, &calls);
    cr_assert(scan.total == USERS - 1 && calls > USERS / 512);
    scan = (struct selection){.types = 1, .filters = {term("userName", FILTER_CO, 0, T("-5999"))}};
    cr_assert(lt(u64, run_query(&scan, &refs, &calls), 200 * USERS));
    cr_assert(scan.total == 1 && calls > 1);

    struct selection group = {.types = 3, .links = 3, .ref = ref_of(ITEM_GROUP, 1), .limit = 1};
    (void)run_query(&group, &refs, &calls);
    cr_assert(writer_room(&refs) == 0 && !refs.bad && calls > 2);

    struct selection all = {.types = 1, .links = 1, .limit = USERS / 2};
    refs = room(8 * (size_t)USERS);
    (void)run_query(&all, &refs, &calls);
    cr_assert(writer_room(&refs) == 0 && !refs.bad && all.total == USERS);
    script_end(&s);
}

static uint64_t expect_total_of_walk(struct bytes filter)
{
    struct selection q = {.types = 3, .filters = {filter, filter}};
    struct writer refs = room(8);
    uint64_t calls, total = walk_all(q, &refs);
    (void)run_query(&q, &refs, &calls);
    must(q.total == total);
    return total;
}

Test(scim_select, the_sieve_of_a_scan_loses_no_match)
{
    static const char *const paths[] = {"userName", "displayName", "emails", "emails.type", "n"};
    static const char *const parts[] = {"kiss", "KISS", "a\"b", "\n", "user-", "2", "work", ""};
    s = script_begin(64, FORMAT_ROWS);
    (void)add_user(&s, "a\"b\n", "KISS@x");
    (void)add_user(&s, "", ""); /* A row that follows a match is not sieved. */
    (void)add_user(&s, "\u212ai\u00df", "");
    (void)add_user(&s, "", "");
    (void)post_user(&s, "{'userName':'\u212ai\u00df','displayName':'A\\'b\\n','n':1e1}");
    (void)add_user(&s, "", "");
    (void)post_user(&s, "{'userName':'kKISS','emails':[{'value':'\uff4biss','type':'Work'}]}");
    (void)add_user(&s, "", "");
    (void)post_user(&s, "{'userName':'x','DISPLAYNAME':'KISS','urn:x':{'n':'kiss'}}");
    (void)RUN(&s, USERS_SCIM, scim, SCIM_CREATE, ITEM_GROUP,
              .change = quoted("{'displayName':'Kiss'}"));
    must(expect_total_of_walk(term("userName", FILTER_CO, FILTER_CASELESS, T("kiss"))) == 3);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++)
        for (size_t j = 0; j < ARRAY_LEN(parts); j++)
            for (unsigned kind = FILTER_EQ; kind <= FILTER_LE; kind++) {
                (void)expect_total_of_walk(
                    term(paths[i], (uint8_t)kind, FILTER_CASELESS, folded(parts[j])));
                (void)expect_total_of_walk(
                    term(paths[i], (uint8_t)kind, FILTER_EXACT, T(parts[j])));
            }
    must(expect_total_of_walk(term("n", FILTER_EQ, FILTER_NUMBER, T("10"))) == 1);
    struct filter_node id = {FILTER_CO, FILTER_EXACT, FILTER_ID, .operand = T("4")};
    struct filter_node inner = {FILTER_CO, .extension = T("urn:x"), .name = T("n"),
                                .operand = T("k")};
    must(expect_total_of_walk(compiled(id)) == 1 && expect_total_of_walk(compiled(inner)) == 1);
    script_end(&s);
}
