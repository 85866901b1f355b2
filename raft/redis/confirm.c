/*
 * What counts: how Redis is set, and whether a snapshot that was written is on its disk. See
 * snapshots.h.
 */
#include "raft/redis/state.h"

#include <string.h>

/* A BGSAVE or a rewrite of the append-only file is polled this often, at most so many times. */
#define POLL_MS   100u
#define POLLS_MAX 6000u

/* The default of client-query-buffer-limit. */
#define QUERY_BYTES       (1u << 30)

#define LAST_SAVE_TIME    "rdb_last_save_time:"
#define NO_DUMP_UNDER_WAY "rdb_bgsave_in_progress:0"

#define SETTINGS_CHANGED  "the settings of Redis changed while the snapshot was written"

void snapshots_end_save(struct snapshots *snapshots)
{
    struct snapshots_saved saved = snapshots->save.saved;
    saved.durable = !snapshots->failed;
    map_drop(&snapshots->save.rows);
    map_drop(&snapshots->save.firsts);
    snapshots->base_durable = snapshots->base_durable || saved.durable;
    if (snapshots->phase != SNAPSHOTS_ASKING)
        snapshots->difference_failed = snapshots->phase == SNAPSHOTS_WRITING && !saved.full;
    snapshots->phase = SNAPSHOTS_IDLE;
    snapshots->hooks->saved(snapshots->context, &saved);
}

/* --- how is it set? --------------------------------------------------------------------------- */

static bool setting_is(const struct store_reply *settings, const char *name, const char *value)
{
    struct bytes found;
    return snapshots_field(settings, name, &found) && bytes_equal(found, bytes_of_text(value));
}

/* The policies allkeys-… evict any key; volatile-… only keys that expire, and ours do not. */
static void check_settings(struct snapshots *snapshots)
{
    const struct snapshots_settings *settings = &snapshots->save.settings;
    if (settings->policy[0] == '\0')
        snapshots_fail(snapshots, "INFO memory reports no maxmemory_policy, so Redis may evict the "
                                  "snapshot: no snapshot counts, and the log grows, until the node "
                                  "has a Redis that reports it");
    else if (strncmp(settings->policy, "allkeys", strlen("allkeys")) == 0)
        snapshots_fail(snapshots,
                       "Redis may evict the snapshot (maxmemory-policy %s): no snapshot counts, "
                       "and the log grows, until you set it to noeviction. If others use this "
                       "Redis as a cache, give the node a Redis of its own instead",
                       settings->policy);
    else if (settings->known && !settings->append && settings->no_dumps)
        snapshots_fail(
            snapshots,
            "Redis keeps nothing on disk (appendonly no, and save is empty): no snapshot counts, "
            "and the log grows, until you set appendonly yes and appendfsync always. Put both "
            "into its configuration file, too, or its next start ignores the append-only file");
}

/* This is the last reply. An error only means that the settings are not known. */
static void on_append_settings(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct snapshots_settings *settings = &snapshots->save.settings;
    if (!snapshots_take_error(snapshots, reply) && snapshots_take(snapshots, reply)) {
        settings->append = setting_is(reply, "appendonly", "yes");
        settings->known = settings->append || setting_is(reply, "appendonly", "no");
        settings->append_always = settings->append && setting_is(reply, "appendfsync", "always") &&
                                  setting_is(reply, "no-appendfsync-on-rewrite", "no");
    }
    check_settings(snapshots);
    snapshots->save.then(snapshots);
}

static void on_dump_settings(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (!snapshots_take_error(snapshots, reply) && snapshots_take(snapshots, reply))
        snapshots->save.settings.no_dumps = setting_is(reply, "save", "");
}

static void on_query_limit(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct bytes limit;
    if (!snapshots_take_error(snapshots, reply) && snapshots_take(snapshots, reply) &&
        snapshots_field(reply, "client-query-buffer-limit", &limit))
        (void)snapshots_number(limit, &snapshots->save.settings.query_bytes);
}

