/* The command with tagged fields, beside the released commands that say the same. */
#include "raft/directory/admin/warnings.h"
#include "tests/unit/raft/directory/history/events_support.h"

#define ADMIN(verb, type, ...)                                                      \
    {                                                                               \
        .kind = USERS_ADMIN, .admin = { ADMIN_##verb, {ADMIN_##type, __VA_ARGS__} } \
    }
#define HOOK(...)                                         \
    {                                                     \
        .kind = USERS_WEBHOOK, .webhook = { __VA_ARGS__ } \
    }

static void begin_in_format_5(void)
{
    begin(5, 0);
    s.directory = "";
}

TestSuite(objects, .init = begin_in_format_5, .fini = end, .timeout = 60);

static struct bytes encoded(struct users_command command)
{
    struct writer out = room(512);
    users_command_put(&out, &command);
    return writer_bytes(&out);
}

Test(objects, a_request_has_the_bytes_of_0_4_0_before_the_rise_and_its_retry_is_known_after_it)
{
    struct bytes a = T("a"), secret = hash_of(1);
    struct users_command pairs[][2] = {
        {ADMIN(CREATE, DIRECTORY, .directory = {a, .quota_bytes = 9}),
         {.kind = USERS_ADD_DIRECTORY, .add_directory = {a, 9}}},
        {ADMIN(CHANGE, DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_quota_bytes), .directory.name = a),
         {.kind = USERS_SET_QUOTA, .set_quota = {a, 0}}},
        {ADMIN(CHANGE, DIRECTORY, ADMIN_BIT(ADMIN_DIRECTORY_frozen),
               .directory = {a, .customer_id = a}),
         {.kind = USERS_CONFIGURE, .configure = {a, 48, .customer_id = a}}},
        {ADMIN(CREATE, TOKEN, .token = {.name = a, .role = 1, .expires_ms = 7, .hash = secret}),
         {.kind = USERS_ADD_TOKEN, .add_token = {a, 1, T(""), 7, secret}}},
        {ADMIN(CREATE, WEBHOOK, .webhook = {.url = a, .since = 2, .step = 3, .secret = secret}),
         HOOK(1, 0, 17, a, .batch = 1, .since = 2, .sequence = 3, .secret = secret)},
        {ADMIN(CHANGE, WEBHOOK, .webhook = {1, .types = 2, .paused = 1}),
         HOOK(2, 1, 10, .types = 2, .batch = 1, .paused = 1)},
        {ADMIN(SEEK, WEBHOOK, .webhook = {1, .lane = a, .sequence = 1}),
         HOOK(6, 1, .directory = a, .sequence = 1)},
        {ADMIN(ROTATE, WEBHOOK, .webhook = {1, .secret = secret}), HOOK(4, 1, .secret = secret)},
        {ADMIN(DELETE, TOKEN, .token.id = 1), {.kind = USERS_REVOKE_TOKEN, .revoke_token = {1}}},
        {ADMIN(DELETE, DIRECTORY, .directory.name = a),
         {.kind = USERS_REMOVE_DIRECTORY, .remove_directory = {a}}},
    };
    struct users_answer first[ARRAY_LEN(pairs)];
    must(run(&s, pairs[0][0]).kind == USERS_REJECTED);
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        struct users_command down = pairs[i][0], up = pairs[i][1];
        released_downgrade(&down);
        released_upgrade(&up);
        cr_assert(bytes_equal(encoded(down), encoded(pairs[i][1])), "row %zu", i);
        cr_assert(bytes_equal(encoded(up), encoded(pairs[i][0])), "row %zu", i);
        down.keyed = pairs[i][0].keyed = down.kind == USERS_ADD_TOKEN;
        s.id = 1 + i;
        first[i] = run(&s, down);
        must(first[i].kind == (down.kind == USERS_WEBHOOK ? USERS_WEBHOOK_DONE
                                                          : users_command_traits(down.kind).done));
    }
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        s.id = 1 + i;
        struct users_answer again = run(&s, pairs[i][0]);
        cr_assert(again.kind == first[i].kind && again.index == first[i].index, "row %zu", i);
    }
}

