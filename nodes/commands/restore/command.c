/* weir restore: arguments, the order of the steps, and the summary. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/backup/topic_name.h"
#include "clients/backup/transactions/check.h"
#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "clients/cli/json.h"
#include "config/move/stored.h"
#include "config/records_only.h"
#include "config/release.h"
#include "net/json/grow.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/commands/restore/at_homes.h"
#include "nodes/commands/restore/hold.h"
#include "nodes/commands/restore/original.h"
#include "nodes/commands/restore/restore.h"
#include "nodes/commands/restore/setup.h"
#include "nodes/commands/restore/start.h"
#include "nodes/commands/restore/user.h"
#include "nodes/commands/restore/when.h"
#include "nodes/commands/setup/service.h"

#define CLOCK_SLACK_MS 60000

struct command {
    struct cli_cluster cluster;
    const char *target, *key_path, *time;
    struct authority_choice authority;
    bool config_only, finish, at_homes, skips_payments;
    bool is_started; /* the node */
    struct config credentials;
    struct setup setup;
    struct restore restore;
};

/* --- Arguments --- */

/* "Mara", "@mara", "#mara, teo" */
static void take_exempt(struct cli_parser *p, char *text)
{
    struct names *exempt = p->member;
    static const char between[] = ", \t@#";
    char name[NAMES_TEXT_MAX + 1];
    const char *at = text + strspn(text, between);
    if (*at == '\0') {
        cli_refuse(p, "--exempt: a name is missing");
    }
    for (; *at != '\0'; at += strspn(at, between)) {
        size_t n = strcspn(at, between);
        if (!str_copy_n(name, sizeof(name), at, n)) {
            cli_refuse(p, "--exempt: a name is too long");
        }
        cli_take_lower_case(p, name);
        if (names_put(exempt, name, 0) != 0) {
            exit(cli_fail(CLI_FAILED, "out of memory"));
        }
        at += n;
    }
}

static void check_arguments(struct cli_parser *p)
{
    struct command *c = p->args;
    const struct restore *r = &c->restore;
    bool needs_time = r->facts.exempt.map.n > 0 || r->ignores_gap;
    bool makes_node = c->time != NULL || needs_time || r->bucket_is_lost || r->partitions != 0 ||
                      r->defers_media || r->ignores_missing_cut || c->config_only ||
                      authority_is_chosen(&c->authority) || setup_has_node_options(&c->setup);
    if (c->at_homes && (makes_node || c->finish)) {
        cli_refuse(p, "--at-homes is a step of its own: restore with --media-later, start all "
                      "nodes, then run it on each machine");
    }
    if (c->finish) {
        if (makes_node) {
            cli_refuse(p, "--finish is a step of its own: restore, start the nodes, then run it");
        }
        return;
    }
    c->key_path = c->key_path != NULL ? c->key_path : getenv("WEIR_BACKUP_KEY");
    if (c->target == NULL && c->key_path == NULL) {
        cli_refuse(p, "TARGET is missing: the folder or bucket of the backup");
    }
    if (c->key_path == NULL || c->key_path[0] == '\0') {
        cli_refuse(p, "--key is missing: the file with the backup's private key");
    }
    if (needs_time && c->time == NULL) {
        cli_refuse(p, "--exempt and --ignore-gap need --time");
    }
    if (c->skips_payments) {
        cli_refuse(p, "--skip-payments needs --finish");
    }
    if (c->cluster.brokers_text != NULL || c->cluster.http_text != NULL) {
        cli_refuse(p, "--brokers and --http are for --finish; name the new node with --config");
    }
}

