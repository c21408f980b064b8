/* weir backup run: passes at intervals, with media in the time between them. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/system/oom.h"
#include "clients/backup/environment/variables.h"
#include "clients/backup/settings.h"
#include "clients/backup/shares/shares.h"
#include "clients/backup/writer.h"
#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "clients/cli/json.h"
#include "net/json/grow.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/commands/restore/hold.h"

#define DAY_MS           86400000ll
#define SNAPSHOT_WAIT_NS UINT64_C(60000000000) /* with --once, behind lost records */
#define RETRY_MS         2000  /* after a failed pass, unless the interval is shorter */
#define COMPLAINT_MS     60000 /* between two reports of the same failure */

struct run {
    struct cli_cluster cluster;
    const char *location, *default_location, *given_public_path;
    char *file_options; /* OPTIONS of backup.env; other members point into it */
    bool once, media, at_homes, repair;
    struct config config;
    struct backup_key key;
    struct env *sockets;
    struct target *target;
    struct source *source;
    struct writer *writer;
    struct shares *shares; /* with --at-homes */
    bool writes_records;   /* in the last pass */
    bool interrupted;
    int64_t first_stamp; /* of the configuration and its files */
    uint64_t shown_ns;
    char complaint[ERROR_TEXT_MAX];
    int64_t complained_ms;
};

