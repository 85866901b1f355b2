#include "tests/unit/raft/directory/script.h"

static bool has(const struct state_view *view, uint64_t id, uint64_t version, const char *name)
{
    struct user user;
    return search_get(view, 0, id, &user) && user.index == version &&
           bytes_equal(user.name, T(name));
}

static struct user_row row_of_user(const struct script *s, uint64_t id)
{
    struct row row = {.table = TABLE_USERS, .user = {.id = id}};
    must(view_get(s->view, &row));
    return row.user;
}

Test(users, get_ids_that_count_up_from_1)
{
    struct script s = script_begin(64, 0);
    must(is_created(add_user(&s, "Alice", ""), 1) && is_created(add_user(&s, "Alice", ""), 2));
    must(is_created(add_user(&s, "", ""), 3));
    must(has(s.view, 1, 2, "Alice") && has(s.view, 2, 3, "Alice") && has(s.view, 3, 4, ""));
    must(search_count(s.view, 0) == 3 && directory_of(&s, "").changed == 4);
    script_end(&s);
    state_free(nullptr);
}

Test(users, a_request_tried_again_happens_once_and_has_its_first_answer)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    struct users_answer answer;
    struct request_id id = request_id_of(7);
    must(!state_answered(s.state, &id, nullptr, &answer));
    s.id = 7;
    add_user(&s, "Alice", "");
    uint64_t digest = s.view->rows.digest;
    s.id = 7;
    answer = add_user(&s, "Alice", "");
    must(is_created(answer, 1) && answer.index == 2 && s.view->rows.digest == digest);
    must(state_answered(s.state, &id, nullptr, &answer) && is_created(answer, 1));
    must(is_created(add_user(&s, "Bob", ""), 2));
    script_end(&s);
}

Test(users, another_request_under_a_remembered_id_changes_nothing_and_is_told_so)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    s.id = 7;
    add_user(&s, "Alice", "");
    uint64_t digest = s.view->rows.digest;
    s.id = 7;
    struct users_answer answer = rename_user(&s, 1, "Eve");
    must(answer.kind == USERS_ID_REUSED && answer.index == 3 && answer.id_reused.first == 2);
    must(s.view->rows.digest == digest);
    script_end(&s);
}

Test(users, an_answer_is_remembered_until_its_page_goes)
{
    struct script s = script_begin(128, FORMAT_ROWS);
    for (uint64_t i = 1; i <= 129; i++) {
        must(rows_in(&s, TABLE_ANSWERS) == i - 1);
        s.id = i;
        add_user(&s, "somebody", "");
    }
    s.id = 65;
    must(is_created(add_user(&s, "somebody", ""), 65) && rows_in(&s, TABLE_ANSWERS) == 65);
    s.id = 64;
    must(is_created(add_user(&s, "somebody", ""), 130));
    script_end(&s);
}

Test(users, long_texts_evict_answers_and_keys_earlier)
{
    struct script s = script_begin(256, FORMAT_ROWS);
    char name[513] = {0};
    memset(name, 'n', 512);
    add_user(&s, name, "");
    for (s.key = 1; s.key <= 128; s.key++)
        rename_user(&s, 1, name);
    must(rows_in(&s, TABLE_ANSWERS) == 129 && rows_in(&s, TABLE_KEYS) == 128);
    rename_user(&s, 1, name);
    must(rows_in(&s, TABLE_ANSWERS) == 66 && rows_in(&s, TABLE_KEYS) == 65);
    script_end(&s);
}

Test(users, a_key_is_remembered_for_a_day_and_pages_of_keys_may_have_gaps)
{
    struct script s = script_begin(256, FORMAT_ROWS);
    s.key = 1;
    add_user(&s, "Alice", "");
    s.time_ms += STATE_KEYS_MS - 1;
    struct users_answer answer = add_user(&s, "Alice", "");
    must(is_created(answer, 1) && answer.replayed && answer.index == 3);
    answer = delete_user(&s, 1);
    must(answer.kind == USERS_KEY_REUSED && answer.key_reused.first == 2);
    s.time_ms++;
    must(is_created(add_user(&s, "Alice", ""), 2) && rows_in(&s, TABLE_KEYS) == 1);
    for (s.key = 2; s.key <= 64; s.key++)
        add_user(&s, "somebody", "");
    state_check(s.state);
    s.key = 0;
    s.time_ms += STATE_KEYS_MS;
    delete_user(&s, 1);
    must(rows_in(&s, TABLE_KEYS) == 1 && directory_of(&s, "").keys_first == 64);
    script_end(&s);
}

Test(users, a_name_may_be_so_long_and_no_longer)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    char name[USER_NAME_BYTES_MAX + 2] = {0};
    memset(name, 'n', USER_NAME_BYTES_MAX + 1);
    must(add_user(&s, name, "").kind == USERS_REJECTED);
    must(is_created(add_user(&s, name + 1, ""), 1));
    must(rename_user(&s, 1, name).kind == USERS_REJECTED);
    script_end(&s);
}

