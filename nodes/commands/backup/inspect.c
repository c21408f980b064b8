/* weir backup list and weir backup verify. Neither needs the cluster, or writes to the target. */
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

#include "clients/backup/transactions/check.h"
#include "clients/backup/verify.h"
#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/site/secrets/keyring.h"

#define SHARE_LATE_MS (10 * 60000LL) /* an idle share in a bucket is up to 7.5 minutes old */

struct inspection {
    const char *location, *key_path, *config_path;
    bool json;
    struct backup *backup;
    uint64_t shown_ns;
};

#define CLI_ARGS struct inspection
static const struct cli_option options[] = {
    {"[TARGET]", CLI_TEXT(location)},
    {"--key", "FILE",
     "The private key of `weir backup keygen` (default: $WEIR_BACKUP_KEY); `list` needs none",
     CLI_TEXT(key_path)},
    {"--json", NULL, "Print JSON", CLI_FLAG(json)},
    {CLI_INCLUDE(config_path, cli_config_options)},
    {0},
};

/* --- Opening --- */

/* Without --config, the default configuration is used if it can be read. */
static int open_backup(struct inspection *in, struct error *err)
{
    struct target_options target = {in->location, blocking_env(), NULL};
    struct backup_key key;
    struct config config;
    int rc = config_load(config_path(in->config_path), &config, err);
    if (rc == 0) {
        target.config = &config;
    } else if (in->config_path == NULL) {
        rc = 0;
    }
    if (rc == 0 && in->key_path != NULL) {
        rc = backup_key_load(in->key_path, BACKUP_KEY_PRIVATE, &key, err);
    }
    if (rc == 0) {
        rc = backup_open(&target, in->key_path != NULL ? &key : NULL, &in->backup, err);
    }
    sodium_memzero(&key, sizeof(key));
    return rc;
}

static enum cli_exit inspect(struct inspection *in, enum cli_exit (*work)(struct inspection *in))
{
    struct error err;
    int rc = open_backup(in, &err);
    enum cli_exit rv = rc == 0 ? work(in) : cli_fail(cli_exit_of(rc), "%s", err.text);
    backup_close(in->backup);
    return rv;
}

/* --- list --- */

static json_t *time_json(int64_t ms)
{
    return ms != 0 ? json_integer(ms) : json_null();
}

static json_t *shares_json(const struct backup_info *info)
{
    json_t *shares = json_array();
    for (uint32_t i = 0; i < info->n_shares; i++) {
        const struct summary *s = &info->shares[i];
        shares = json_with_element(
            shares, json_pack("{s:i, s:o, s:o, s:I, s:I, s:I}", "share", (int)i, "newest_ms",
                              time_json(s->newest_ms), "media_ms", time_json(s->media_ms),
                              "media_files", (json_int_t)s->files, "media_bytes",
                              (json_int_t)s->bytes, "missing_files", (json_int_t)s->missing_files));
    }
    return shares;
}

static json_t *info_json(const struct backup_info *info)
{
    char cluster[17];
    json_t *partitions = json_array();
    (void)snprintf(cluster, sizeof(cluster), "%016" PRIx64, info->cluster_id);
    for (unsigned i = 0; i < info->n_partitions; i++) {
        const struct backup_partition *p = &info->partitions[i];
        partitions = json_with_element(
            partitions, json_pack("{s:s, s:i, s:I, s:I, s:I}", "topic", p->topic, "partition",
                                  (int)p->partition, "start", (json_int_t)p->start, "whole_from",
                                  (json_int_t)p->whole_from, "end", (json_int_t)p->end));
    }
    return json_pack("{s:s, s:o, s:I, s:o, s:I, s:o, s:I, s:I, s:o, s:o, s:o}", "cluster", cluster,
                     "oldest_ms", time_json(info->oldest_ms), "newest_ms",
                     (json_int_t)info->newest_ms, "gap_ms", time_json(info->gap_ms), "record_bytes",
                     (json_int_t)info->record_bytes, "media_ms", time_json(info->media_ms),
                     "media_files", (json_int_t)info->media_files, "media_bytes",
                     (json_int_t)info->media_bytes, "partitions", partitions, "shares",
                     shares_json(info), "cut_ms", time_json(info->cut_ms));
}