static void on_memory(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    struct snapshots_settings *settings = &snapshots->save.settings;
    if (snapshots_take_kind(snapshots, reply, STORE_TEXT))
        snapshots_info(reply->text, "maxmemory_policy:", settings->policy,
                       sizeof(settings->policy));
}

void snapshots_ask_settings(struct snapshots *snapshots, void (*then)(struct snapshots *snapshots))
{
    snapshots->save.settings = (struct snapshots_settings){.query_bytes = QUERY_BYTES};
    snapshots->save.then = then;
    snapshots_send_line(snapshots, "INFO memory", on_memory);
    snapshots_send_line(snapshots, "CONFIG GET save", on_dump_settings);
    snapshots_send_line(snapshots, "CONFIG GET client-query-buffer-limit", on_query_limit);
    snapshots_send_line(snapshots, "CONFIG GET *append*", on_append_settings);
}

/* --- is it on disk? --------------------------------------------------------------------------- */

static bool info_says(struct bytes info, const char *text)
{
    return memmem(info.at, info.len, text, strlen(text)) != nullptr;
}

/*
 * The last question. A server that died while it was waited for, and is back, has nothing to say
 * about a dump that it began in its life before; but what it holds now is what it found on its
 * disk. And one that was emptied meanwhile holds nothing.
 */
static void on_still_held(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (snapshots_take(snapshots, reply) && !snapshots_meta_is_of_base(snapshots, reply))
        snapshots_fail(snapshots, "Redis lost the snapshot before it was on disk");
    snapshots_end_save(snapshots);
}

/* Ends a save that failed. Otherwise calls `poll` later, or without one asks the last question. */
static void go_on(struct snapshots *snapshots, void (*poll)(void *context))
{
    if (snapshots->failed)
        snapshots_end_save(snapshots);
    else if (poll != nullptr)
        snapshots->store->later(snapshots->store, POLL_MS, poll, snapshots);
    else
        snapshots_ask_meta(snapshots, on_still_held);
}

static void confirm_again(void *context)
{
    snapshots_confirm(context);
}

/*
 * A dump that is cancelled leaves the status of the one before, so only a new time of the last save
 * proves a file. That time counts seconds: if it is the same, one more dump follows a second later.
 */
static void check_dump(struct snapshots *snapshots, struct bytes info)
{
    struct snapshots_save *save = &snapshots->save;
    char time[sizeof(save->last_save_time)];
    snapshots_info(info, LAST_SAVE_TIME, time, sizeof(time));
    bool proved = strcmp(time, save->last_save_time) != 0;
    if (!info_says(info, "rdb_last_bgsave_status:ok"))
        snapshots_fail(snapshots, "BGSAVE failed: see the log of Redis");
    else if (!proved && save->dumped_again)
        snapshots_fail(snapshots, "BGSAVE wrote no file: it was cancelled, see the log of Redis");
    save->dumped_again = true;
    if (proved || snapshots->failed)
        go_on(snapshots, nullptr);
    else
        snapshots->store->later(snapshots->store, 1000, confirm_again, snapshots);
}

/* Calls `poll` later, unless Redis has been dumping for too long. */
static void await_dump(struct snapshots *snapshots, void (*poll)(void *context))
{
    if (++snapshots->save.polls > POLLS_MAX)
        snapshots_fail(snapshots, "BGSAVE takes too long");
    go_on(snapshots, poll);
}

static void ask_background_save(void *context);

static void on_background_info(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (!snapshots_take(snapshots, reply) || reply->kind != STORE_TEXT)
        snapshots_fail(snapshots, "the reply to INFO is not a text");
    else if (!info_says(reply->text, "aof_enabled:0")) /* The dump would not be loaded. */
        snapshots_fail(snapshots, SETTINGS_CHANGED);
    if (snapshots->failed)
        snapshots_end_save(snapshots);
    else if (info_says(reply->text, NO_DUMP_UNDER_WAY))
        check_dump(snapshots, reply->text);
    else
        await_dump(snapshots, ask_background_save);
}

static void ask_background_save(void *context)
{
    snapshots_send_line(context, "INFO persistence", on_background_info);
}

