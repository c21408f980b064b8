#include "nodes/commands/https/manager.h"

#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/text/strbuf.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "clients/cli/json.h"
#include "config/site_move.h"
#include "net/json/grow.h"
#include "nodes/commands/https/command.h"
#include "nodes/commands/https/folder.h"
#include "nodes/commands/https/nodes.h"
#include "nodes/commands/https/obtain.h"

struct manager {
    const struct https_job *job;
    struct https_nodes nodes;
    json_t *reports;
    struct https_plan found, plan; /* before and after this run */
    struct issued latest;          /* the site's last certificate, for any name */
    struct issued present;         /* the one to use */
    struct names_wanted wanted;
    bool has_ordered;
    unsigned n_users; /* nodes that have `present` */
};

/* --- Challenges --- */

/* The authority may ask any node. */
static int publish(void *data, const char *token, const char *answer, struct error *err)
{
    struct manager *m = data;
    if (m->job->is_for_relay) {
        return https_write_file(machine_path(m->job->data_dir, HTTPS_RELAY_ANSWERS).text, token,
                                answer, err);
    }
    if (https_nodes_publish(&m->nodes, token, answer) == 0) {
        return error_set(err, WEIR_EUNAVAILABLE, "no node accepts the authority's challenge");
    }
    return 0;
}

/* Nodes replace old answers by themselves. */
static void withdraw(void *data, const char *token)
{
    const struct https_job *job = ((const struct manager *)data)->job;
    char path[PATH_MAX];
    if (job->is_for_relay &&
        str_format(path, sizeof(path), "%s/" HTTPS_RELAY_ANSWERS "/%s", job->data_dir, token)) {
        (void)unlink(path);
    }
}

static int before_order(void *data, struct error *err)
{
    struct manager *m = data;
    char *key = NULL;
    if (!https_nodes_extend_lease(&m->nodes)) {
        return error_set(err, WEIR_EUNAVAILABLE, "another machine has begun to order");
    }
    if (m->plan.account_key[0] != '\0') {
        return 0;
    }
    int rc = https_folder_account(m->job->dir, &key, err);
    if (rc == 0 && !str_copy(m->plan.account_key, sizeof(m->plan.account_key), key)) {
        rc = error_set(err, WEIR_ETOOBIG, "the key of the account is too long");
    }
    free(key);
    return rc;
}

/* --- The site's state --- */

static void find_certificate(const struct manager *m, const char *name, struct issued *newest)
{
    https_nodes_offer(&m->nodes, name, newest);
    if (m->job->data_dir[0] != '\0') {
        https_offer(https_in_data(m->job->data_dir), name, newest);
    }
}

static bool has_only_own_certificates(const struct manager *m)
{
    bool has_any = false;
    for (size_t i = 0; i < json_array_size(m->reports); i++) {
        const json_t *has_own = json_object_get(json_array_get(m->reports, i), "has_own");
        if (json_is_false(has_own)) {
            return false;
        }
        has_any = has_any || json_is_true(has_own);
    }
    return has_any;
}

/* An entry that is not added keeps an old certificate or timer from bringing the name back. */
static void retire_forgotten(struct manager *m, const struct acme_names *names)
{
    for (unsigned i = 0; i < names->n && m->job->config != NULL; i++) {
        if (config_is_forgotten_host(m->job->config, names->at[i])) {
            (void)https_plan_entry(&m->plan, names->at[i]);
        }
    }
}

static int make_plan(struct manager *m, struct error *err)
{
    const struct https_job *job = m->job;
    https_nodes_offer_plan(&m->nodes, &m->found);
    if (job->data_dir[0] != '\0') {
        https_offer_plan(job->data_dir, &m->found);
    }
    m->plan = m->found;
    find_certificate(m, NULL, &m->latest);
    authority_settle(&job->authority, &m->latest, &m->plan);
    retire_forgotten(m, &m->latest.certificate.names);
    retire_forgotten(m, &job->request.given);
    int rc = names_choose(&m->plan, &job->request, m->reports, &m->latest, &m->wanted, err);
    if (rc != 0) {
        return rc;
    }
    find_certificate(m, m->plan.main, &m->present);
    https_offer(https_in_folder(job->dir, m->plan.main), m->plan.main, &m->present);
    if (m->present.chain[0] == '\0') {
        m->present = m->latest;
    }
    return 0;
}

/* --- The steps --- */

