/* weir https NAME: gives all nodes the site's newest certificate. It orders one only if that does
 * not suffice, because authorities limit certificates for the same names. */
#include "nodes/commands/https/command.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/owner.h"
#include "base/text/strbuf.h"
#include "clients/blocking/wait.h"
#include "clients/cli/config_file.h"
#include "net/acme/order.h"
#include "nodes/commands/https/folder.h"
#include "nodes/commands/https/nodes.h"
#include "nodes/commands/restore/hold.h"
#include "nodes/commands/setup/machine.h"
#include "nodes/commands/setup/site_address.h"

#define DIR_DEFAULT       MACHINE_DATA "/acme"
#define AUTHORITY_DEFAULT "https://acme-v02.api.letsencrypt.org/directory"

struct https_command {
    struct cli_cluster cluster;
    const char *acme, *given_dir;
    const char *relay; /* its data folder; NULL: the certificate is for the nodes */
    bool is_renewal, is_forced;
    struct acme_names names;

    char dir[CONFIG_PATH_MAX];
    char data_dir[CONFIG_PATH_MAX]; /* "": there is no configuration */
    char node_name[CONFIG_NAME_MAX];
    struct https_nodes nodes;
    struct issued newest;
    bool has_ordered;
};

/* --- Arguments --- */

static void take_name(struct cli_parser *p, char *arg)
{
    struct https_command *c = p->args;
    struct config_address name;
    if (strlen(arg) >= ACME_NAME_SIZE) {
        cli_refuse(p, "NAME: too long; expected less than %d bytes", ACME_NAME_SIZE);
    }
    if (!site_host_parse(arg, &name)) {
        cli_refuse(p, "NAME: expected a host name such as live.example.org, not '%s'", arg);
    }
    if (!acme_names_add(&c->names, name.host)) {
        cli_refuse(p, "more than %d names", ACME_NAMES_MAX);
    }
}

static void take_authority(struct cli_parser *p, char *text)
{
    if (strlen(text) >= ISSUED_AUTHORITY_SIZE || strpbrk(text, "\r\n") != NULL) {
        cli_refuse(p, "--acme: expected a URL of less than %d bytes", ISSUED_AUTHORITY_SIZE);
    }
}

#define CLI_ARGS struct https_command
static const struct cli_option options[] = {
    {"NAME", NULL, "a host name such as live.example.org", .take = take_name},
    {"[NAME...]", .take = take_name, .repeats = true},
    {"--acme", "URL", "Directory of the certificate authority (default: Let's Encrypt)",
     CLI_TEXT(acme), .take = take_authority},
    {"--dir", "DIR", "Folder for keys and certificates", CLI_PATH(given_dir),
     .initial = DIR_DEFAULT},
    {"--keep-names", NULL,
     "Keep the other names and the authority of the site's certificate, if that is for NAME",
     CLI_FLAG(is_renewal)},
    {"--force", NULL, "Order one with a new key, also if the present one suffices",
     CLI_FLAG(is_forced)},
    {"--for-relay", "FOLDER", CLI_TEXT(relay), .is_hidden = true},
    {CLI_INCLUDE(cluster, cli_cluster_options)},
    {0},
};

/* --- Ordering --- */

static int64_t now_s(void)
{
    return env_wall_ms(blocking_env()) / 1000;
}

/* The authority may ask any node. */
static int publish(void *data, const char *token, const char *answer, struct error *err)
{
    const struct https_command *c = data;
    if (c->relay != NULL) {
        return https_write_file(machine_path(c->data_dir, HTTPS_RELAY_ANSWERS).text, token, answer,
                                err);
    }
    if (https_nodes_publish(&c->nodes, token, answer) == 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "no node accepts the authority's challenge");
    }
    return 0;
}

/* Nodes replace old answers by themselves. */
static void withdraw(void *data, const char *token)
{
    const struct https_command *c = data;
    char path[PATH_MAX];
    if (c->relay != NULL &&
        str_format(path, sizeof(path), "%s/" HTTPS_RELAY_ANSWERS "/%s", c->data_dir, token)) {
        (void)unlink(path);
    }
}