static void on_background_save(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (reply != nullptr && reply->kind == STORE_ERROR && info_says(reply->text, "in progress")) {
        snapshots->open--;
        await_dump(snapshots, confirm_again);
    } else if (snapshots_take(snapshots, reply)) {
        ask_background_save(snapshots);
    } else {
        snapshots_end_save(snapshots);
    }
}

/* A dump that is under way may have begun before our EXEC, so its time must not count as new. */
static void start_background_save(struct snapshots *snapshots, struct bytes info)
{
    struct snapshots_save *save = &snapshots->save;
    snapshots_info(info, LAST_SAVE_TIME, save->last_save_time, sizeof(save->last_save_time));
    if (info_says(info, NO_DUMP_UNDER_WAY))
        snapshots_send_line(snapshots, "BGSAVE", on_background_save);
    else
        await_dump(snapshots, confirm_again);
}

/*
 * Checks an append-only file without WAITAOF. After CONFIG SET appendonly yes, Redis has no file to
 * load until its first rewrite has succeeded. INFO does not tell the first rewrite from later ones,
 * so the snapshot waits for the end of any rewrite.
 */
static void check_append_only_file(struct snapshots *snapshots, struct bytes info)
{
    struct snapshots_save *save = &snapshots->save;
    bool rewrites = !info_says(info, "aof_rewrite_in_progress:0") ||
                    !info_says(info, "aof_rewrite_scheduled:0");
    if (!save->settings.known)
        snapshots_fail(snapshots,
                       "Redis answers neither CONFIG GET nor WAITAOF, so the node cannot "
                       "tell when its append-only file is synced: allow one of them "
                       "(WAITAOF needs Redis 7.2, or Valkey)");
    else if (!save->settings.append_always)
        snapshots_fail(snapshots, "Redis cannot say when its append-only file is synced (it "
                                  "refuses WAITAOF): set appendfsync always and "
                                  "no-appendfsync-on-rewrite no");
    else if (!save->began_always)
        snapshots_fail(snapshots, SETTINGS_CHANGED);
    else if (!info_says(info, "aof_last_bgrewrite_status:ok"))
        snapshots_fail(snapshots, "Redis failed to rewrite its append-only file, and may have none "
                                  "to load: see its log, remove the cause, and run BGREWRITEAOF");
    else if (rewrites && ++save->polls > POLLS_MAX)
        snapshots_fail(snapshots, "Redis takes too long to rewrite its append-only file");
    go_on(snapshots, rewrites ? confirm_again : nullptr);
}

/* A server with an append-only file starts from that and never looks at a dump. */
static void on_append_only_info(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (!snapshots_take_kind(snapshots, reply, STORE_TEXT))
        snapshots_end_save(snapshots);
    else if (info_says(reply->text, "aof_enabled:0"))
        start_background_save(snapshots, reply->text);
    else
        check_append_only_file(snapshots, reply->text);
}

static void on_waitaof(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    if (snapshots_take_error(snapshots, reply)) { /* not known, or no append-only file */
        snapshots_send_line(snapshots, "INFO persistence", on_append_only_info);
        return;
    }
    if (snapshots_take(snapshots, reply)) {
        struct store_reply local = {.integer = 0};
        if (reply->kind == STORE_LIST && reply->count > 0)
            local = store_reply_at(reply, 0);
        if (local.integer < 1)
            snapshots_fail(snapshots,
                           "Redis did not sync its append-only file in time: its disk is slow, or "
                           "it has appendfsync no; set that to everysec or always");
    }
    go_on(snapshots, nullptr);
}

static void on_confirming(struct snapshots *snapshots)
{
    if (snapshots->failed)
        snapshots_end_save(snapshots);
    else
        snapshots_send_line(snapshots, "WAITAOF 1 0 10000", on_waitaof);
}

void snapshots_confirm(struct snapshots *snapshots)
{
    snapshots->phase = SNAPSHOTS_CONFIRMING;
    snapshots_ask_settings(snapshots, on_confirming);
}
