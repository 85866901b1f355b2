/* The table of problems. tests/e2e/operations/doctor_test.py causes them on real hosts. */
#include "raft/node/doctor.h"

#include "app/ctl/doctor_remedies.h"
#include "raft/sys/file.h"

#include <stdlib.h>
#include <string.h>

#include <criterion/criterion.h>

TestSuite(doctor, .timeout = 60);

#define NOW_S UINT64_C(1800000000)

static const struct doctor_facts healthy = {
    .host = {.now_s = NOW_S, .backup_interval_s = 3600, .backed_up_s = NOW_S},
    .has_leader = true,
    .is_ready = true,
    .members = 3,
    .snapshots = CALL_SNAPSHOT_OK,
};

static bool reports(struct doctor *doctor, const struct doctor_facts *facts, enum doctor_kind kind)
{
    doctor_examine(doctor, facts);
    return doctor->finding[kind].state == CALL_FINDING_PROBLEM;
}

static bool is_problem(const struct doctor_facts *facts, enum doctor_kind kind)
{
    struct doctor doctor = {0};
    cr_expect_not(reports(&doctor, facts, kind), "it was seen only once");
    return reports(&doctor, facts, kind);
}

/* Returns the number that follows this part of a rule. */
static double threshold(const char *expression)
{
    static char rules[64 << 10];
    cr_assert(file_read("deploy/monitoring/alerts.yml", rules, sizeof(rules) - 1) > 0);
    const char *at = strstr(rules, expression);
    cr_assert_not_null(at, "alerts.yml lacks %s", expression);
    return strtod(at + strlen(expression), nullptr);
}

static void expect_least(struct doctor_facts *facts, enum doctor_kind kind, uint64_t *fact,
                         double least)
{
    *fact = (uint64_t)least;
    cr_expect_not(is_problem(facts, kind), "%s is too early", doctor_kind_name(kind));
    *fact -= 1;
    cr_expect(is_problem(facts, kind), "%s is too late", doctor_kind_name(kind));
}

Test(doctor, has_the_thresholds_of_the_alerts)
{
    struct doctor_facts facts = healthy;
    facts.host.disk_size_bytes = 1000;
    expect_least(&facts, DOCTOR_DISK, &facts.host.disk_free_bytes,
                 1000 * threshold("rollcall_disk_size_bytes < "));
    expect_least(&facts, DOCTOR_PEER_CERTIFICATE, &facts.host.certificate_end_s,
                 NOW_S + 86400 * threshold("tls_expiry_timestamp_seconds - time() < "));
    expect_least(&facts, DOCTOR_BACKUP_LATE, &facts.host.backed_up_s,
                 NOW_S - 3600 - threshold("(rollcall_backup_interval_seconds > 0) + "));
    expect_least(&facts, DOCTOR_BACKUP_UNCOPIED, &facts.host.uncopied_since_s,
                 NOW_S - threshold("uncopied_timestamp_seconds > 0)) > "));
    expect_least(&facts, DOCTOR_WEBHOOKS_LATE, &facts.oldest_event_s,
                 NOW_S - threshold("(rollcall_webhook_oldest_waiting_seconds) > "));
}

Test(doctor, stays_green_if_each_examination_meets_another_restart)
{
    struct doctor doctor = {0};
    struct doctor_facts facts = healthy;
    for (uint64_t id = 1; id <= 3; id++) {
        facts.unreachable[0] = id;
        cr_expect_not(reports(&doctor, &facts, DOCTOR_MEMBER));
    }
    cr_expect(reports(&doctor, &facts, DOCTOR_MEMBER));
    cr_expect_not(reports(&doctor, &healthy, DOCTOR_MEMBER));
}