Test(objects, tries_of_a_token_under_one_key_make_one_token_in_either_form)
{
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (uint8_t try = 0; try < 4; try++) {
        struct users_command command =
            ADMIN(CREATE, TOKEN,
                  .token = {.name = T("a"), .role = 1, .hash = hash_of((uint8_t)(try + 1))});
        command.keyed = true;
        command.key.id = request_id_of(try / 2u);
        if (try % 3 == 0)
            released_downgrade(&command);
        struct users_answer answer = run(&s, command);
        must(answer.kind == (try % 3 == 0 ? USERS_TOKEN : USERS_OBJECT));
        must(rows_in(&s, TABLE_TOKENS) == try / 2u + 1 && rows_in(&s, TABLE_SECRETS) == try + 1u);
    }
}

Test(objects, a_retry_with_headers_may_bring_another_secret)
{
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (uint8_t try = 1; try <= 2; try++) {
        struct users_command command =
            ADMIN(CREATE, WEBHOOK, .webhook = {.headers = T("A: b\n"), .secret = hash_of(try)});
        s.id = 1;
        struct users_answer answer = run(&s, command);
        must(answer.kind == USERS_WEBHOOK_DONE &&
             bytes_equal(answer.webhook_done.secret, hash_of(1)));
    }
}

Test(objects, a_command_has_only_the_verbs_and_fields_of_its_table)
{
    const struct users_command invalid[] = {
        ADMIN(CHANGE, DIRECTORY, .directory = {T("acme"), .bytes = 1}),
        ADMIN(CHANGE, DIRECTORY, .directory = {T("acme"), .history_days = 401}),
        ADMIN(CHANGE, DIRECTORY, .directory.frozen = 1),
        ADMIN(CHANGE, TOKEN, .token.id = 1),
        ADMIN(CHANGE, WEBHOOK, .webhook = {1, .directory = T("acme")}),
        ADMIN(CHANGE, WEBHOOK, ADMIN_BIT(ADMIN_WEBHOOK_batch), .webhook.id = 1),
        ADMIN(CREATE, WEBHOOK, .webhook = {1, .secret = hash_of(1)}),
        ADMIN(ROTATE, WEBHOOK, .webhook.id = 1),
    };
    state_skip(s.state, s.view->index + 1, FORMAT_ADMIN);
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++)
        cr_assert(run(&s, invalid[i]).kind == USERS_REJECTED, "row %zu", i);
}

Test(objects, an_unknown_type_or_tag_is_not_decoded)
{
    static const uint8_t rows[][20] = {
        {26, 0, 3, 2, 1, [12] = 7}, {26, 0, 3, 99, 1}, {26, 0, 3, 2, 1, 0, 0, 0x80}};
    struct users_command command;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++)
        must((users_command_decode(bytes_of(rows[i], sizeof(rows[i])), &command) == 0) == (i == 0));
    must(command.admin.verb == ADMIN_DELETE && command.admin.wanted.token.id == 7);
}

Test(objects, the_largest_object_of_each_type_fits_its_answer_or_list)
{
    for (unsigned type = 1; admin_resource(type) != nullptr; type++) {
        const struct admin_resource *resource = admin_resource(type);
        uint64_t bytes = 19;
        for (const uint8_t *tag = resource->order; *tag < ADMIN_TAGS; tag++)
            bytes += resource->fields[*tag].is_number ? 8 : 4 + resource->fields[*tag].max;
        if (type == ADMIN_SOURCE) /* Only a report has items, and an answer has three fields. */
            bytes -= SOURCE_ITEMS_BYTES_MAX;
        if (type == ADMIN_SOURCE) /* A source with a long memo is alone in its chunk. */
            bytes -= SOURCE_FILE_MEMO_BYTES_MAX - SOURCE_MEMO_BYTES_MAX;
        if (type == ADMIN_SOURCE) /* So is one with the people of its hold. */
            bytes -= 3 * SOURCE_PEOPLE_BYTES_MAX;
        if (type == ADMIN_LAST_DAYS) /* The lists are alone in their chunk. */
            bytes -= LAST_DAYS_BYTES_MAX + LAST_DAYS_IDS_BYTES_MAX;
        if (type == ADMIN_RULE) /* The list is alone in its chunk. */
            bytes -= RULES_BYTES_MAX;
        must(bytes <= ADMIN_BYTES_MAX);
        if (type == ADMIN_DIRECTORY)
            bytes -= ROLE_LIST_BYTES_MAX - WARNINGS_ANSWER_ROLES_BYTES;
        must(bytes <= (type == ADMIN_WEBHOOK || (type >= ADMIN_MAPPING && type != ADMIN_OWN_ROLE &&
                                                 type != ADMIN_DOMAIN)
                           ? ADMIN_BYTES_MAX
                           : USERS_ANSWER_BYTES_MAX));
    }
}
