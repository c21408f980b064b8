/* weir cluster recover: founds a new cluster from what is left of one. With --partition, it
 * writes only those partitions again, and the cluster stays. */
#include "nodes/commands/recover/recover.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/owner.h"
#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "clients/cli/confirm.h"
#include "nodes/bootstrap/folder.h"
#include "nodes/bootstrap/start.h"
#include "nodes/commands/backup/backup.h"
#include "nodes/commands/cluster/cluster.h"
#include "nodes/homes/table.h"

struct arguments {
    const char *config_path;
    const char *from[SURVIVORS_MAX - 1];
    unsigned n_from;
    const char *partitions[RECOVER_PARTITIONS_MAX];
    unsigned n_partitions;
    const char *location, *key_path;
    struct backup_key key;
    bool yes, join;
};

static void take_folder(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    if (a->n_from == SURVIVORS_MAX - 1) {
        cli_refuse(p, "--from: more than %d folders", SURVIVORS_MAX - 1);
    }
    a->from[a->n_from++] = text;
}

static void take_partition(struct cli_parser *p, char *text)
{
    struct arguments *a = p->args;
    if (a->n_partitions == RECOVER_PARTITIONS_MAX) {
        cli_refuse(p, "--partition: more than %d partitions", RECOVER_PARTITIONS_MAX);
    }
    a->partitions[a->n_partitions++] = text;
}

static void check_arguments(struct cli_parser *p)
{
    const struct arguments *a = p->args;
    if (a->join && a->n_from > 0) {
        cli_refuse(p, "--join and --from exclude each other");
    }
    if (a->n_partitions > 0 && (a->join || a->n_from > 0)) {
        cli_refuse(p, "--partition excludes --join and --from");
    }
    if (a->location != NULL && a->key_path == NULL) {
        cli_refuse(p, "--backup needs --key");
    }
    if (a->key_path != NULL && a->n_partitions == 0) {
        cli_refuse(p, "--key needs --partition; `weir restore` restores the whole site");
    }
}

#define CLI_ARGS struct arguments
static const struct cli_option options[] = {
    {"--from", "FOLDER", "Also use this copy of another survivor's data folder; may be repeated",
     .take = take_folder},
    {"--partition", "TOPIC-N",
     "On a site's only node with the log: recover only this partition; may be repeated",
     .take = take_partition},
    {"--key", "FILE",
     "With --partition: restore lost records from the backup, with its private key",
     CLI_TEXT(key_path)},
    {"--backup", "TARGET", "With --key: the backup (default: that of backup.env)",
     CLI_TEXT(location)},
    {"--yes", NULL, "Confirm without a prompt the loss, and that all other nodes are stopped",
     CLI_FLAG(yes)},
    {"--join", NULL,
     "On the other survivors, afterwards: discard this node's old log, and keep its video",
     CLI_FLAG(join)},
    {.check = check_arguments},
    {CLI_INCLUDE(config_path, cli_config_options)},
    {0},
};

static bool is_listed(const struct survivors *s, const char *folder)
{
    struct stat given;
    struct stat known;
    for (unsigned i = 0; i < s->n_folders; i++) {
        if (stat(folder, &given) == 0 && stat(s->folders[i], &known) == 0 &&
            given.st_dev == known.st_dev && given.st_ino == known.st_ino) {
            return true;
        }
    }
    return false;
}

static enum cli_exit take_folders(const struct arguments *a, struct survivors *s)
{
    s->folders[s->n_folders++] = s->config->data_dir;
    for (unsigned i = 0; i < a->n_from; i++) {
        const char *folder = a->from[i];
        bool has_log = folder_has(folder, "log");
        if (is_listed(s, folder) || (!has_log && strcmp(folder, s->config->node_name) == 0)) {
            continue;
        }
        if (access(folder, R_OK | X_OK) != 0 && errno == EACCES) {
            return cli_fail(CLI_USAGE,
                            "--from %s: the node's user can't read it; give it to that user with "
                            "`chown -R`, in a place that this user can reach",
                            folder);
        }
        if (!has_log) {
            return cli_fail(CLI_USAGE,
                            "--from %s: expected a node's data folder, with the folder log in it; "
                            "copy it to this machine first",
                            folder);
        }
        s->folders[s->n_folders++] = folder;
    }
    return CLI_OK;
}

static enum cli_exit confirm(const struct arguments *a, const char *question)
{
    if (a->yes) {
        return cli_output_flush() ? CLI_OK : CLI_FAILED;
    }
    return cli_confirm(stdout, question);
}

