/* weir https: the arguments and the folders of the certificate manager. */
#include "nodes/commands/https/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/owner.h"
#include "base/text/strbuf.h"
#include "clients/cli/config_file.h"
#include "nodes/commands/https/manager.h"
#include "nodes/commands/restore/hold.h"
#include "nodes/commands/setup/machine.h"
#include "nodes/commands/setup/site_address.h"

#define DIR_OF_PACKAGE MACHINE_DATA "/acme"

struct https_command {
    struct https_job job;
    const char *given_dir;
    const char *relay; /* its data folder; NULL: the certificate is for the nodes */
    struct config config;
};

/* --- Arguments --- */

static void take_name(struct cli_parser *p, char *arg)
{
    struct config_address name;
    if (strlen(arg) >= ACME_NAME_SIZE) {
        cli_refuse(p, "NAME: too long; expected less than %d bytes", ACME_NAME_SIZE);
    }
    if (!site_host_parse(arg, &name)) {
        cli_refuse(p, "NAME: expected a host name such as live.example.org, not '%s'", arg);
    }
    if (!acme_names_add(p->member, name.host)) {
        cli_refuse(p, "more than %d names", ACME_NAMES_MAX);
    }
}

static void check_names(struct cli_parser *p)
{
    const struct names_request *r = &((const struct https_command *)p->args)->job.request;
    for (unsigned i = 0; i < r->removed.n; i++) {
        const char *name = r->removed.at[i];
        if (acme_names_have(&r->given, name) || acme_names_have(&r->added, name)) {
            cli_refuse(p, "%s is both added and removed", name);
        }
    }
    if (r->given.n > 0 && r->added.n + r->removed.n > 0) {
        cli_refuse(p, "--add and --remove take one name each; repeat them for more names");
    }
}

#define CLI_ARGS struct https_command
static const struct cli_option options[] = {
    {"[NAME...]", CLI_MEMBER(job.request.given), .take = take_name, .repeats = true},
    {"--add", "NAME", "Add a name or an IP address; if it fails, nothing changes",
     CLI_MEMBER(job.request.added), .take = take_name},
    {"--remove", "NAME", "Leave a name out of later orders, also that of a node",
     CLI_MEMBER(job.request.removed), .take = take_name},
    {"--keep-names", NULL, "With NAME: keep the names that were added before",
     CLI_FLAG(job.request.keeps_names)},
    {"--force", NULL, "Order one with a new key, even if the current one suffices",
     CLI_FLAG(job.is_forced)},
    {"--dir", "DIR",
     "Folder for keys and certificates (default: " DIR_OF_PACKAGE ", or acme in node.data)",
     CLI_PATH(given_dir)},
    {"--for-relay", "FOLDER", CLI_TEXT(relay), .is_hidden = true},
    {"--main-may-fail", NULL, CLI_FLAG(job.main_may_fail), .is_hidden = true},
    {.check = check_names},
    {CLI_INCLUDE(job.authority, authority_options)},
    {CLI_INCLUDE(job.cluster, cli_cluster_options)},
    {0},
};

/* --- Preparations --- */

static enum cli_exit make_folder(const char *path, char ret_absolute[CONFIG_PATH_MAX])
{
    char absolute[PATH_MAX];
    if ((mkdir(path, 0700) != 0 && errno != EEXIST) || realpath(path, absolute) == NULL) {
        return cli_fail(CLI_FAILED, "%s: %m", path);
    }
    if (!str_copy(ret_absolute, CONFIG_PATH_MAX, absolute)) {
        return cli_fail(CLI_FAILED, "%s: the path is too long", absolute);
    }
    return CLI_OK;
}

static enum cli_exit prepare_for_relay(struct https_command *c)
{
    struct https_job *job = &c->job;
    job->is_for_relay = true;
    if (job->authority.url == NULL) { /* the relay's options are complete */
        job->authority.url = AUTHORITY_DEFAULT;
    }
    enum cli_exit rv = make_folder(c->relay, job->data_dir);
    if (rv != CLI_OK) {
        return rv;
    }
    return make_folder(machine_path(job->data_dir, "acme").text, job->dir);
}

static enum cli_exit load_configuration(struct https_command *c)
{
    struct cli_cluster *cluster = &c->job.cluster;
    enum cli_exit rv = cli_cluster_resolve(cluster);
    if (rv != CLI_OK || (cluster->config_path == NULL && cluster->http_text != NULL)) {
        return rv;
    }
    rv = cli_config_load(cluster->config_path, &c->config);
    if (rv == CLI_OK) {
        c->job.config = &c->config;
        memcpy(c->job.data_dir, c->config.data_dir, sizeof(c->job.data_dir));
    }
    return rv;
}

static bool is_inside(const char *path, const char *folder)
{
    size_t n = strlen(folder);
    return n > 0 && strncmp(path, folder, n) == 0 && path[n] == '/';
}

/* The timer can write only to the package's folder, wherever node.data is. */
static struct machine_path choose_folder(const struct https_command *c)
{
    const char *data = c->job.data_dir;
    struct machine_path dir = {DIR_OF_PACKAGE};
    bool is_packaged = strcmp(config_path(c->job.cluster.config_path), CONFIG_PATH_DEFAULT) == 0 &&
                       access(DIR_OF_PACKAGE, W_OK) == 0;
    if (c->given_dir != NULL) {
        (void)str_print(dir.text, sizeof(dir.text), "%s", c->given_dir);
    } else if (!is_packaged && !is_inside(data, MACHINE_DATA) && access(data, W_OK) == 0) {
        dir = machine_path(data, "acme");
    }
    return dir;
}

static int become_owner(const char *dir, const char *data_dir, struct error *err)
{
    if (is_inside(dir, data_dir) && access(dir, F_OK) != 0) {
        return owner_become_node(data_dir, err);
    }
    return owner_become(dir, err);
}

static enum cli_exit prepare_for_nodes(struct https_command *c)
{
    struct https_job *job = &c->job;
    struct error err = {0};
    enum cli_exit rv = load_configuration(c);
    if (rv != CLI_OK) {
        return rv;
    }
    const struct machine_path dir = choose_folder(c);
    if (become_owner(dir.text, job->data_dir, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    /* A restored site needs its renewals. Those of a copy fail: the name leads elsewhere. */
    if (!job->request.keeps_names && job->request.given.n > 0) {
        rv = restore_refuse_if_held(&job->cluster, "order certificates");
    }
    return rv == CLI_OK ? make_folder(dir.text, job->dir) : rv;
}

static int run_command(const struct cli_call *call)
{
    struct https_command *c = call->args;
    enum cli_exit rv = c->relay != NULL ? prepare_for_relay(c) : prepare_for_nodes(c);
    if (rv != CLI_OK) {
        return rv;
    }
    int lock_fd = open(c->job.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock_fd < 0) {
        return cli_fail(CLI_FAILED, "%s: %m", c->job.dir);
    }
    (void)flock(lock_fd, LOCK_EX);
    rv = https_manage(&c->job);
    (void)close(lock_fd);
    return (int)rv;
}

const struct cli_command cli_https_command = {
    .doc = "Get a certificate for the names of the site and its nodes, and give it to all nodes. "
           "Run it every six hours, on any number of machines: it orders one only if the site's is "
           "due, lacks a name, or is from another authority. Each NAME is a further name. If the "
           "command orders, they replace the names that were added before.",
    .notes = "Later runs keep the names, the authority, the profile and the binding.",
    CLI_OPTIONS(options),
    .run = run_command,
};