static int order_with_key(struct https_command *c, const char *authority, const char *key,
                          struct error *err)
{
    char *account_key = NULL;
    char *chain = NULL;
    int rc = https_folder_account(c->dir, &account_key, err);
    if (rc != 0) {
        return rc;
    }
    const struct acme_order order = {.directory_url = authority,
                                     .account_key = account_key,
                                     .key = key,
                                     .names = &c->names,
                                     .publish = publish,
                                     .withdraw = withdraw,
                                     .data = c};
    rc = acme_order_run(&order, &chain, err);
    if (rc == 0 && !issued_offer_new(&c->newest, c->names.at[0], chain, key, authority, now_s())) {
        rc = error_set(err, WEIR_EPROTO, "the authority's answer is not the ordered certificate");
    }
    free(chain);
    free(account_key);
    return rc;
}

/* A node replaces its two files one after the other. With the same key they always fit. */
static enum cli_exit order(struct https_command *c, const char *authority)
{
    struct error err = {0};
    char *key = c->is_forced || c->newest.key[0] == '\0' ? acme_key_new() : strdup(c->newest.key);
    if (key == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    int rc = order_with_key(c, authority, key, &err);
    free(key);
    if (rc == WEIR_EAUTH) {
        return cli_fail(
            CLI_FAILED,
            "no certificate: %s. Port 80 of that name must reach %s `http` port from outside",
            err.text, c->relay != NULL ? "this relay's" : "a node's");
    }
    if (rc != 0) {
        return cli_fail(CLI_FAILED, "no certificate: %s", err.text);
    }
    c->has_ordered = true;
    if (https_store(https_in_folder(c->dir, c->names.at[0]), &c->newest, &err) != 0) {
        (void)fprintf(stderr, "No copy of the certificate is kept: %s\n", err.text);
    }
    return CLI_OK;
}

/* Each machine's timer knows only the site's name. */
static void keep_names(struct https_command *c)
{
    const struct acme_names *present = &c->newest.certificate.names;
    for (unsigned i = 0; i < present->n; i++) {
        struct config_address name;
        if (!site_host_parse(present->at[i], &name) || !acme_names_add(&c->names, name.host)) {
            (void)fprintf(stderr, "%s is left out: at most %d plain host names can be ordered\n",
                          present->at[i], ACME_NAMES_MAX);
        }
    }
}

/* A trial with a staging service must not last. */
static const char *choose_authority(const struct https_command *c)
{
    if (c->acme != NULL) {
        return c->acme;
    }
    if (c->is_renewal && c->newest.authority[0] != '\0' && !c->newest.certificate.is_staging) {
        return c->newest.authority;
    }
    return AUTHORITY_DEFAULT;
}

static enum cli_exit find_or_order(struct https_command *c)
{
    if (c->data_dir[0] != '\0') {
        https_offer(https_in_data(c->data_dir), c->names.at[0], &c->newest);
    }
    https_offer(https_in_folder(c->dir, c->names.at[0]), c->names.at[0], &c->newest);
    if (c->is_renewal) {
        keep_names(c);
    }
    const char *authority = choose_authority(c);
    if (!c->is_forced && issued_suffices(&c->newest, &c->names, authority, now_s())) {
        return CLI_OK;
    }
    return order(c, authority);
}

/* --- For a relay, and for nodes --- */

static enum cli_exit run_for_relay(struct https_command *c)
{
    struct error err = {0};
    enum cli_exit rv = find_or_order(c);
    if (rv != CLI_OK) {
        return rv;
    }
    if (https_store(https_in_data(c->data_dir), &c->newest, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    printf("%s: %s certificate\n", c->names.at[0], c->has_ordered ? "new" : "present");
    return CLI_OK;
}

static enum cli_exit install(const struct https_command *c)
{
    unsigned n = https_nodes_install(&c->nodes, &c->newest);
    printf("%s: %s certificate, used by %u of %u nodes\n", c->names.at[0],
           c->has_ordered ? "new" : "present", n, c->cluster.n_http);
    if (n < c->cluster.n_http) {
        return cli_fail(CLI_FAILED, "run this again when all nodes are up");
    }
    return CLI_OK;
}

/* The folder is locked, so the next run may take over the lease of an interrupted one. */
static void name_holder(struct https_command *c)
{
    char host[HOST_NAME_MAX + 1] = "";
    char text[sizeof(host) + sizeof(c->node_name) + sizeof(c->dir)];
    uint8_t hash[crypto_hash_sha256_BYTES];
    (void)gethostname(host, sizeof(host) - 1);
    size_t n = str_print(text, sizeof(text), "%s %s %s", host, c->node_name, c->dir);
    (void)crypto_hash_sha256(hash, (const uint8_t *)text, n);
    (void)sodium_bin2hex(c->nodes.holder, sizeof(c->nodes.holder), hash, sizeof(hash));
}

static enum cli_exit run_for_nodes(struct https_command *c)
{
    c->nodes.cluster = &c->cluster;
    name_holder(c);
    enum cli_exit rv = https_nodes_lease(&c->nodes);
    if (rv != CLI_OK) {
        return rv;
    }
    https_nodes_offer(&c->nodes, c->names.at[0], &c->newest);
    rv = find_or_order(c);
    if (rv == CLI_OK) {
        rv = install(c);
    }
    https_nodes_release(&c->nodes);
    return rv;
}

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
    enum cli_exit rv = make_folder(c->relay, c->data_dir);
    if (rv != CLI_OK) {
        return rv;
    }
    return make_folder(machine_path(c->data_dir, "acme").text, c->dir);
}

static enum cli_exit find_nodes(struct https_command *c)
{
    struct config config;
    enum cli_exit rv = cli_cluster_resolve(&c->cluster);
    if (rv != CLI_OK || (c->cluster.config_path == NULL && c->cluster.http_text != NULL)) {
        return rv;
    }
    rv = cli_config_load(c->cluster.config_path, &config);
    if (rv == CLI_OK) {
        memcpy(c->data_dir, config.data_dir, sizeof(c->data_dir));
        memcpy(c->node_name, config.node_name, sizeof(c->node_name));
    }
    return rv;
}

static int become_owner(const struct https_command *c, struct error *err)
{
    size_t n = strlen(c->data_dir);
    bool is_in_data = n > 0 && strncmp(c->given_dir, c->data_dir, n) == 0 && c->given_dir[n] == '/';
    if (is_in_data && access(c->given_dir, F_OK) != 0) {
        return owner_become_node(c->data_dir, err);
    }
    return owner_become(c->given_dir, err);
}

static enum cli_exit prepare_for_nodes(struct https_command *c)
{
    struct error err = {0};
    enum cli_exit rv = find_nodes(c);
    if (rv != CLI_OK) {
        return rv;
    }
    if (become_owner(c, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    /* A restored site needs its renewals. Those of a copy fail: the name leads elsewhere. */
    if (!c->is_renewal) {
        rv = restore_refuse_if_held(&c->cluster, "order certificates");
    }
    return rv == CLI_OK ? make_folder(c->given_dir, c->dir) : rv;
}

static int run_command(const struct cli_call *call)
{
    struct https_command *c = call->args;
    enum cli_exit rv = c->relay != NULL ? prepare_for_relay(c) : prepare_for_nodes(c);
    if (rv != CLI_OK) {
        return rv;
    }
    int lock_fd = open(c->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (lock_fd < 0) {
        return cli_fail(CLI_FAILED, "%s: %m", c->dir);
    }
    (void)flock(lock_fd, LOCK_EX);
    rv = c->relay != NULL ? run_for_relay(c) : run_for_nodes(c);
    (void)close(lock_fd);
    return (int)rv;
}

const struct cli_command cli_https_command = {
    .doc = "Get a certificate for the site's host names and give it to all nodes. Run it daily, on "
           "any number of machines: it orders one only if the site's is due, lacks a name, or is "
           "from another authority.",
    CLI_OPTIONS(options),
    .run = run_command,
};
