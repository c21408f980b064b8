#include "nodes/commands/domain/nodes.h"

#include <sodium.h>

#include "base/text/strbuf.h"
#include "clients/blocking/wait.h"
#include "clients/cli/admin.h"
#include "config/move/json.h"
#include "net/json/grow.h"

#define PAUSE_MS          200
#define ROUNDS_PER_SUBMIT 10

const json_t *domain_node_state(const struct domain_nodes *nodes, size_t index)
{
    const json_t *state = json_array_get(nodes->states, index);
    return json_is_object(state) ? state : NULL;
}

const char *domain_node_name(const struct domain_nodes *nodes, size_t index)
{
    const struct roster_node *node = &nodes->roster.at[index];
    return node->name[0] != '\0' ? node->name : node->internal.host;
}

bool domain_nodes_have(const struct domain_nodes *nodes, const char *fact)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        if (admin_flag(domain_node_state(nodes, i), fact)) {
            return true;
        }
    }
    return false;
}

static uint64_t deadline_ns(const struct domain_nodes *nodes)
{
    return blocking_now_ns() + (uint64_t)nodes->cluster->timeout_ms * 1000000;
}

/* Takes `body`. Returns the HTTP status, or a negative code. */
static int post(const struct domain_nodes *nodes, size_t index, const char *path, json_t *body,
                struct error *err)
{
    const struct web_ask ask = {.method = "POST", .path = path, .body = body};
    json_t *answer = NULL;
    int status = roster_ask(nodes->cluster, &nodes->roster.at[index], &ask, &answer);
    if (status != 200) {
        (void)error_set(err, WEIR_EUNAVAILABLE, "%s", admin_text(answer, "reason"));
    }
    json_decref(answer);
    json_decref(body);
    return status;
}

/* --- States --- */

static int fetch_state(struct domain_nodes *nodes, size_t index)
{
    const struct web_ask ask = {.method = "GET", .path = DOMAIN_PATH};
    json_t *state = NULL;
    struct site_move move;
    int status = roster_ask(nodes->cluster, &nodes->roster.at[index], &ask, &state);
    if (status != 200 || !site_move_parse(json_object_get(state, "move"), &move)) {
        json_decref(state);
        state = json_null();
    } else if (admin_flag(state, "knows_log") && move.generation >= nodes->move.generation) {
        nodes->move = move;
        (void)str_shorten(nodes->url, sizeof(nodes->url), "%s", admin_text(state, "url"));
    }
    (void)json_array_set_new(nodes->states, index, state);
    return status;
}

static enum cli_exit fetch_first_states(struct domain_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        int status = fetch_state(nodes, i);
        if (status == 401) {
            return cli_fail(CLI_FAILED, "a node refuses the cluster secret" CLI_SECRET_HELP);
        }
        if (status == 404) {
            return cli_fail(CLI_FAILED, "node %s runs an older version; upgrade it first",
                            domain_node_name(nodes, i));
        }
    }
    return CLI_OK;
}

enum cli_exit domain_nodes_open(struct domain_nodes *nodes, struct cli_cluster *cluster)
{
    nodes->cluster = cluster;
    enum cli_exit rv = cli_cluster_resolve(cluster);
    if (rv != CLI_OK) {
        return rv;
    }
    rv = roster_fetch(cluster, &nodes->roster);
    if (rv != CLI_OK) {
        return rv;
    }
    nodes->states = json_array();
    for (size_t i = 0; i < nodes->roster.n; i++) {
        nodes->states = json_with_element(nodes->states, json_null());
    }
    if (nodes->states == NULL) {
        return cli_fail(CLI_FAILED, "out of memory");
    }
    for (uint64_t end_ns = deadline_ns(nodes); blocking_now_ns() < end_ns;) {
        rv = fetch_first_states(nodes);
        if (rv != CLI_OK || domain_nodes_have(nodes, "knows_log")) {
            return rv;
        }
        blocking_sleep(PAUSE_MS);
    }
    return cli_fail(CLI_UNAVAILABLE,
                    "no node that serves a site is ready; see `weir cluster status`");
}

static void refresh_states(struct domain_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        if (domain_node_state(nodes, i) != NULL) {
            (void)fetch_state(nodes, i);
        }
    }
}

bool domain_nodes_await_rules(struct domain_nodes *nodes)
{
    const uint64_t end_ns = deadline_ns(nodes);
    while (!domain_nodes_have(nodes, "can_submit")) {
        if (blocking_now_ns() > end_ns) {
            return false;
        }
        blocking_sleep(PAUSE_MS);
        refresh_states(nodes);
    }
    return true;
}

