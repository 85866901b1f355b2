/*
 * Makes Redis rewrite its files after an erasure, because they still hold older snapshots' rows.
 *
 * Each poll reads INFO. When Redis has no child process, the result of the last command is checked
 * and the next is sent: BGREWRITEAOF if Redis has an append-only file, then BGSAVE. BGSAVE is
 * always sent, because an earlier Redis process may have left a dump file. Last, SCAN looks for
 * snapshots that belong to no node of this cluster. Another cluster may be using them, so they are
 * only reported. No command is sent while a snapshot is being saved, because it would become part
 * of that transaction.
 */
#include "raft/redis/state.h"

#include <errno.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>

static void fail(struct snapshots_rewrite *rewrite, const char *text)
{
    snprintf(rewrite->text, sizeof(rewrite->text), "%s", text);
    rewrite->step = REWRITE_FAILED;
}

static void warn(struct snapshots_rewrite *rewrite, const char *text)
{
    size_t len = strlen(rewrite->text);
    if (strstr(rewrite->text, text) == nullptr && len + 2 + strlen(text) < sizeof(rewrite->text))
        snprintf(rewrite->text + len, sizeof(rewrite->text) - len, "%s%s", len > 0 ? "; " : "",
                 text);
}

static void on_reply(void *context, const struct store_reply *reply)
{
    struct snapshots_rewrite *rewrite = &((struct snapshots *)context)->rewrite;
    assert(rewrite->open > 0);
    rewrite->open--;
    if (reply == nullptr) {
        fail(rewrite, "the connection to Redis ended");
    } else if (reply->kind == STORE_ERROR) {
        snapshots_explain(reply->text, rewrite->text, sizeof(rewrite->text));
        rewrite->step = REWRITE_FAILED;
    }
}

static void send_word(struct snapshots *snapshots, const char *command, store_on_reply *then)
{
    struct bytes word = bytes_of_text(command);
    snapshots->rewrite.open++;
    snapshots->store->command(snapshots->store, 1, &word, then, snapshots);
}

/* Removes the keys "new:…", which remain if a process died while it saved a full snapshot. */
static void remove_new(struct snapshots *snapshots)
{
    struct bytes words[1 + KEY_NEW] = {bytes_of_text("UNLINK")};
    for (unsigned key = 1; key <= snapshots->hashes; key++)
        words[key] = snapshots_key(snapshots, KEY_NEW + key);
    snapshots->rewrite.open++;
    snapshots->store->command(snapshots->store, 1 + snapshots->hashes, words, on_reply, snapshots);
}

/* Returns true if the INFO text has the field `name`, and its value is not `value`. */
static bool differs(struct bytes info, const char *name, const char *value)
{
    char found[SNAPSHOTS_RUN_ID_BYTES];
    snapshots_info(info, name, found, sizeof(found));
    return found[0] != '\0' && strcmp(found, value) != 0;
}

/* Returns true, and records `warning`, if Redis does not allow the command. */
static bool is_forbidden(struct snapshots_rewrite *rewrite, const struct store_reply *reply,
                         const char *warning)
{
    if (reply == nullptr || reply->kind != STORE_ERROR ||
        !(bytes_begin(reply->text, "NOPERM") || bytes_begin(reply->text, "ERR unknown command")))
        return false;
    warn(rewrite, warning);
    rewrite->open--;
    return true;
}

static void on_optional_dump(void *context, const struct store_reply *reply)
{
    struct snapshots_rewrite *rewrite = &((struct snapshots *)context)->rewrite;
    if (is_forbidden(rewrite, reply, "Redis refuses BGSAVE: delete its dump, if it has one"))
        rewrite->step = REWRITE_SCAN;
    else
        on_reply(context, reply);
}

/* Warns once of each prefix "rollcall:CLUSTER:ID:" that belongs to no node of this cluster. */
static void check_key(struct snapshots *snapshots, struct bytes key)
{
    char name[SNAPSHOTS_KEY_BYTES], cluster[SNAPSHOTS_KEY_BYTES], id[21],
        warning[2 * SNAPSHOTS_KEY_BYTES];
    snprintf(name, sizeof(name), "%.*s", (int)key.len, (const char *)key.at);
    if (sscanf(name, "rollcall:%127[A-Za-z0-9._-]:%20[0-9]", cluster, id) != 2)
        return;
    raft_node_id node = {strtoull(id, nullptr, 10)};
    if (strcmp(cluster, snapshots->cluster) == 0 &&
        (node.n == snapshots->node || members_find(&snapshots->held.members, node) != nullptr))
        return;
    snprintf(warning, sizeof(warning), "delete rollcall:%s:%s:* unless that node still runs",
             cluster, id);
    warn(&snapshots->rewrite, warning);
}