static enum cli_exit obtain(struct manager *m)
{
    struct error err = {0};
    struct obtain o = {.plan = &m->plan,
                       .wanted = &m->wanted,
                       .required = &m->job->request.added,
                       .present = &m->present,
                       .is_forced = m->job->is_forced,
                       .main_may_fail = m->job->main_may_fail,
                       .listener = m->job->is_for_relay ? "this relay's" : "a node's",
                       .before_order = before_order,
                       .publish = publish,
                       .withdraw = withdraw,
                       .data = m};
    enum cli_exit rv = https_obtain(&o);
    m->has_ordered = o.has_ordered;
    if (!o.has_ordered) {
        names_keep_replaced(&m->plan, &m->wanted);
    } else if (https_store(https_in_folder(m->job->dir, m->plan.main), &m->present, &err) != 0) {
        (void)fprintf(stderr, "No copy of the certificate is kept: %s\n", err.text);
    }
    return rv;
}

static bool changes_settings(const struct manager *m)
{
    const struct https_plan *a = &m->found, *b = &m->plan;
    if (!names_request_is_routine(&m->job->request)) {
        return true;
    }
    return authority_is_chosen(&m->job->authority) &&
           (strcmp(a->authority, b->authority) != 0 || strcmp(a->profile, b->profile) != 0 ||
            strcmp(a->email, b->email) != 0 || strcmp(a->eab_kid, b->eab_kid) != 0 ||
            strcmp(a->eab_key, b->eab_key) != 0);
}

/* A mistyped name or authority must not end the renewals of a site that works. */
static void conclude_plan(struct manager *m, bool has_failed)
{
    const int64_t now_s = env_wall_ms(blocking_env()) / 1000;
    const bool is_change = changes_settings(m);
    if (has_failed && is_change && (m->latest.chain[0] != '\0' || m->job->request.added.n > 0)) {
        m->plan = m->found;
        m->plan.has_failed = m->plan.has_failed || issued_is_due(&m->latest, now_s);
        if (!https_plan_exists(&m->plan)) {
            return;
        }
    } else {
        m->plan.has_failed = has_failed;
        if (is_change || m->has_ordered) {
            https_plan_mark_changed(&m->plan, now_s);
        }
    }
    m->plan.checked_s = MAX(now_s, m->plan.checked_s + 1);
    m->plan.runs++;
}

static enum cli_exit store_plan(struct manager *m)
{
    if (m->job->is_for_relay || !https_plan_exists(&m->plan)) {
        return CLI_OK;
    }
    char *text = https_plan_encode(&m->plan);
    unsigned n_failed = https_nodes_store_plan(&m->nodes, text);
    free(text);
    return n_failed == 0 ? CLI_OK : CLI_FAILED;
}

static enum cli_exit install(struct manager *m)
{
    struct error err = {0};
    m->n_users = https_nodes_install(&m->nodes, &m->present, m->job->main_may_fail);
    if (m->job->is_for_relay &&
        https_store(https_in_data(m->job->data_dir), &m->present, &err) != 0) {
        return cli_fail(CLI_FAILED, "%s", err.text);
    }
    return CLI_OK;
}

/* --- The outcome --- */

static json_t *list_missing(struct manager *m, const struct acme_names *names, json_t *missing)
{
    for (unsigned i = 0; i < names->n; i++) {
        const struct plan_name *entry = https_plan_find(&m->plan, names->at[i]);
        const char *reason = "a certificate has at most " CLI_TEXT_OF(ACME_NAMES_MAX) " names";
        if (entry != NULL && entry->failures > 0) {
            reason = entry->reason;
        }
        if (!acme_names_have(&m->present.certificate.names, names->at[i])) {
            missing = json_with_element(
                missing, json_pack("{s:s, s:s}", "name", names->at[i], "reason", reason));
        }
    }
    return missing;
}

/* True: the command was to certify one of them. */
static bool warn_of_missing(const struct manager *m, const json_t *missing)
{
    bool is_failure = false;
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const char *name = admin_text(json_array_get(missing, i), "name");
        const bool is_main = strcmp(name, m->plan.main) == 0;
        (void)fprintf(stderr, "Warning: %s is left out: %s\n", name,
                      admin_text(json_array_get(missing, i), "reason"));
        if (!is_main) {
            (void)fprintf(stderr, "Later runs try it again. To stop that: weir https --remove %s\n",
                          name);
        }
        is_failure = is_failure || acme_names_have(&m->wanted.demanded, name) ||
                     (is_main && m->job->request.added.n == 0);
    }
    return is_failure;
}

static void tell_retired(const struct manager *m)
{
    const struct acme_names *before = &m->latest.certificate.names;
    for (unsigned i = 0; i < before->n && m->has_ordered; i++) {
        if (!acme_names_have(&m->wanted.all, before->at[i]) &&
            !acme_names_have(&m->job->request.removed, before->at[i])) {
            (void)fprintf(stderr, "%s is left out: it is no longer among the site's names\n",
                          before->at[i]);
        }
    }
}