/* --- The trial --- */

enum cli_exit domain_nodes_try(struct domain_nodes *nodes, const struct site_move *move)
{
    if (nodes->token[0] == '\0') {
        uint8_t random[DOMAIN_TOKEN_SIZE / 2];
        env_random(blocking_env(), random, sizeof(random));
        (void)sodium_bin2hex(nodes->token, sizeof(nodes->token), random, sizeof(random));
    }
    for (size_t i = 0; i < nodes->roster.n; i++) {
        struct error err = {0};
        if (domain_node_state(nodes, i) == NULL) {
            continue;
        }
        json_t *trial =
            json_pack("{s:s, s:o}", "token", nodes->token, "move", site_move_json(move));
        if (post(nodes, i, DOMAIN_TRIAL_PATH, trial, &err) == 409) {
            return cli_fail(CLI_FAILED,
                            "node %s can't open a port for %s: %s. If a proxy has that port, let "
                            "it forward the new name",
                            domain_node_name(nodes, i), move->url, err.text);
        }
    }
    return CLI_OK;
}

void domain_nodes_close(struct domain_nodes *nodes)
{
    for (size_t i = 0; i < nodes->roster.n && nodes->token[0] != '\0'; i++) {
        if (domain_node_state(nodes, i) != NULL) {
            (void)post(nodes, i, DOMAIN_TRIAL_PATH, json_pack("{s:s}", "token", nodes->token),
                       NULL);
        }
    }
    json_decref(nodes->states);
    roster_close(&nodes->roster);
}

/* --- The change --- */

/* Each turn begins with another node, because one may be cut off from the log. */
static void submit(const struct domain_nodes *nodes, const struct site_move *move, size_t turn)
{
    for (size_t i = 0; i < nodes->roster.n; i++) {
        size_t index = (turn + i) % nodes->roster.n;
        if (admin_flag(domain_node_state(nodes, index), "can_submit") &&
            post(nodes, index, DOMAIN_PATH, site_move_json(move), NULL) == 200) {
            return;
        }
    }
}

static enum cli_exit write_to_log(struct domain_nodes *nodes, const struct site_move *move)
{
    const uint64_t end_ns = deadline_ns(nodes);
    for (size_t round = 0; nodes->move.generation < move->generation; round++) {
        if (blocking_now_ns() > end_ns) {
            return cli_fail(CLI_UNAVAILABLE,
                            "the log has not confirmed the change, which may still take effect; "
                            "run this again when `weir cluster status` is healthy");
        }
        if (round % ROUNDS_PER_SUBMIT == 0) {
            submit(nodes, move, round / ROUNDS_PER_SUBMIT);
        }
        blocking_sleep(PAUSE_MS);
        refresh_states(nodes);
    }
    if (!site_move_equals(&nodes->move, move)) {
        return cli_fail(CLI_FAILED, "another `weir domain` came first; see `weir domain show`");
    }
    return CLI_OK;
}

static bool lags(const struct domain_nodes *nodes, size_t index)
{
    const json_t *state = domain_node_state(nodes, index);
    json_int_t generation = admin_number(json_object_get(state, "move"), "generation");
    return state != NULL &&
           (generation != nodes->move.generation || !admin_flag(state, "is_saved"));
}

static enum cli_exit await_nodes(struct domain_nodes *nodes)
{
    const uint64_t end_ns = deadline_ns(nodes);
    enum cli_exit rv = CLI_OK;
    for (size_t i = 0; i < nodes->roster.n; i++) {
        if (lags(nodes, i) && !admin_flag(domain_node_state(nodes, i), "has_views")) {
            (void)post(nodes, i, DOMAIN_PATH, site_move_json(&nodes->move), NULL);
        }
        while (lags(nodes, i) && fetch_state(nodes, i) == 200 && lags(nodes, i)) {
            if (blocking_now_ns() > end_ns) {
                rv = cli_fail(CLI_UNAVAILABLE,
                              "the change is made, but node %s has not stored it yet; see its "
                              "log, and run this again",
                              domain_node_name(nodes, i));
                break;
            }
            blocking_sleep(PAUSE_MS);
        }
    }
    return rv;
}

enum cli_exit domain_nodes_commit(struct domain_nodes *nodes, const struct site_move *move)
{
    if (!site_move_equals(move, &nodes->move)) {
        struct site_move next = *move;
        next.generation++;
        enum cli_exit rv = write_to_log(nodes, &next);
        if (rv != CLI_OK) {
            return rv;
        }
    }
    return await_nodes(nodes);
}