Test(doctor, forgets_what_passes_between_two_examinations)
{
    struct doctor doctor = {0};
    struct doctor_facts starting = healthy, later = healthy;
    starting.has_leader = false;
    starting.unreachable[1] = later.unreachable[1] = 2;
    starting.unreachable[2] = 3;
    doctor_examine(&doctor, &starting);
    doctor_review(&doctor, &later);
    cr_expect(doctor.finding[DOCTOR_LEADER].state == CALL_FINDING_OK);
    cr_expect(doctor.finding[DOCTOR_MEMBER].state == CALL_FINDING_PENDING);
    starting.unreachable[1] = 0;
    cr_expect_not(reports(&doctor, &starting, DOCTOR_MEMBER));
}

/* Does what the node does in a turn between two examinations, and returns the leader's state. */
static enum call_finding_state watch(struct doctor *doctor, bool has_leader, uint64_t now_ms)
{
    struct doctor_facts facts = healthy;
    facts.has_leader = facts.is_ready = has_leader;
    facts.wal_stalled = true;
    if (doctor_watch_leader(doctor, has_leader, now_ms) || doctor_has_faults(doctor))
        doctor_review(doctor, &facts);
    cr_expect(doctor->finding[DOCTOR_DISK].state != CALL_FINDING_PROBLEM);
    return doctor->finding[DOCTOR_LEADER].state;
}

Test(doctor, reports_a_lost_leader_after_ten_seconds)
{
    struct doctor doctor = {0};
    doctor_examine(&doctor, &healthy);
    watch(&doctor, true, 0);
    for (uint64_t lost_ms = 50000; lost_ms < 80000; lost_ms += 10000) {
        cr_expect(watch(&doctor, false, lost_ms) == CALL_FINDING_OK);
        cr_expect(watch(&doctor, false, lost_ms + 9999) == CALL_FINDING_OK);
        watch(&doctor, true, lost_ms + 9999);
    }
    watch(&doctor, false, 80000);
    cr_expect(watch(&doctor, false, 90000) == CALL_FINDING_PROBLEM);
    cr_expect(watch(&doctor, false, 90001) == CALL_FINDING_PROBLEM);
    cr_expect(watch(&doctor, true, 90002) == CALL_FINDING_OK);
}

Test(doctor, does_not_hurry_a_starting_node_or_an_ignored_check)
{
    struct doctor starting = {0}, ignoring = {.ignored = 1u << DOCTOR_LEADER};
    struct doctor_facts facts = healthy;
    facts.has_leader = false;
    doctor_examine(&starting, &facts);
    watch(&starting, false, 0);
    cr_expect(watch(&starting, false, 29000) == CALL_FINDING_PENDING);
    cr_expect(reports(&starting, &facts, DOCTOR_LEADER));
    watch(&ignoring, true, 0);
    watch(&ignoring, false, 1);
    cr_expect(watch(&ignoring, false, 29000) == CALL_FINDING_IGNORED);
}

Test(doctor, waits_for_the_first_backup_and_distrusts_one_from_the_future)
{
    struct doctor_facts facts = healthy;
    facts.host.backed_up_s = 0;
    cr_expect_not(is_problem(&facts, DOCTOR_BACKUP_LATE));
    facts.host.uptime_s = 601;
    cr_expect(is_problem(&facts, DOCTOR_BACKUP_LATE));
    facts.host.backed_up_s = facts.host.uncopied_since_s = NOW_S + 86400;
    cr_expect(is_problem(&facts, DOCTOR_BACKUP_LATE));
    cr_expect(is_problem(&facts, DOCTOR_BACKUP_UNCOPIED));
}

Test(doctor, knows_the_rare_causes_too)
{
    struct doctor_facts facts = healthy;
    facts.is_ready = false;
    facts.wal_stalled = true;
    facts.snapshots = CALL_SNAPSHOT_NOT_DURABLE;
    facts.host.certificate_end_s = NOW_S - 1;
    struct doctor_facts others = healthy;
    others.majority_empty = others.wal_full = others.host.certificate_refused = true;
    others.snapshots = CALL_SNAPSHOT_GONE;
    others.host.certificate_end_s = 2 * NOW_S;
    const enum doctor_kind kinds[] = {DOCTOR_LEADER, DOCTOR_DISK, DOCTOR_REDIS,
                                      DOCTOR_PEER_CERTIFICATE};
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
        cr_expect(is_problem(&facts, kinds[i]) && is_problem(&others, kinds[i]), "%zu", i);
}