#define CLI_ARGS struct command
static const struct cli_option options[] = {
    {"[TARGET]", CLI_TEXT(target)},
    {"--key", "FILE", "The backup's private key (default: $WEIR_BACKUP_KEY)", CLI_TEXT(key_path)},
    {"--time", "T",
     "Point-in-time restore: go back to this time instead of the backup's end: " WHEN_EXAMPLES
     ". What was erased or revoked later stays so. Your own topics and consumer groups keep their "
     "later records",
     CLI_TEXT(time)},
    {"--exempt", "NAME",
     "With --time: bring back this user, channel, recording or clip, although it was deleted "
     "later. May be repeated",
     CLI_MEMBER(restore.facts.exempt), .take = take_exempt},
    {"--ignore-gap", NULL,
     "Allow a time before a gap in the backup; what was erased during the gap comes back",
     CLI_FLAG(restore.ignores_gap)},
    {"--ignore-missing-cut", NULL,
     "Allow a backup in which no pass has got a cut; " BACKUP_CUT_SUBJECTS " are then empty",
     CLI_FLAG(restore.ignores_missing_cut)},
    {"--bucket-lost", NULL,
     "Also take the recordings that were in the site's bucket from the backup",
     CLI_FLAG(restore.bucket_is_lost)},
    {"--skip-unreadable-media", NULL,
     "Count a media file as lost if its disk or bucket refuses it, like a damaged one",
     CLI_FLAG(restore.skips_unreadable_media)},
    {"--media-later", NULL, "Leave the video in the backup, for --at-homes",
     CLI_FLAG(restore.defers_media)},
    {"--at-homes", NULL,
     "On each machine of the running restored cluster: fetch the video that belongs there",
     CLI_FLAG(at_homes)},
    {"--partitions", "N",
     "Give the topics chat and lifecycle N partitions: a multiple of their current number, and of "
     "that of ledger",
     CLI_NUMBER(restore.partitions, 1, FOUNDING_PARTITIONS_MAX)},
    {"--config-only", NULL, "Write only the configuration and its key files",
     CLI_FLAG(config_only)},
    {"--url", "ADDRESS", "Another URL for the site, as for `weir init`", CLI_MEMBER(setup.url),
     .take = machine_take_url},
    {CLI_INCLUDE(authority, authority_options)},
    {"--finish", NULL,
     "Confirm that the original is permanently gone: end the hold of the running restored cluster, "
     "and fetch the payments since the backup",
     CLI_FLAG(finish)},
    {"--skip-payments", NULL, "With --finish: do not ask the payment provider",
     CLI_FLAG(skips_payments)},
    {.check = check_arguments},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {CLI_INCLUDE(setup.machine, machine_node_options)},
    {0},
};

/* --- The time --- */

static struct cli_text time_text(int64_t ms)
{
    return cli_utc_text(ms, "%Y-%m-%d %H:%M:%S UTC");
}

static enum cli_exit parse_time(struct command *c)
{
    int64_t now_ms = env_wall_ms(blocking_env());
    int64_t *time_ms = &c->restore.facts.time_ms;
    *time_ms = BACKUP_NEWEST;
    if (c->time == NULL) {
        return CLI_OK;
    }
    if (!when_parse(c->time, now_ms, time_ms)) {
        return cli_fail(CLI_USAGE, "--time: '%s' is no time; write it like " WHEN_EXAMPLES,
                        c->time);
    }
    if (*time_ms > now_ms + CLOCK_SLACK_MS) {
        return cli_fail(CLI_USAGE, "--time: %s is in the future; a time without a zone is local",
                        time_text(*time_ms).text);
    }
    return CLI_OK;
}

static int take_first_time(void *ms, const struct batch_record *records, unsigned n)
{
    (void)n;
    *(int64_t *)ms = records[0].timestamp_ms;
    return 1;
}

/* A backup that has every record reaches back to the cluster's start. */
static int find_oldest(struct restore *r, int64_t *ret_ms, struct error *err)
{
    const struct backup_partition *p = backup_partition(r->backup, "accounts", 0);
    *ret_ms = r->info->oldest_ms;
    if (*ret_ms != 0 || p == NULL) {
        return 0;
    }
    int rc = backup_records(r->backup, p, p->start, take_first_time, ret_ms, err);
    return rc < 0 ? rc : 0;
}