/* Prints nothing for one that is current. */
static void print_share(const struct backup_info *info, uint32_t i)
{
    const struct summary *s = &info->shares[i];
    if (s->newest_ms == 0) {
        printf("share %-5u no pass; run `weir backup run --at-homes` at its homes\n", i);
    } else if (s->missing_files > 0) {
        printf("share %-5u lacks %" PRIu64 " files\n", i, s->missing_files);
    } else if (s->media_ms < info->newest_ms - SHARE_LATE_MS) {
        printf("share %-5u is behind; its last pass was at %s\n", i,
               backup_time_text(s->newest_ms).text);
    }
}

static void print_info(const struct backup_info *info)
{
    int64_t from_ms = MAX(info->oldest_ms, info->gap_ms);
    printf("cluster     %016" PRIx64 "\n", info->cluster_id);
    printf("restorable  from %s to %s\n",
           from_ms != 0 ? backup_time_text(from_ms).text : "the cluster's start",
           backup_time_text(info->newest_ms).text);
    if (info->cut_ms == 0) {
        printf("cut         none: the backup lacks " BACKUP_CUT_SUBJECTS "\n");
    } else if (info->cut_ms < info->newest_ms) {
        printf("cut         is old: " BACKUP_CUT_SUBJECTS " end at %s\n",
               backup_time_text(info->cut_ms).text);
    }
    if (info->gap_ms != 0) {
        printf(
            "gap         before %s: the log had lost or deleted records before they were copied\n",
            backup_time_text(info->gap_ms).text);
    }
    printf("records     %s in %u partitions\n", backup_size_text(info->record_bytes).text,
           info->n_partitions);
    if (!info->has_media) {
        printf("media       none; `weir backup run --media` copies it\n");
        return;
    }
    printf("media       %s in %" PRIu64 " files, ", backup_size_text(info->media_bytes).text,
           info->media_files);
    if (info->media_ms != 0) {
        printf("complete up to %s\n", backup_time_text(info->media_ms).text);
    } else {
        printf("not complete yet\n");
    }
    if (info->n_shares > 0) {
        printf("shares      %u, written at the homes\n", info->n_shares);
    }
    for (uint32_t i = 0; i < info->n_shares; i++) {
        print_share(info, i);
    }
}

static enum cli_exit list(struct inspection *in)
{
    if (in->json) {
        return cli_print_json(info_json(backup_info(in->backup)));
    }
    print_info(backup_info(in->backup));
    return CLI_OK;
}

static int run_list(const struct cli_call *call)
{
    struct inspection *in = call->args;
    if (backup_env_use(in->config_path, NULL, &in->location) != CLI_OK) {
        return CLI_USAGE;
    }
    return (int)inspect(in, list);
}

const struct cli_command backup_list_command = {
    .name = "list",
    .summary = "the times that can be restored",
    .doc = "Show which times can be restored from a backup.",
    .notes = BACKUP_TARGET_HELP,
    CLI_OPTIONS(options),
    .run = run_list,
};

/* --- verify --- */

static volatile sig_atomic_t interrupted;
static struct target *volatile folded_target;

static void on_signal(int signum)
{
    (void)signum;
    interrupted = 1;
    if (folded_target != NULL) {
        folded_target->interrupted = 1;
    }
}

static bool progress_is_due(struct inspection *in)
{
    uint64_t now_ns = blocking_now_ns();
    bool due = now_ns - in->shown_ns >= BACKUP_PROGRESS_NS;
    if (due) {
        in->shown_ns = now_ns;
    }
    return due;
}