Test(doctor, reports_a_failed_first_copy_without_waiting)
{
    struct doctor_facts facts = healthy;
    facts.host.uncopied_since_s = NOW_S;
    facts.host.copy = (struct copy_findings){.uncopied = "It failed."};
    cr_expect(is_problem(&facts, DOCTOR_BACKUP_UNCOPIED));
    facts.host.backup_interval_s = 0;
    cr_expect_not(is_problem(&facts, DOCTOR_BACKUP_UNCOPIED));
}

Test(doctor, wants_backups_outside_the_disk_only_of_a_lone_host)
{
    struct doctor_facts facts = healthy;
    facts.host.backups_stay_with_data = true;
    cr_expect_not(is_problem(&facts, DOCTOR_BACKUPS_OFF));
    facts.members = 1;
    cr_expect(is_problem(&facts, DOCTOR_BACKUPS_OFF));
    facts.host.copied_s = NOW_S;
    cr_expect_not(is_problem(&facts, DOCTOR_BACKUPS_OFF));
}

Test(doctor, reports_a_remote_without_recipients_until_a_copy_follows_the_start)
{
    struct doctor doctor = {0};
    struct doctor_facts facts = healthy;
    facts.host.backups_lack_recipients = true;
    facts.host.uptime_s = 60;
    facts.host.copied_s = NOW_S - 61;
    cr_expect(reports(&doctor, &facts, DOCTOR_BACKUP_UNCOPIED));
    facts.host.copied_s = NOW_S - 59;
    cr_expect_not(reports(&doctor, &facts, DOCTOR_BACKUP_UNCOPIED));
}

Test(doctor, omits_only_what_a_trial_leaves_out)
{
    struct doctor_facts real = healthy;
    real.host.copy = (struct copy_findings){"Uncopied.", "Foreign.", "Replaced."};
    real.endpoints = real.paused_by_restore = real.oldest_event_s = 1;
    real.host.has_restore_key = real.wal_full = true;
    struct doctor_facts trial = real;
    trial.is_trial = true;
    const enum doctor_kind omitted[] = {DOCTOR_BACKUP_UNCOPIED,  DOCTOR_BACKUP_FOREIGN,
                                        DOCTOR_CLUSTER_REPLACED, DOCTOR_SENDER,
                                        DOCTOR_WEBHOOKS_LATE,    DOCTOR_WEBHOOKS_PAUSED};
    for (size_t i = 0; i < ARRAY_LEN(omitted); i++)
        cr_expect(is_problem(&real, omitted[i]) && !is_problem(&trial, omitted[i]), "%zu", i);
    cr_expect(is_problem(&trial, DOCTOR_RESTORE_KEY) && is_problem(&trial, DOCTOR_DISK));
}

Test(doctor, reads_only_whole_names)
{
    uint32_t kinds;
    cr_assert(doctor_read_kinds(" disk, tokens log,\n", &kinds));
    cr_expect(kinds == (1u << DOCTOR_DISK | 1u << DOCTOR_TOKENS | 1u << DOCTOR_LOG));
    cr_expect_not(doctor_read_kinds("disk,backup", &kinds));
    cr_expect_not(doctor_read_kinds("node", &kinds));
}

Test(doctor, has_remedies_that_suit_the_place)
{
    for (unsigned kind = 0; kind <= DOCTOR_KINDS; kind++) {
        const char *package = doctor_remedy((enum doctor_kind)kind, false);
        const char *container = doctor_remedy((enum doctor_kind)kind, true);
        cr_expect_null(strstr(package, "container"), "%s", package);
        cr_expect_null(strstr(container, "systemctl"), "%s", container);
        cr_expect_null(strstr(container, "journalctl"), "%s", container);
    }
}