static int check_time(struct restore *r, struct error *err)
{
    int64_t time_ms = r->facts.time_ms;
    int64_t oldest_ms = 0;
    const struct cli_text to = time_text(r->info->newest_ms);
    int rc = time_ms != BACKUP_NEWEST ? find_oldest(r, &oldest_ms, err) : 0;
    if (rc == 0 && time_ms < oldest_ms) {
        return error_set(err, WEIR_ERANGE, "--time: %s is too early; the backup covers %s to %s",
                         time_text(time_ms).text, time_text(oldest_ms).text, to.text);
    }
    if (rc == 0 && time_ms < r->info->gap_ms && !r->ignores_gap) {
        return error_set(err, WEIR_ERANGE,
                         "--time: the backup has a gap until %s, so erasures after %s are unknown; "
                         "choose a later time, or add --ignore-gap",
                         time_text(r->info->gap_ms).text, time_text(time_ms).text);
    }
    if (rc == 0 && time_ms != BACKUP_NEWEST && time_ms > r->info->newest_ms) {
        (void)fprintf(stderr, "the backup ends before %s, at %s\n", time_text(time_ms).text,
                      to.text);
    }
    return rc;
}

/* --time takes back only the topics of a site. */
static int64_t state_time_ms(const struct restore *r)
{
    return config_is_records_only(r->config) ? r->info->newest_ms : restore_time_ms(r);
}

static bool has_outside_topics(const struct restore *r)
{
    for (unsigned i = 0; i < r->info->n_partitions; i++) {
        if (backup_topic_is_outside(r->info->partitions[i].topic)) {
            return true;
        }
    }
    return false;
}

static void warn_of_time(const struct restore *r)
{
    if (r->facts.time_ms >= r->info->newest_ms || !has_outside_topics(r)) {
        return;
    }
    (void)fprintf(stderr,
                  "warning: --time does not roll back your topics and consumer groups: they keep "
                  "all records and offsets up to %s. It only brings back the topics that were "
                  "deleted after %s\n",
                  time_text(r->info->newest_ms).text, time_text(r->facts.time_ms).text);
}

/* --- The summary --- */

static json_t *names_json(const struct names *names)
{
    json_t *list = json_array();
    for (const struct named *n = NULL; (n = names_next(names, n)) != NULL;) {
        list = json_with_element(list, json_string(n->text));
    }
    return list;
}

static json_t *summary_json(const struct restore *r)
{
    const struct restore_totals *t = &r->totals;
    return json_pack(
        "{s:b, s:s, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o}", "restored", 1,
        "data", r->config->data_dir, "time_ms", (json_int_t)state_time_ms(r), "backup_end_ms",
        (json_int_t)r->info->newest_ms, "kept_records", (json_int_t)t->kept, "undone_records",
        (json_int_t)t->undone, "ended_broadcasts", (json_int_t)t->ended, "dropped_mails",
        (json_int_t)t->mails_dropped, "media_files", (json_int_t)t->media_files,
        "missing_media_files", (json_int_t)t->media_missing, "reserved_users",
        names_json(&r->facts.later_users), "reserved_channels",
        names_json(&r->facts.later_channels), "narrower_channels",
        names_json(&r->facts.narrower_channels), "lost_media", names_json(&r->lost_media));
}

static void print_totals(const struct restore *r)
{
    const struct restore_totals *t = &r->totals;
    if (r->facts.time_ms != BACKUP_NEWEST) {
        printf("After that time, %" PRIu64 " records were undone, and %" PRIu64
               " that remove data or rights were kept.\n",
               t->undone, t->kept);
        printf("The ledger is complete until %s. The names of %zu later users and %zu later "
               "channels stay taken.\n",
               time_text(r->info->newest_ms).text, r->facts.later_users.map.n,
               r->facts.later_channels.map.n);
    }
    if (r->facts.narrower_channels.map.n > 0) {
        printf("%zu channels have admitted more people since then. They have not got that back, so "
               "ask their owners to check their audiences. --json names them.\n",
               r->facts.narrower_channels.map.n);
    }
    if (r->release != RELEASE_THIS) {
        printf("Weir %s can also run this data, until the upgrade is finalized.\n",
               releases[r->release].version);
    }
    if (r->splits) {
        printf("The topics chat and lifecycle have %u partitions now.\n", r->partitions);
    }
    printf("%" PRIu64 " media files were restored, and %" PRIu64 " live broadcasts ended.\n",
           t->media_files, t->ended);
    if (r->lost_media.map.n > 0) {
        printf("%zu media files are lost; the lines that start with `lost` name them.\n",
               (size_t)r->lost_media.map.n);
    }
    if (t->media_missing > 0) {
        printf("The backup lacks %" PRIu64 " media files: %s.\n", t->media_missing,
               r->info->has_media ? "it had not copied them yet"
                                  : "it was made without --media, so recordings don't play");
    }
}

