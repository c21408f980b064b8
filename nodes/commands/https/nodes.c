#include "nodes/commands/https/nodes.h"

#include <stdlib.h>
#include <string.h>

#include "base/address.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "net/acme/session.h"
#include "net/json/grow.h"
#include "nodes/commands/https/command.h"
#include "nodes/commands/https/report.h"

#define LEASE_S      (2 * ACME_SESSION_S)
#define LEASES_MAX   CONFIG_NODES_MAX /* all members, because a roster begins with them */
#define WAIT_NS      (UINT64_C(2000000000) * LEASE_S)
#define PAUSE_MAX_MS 2000

static void complain(const struct https_nodes *nodes, size_t i, const char *reason)
{
    const struct roster_node *node = &nodes->roster.at[i];
    (void)cli_fail(CLI_FAILED, "%s%s%s: %s", node->name, node->name[0] != '\0' ? " at " : "",
                   ADDRESS_TEXT(node->internal.host, node->internal.port), reason);
}

/* A GET without a body. Returns the HTTP status, or a negative code. */
static int request(struct https_nodes *nodes, size_t i, const char *path, json_t *body,
                   json_t **ret_answer)
{
    const struct web_ask ask = {
        .method = body != NULL ? "POST" : "GET", .path = path, .body = body};
    if (nodes->at[i].is_down) {
        return WEIR_EUNAVAILABLE;
    }
    int status = roster_ask(nodes->cluster, &nodes->roster.at[i], &ask, ret_answer);
    if (status < 0 || status == 401) {
        nodes->at[i].is_down = true;
        complain(nodes, i, status < 0 ? error_name(status) : "wrong secret" CLI_SECRET_HELP);
    }
    return status;
}

unsigned https_nodes_count_up(const struct https_nodes *nodes)
{
    unsigned n = 0;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        n += !nodes->at[i].is_down;
    }
    return n;
}

/* --- The lease --- */

static int request_lease(struct https_nodes *nodes, size_t i, int seconds)
{
    json_t *body = json_pack("{s:s, s:i}", "holder", nodes->holder, "seconds", seconds);
    json_t *answer = NULL;
    int status = request(nodes, i, HTTPS_LEASE_PATH, body, &answer);
    nodes->at[i].is_leased = status == 200 && seconds > 0;
    json_decref(answer);
    json_decref(body);
    return status;
}

static void release(struct https_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        if (nodes->at[i].is_leased) {
            (void)request_lease(nodes, i, 0);
        }
    }
}

bool https_nodes_extend_lease(struct https_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        if (nodes->at[i].is_leased && request_lease(nodes, i, LEASE_S) == 409) {
            return false;
        }
    }
    return true;
}

/* All or none: machines may list the nodes in different orders. An older node has no lease. */
static bool try_lease(struct https_nodes *nodes)
{
    for (size_t i = 0, n = 0; i < nodes->roster.n && n < LEASES_MAX; i++) {
        if (request_lease(nodes, i, LEASE_S) == 409) {
            release(nodes);
            return false;
        }
        n += nodes->at[i].is_leased;
    }
    return true;
}

static enum cli_exit await_lease(struct https_nodes *nodes)
{
    uint64_t end_ns = blocking_now_ns() + WAIT_NS;
    for (unsigned attempt = 0; !try_lease(nodes); attempt++) {
        if (attempt == 0) {
            (void)fprintf(stderr, "Waiting for `weir https` on another machine.\n");
        }
        if (blocking_now_ns() > end_ns) {
            return cli_fail(CLI_UNAVAILABLE, "another machine is still ordering; try again later");
        }
        blocking_sleep(env_random_u64(blocking_env()) % PAUSE_MAX_MS);
    }
    return CLI_OK;
}

enum cli_exit https_nodes_open(struct https_nodes *nodes)
{
    enum cli_exit rv = roster_fetch(nodes->cluster, &nodes->roster);
    if (rv != CLI_OK) {
        return rv;
    }
    nodes->at = calloc(nodes->roster.n, sizeof(*nodes->at));
    if (nodes->at == NULL) {
        roster_close(&nodes->roster);
        return cli_fail(CLI_FAILED, "out of memory");
    }
    rv = await_lease(nodes);
    if (rv != CLI_OK) {
        return rv;
    }
    for (size_t i = 0; i < nodes->roster.n; i++) {
        (void)request(nodes, i, HTTPS_CERTIFICATE_PATH, NULL, &nodes->at[i].state);
    }
    if (https_nodes_count_up(nodes) == 0) {
        return cli_fail(CLI_UNAVAILABLE, "no node answers, so nothing was ordered");
    }
    return CLI_OK;
}

