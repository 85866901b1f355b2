/*
 * The clients of a run that reaches the receiver. Each takes one operation of the table in
 * customers.c at a time, in any directory and at any node. No answer may have the mark of another
 * directory, and the token of another directory must get none.
 */
#ifndef ROLLCALL_TESTS_SIM_CUSTOMER_H
#define ROLLCALL_TESTS_SIM_CUSTOMER_H

#include "raft/directory/protocol/cut.h"
#include "tests/sim/service/choices.h"
#include "tests/sim/service/people.h"

#define CUSTOMERS   6u
#define LARGE_BYTES 24000u

struct customer {
    struct node_call call;
    struct node_client *node;
    const struct state_view *view; /* of its node, while an operation begins */
    uint32_t name;
    struct directory_row directory;
    struct scope scope;
    bool is_intruder;
    /* The operation goes on here once its write has succeeded. */
    void (*then)(struct customer *customer, const struct users_answer *answer);
    bool goes_on_when_done; /* USERS_DONE counts as a success too. */
    struct cut cut;
    uint32_t part;
    uint64_t leaver, leavers; /* the next id of a mass removal, and how many are left */
    uint64_t announced;       /* the id to withdraw */
    struct {
        uint64_t run, now_s, users[3];
    } file;
    struct bytes loaded_roles;
    uint64_t loaded_own; /* a set of roles */
    bool loads_settings;
    struct users_load load;
    struct users_admin
        mapping; /* or a dismissal, a report, or a list of rules, which is in `rules` */
    uint8_t rules[1024];
    struct condition if_match, if_none_match; /* of `mapping`; a tag is in `tag` */
    uint8_t tag[8];
    uint8_t reported[REPORT_PEOPLE_BYTES_MAX + REPORT_TOTALS_BYTES_MAX];
    struct users_admin domain; /* Its value is in `value`. */
    char value[DOMAIN_VALUE_BYTES + 1];
    uint8_t hash[TOKEN_HASH_BYTES], fresh[TOKEN_HASH_BYTES];
    char mark[48];
    uint8_t whole[LARGE_BYTES + 1024];
};

struct customers {
    struct customer at[CUSTOMERS];
    uint64_t think_us, serial, endpoints, resumed;
    bool has_large; /* One directory's history then exceeds its bytes. */
    uint64_t token[SERVICE_NAMES];
    uint8_t hash[SERVICE_NAMES][TOKEN_HASH_BYTES];
};

#define ALL            (world_now->service->customers)
#define COMMAND(...)   ((struct users_command){.kind = __VA_ARGS__})
#define CHANCE(one_in) (service_below(one_in) == 0)

/* customers.c */
void customer_ask(struct customer *c, struct call call);
struct request_id customer_new_id(void);
struct bytes customer_encode(struct customer *c, struct users_command command);
void customer_submit(struct customer *c, struct users_command command);

/* users.c */
uint64_t customer_any_id(const struct customer *c, enum item_type type);
void customer_write_plain(struct customer *c);
void customer_write_user(struct customer *c);
void customer_write_identity(struct customer *c);
void customer_write_group(struct customer *c);
void customer_claim_group(struct customer *c);
void customer_change_member(struct customer *c);
void customer_remove_many(struct customer *c);
void customer_import_user(struct customer *c);
void customer_read_directory(struct customer *c);
void customer_find_person(struct customer *c);

/* files.c */
void customer_run_file(struct customer *c);

/* roles.c */
struct bytes customer_any_role(void);
void customer_change_catalogue(struct customer *c);
void customer_change_own_role(struct customer *c);
struct bytes customer_some_roles(uint64_t known);
struct bytes customer_some_rules(struct customer *c, uint64_t roles);
/* The link becomes the token of `scope`. */
void customer_add_link(struct customer *c, bool may_map);
void customer_replace_rules(struct customer *c);
void customer_reassign_group(struct customer *c);
void customer_replace_group(struct customer *c);
void customer_map_group(struct customer *c);
void customer_set_default_role(struct customer *c);
void customer_read_people(struct customer *c);

/* directories.c */
void customer_change_settings(struct customer *c);
void customer_add_directory(struct customer *c);
void customer_change_directory(struct customer *c);
void customer_release_keys(struct customer *c);
void customer_reclaim_directory(struct customer *c);
void customer_change_token(struct customer *c);
void customer_list_objects(struct customer *c);
void customer_save_directory(struct customer *c);
void customer_read_overview(struct customer *c);
void customer_scrape(struct customer *c);

/* domains.c */
void customer_change_domain(struct customer *c);
void customer_list_domains(struct customer *c);
/* Returns a row for a load, which borrows from the customer. */
struct row customer_saved_domain(struct customer *c, uint64_t number);

/* applications.c */
void customer_report(struct customer *c);
void customer_announce_or_withdraw(struct customer *c);

/* mistakes.c */
void customer_note_request(struct customer *c);
void customer_patch_user(struct customer *c);
void customer_dismiss_warning(struct customer *c);

/* sources.c */
void customer_use_source(struct customer *c);

/* endpoints.c */
void customer_add_endpoint(struct customer *c);
void customer_change_endpoint(struct customer *c);
void customer_ask_for_sync(struct customer *c);
void customer_thaw_directory(struct customer *c);
void customer_resume_endpoints(struct customer *c, const struct users_answer *answer);

#endif