static void print_next_steps(const struct command *c)
{
    const char *path = c->setup.path;
    printf("\nThe site is on hold: it writes to no outside service, bucket or backup. Next:\n");
    if (c->setup.config.n_nodes > 1) {
        printf("- Run this command with the configuration of each other node.\n");
    }
    printf(c->is_started ? "- Check the site.\n" : "- Start the nodes.\n");
    if (c->restore.defers_media) {
        printf("- Recordings don't play yet. When all machines have joined, run on each: weir "
               "restore TARGET --key FILE --at-homes\n");
    }
    printf("- When the original is gone for good, run: weir restore --finish");
    if (strcmp(path, CONFIG_PATH_DEFAULT) != 0) {
        printf(" --config %s", machine_shell_word(path).text);
    }
    printf("\n- Add further machines with `weir cluster invite`.\n");
}

/* Such a cluster has no hold, because it writes to no outside service. */
static void print_records_only(const struct command *c)
{
    const struct restore *r = &c->restore;
    printf("%s has the records as of %s. Next:\n", r->config->data_dir,
           time_text(r->info->newest_ms).text);
    if (r->config->n_nodes > 1) {
        printf("- Run this command with the configuration of each other node.\n");
    }
    if (!c->is_started) {
        printf("- Start the nodes.\n");
    }
    printf("- Add further machines with `weir cluster invite`.\n");
}

static void warn_of_sso(const struct restore *r)
{
    if (r->facts.undoes_sso) {
        (void)fputs("warning: SSO locks and the setting sso_accounts are undone with the upgrade, "
                    "so users whom the provider has removed have access again. Finalize the "
                    "upgrade, and choose again with: weir user sso\n",
                    stderr);
    }
}

static void warn_of_cut(const struct backup_info *info)
{
    if (info->cut_ms == 0) {
        (void)fputs("the backup has no cut: " BACKUP_CUT_SUBJECTS " are empty\n", stderr);
    } else if (info->cut_ms < info->newest_ms) {
        (void)fprintf(stderr, "the backup's cut is old: " BACKUP_CUT_SUBJECTS " end at %s\n",
                      time_text(info->cut_ms).text);
    }
}

static enum cli_exit print_summary(const struct command *c)
{
    const struct restore *r = &c->restore;
    char url[CONFIG_URL_MAX];
    start_site_url(r->config, url);
    if (c->cluster.json) {
        json_t *summary = summary_json(r);
        summary = json_with_field(summary, "deferred_media_files",
                                  json_integer((json_int_t)r->totals.media_deferred));
        summary = json_with_field(
            summary, "cut_ms", r->info->cut_ms != 0 ? json_integer(r->info->cut_ms) : json_null());
        summary = json_with_field(summary, "url", json_string(url));
        summary = json_with_field(summary, "started", json_boolean(c->is_started));
        return cli_print_json(summary);
    }
    if (config_is_records_only(r->config)) {
        print_records_only(c);
        return CLI_OK;
    }
    printf("%s has the site as of %s.\n", r->config->data_dir, time_text(restore_time_ms(r)).text);
    if (r->cluster_id != 0) { /* else an earlier run has done the work */
        print_totals(r);
    }
    print_next_steps(c);
    if (c->is_started) {
        printf("\nThe site's address:\n\n%s\n", url);
    }
    return CLI_OK;
}

static enum cli_exit print_configured(const struct command *c, const char *founder)
{
    const char *node = c->setup.config.node_name;
    if (c->cluster.json) {
        return cli_print_json(json_pack("{s:b, s:s, s:b}", "restored", 0, "first_node", founder,
                                        "started", c->is_started));
    }
    printf("%s is complete. ", c->setup.path);
    if (strcmp(node, founder) == 0) {
        printf("Check it, then run this command without --config-only.\n");
    } else {
        printf("Node %s starts with an empty folder, and fetches the data from node %s. The data "
               "is restored by this command with the configuration of %s.\n",
               node, founder, founder);
    }
    return CLI_OK;
}

/* --- The steps --- */