void https_nodes_close(struct https_nodes *nodes)
{
    release(nodes);
    for (size_t i = 0; i < nodes->roster.n; i++) {
        json_decref(nodes->at[i].state);
    }
    free(nodes->at);
    roster_close(&nodes->roster);
}

/* --- What the nodes have --- */

static bool has_certificate(const json_t *state, const struct issued *issued)
{
    return strcmp(admin_text(state, "cert"), issued->chain) == 0 &&
           strcmp(admin_text(state, "key"), issued->key) == 0;
}

void https_nodes_offer(const struct https_nodes *nodes, const char *name, struct issued *newest)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        const json_t *state = nodes->at[i].state;
        if (!has_certificate(state, newest)) {
            (void)issued_offer(newest, name, admin_text(state, "cert"), admin_text(state, "key"));
        }
    }
}

void https_nodes_offer_plan(const struct https_nodes *nodes, struct https_plan *newest)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        (void)https_plan_offer(newest, admin_text(nodes->at[i].state, "plan"));
    }
}

json_t *https_nodes_reports(const struct https_nodes *nodes, const struct config *own)
{
    json_t *reports = json_array();
    bool has_any = false, has_own = false;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        json_t *report = json_incref(json_object_get(nodes->at[i].state, "report"));
        has_any = has_any || report != NULL;
        if (own != NULL && strcmp(admin_text(report, "node"), own->node_name) == 0) {
            has_own = true;
            reports = json_unless_failed(reports, json_array_insert_new(reports, 0, report));
        } else if (report != NULL) {
            reports = json_with_element(reports, report);
        } else {
            reports =
                json_with_element(reports, json_pack("{s:s}", "node", nodes->roster.at[i].name));
        }
    }
    /* The file may be ahead of its running node. That of a removed node may be outdated. */
    if (own != NULL && (has_own || !has_any)) {
        reports = json_with_element(reports, https_report_of(own));
    }
    return reports;
}

/* --- What the nodes get --- */

static bool post(struct https_nodes *nodes, size_t i, const char *path, json_t *body)
{
    char text[32];
    json_t *answer = NULL;
    int status = body != NULL ? request(nodes, i, path, body, &answer) : WEIR_ENOMEM;
    if (status != 200 && !nodes->at[i].is_down) {
        const char *message = admin_text(answer, "message");
        (void)snprintf(text, sizeof(text), "HTTP status %d", status);
        complain(nodes, i, message[0] != '\0' ? message : text);
    }
    json_decref(answer);
    return status == 200;
}

unsigned https_nodes_publish(struct https_nodes *nodes, const char *token, const char *answer)
{
    json_t *body = json_pack("{s:s, s:s}", "token", token, "answer", answer);
    unsigned n = 0;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        n += post(nodes, i, HTTPS_CHALLENGE_PATH, body);
    }
    json_decref(body);
    return n;
}

unsigned https_nodes_install(struct https_nodes *nodes, const struct issued *issued,
                             bool may_lack_site)
{
    json_t *body = json_pack("{s:s, s:s, s:b}", "cert", issued->chain, "key", issued->key,
                             "may_lack_site", may_lack_site);
    unsigned n = 0;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        n += has_certificate(nodes->at[i].state, issued) ||
             post(nodes, i, HTTPS_CERTIFICATE_PATH, body);
    }
    json_decref(body);
    return n;
}

unsigned https_nodes_store_plan(struct https_nodes *nodes, const char *text)
{
    json_t *body = json_pack("{s:s}", "plan", text);
    unsigned n = 0;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        bool knows_plans = json_object_get(nodes->at[i].state, "report") != NULL;
        n += knows_plans && !post(nodes, i, HTTPS_PLAN_PATH, body);
    }
    json_decref(body);
    return n;
}