static void on_file(void *data)
{
    struct inspection *in = data;
    const struct backup_info *info = backup_info(in->backup);
    if (progress_is_due(in)) {
        fprintf(stderr, "checking files: %s of %s\n",
                backup_size_text(backup_bytes_read(in->backup)).text,
                backup_size_text(info->record_bytes + info->media_bytes).text);
    }
}

static int on_records(void *data, const struct verify_result *so_far)
{
    if (progress_is_due(data)) {
        fprintf(stderr, "folding: %u of %u partitions, %" PRIu64 " records\n",
                so_far->partitions_done, so_far->partitions, so_far->records);
    }
    return interrupted ? WEIR_ECLOSED : 0;
}

/* The nodes may have got a new key that the backup's configuration lacks. */
static int check_keys(void *data, struct views *views, struct error *err)
{
    const struct inspection *in = data;
    struct config config;
    int rc = backup_config(in->backup, BACKUP_NEWEST, &config, err);
    if (rc == 0 && keyring_misfits(&config, views)) {
        rc = error_set(err, WEIR_ECORRUPT,
                       "no key of the backup's configuration decrypts the personal data; give "
                       "`weir backup run` the nodes' accounts.key, and restart it");
    }
    sodium_memzero(&config, sizeof(config));
    return rc;
}

/* The views hold decrypted data, so they are deleted also after a signal. */
static int fold(struct inspection *in, struct verify_result *ret_result, struct error *err)
{
    const char *temporary = getenv("TMPDIR");
    char dir[PATH_MAX];
    (void)snprintf(dir, sizeof(dir), "%s/weir-verify-XXXXXX",
                   temporary != NULL && temporary[0] != '\0' ? temporary : "/tmp");
    folded_target = backup_target(in->backup);
    (void)signal(SIGINT, on_signal);
    (void)signal(SIGTERM, on_signal);
    if (mkdtemp(dir) == NULL) {
        return error_errno(err, "TMPDIR: %s", dir);
    }
    int rc = verify_views(in->backup, dir, on_records, check_keys, in, ret_result, err);
    (void)folder_remove(dir, NULL);
    folded_target = NULL;
    return rc == WEIR_ECLOSED && interrupted ? error_set(err, WEIR_EIO, "interrupted") : rc;
}

static enum cli_exit verify(struct inspection *in)
{
    const struct backup_info *info = backup_info(in->backup);
    struct verify_result result = {0};
    struct error err;
    int rc = backup_check_files(in->backup, on_file, in, &err);
    if (rc == 0) {
        rc = backup_check_transactions(in->backup, &err);
    }
    if (rc == 0) {
        rc = fold(in, &result, &err);
    }
    if (rc != 0) {
        return cli_fail(cli_exit_of(rc), "%s", err.text);
    }
    if (in->json) {
        json_t *json = info_json(info);
        json = json_with_field(json, "records", json_integer((json_int_t)result.records));
        json = json_with_field(json, "snapshots", json_integer(result.snapshots));
        return cli_print_json(json);
    }
    print_info(info);
    printf("The backup can be restored: all files are intact, %" PRIu64
           " records folded, %u snapshots checked.\n",
           result.records, result.snapshots);
    return CLI_OK;
}

static int run_verify(const struct cli_call *call)
{
    struct inspection *in = call->args;
    if (in->key_path == NULL) {
        in->key_path = getenv("WEIR_BACKUP_KEY");
    }
    if (backup_env_use(in->config_path, NULL, &in->location) != CLI_OK) {
        return CLI_USAGE;
    }
    if (in->key_path == NULL || in->key_path[0] == '\0') {
        return cli_fail(CLI_USAGE, "the backup is encrypted: give the private key of `weir backup "
                                   "keygen` with --key FILE");
    }
    return (int)inspect(in, verify);
}

const struct cli_command backup_verify_command = {
    .name = "verify",
    .summary = "prove that a backup can be restored",
    .doc = "Prove that a backup can be restored: decrypt and check every file, then fold snapshots "
           "and records into views in $TMPDIR.",
    .notes = BACKUP_TARGET_HELP,
    CLI_OPTIONS(options),
    .run = run_verify,
};