/* A complete configuration may have the bucket's credentials. Continues as the node's user. */
static int open_backup(struct command *c, const char *path, struct error *err)
{
    struct backup_key key;
    struct target_options target = {.location = c->target, .env = blocking_env()};
    if (config_load(path, &c->credentials, NULL) == 0) {
        target.config = &c->credentials;
    }
    int rc = backup_key_load(c->key_path, BACKUP_KEY_PRIVATE, &key, err);
    if (rc == -EACCES) {
        return error_set(err, rc, "%.150s: %s; run the command as root", c->key_path,
                         error_name(rc));
    }
    rc = rc == 0 ? user_act_as_node(&c->setup.machine, err) : rc;
    rc = rc == 0 ? backup_open(&target, &key, &c->restore.backup, err) : rc;
    if (rc == 0) {
        backup_key_text(&key, BACKUP_KEY_PUBLIC, c->setup.public_key);
        c->restore.info = backup_info(c->restore.backup);
    }
    explicit_bzero(&key, sizeof(key));
    return rc;
}

static enum cli_exit failed(const struct error *err)
{
    bool is_usage = err->code == WEIR_ECONFIG;
    bool is_outage = err->code == WEIR_ETIMEOUT || err->code == WEIR_EUNAVAILABLE;
    if (is_usage) {
        return cli_fail(CLI_USAGE, "%s", err->text);
    }
    return cli_fail(is_outage ? CLI_UNAVAILABLE : CLI_FAILED, "%s", err->text);
}

static bool gets_data(const struct command *c)
{
    return merge_founder(&c->setup.config) == config_self(&c->setup.config) && !c->config_only;
}

static bool starts_node(const struct command *c)
{
    return c->setup.manages_node && !c->setup.machine.no_start && !c->config_only;
}

/* Writes no file. */
static enum cli_exit plan(struct command *c)
{
    struct restore *r = &c->restore;
    struct setup *s = &c->setup;
    const char *path = config_path(c->cluster.config_path);
    struct error err = {0};
    int64_t undeleted_ms = r->facts.exempt.map.n > 0 ? r->facts.time_ms : 0;
    enum cli_exit rv = backup_env_use(path, NULL, &c->target);
    if (rv != CLI_OK) {
        return rv;
    }
    r->env = blocking_env();
    r->config = &s->config;
    if (setup_open(s, path, &err) != 0 || open_backup(c, path, &err) != 0 ||
        check_time(r, &err) != 0 || transactions_check_cut(r, &err) != 0 ||
        partitions_check(r, &err) != 0 || setup_plan(s, r->backup, undeleted_ms, &err) != 0 ||
        partitions_check_config(r, path, &err) != 0 || user_act_as_root(&s->machine, &err) != 0 ||
        restore_check_folder(&s->config, &err) != 0) {
        return failed(&err);
    }
    if (merge_founder(&s->config) == NULL) {
        return cli_fail(CLI_USAGE, "%s: no cluster.node line has the log", path);
    }
    if (gets_data(c) && (restore_check_origin(r, &err) != 0 ||
                         original_check_absent(&s->config, &s->was, &err) != 0)) {
        return failed(&err);
    }
    if (starts_node(c) && service_check_ports(&s->config) != CLI_OK) {
        return s->exists ? cli_fail(CLI_FAILED, "correct the addresses in %s, or remove it", path)
                         : CLI_FAILED;
    }
    return CLI_OK;
}

static enum cli_exit write_data(struct command *c)
{
    struct restore *r = &c->restore;
    const struct machine *m = &c->setup.machine;
    struct error err = {0};
    r->is_url_given = c->setup.url.url[0] != '\0' || machine_sets(m, "site.url");
    r->drafted_from_url = c->setup.is_drafted ? c->setup.was.site_url : NULL;
    warn_of_time(r);
    (void)fprintf(stderr, "restoring the state of %s into %s\n", time_text(state_time_ms(r)).text,
                  r->config->data_dir);
    if (user_act_as_node(m, &err) != 0 || restore_run(r, &err) != 0 ||
        user_act_as_root(m, &err) != 0 || setup_write_site_certificate(&c->setup, &err) != 0) {
        return failed(&err);
    }
    config_load_move(&c->setup.config);
    config_assume_move_port(&c->setup.config);
    warn_of_cut(r->info);
    warn_of_sso(r);
    return CLI_OK;
}