/* --- On the other survivors --- */

static enum cli_exit join(const struct arguments *a, const struct survivors *s, struct founding *f)
{
    struct error err = {0};
    const char *data_dir = s->config->data_dir;
    enum cli_exit rv = CLI_OK;
    if (!founding_is_replaced(data_dir)) {
        rv = recover_require_successor(config_path(a->config_path), s);
    }
    if (rv != CLI_OK) {
        return rv;
    }
    printf("This discards the log and the views in %s, and keeps the video.\n", data_dir);
    rv = confirm(a, "Records that the recovery did not get from this folder are lost.");
    if (rv != CLI_OK) {
        return rv;
    }
    if (founding_commit_empty(f, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s; run the command again", err.text);
    }
    printf("Start node %s: it fetches the log of the recovered cluster.\n", s->config->node_name);
    return CLI_OK;
}

/* --- On one survivor --- */

static bool has_replica(const struct survivors *s)
{
    for (size_t i = 0; i < s->n_partitions; i++) {
        if (s->partitions[i].folder != NULL) {
            return true;
        }
    }
    return false;
}

static int scan(struct survivors *s, struct founding *f, struct error *err)
{
    int rc = founding_check(s->config, err);
    founding_inherit(f, s->former);
    for (unsigned i = 0; rc == 0 && i < s->n_topics; i++) {
        rc = founding_topic(f, s->topics[i].name, s->topics[i].partitions, err);
    }
    rc = rc == 0 ? survivors_scan(s, err) : rc;
    if (rc == 0 && !has_replica(s)) {
        return error_set(err, WEIR_ENOTFOUND,
                         "%.100s has no records: run the command on a node whose disk has "
                         "survived, or use weir restore",
                         s->config->data_dir);
    }
    return rc;
}

/* As after `weir cluster remove --dead`: the controller gives their partitions other homes. */
static int remove_former_homes(struct survivors *s, struct error *err)
{
    for (unsigned i = 0; i < s->n_members; i++) {
        const struct home_front *front = home_table_front(s->homes, s->members[i].id);
        if (front == NULL || config_node_by_id(s->config, s->members[i].id) != NULL) {
            continue;
        }
        struct home_front removed = *front;
        removed.state = FRONT_REMOVED;
        removed.version = home_table_version(s->homes) + 1;
        if (home_table_set_front(s->homes, &removed) != 0) {
            return error_set(err, WEIR_ENOMEM, "no memory for the homes");
        }
    }
    return 0;
}

static int choose_sources(const struct arguments *a, struct recovery *r, struct backup **ret_backup,
                          struct error *err)
{
    struct survivors *s = r->survivors;
    const struct target_options target = {a->location, s->env, s->config};
    int rc = recover_choose_named(r, err);
    if (rc != 0 || a->key_path == NULL) {
        return rc;
    }
    rc = backup_open(&target, &a->key, ret_backup, err);
    return rc == 0 ? recover_use_backup(r, *ret_backup, err) : rc;
}

static int plan(struct recovery *r, struct error *err)
{
    recover_open_views(r);
    recover_plan_private(r);
    int rc = recover_plan_snapshots(r, err);
    if (rc == 0) {
        rc = remains_read(r->survivors, &r->transactions, err);
    }
    if (rc == 0) {
        recover_choose_dependents(r);
    }
    return rc;
}

/* The commit may delete the views' folder. */
static int write_log(struct recovery *r, struct founding *f, struct error *err)
{
    int rc = recover_copy(r, f, err);
    recover_close_views(r);
    return rc;
}

static enum cli_exit found(const struct arguments *a, struct recovery *r, struct founding *f)
{
    struct survivors *s = r->survivors;
    struct error err = {0};
    struct founding_cluster former = s->cluster;
    uint64_t id = 0;
    enum cli_exit rv = confirm(a, "Are all other nodes stopped, and will they stay so?");
    if (rv != CLI_OK) {
        return rv;
    }
    founding_above_term(f, s->term);
    former.meta_offset.v += FOUNDING_OFFSET_GAP;
    if (remove_former_homes(s, &err) != 0 || write_log(r, f, &err) != 0 ||
        founding_commit(f, &former, &id, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s; remove the cause, and run the command again", err.text);
    }
    printf("Recovered as cluster %016" PRIx64 ". Start node %s, then the others.\n"
           "A node with its old data folder needs `weir cluster recover --join` first.\n"
           "Keep the old backup, and start a new one with an empty target.\n",
           id, s->config->node_name);
    return CLI_OK;
}

static enum cli_exit replace_partitions(const struct arguments *a, struct recovery *r,
                                        struct founding *f)
{
    struct error err = {0};
    enum cli_exit rv = confirm(a, "Do you accept that?");
    if (rv != CLI_OK) {
        return rv;
    }
    if (founding_above_votes(f, r->survivors->term, &err) != 0 || write_log(r, f, &err) != 0 ||
        founding_commit_replicas(f, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s; remove the cause, and run the command again", err.text);
    }
    printf("Recovered. Start node %s.\n", r->survivors->config->node_name);
    return CLI_OK;
}

static enum cli_exit recover(const struct arguments *a, struct survivors *s, struct founding *f)
{
    struct error err = {0};
    struct recovery r = {.survivors = s, .names = a->partitions, .n_names = a->n_partitions};
    struct backup *backup = NULL;
    enum cli_exit rv = CLI_OK;
    if (founding_is_replaced(s->config->data_dir)) {
        return cli_fail(CLI_FAILED, FOUNDING_REPLACED_TEXT);
    }
    if (scan(s, f, &err) != 0 || choose_sources(a, &r, &backup, &err) != 0 || plan(&r, &err) != 0) {
        rv = cli_fail(CLI_FAILED, "%s", err.text);
    } else {
        recover_report(&r);
        rv = r.n_names > 0 ? replace_partitions(a, &r, f) : found(a, &r, f);
    }
    recover_close_views(&r);
    snapshot_catalog_close(&r.taken);
    remains_free(r.transactions);
    recover_free_deletions(&r);
    backup_close(backup);
    return rv;
}

static enum cli_exit run_locked(const struct arguments *a, struct survivors *s, struct founding *f)
{
    struct error err = {0};
    if (survivors_identify(s, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (a->join) {
        return join(a, s, f);
    }
    enum cli_exit rv = recover_require_stopped(s);
    return rv == CLI_OK ? recover(a, s, f) : rv;
}

static enum cli_exit run(const struct arguments *a, struct survivors *s)
{
    struct founding *f = NULL;
    struct error err = {0};
    if (owner_become_node(s->config->data_dir, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    enum cli_exit rv = take_folders(a, s);
    if (rv != CLI_OK) {
        return rv;
    }
    s->env = blocking_env();
    bool was_committed = folder_has(s->config->data_dir, FOLDER_COMMITTED);
    int rc = founding_begin(blocking_env(), s->config, false, &f, &err);
    if (rc == 0 && was_committed) {
        printf("The interrupted command is complete now. Start node %s.\n", s->config->node_name);
        founding_discard(f);
    } else if (rc == 0) {
        rv = run_locked(a, s, f);
        founding_discard(f);
    } else {
        rv = cli_fail(CLI_FAILED, "%s", err.text);
    }
    if (rc == WEIR_EBUSY && !a->join) {
        (void)recover_require_stopped(s);
    }
    founding_close(f);
    survivors_close(s);
    return rv;
}

/* Before the process becomes the node's user, who should not be able to read the key. */
static enum cli_exit load_backup_access(struct arguments *a)
{
    struct error err = {0};
    if (backup_env_use(a->config_path, NULL, &a->location) != CLI_OK) {
        return CLI_USAGE;
    }
    if (backup_key_load(a->key_path, BACKUP_KEY_PRIVATE, &a->key, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    return CLI_OK;
}

static int run_recover(const struct cli_call *call)
{
    struct arguments *a = call->args;
    struct config config;
    struct survivors s = {.config = &config};
    enum cli_exit rv = cli_config_load(a->config_path, &config);
    if (rv == CLI_OK && a->key_path != NULL) {
        rv = load_backup_access(a);
    }
    if (rv == CLI_OK) {
        rv = run(a, &s);
    }
    sodium_memzero(&a->key, sizeof(a->key));
    return (int)rv;
}

const struct cli_command cluster_recover_command = {
    .name = "recover",
    .summary = "continue after disks or records were lost",
    .doc = "Continue with the data of this node, after most disks were permanently lost. Stop all "
           "nodes, and run it on one survivor. It lists what may be lost, asks for a confirmation, "
           "and creates a cluster with a new id for the cluster.node lines. Then start this node, "
           "and the others with empty data folders.",
    .notes =
        "With --partition, the cluster keeps its id, its views and its backup. "
        "It needs free space for a copy of what it recovers. After an interruption, run it again.",
    CLI_OPTIONS(options),
    .hint = "name other data folders with --from",
    .run = run_recover,
};