static void on_keys(void *context, const struct store_reply *reply)
{
    struct snapshots_rewrite *rewrite = &((struct snapshots *)context)->rewrite;
    rewrite->step = REWRITE_DONE;
    if (is_forbidden(rewrite, reply, "Redis refuses SCAN: allow it, or look for old keys yourself"))
        return;
    on_reply(context, reply);
    if (reply == nullptr || reply->kind != STORE_LIST || reply->count != 2)
        return;
    struct store_reply cursor = store_reply_at(reply, 0), keys = store_reply_at(reply, 1);
    for (size_t i = 0; keys.kind == STORE_LIST && i < keys.count; i++)
        check_key(context, store_reply_at(&keys, i).text);
    snprintf(rewrite->cursor, sizeof(rewrite->cursor), "%.*s", (int)cursor.text.len,
             (const char *)cursor.text.at);
    if (strcmp(rewrite->cursor, "0") != 0)
        rewrite->step = REWRITE_SCAN;
}

static void scan(struct snapshots *snapshots)
{
    const struct bytes words[] = {bytes_of_text("SCAN"),  bytes_of_text(snapshots->rewrite.cursor),
                                  bytes_of_text("MATCH"), bytes_of_text("rollcall:*"),
                                  bytes_of_text("COUNT"), bytes_of_text("5000")};
    snapshots->rewrite.open++;
    snapshots->store->command(snapshots->store, ARRAY_LEN(words), words, on_keys, snapshots);
}

static void go_on(struct snapshots *snapshots, struct bytes info)
{
    struct snapshots_rewrite *rewrite = &snapshots->rewrite;
    const struct snapshots_settings *settings = &snapshots->save.settings;
    bool appends = differs(info, "aof_enabled:", "0");
    bool dumps =
        !appends || (settings->known && !settings->no_dumps) || differs(info, "rdb_saves:", "0");
    if (rewrite->step == REWRITE_NEW || differs(info, "run_id:", rewrite->run_id)) {
        snapshots_info(info, "run_id:", rewrite->run_id, sizeof(rewrite->run_id));
        rewrite->step = REWRITE_APPEND_FILE;
        rewrite->text[0] = '\0';
        memcpy(rewrite->cursor, "0", 2);
        remove_new(snapshots);
        if (appends)
            send_word(snapshots, "BGREWRITEAOF", on_reply);
    } else if (appends && differs(info, "aof_last_bgrewrite_status:", "ok")) {
        fail(rewrite, "BGREWRITEAOF failed: see the log of Redis");
    } else if (rewrite->step == REWRITE_APPEND_FILE) {
        snapshots_info(info, "rdb_last_save_time:", rewrite->dumped, sizeof(rewrite->dumped));
        rewrite->step = REWRITE_DUMP;
        send_word(snapshots, "BGSAVE", dumps ? on_reply : on_optional_dump);
    } else if (rewrite->step == REWRITE_DUMP && differs(info, "rdb_last_bgsave_status:", "ok")) {
        fail(rewrite, "BGSAVE failed: see the log of Redis");
    } else if (rewrite->step == REWRITE_DUMP &&
               !differs(info, "rdb_last_save_time:", rewrite->dumped)) {
        /* The save time has not changed, so there may be no new dump (confirm.c). Repeat BGSAVE. */
        rewrite->step = REWRITE_APPEND_FILE;
    } else {
        scan(snapshots);
    }
}

static void on_info(void *context, const struct store_reply *reply)
{
    struct snapshots *snapshots = context;
    on_reply(snapshots, reply);
    if (reply == nullptr || reply->kind != STORE_TEXT || snapshots->phase != SNAPSHOTS_IDLE ||
        snapshots->held.format == 0)
        return;
    if (!differs(reply->text, "aof_rewrite_in_progress:", "0") &&
        !differs(reply->text, "aof_rewrite_scheduled:", "0") &&
        !differs(reply->text, "rdb_bgsave_in_progress:", "0"))
        go_on(snapshots, reply->text);
}

int snapshots_rewrite(struct snapshots *snapshots, uint64_t index, const char **ret_text)
{
    struct snapshots_rewrite *rewrite = &snapshots->rewrite;
    enum snapshots_rewrite_step step = rewrite->step;
    if (rewrite->open > 0 || snapshots->phase != SNAPSHOTS_IDLE)
        return -EBUSY;
    if (step == REWRITE_DONE || step == REWRITE_FAILED) {
        rewrite->step = REWRITE_NEW;
        *ret_text = rewrite->text;
        return step == REWRITE_DONE ? 0 : -EIO;
    }
    if (snapshots->held.format != 0 && snapshots->held.summary.index >= index)
        send_word(snapshots, "INFO", on_info);
    return -EAGAIN;
}