static enum cli_exit start_node(struct command *c)
{
    const struct config *config = &c->setup.config;
    const struct config_node *founder = merge_founder(config);
    if (founder != config_self(config) && config_has_tls(config) &&
        access(config->tls_key, F_OK) != 0) {
        (void)fprintf(stderr, "copy %s, %s and %s from node %s%s\n", config->tls_ca,
                      config->tls_cert, config->tls_key, founder->name,
                      c->setup.manages_node ? ", and run this command again" : "");
        return CLI_OK;
    }
    if (starts_node(c)) {
        c->is_started = true;
        return start_restored_node(&c->setup, &c->authority);
    }
    if (!c->config_only) {
        return start_tell_commands(&c->setup, &c->authority);
    }
    return CLI_OK;
}

static enum cli_exit restore_node(struct command *c)
{
    struct error err = {0};
    enum cli_exit rv = plan(c);
    if (rv != CLI_OK) {
        return rv;
    }
    /* A unit that restarts its failing node would found a new site as soon as the file is there.
     * No working node is stopped: its ports were free. */
    if (starts_node(c) && c->setup.machine.has_systemd &&
        service_stop(&c->setup.machine) != CLI_OK) {
        return CLI_FAILED;
    }
    if (setup_write(&c->setup, &err) != 0) {
        return failed(&err);
    }
    rv = gets_data(c) ? write_data(c) : CLI_OK;
    if (rv != CLI_OK) {
        return rv;
    }
    rv = start_node(c);
    if (rv != CLI_OK) {
        return rv;
    }
    return gets_data(c) ? print_summary(c)
                        : print_configured(c, merge_founder(&c->setup.config)->name);
}

static enum cli_exit restore_video(struct command *c)
{
    const char *path = config_path(c->cluster.config_path);
    struct error err = {0};
    enum cli_exit rv = backup_env_use(path, NULL, &c->target);
    if (rv == CLI_OK) {
        rv = cli_config_load(path, &c->credentials);
    }
    if (rv == CLI_OK) {
        rv = cli_cluster_resolve(&c->cluster);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    if (setup_open(&c->setup, path, &err) != 0 || open_backup(c, path, &err) != 0) {
        return failed(&err);
    }
    return restore_at_homes(&c->cluster, &c->credentials, c->restore.backup,
                            c->restore.skips_unreadable_media);
}

static enum cli_exit run(struct command *c)
{
    if (c->finish) {
        enum cli_exit rv = cli_cluster_resolve(&c->cluster);
        return rv == CLI_OK ? restore_finish(&c->cluster, c->skips_payments) : rv;
    }
    enum cli_exit rv = parse_time(c);
    if (rv == CLI_OK) {
        rv = c->at_homes ? restore_video(c) : restore_node(c);
    }
    setup_close(&c->setup);
    backup_close(c->restore.backup);
    return rv;
}

static int run_command(const struct cli_call *call)
{
    struct command *c = call->args;
    c->setup.partitions = c->restore.partitions;
    enum cli_exit rv = run(c);
    restore_facts_close(&c->restore.facts);
    names_close(&c->restore.lost_media);
    return (int)rv;
}

const struct cli_command cli_restore_command = {
    .doc = "Create a new cluster from the backup at TARGET, a folder or a bucket.",
    .notes = "As root on a new machine, it sets up one node with the original's ports, starts it, "
             "and prints the site's URL. Further machines come with `weir join`. TARGET and a "
             "bucket's credentials may be in backup.env, beside the configuration. An interrupted "
             "restore continues when it is run again.\n\n"
             "--config names the file of a NEW node instead, which you then start. It needs only "
             "node.name, node.data and the cluster.node lines; the backup adds the rest. Run the "
             "command for each node; the first one in the list gets the data. An absent file gets "
             "the old addresses, and the old data folder if that is unused. With options such as "
             "--host, it is written and its node is started as by `weir init`.\n\n"
             "The new cluster writes to no outside service, bucket or backup before --finish.",
    CLI_OPTIONS(options),
    .forms = "TARGET --key FILE\n--finish",
    .hint = "put a time with blanks in quotes",
    .run = run_command,
};