#define CLI_ARGS struct run
static const struct cli_option options[] = {
    {"[TARGET]", CLI_TEXT(location)},
    {"--once", NULL, "Make one pass, and exit", CLI_FLAG(once)},
    {"--media", NULL, "Copy recordings, too", CLI_FLAG(media)},
    {"--at-homes", NULL,
     "Like --media, but run on every machine: each copies the video of its partitions, and one "
     "with the log copies the records",
     CLI_FLAG(at_homes)},
    {"--repair", NULL, "Like --once, and copy damaged or missing files again", CLI_FLAG(repair)},
    {"--public-key", "FILE",
     "The public key from `weir backup keygen` (default: backup.public_key, else backup.pub beside "
     "the configuration)",
     CLI_PATH(given_public_path)},
    {"--default-target", "FOLDER",
     "For a service: the target if neither backup.env nor $TARGET names one",
     CLI_TEXT(default_location)},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* --- Output --- */

static void on_progress(void *data, const struct writer_progress *p)
{
    struct run *r = data;
    uint64_t now_ns = blocking_now_ns();
    if (now_ns - r->shown_ns < BACKUP_PROGRESS_NS) {
        return;
    }
    r->shown_ns = now_ns;
    fprintf(stderr, "copying: %u of %u partitions, %s of records", p->partitions_done,
            p->partitions, backup_size_text(p->record_bytes).text);
    if (r->media) {
        fprintf(stderr, ", %" PRIu64 " media files of %s, %zu recordings left", p->media_files,
                backup_size_text(p->media_bytes).text, p->recordings_left);
    }
    fputc('\n', stderr);
}

static void on_warning(void *data, const char *text)
{
    (void)data;
    (void)cli_fail(CLI_OK, "warning: %s", text);
}

static struct writer_progress progress_of(const struct run *r)
{
    const struct writer_progress *records = writer_progress(r->writer);
    struct writer_progress p = r->at_homes ? *shares_progress(r->shares) : *records;
    p.record_bytes = records->record_bytes;
    if (r->writes_records) {
        p.newest_ms = records->newest_ms;
    }
    return p;
}

/* The figures count from the start of this process. */
static void print_pass(const struct run *r)
{
    const struct writer_progress progress = progress_of(r);
    const struct writer_progress *p = &progress;
    if (r->cluster.json) {
        json_t *line = json_pack(
            "{s:I, s:I, s:I, s:I, s:I}", "newest_ms", (json_int_t)p->newest_ms, "record_bytes",
            (json_int_t)p->record_bytes, "media_files", (json_int_t)p->media_files, "media_bytes",
            (json_int_t)p->media_bytes, "recordings_left", (json_int_t)p->recordings_left);
        if (r->at_homes) {
            line = json_with_field(line, "writes_records", json_boolean(r->writes_records));
            line = json_with_field(line, "shares", json_integer(p->partitions_done));
        }
        cli_put_json(line, JSON_COMPACT);
    } else if (!r->writes_records) {
        printf("pass of %s: another machine copies the records",
               backup_time_text(p->newest_ms).text);
    } else {
        printf("complete up to %s: %s of records", backup_time_text(p->newest_ms).text,
               backup_size_text(p->record_bytes).text);
    }
    if (r->at_homes && !r->cluster.json) {
        printf(", %u of %u shares", p->partitions_done, p->partitions);
    }
    if (r->media && !r->cluster.json) {
        printf(", %" PRIu64 " media files of %s, %zu recordings left", p->media_files,
               backup_size_text(p->media_bytes).text, p->recordings_left);
    }
    putchar('\n');
    (void)cli_output_flush();
}

/* In a continuous backup, other homes take over from a process that writes only shares. */
static void report_failure(const struct run *r)
{
    if (r->writes_records || r->once) {
        writer_report_failure(r->writer);
    }
}

static void complain(struct run *r, const struct error *err)
{
    int64_t now_ms = env_wall_ms(blocking_env());
    if (strcmp(r->complaint, err->text) != 0 || now_ms - r->complained_ms >= COMPLAINT_MS) {
        memcpy(r->complaint, err->text, sizeof(r->complaint));
        r->complained_ms = now_ms;
        (void)cli_fail(CLI_OK, "%s; trying again", err->text);
        report_failure(r);
    }
}

/* --- Passes --- */

/* 0: the configuration can't be read. */
static int64_t settings_stamp(struct run *r)
{
    int64_t stamp = 0;
    (void)settings_collect(r->cluster.config_path, NULL, on_warning, r, &stamp, NULL);
    return stamp;
}

/* Other failures may pass by themselves. So may a refusal of credentials that have worked; but if
 * they have changed, only a new start reads them. */
static bool needs_operator(struct run *r, int code)
{
    switch (code) {
    case WEIR_EAUTH:
        return progress_of(r).newest_ms == 0 || settings_stamp(r) != r->first_stamp ||
               backup_env_has_other_keys();
    case WEIR_ECONFIG:
    case WEIR_EBUSY:
    case WEIR_ECORRUPT:
    case WEIR_EVERSION:
    case WEIR_EEXISTS:
    case -EACCES:
    case -EPERM:
    case -EROFS:
    case -ENOTDIR:
        return true;
    default:
        return false;
    }
}

static int pass_writer(struct run *r, int64_t until_ms, struct error *err)
{
    int rc = writer_pass(r->writer, err);
    r->writes_records = !r->at_homes || writer_has_lock(r->writer);
    return rc == 0 ? writer_media(r->writer, until_ms, err) : rc;
}

/* With --once, no later pass would report the shares. They may have outlasted the lease. */
static int report_shares(struct run *r, struct error *err)
{
    if (!r->once || !r->writes_records) {
        return 0;
    }
    if (r->interrupted) {
        return error_set(err, WEIR_ECLOSED, "interrupted");
    }
    int rc = writer_resume(r->writer, err);
    if (rc == 0) {
        rc = writer_media(r->writer, INT64_MAX, err);
    }
    return rc == WEIR_EBUSY ? 0 : rc;
}

/* The records come with a configuration, and a restore needs that of a node with the log. */
static int pass_at_homes(struct run *r, int64_t until_ms, struct error *err)
{
    int rc = config_self(&r->config)->no_log ? 0 : pass_writer(r, until_ms, err);
    if (rc == 0 || (rc == WEIR_EBUSY && !r->repair)) {
        struct error later;
        rc = shares_pass(r->shares, until_ms, err);
        int reported = report_shares(r, rc == 0 ? err : &later);
        return rc == 0 ? reported : rc;
    }
    if (!r->once && !needs_operator(r, rc)) {
        (void)shares_pass(r->shares, until_ms, NULL); /* on a full target, they may make room */
    }
    return rc;
}

static int pass(struct run *r, int64_t until_ms, struct error *err)
{
    r->shown_ns = blocking_now_ns();
    int rc = r->at_homes ? pass_at_homes(r, until_ms, err) : pass_writer(r, until_ms, err);
    if (rc == 0) {
        rc = writer_check_complete(r->writer, err);
    }
    if (rc == 0) {
        writer_report_success(r->writer);
        print_pass(r);
        r->complaint[0] = '\0';
    }
    return rc;
}

static enum cli_exit failure(const struct run *r, int code, const struct error *err)
{
    if (code != WEIR_EBUSY) { /* else another process makes this backup */
        report_failure(r);
    }
    return cli_fail(code == WEIR_EBUSY ? CLI_FAILED : cli_exit_of(code), "%s", err->text);
}

static enum cli_exit run_once(struct run *r)
{
    struct error err;
    const uint64_t give_up_ns = blocking_now_ns() + SNAPSHOT_WAIT_NS;
    int rc = pass(r, INT64_MAX, &err);
    while (rc != 0 && writer_awaits_snapshots(r->writer) && blocking_now_ns() < give_up_ns &&
           source_sleep(r->source, RETRY_MS) == 0) {
        rc = pass(r, INT64_MAX, &err);
    }
    if (rc != 0 && r->interrupted) {
        return cli_fail(CLI_FAILED, "interrupted; the same command continues the backup");
    }
    if (rc != 0) {
        return failure(r, rc, &err);
    }
    rc = writer_check_losses(r->writer, &err);
    return rc == 0 ? CLI_OK : cli_fail(CLI_FAILED, "%s", err.text);
}

static enum cli_exit run_always(struct run *r)
{
    const int64_t interval_ms = r->config.backup_interval_ms;
    r->first_stamp = settings_stamp(r);
    while (!r->interrupted) {
        struct error err;
        int64_t next_ms = env_wall_ms(blocking_env()) + interval_ms;
        int rc = pass(r, next_ms, &err);
        int64_t pause_ms = MIN(next_ms - env_wall_ms(blocking_env()), interval_ms);
        if (needs_operator(r, rc)) {
            return failure(r, rc, &err);
        }
        if (rc != 0 && !r->interrupted) {
            complain(r, &err);
            pause_ms = MIN(RETRY_MS, interval_ms);
        }
        (void)source_sleep(r->source, pause_ms);
    }
    return CLI_OK;
}

/* --- Start --- */

static enum cli_exit load_key(struct run *r)
{
    const char *config_file = config_path(r->cluster.config_path);
    char path[CONFIG_PATH_MAX];
    struct error err;
    backup_public_key_path(r->given_public_path, &r->config, config_file, path);
    int rc = backup_key_load(path, BACKUP_KEY_PUBLIC, &r->key, &err);
    if (rc == WEIR_ENOTFOUND) {
        bool given = r->given_public_path != NULL;
        return cli_fail(CLI_FAILED,
                        "backups are encrypted, and there is no key %s yet. Make the pair with:\n"
                        "    weir backup keygen weir-backup.key %s %s\n"
                        "If another machine writes this backup too, copy its backup.pub instead.",
                        path, given ? "--public-key" : "--config", given ? path : config_file);
    }
    return rc == 0 ? CLI_OK : cli_fail(CLI_FAILED, "%s", err.text);
}

/* A service may start before the nodes do. */
static enum cli_exit check_hold(const struct run *r)
{
    enum cli_exit rv = CLI_OK;
    do {
        rv = restore_refuse_if_held(&r->cluster, "write backups");
    } while (rv == CLI_UNAVAILABLE && !r->once);
    return rv;
}

static int open_parts(struct run *r, struct error *err)
{
    const struct cli_cluster *c = &r->cluster;
    const struct target_options target = {r->location, blocking_env(), &r->config};
    int rc = target_open(&target, &r->target, err);
    if (rc == 0) {
        rc = backup_source_open(c, &r->config, r->sockets, &r->source, err);
    }
    const struct writer_options writer = {.env = blocking_env(),
                                          .target = r->target,
                                          .source = r->source,
                                          .public_key = r->key.public_key,
                                          .config_path = config_path(c->config_path),
                                          .keep_ms = r->config.backup_keep_days * DAY_MS,
                                          .data_dir = r->config.data_dir,
                                          .interval_ms = r->once ? 0 : r->config.backup_interval_ms,
                                          .media = r->media && !r->at_homes,
                                          .divides = r->at_homes,
                                          .repair = r->repair,
                                          .data = r,
                                          .progress = on_progress,
                                          .warn = on_warning};
    if (rc == 0 && r->at_homes) {
        rc = shares_new(&writer, config_self(&r->config)->id, &r->shares, err);
    }
    return rc == 0 ? writer_new(&writer, &r->writer, err) : rc;
}

static void on_signal(void *data)
{
    struct run *r = data;
    r->interrupted = true;
    source_interrupt(r->source);
    target_interrupt(r->target);
}

static enum cli_exit open_and_run(struct run *r)
{
    struct error err;
    enum cli_exit rv = cli_cluster_sockets(&r->cluster, &r->sockets);
    int rc = rv == CLI_OK ? open_parts(r, &err) : 0;
    if (rc != 0) {
        rv = cli_fail(rc == WEIR_EINVAL ? CLI_USAGE : CLI_FAILED, "%s", err.text);
    }
    if (rv == CLI_OK) {
        rv = check_hold(r);
    }
    if (rv == CLI_OK) {
        blocking_on_signals(on_signal, r);
        rv = r->once ? run_once(r) : run_always(r);
        blocking_on_signals(NULL, NULL);
    }
    shares_free(r->shares);
    writer_free(r->writer);
    source_close(r->source);
    target_close(r->target);
    return rv;
}

/* Parses the command line again, behind these options, so that it overrides them. */
static enum cli_exit add_file_options(struct run *r, const struct cli_call *call, const char *text)
{
    const char *location = r->location;
    *r = (struct run){.file_options = strdup(text)};
    char **words = calloc((size_t)call->argc + VARIABLES_WORDS_MAX + 1, sizeof(*words));
    if (r->file_options == NULL || words == NULL) {
        free(words);
        return cli_fail(CLI_FAILED, "out of memory");
    }
    int n = variables_split(r->file_options, words + 1);
    /* Credentials may have slipped into the line, and the parser quotes what it refuses. */
    bool is_valid = n >= 0 && strcasestr(text, "AWS_") == NULL;
    if (is_valid) {
        words[0] = call->argv[0];
        memcpy(words + 1 + n, call->argv + 1, (size_t)(call->argc - 1) * sizeof(*words));
        is_valid = cli_parse(&(const struct cli_call){call->command, r, call->argc + n, words});
    }
    free(words);
    if (!is_valid || r->location != NULL) {
        return cli_fail(CLI_USAGE, "OPTIONS in " VARIABLES_FILE " may have only the options of "
                                   "`weir backup run --help`, such as --media");
    }
    r->location = location;
    return CLI_OK;
}

static enum cli_exit read_arguments(struct run *r, const struct cli_call *call)
{
    bool is_named = r->location != NULL;
    enum cli_exit rv = backup_env_use(r->cluster.config_path, r->default_location, &r->location);
    const char *text = getenv("OPTIONS");
    if (rv != CLI_OK || is_named || text == NULL) {
        return rv;
    }
    return add_file_options(r, call, text);
}

static int run_backup(const struct cli_call *call)
{
    struct run *r = call->args;
    enum cli_exit rv = CLI_USAGE;
    oom_set_rank(OOM_BACKUP);
    if (read_arguments(r, call) == CLI_OK &&
        cli_config_load(r->cluster.config_path, &r->config) == CLI_OK) {
        r->once = r->once || r->repair;
        r->media = r->media || r->at_homes;
        r->cluster.config_path = config_path(r->cluster.config_path);
        rv = cli_cluster_resolve(&r->cluster);
    }
    if (rv == CLI_OK) {
        rv = load_key(r);
    }
    if (rv == CLI_OK) {
        rv = open_and_run(r);
    }
    free(r->file_options);
    return (int)rv;
}

const struct cli_command backup_run_command = {
    .name = "run",
    .summary = "copy the cluster to a folder or a bucket",
    .doc = "Copy the records, the configuration and its key files to TARGET, encrypted, and keep "
           "the copy current. After an interruption it continues.",
    .notes = BACKUP_TARGET_HELP,
    CLI_OPTIONS(options),
    .run = run_backup,
};