static void tell_removed(const struct manager *m)
{
    const struct acme_names *removed = &m->job->request.removed;
    for (unsigned i = 0; i < removed->n; i++) {
        const bool is_certified = acme_names_have(&m->present.certificate.names, removed->at[i]);
        (void)fprintf(stderr, "%s is left out of later orders. %s\n", removed->at[i],
                      is_certified ? "The current certificate keeps it until its renewal; "
                                     "`weir https --force` replaces it now."
                                   : "The current certificate does not have it.");
    }
}

static enum cli_exit print_outcome(const struct manager *m, json_t *missing)
{
    const struct acme_names *names = &m->present.certificate.names;
    if (m->job->cluster.json) {
        json_t *list = json_array();
        for (unsigned i = 0; i < names->n; i++) {
            list = json_with_element(list, json_string(names->at[i]));
        }
        return cli_print_json(json_pack("{s:o, s:O, s:b, s:I, s:i, s:i}", "names", list, "failed",
                                        missing, "is_new", m->has_ordered, "expires_ms",
                                        (json_int_t)m->present.certificate.ends_s * 1000, "nodes",
                                        (int)m->nodes.roster.n, "used_by", (int)m->n_users));
    }
    printf("%s: %s certificate", acme_names_have(names, m->plan.main) ? m->plan.main : names->at[0],
           m->has_ordered ? "new" : "present");
    if (!m->job->is_for_relay) {
        printf(", used by %u of %zu nodes", m->n_users, m->nodes.roster.n);
    }
    printf("\n");
    return CLI_OK;
}

static enum cli_exit report(struct manager *m)
{
    json_t *missing = json_array();
    missing = list_missing(m, &m->wanted.all, missing);
    missing = list_missing(m, &m->wanted.surplus, missing);
    if (missing == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    tell_retired(m);
    tell_removed(m);
    bool lacks_name = warn_of_missing(m, missing);
    enum cli_exit rv = print_outcome(m, missing);
    json_decref(missing);
    if (lacks_name) {
        return cli_fail(CLI_FAILED, "the certificate lacks a name; see the warning above");
    }
    if (m->n_users < https_nodes_count_up(&m->nodes)) {
        return cli_fail(CLI_FAILED, "a node has not accepted the certificate");
    }
    /* A move to another domain need not wait for such a node. */
    if (m->n_users < m->nodes.roster.n && m->job->request.added.n == 0) {
        return cli_fail(CLI_FAILED,
                        "not all nodes are up; they get the certificate when they return");
    }
    return rv;
}

static enum cli_exit manage(struct manager *m)
{
    const struct names_request *request = &m->job->request;
    struct error err = {0};
    if (request->given.n == 0 && names_request_is_routine(request) &&
        has_only_own_certificates(m)) {
        (void)fprintf(stderr,
                      "The nodes use the certificate of https.cert; nothing was ordered.\n");
        return CLI_OK;
    }
    if (make_plan(m, &err) != 0) {
        return cli_fail(CLI_USAGE, "%s", err.text);
    }
    enum cli_exit rv = obtain(m);
    /* The plan goes first: the names of a certificate without one count as the operator's. */
    conclude_plan(m, rv != CLI_OK);
    enum cli_exit stored = store_plan(m);
    if (rv != CLI_OK) {
        if (m->latest.chain[0] != '\0' && strcmp(m->latest.chain, m->present.chain) == 0) {
            (void)install(m); /* a node may have an even older one */
        }
        return rv;
    }
    rv = install(m);
    if (rv == CLI_OK) {
        rv = report(m);
    }
    return rv == CLI_OK ? stored : rv;
}

/* The folder is locked, so the next run may take over the lease of an interrupted one. */
static void name_holder(const struct https_job *job, struct https_nodes *nodes)
{
    char host[HOST_NAME_MAX + 1] = "";
    char text[sizeof(host) + CONFIG_NAME_MAX + sizeof(job->dir)];
    uint8_t hash[crypto_hash_sha256_BYTES];
    (void)gethostname(host, sizeof(host) - 1);
    size_t n = str_print(text, sizeof(text), "%s %s %s", host,
                         job->config != NULL ? job->config->node_name : "", job->dir);
    (void)crypto_hash_sha256(hash, (const uint8_t *)text, n);
    (void)sodium_bin2hex(nodes->holder, sizeof(nodes->holder), hash, sizeof(hash));
}

enum cli_exit https_manage(const struct https_job *job)
{
    struct manager *m = calloc(1, sizeof(*m));
    if (m == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    m->job = job;
    m->nodes.cluster = &job->cluster;
    name_holder(job, &m->nodes);
    enum cli_exit rv = job->is_for_relay ? CLI_OK : https_nodes_open(&m->nodes);
    if (rv == CLI_OK) {
        m->reports = https_nodes_reports(&m->nodes, job->config);
        rv = m->reports != NULL ? manage(m) : cli_fail(CLI_FAILED, "out of memory");
    }
    json_decref(m->reports);
    https_nodes_close(&m->nodes);
    free(m);
    return rv;
}