Test(users, an_email_of_the_first_release_is_replayed_and_does_not_block_other_changes)
{
    struct script s = script_begin(64, 0);
    must(is_created(add_user(&s, "Alice", "a b@c"), 1));
    must(add_user(&s, "Bob", "a@b@c").kind == USERS_REJECTED);
    state_skip(s.state, 10, FORMAT_TOMBSTONES);
    must(add_user(&s, "Bob", "b b@c").kind == USERS_REJECTED);
    struct users_answer answer = rename_user(&s, 1, "Alicia");
    must(answer.kind == USERS_PATCHED && bytes_equal(answer.patched.texts.email, T("a b@c")));
    script_end(&s);
}

Test(users, emails_that_fold_alike_are_distinct_up_to_a_bound)
{
    for (uint32_t format = FORMAT_TOMBSTONES; format <= FORMAT_ROWS; format++) {
        struct script s = script_begin(64, format);
        for (unsigned i = 0; i <= 64; i++) {
            char email[] = "äääääää@b";
            for (unsigned bit = 0; bit < 7; bit++)
                email[2 * bit + 1] = (i >> bit & 1) != 0 ? '\x84' : '\xa4';
            bool is_taken = add_user(&s, "", email).kind == USERS_EMAIL_TAKEN;
            must(is_taken == (i == 64 && format == FORMAT_ROWS));
        }
        struct users_answer answer = add_user(&s, "", "Äääääää@B");
        must(answer.kind == USERS_EMAIL_TAKEN && answer.email_taken.id == 2);
        script_end(&s);
    }
}

Test(users, have_times_once_the_format_has_risen)
{
    struct script s = script_begin(64, FORMAT_TOMBSTONES);
    add_user(&s, "Alice", "");
    must(row_of_user(&s, 1).modified_ms == 0 && directory_of(&s, "").modified_ms == 0);
    must(s.view->counters.format == 0);
    state_skip(s.state, 10, FORMAT_ROWS);
    add_user(&s, "Bob", "");
    s.time_ms = 2000;
    rename_user(&s, 2, "Robert");
    must(row_of_user(&s, 2).created_ms == 1000 && row_of_user(&s, 2).modified_ms == 2000);
    script_end(&s);
}

Test(users, entries_without_a_request_only_move_the_index)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    uint64_t digest = s.view->rows.digest;
    state_skip(s.state, 9, FORMAT_ROWS);
    must(s.view->index == 9 && s.view->rows.digest == digest);
    script_end(&s);
}

Test(users, an_entry_cannot_be_applied_twice, .signal = SIGABRT)
{
    struct state *state = state_new(64);
    create(state, 5, 1, "Alice");
    create(state, 5, 2, "Bob");
}

Test(users, answers_come_in_whole_pages, .signal = SIGABRT)
{
    state_new(100);
}

/* Nodes compare digests, and snapshots store them. */
Test(users, the_digest_of_these_rows_never_changes)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    add_directory(&s, "acme");
    add_token(&s, (struct users_add_token){.role = TOKEN_ADMIN, .hash = hash_of(1)});
    for (s.key = 1; s.key < 100; s.key++)
        add_user(&s, "Zoë", "");
    delete_user(&s, 1);
    s.key = 0;
    remove_directory(&s, "acme");
    cr_assert(eq(u64, s.view->rows.digest, UINT64_C(11603457294314626502)));
    script_end(&s);
}

Test(users, a_view_stays_as_it_was_and_outlives_its_state)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    add_user(&s, "Alice", "");
    struct state_view view = view_pin(s.view);
    rename_user(&s, 1, "Alicia");
    for (unsigned i = 0; i < 1000; i++)
        add_user(&s, "somebody", "");
    script_end(&s);
    must(has(&view, 1, 2, "Alice") && search_count(&view, 0) == 1);
    view_unpin(&view);
}

Test(users, every_counter_begins_at_the_base_after_a_restore)
{
    struct script s = script_begin(64, FORMAT_ROWS);
    add_user(&s, "Alice", "");
    add_directory(&s, "acme");
    must(state_base(s.state, 5) == s.view->index && state_begin_life(s.state, 7));
    uint64_t base = state_base(s.state, 5);
    must(base > STATE_LIFE && base % 2 == 1 && base != state_base(s.state, 9));
    state_move_to_base(s.state, 5);
    must(s.view->index == base && state_base(s.state, 9) == base);
    add_directory(&s, "later");
    struct users_add_token token = {.role = TOKEN_READ, .hash = hash_of(1)};
    must(add_token(&s, token).token.info.id == base + 1);
    const char *names[] = {"", "acme", "later"};
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        s.directory = names[i];
        must(is_created(add_user(&s, "Bob", ""), base + 1));
    }
    state_skip(s.state, USER_ID_MAX - STATE_LIFE, 0);
    must(!state_begin_life(s.state, 7));
    script_end(&s);
}

/* Such a snapshot has a provisional index, but no `id_base`. */
Test(users, a_restore_by_an_earlier_release_gives_the_ids_that_it_gave_there)
{
    struct script s = script_begin(64, FORMAT_TOMBSTONES);
    add_user(&s, "Alice", "");
    state_skip(s.state, STATE_LIFE, 0);
    state_move_to_base(s.state, 101);
    must(is_created(add_user(&s, "Bob", ""), 103) && s.view->counters.id_base == 0);
    script_end(&s);
}
