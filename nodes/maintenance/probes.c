#include "nodes/maintenance/probes.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "nodes/homes/upgrade.h"
#include "nodes/runtime/legacy/members.h"

#define PATH       "/internal/version"
#define TICK_MS    UINT64_C(500)
#define PAUSE_MS   2000 /* after an answer */
#define TIMEOUT_MS 3000
#define ANSWER_MAX 65536

struct probe {
    const struct node *node;
    uint32_t index; /* in config->nodes */
    struct member_facts facts;
    struct http_call *call;
};

struct probes {
    const struct node *node;
    struct env_timer timer;
    struct probe of[CONFIG_NODES_MAX];
};

/* The level that this node expects its partitions to reach. */
static uint32_t offered_rules(const struct node *node)
{
    const struct upgrade upgrade = homes_upgrade(node->homes);
    return upgrade_is_open(upgrade.phase) ? releases[upgrade.release].fold_rules
                                          : VIEW_RULES_NEWEST;
}

/* Nodes before 0.4 read at most 63 bytes, and expect `rules` first. */
static void on_request(void *data, struct http_exchange *ex)
{
    const struct node *node = data;
    uint32_t roles = node->config->roles;
    char answer[64];
    if (node_authorised(node, ex)) {
        (void)snprintf(answer, sizeof(answer), "{\"rules\":%u,\"roles\":%u%s}", offered_rules(node),
                       roles, roles == CONFIG_ROLE_LOG ? ",\"views\":false" : "");
        http_respond_json(ex, 200, answer);
    }
}

int probes_route(struct node *node, struct error *err)
{
    const struct http_route route = {
        .method = "GET", .path = PATH, .handler = on_request, .data = node};
    return node_routes(node, &route, 1, err);
}

static void send_request(struct probe *probe, const char *path, http_call_cb cb)
{
    const struct node *node = probe->node;
    const struct http_call_options options =
        node_request(node, &node->config->nodes[probe->index], path, TIMEOUT_MS, ANSWER_MAX);
    (void)http_call(node->http_client, &options, cb, probe, &probe->call, NULL);
}

static void on_store_answer(void *data, int status, struct http_body *body)
{
    struct probe *probe = data;
    (void)body;
    probe->call = NULL;
    legacy_read_store_status(status, &probe->facts);
}

static void on_answer(void *data, int status, struct http_body *body)
{
    struct probe *probe = data;
    struct member_facts *facts = &probe->facts;
    probe->call = NULL;
    if (status != 200 && status != 404) {
        return;
    }
    json_t *answer =
        status == 200 ? json_loadb((const char *)body->data, body->len, 0, NULL) : NULL;
    facts->silent_ms = 0;
    facts->rules = (uint32_t)json_integer_value(json_object_get(answer, "rules"));
    facts->roles = (uint32_t)json_integer_value(json_object_get(answer, "roles"));
    if (facts->roles != 0) {
        facts->lacks_store = false;
    } else {
        legacy_read_version(answer, facts);
        send_request(probe, LEGACY_STORE_PATH, on_store_answer);
    }
    json_decref(answer);
    homes_take_facts(probe->node->homes, probe->index, facts);
}

static void cancel(struct probe *probe)
{
    if (probe->call != NULL) {
        http_call_cancel(probe->call);
        probe->call = NULL;
    }
}

/* Silence is counted in ticks: while this process was stopped, the others were not silent. */
static void on_tick(struct env_timer *timer)
{
    struct probes *p = timer->data;
    const struct node *node = p->node;
    env_timer_start_aligned(timer, TICK_MS * 1000, on_tick);
    for (uint32_t i = 0; i < node->config->n_nodes; i++) {
        struct probe *probe = &p->of[i];
        if (!homes_need_facts(node->homes, i)) {
            continue;
        }
        if (probe->facts.id != node->config->nodes[i].id) {
            cancel(probe);
            *probe =
                (struct probe){.node = node, .index = i, .facts.id = node->config->nodes[i].id};
        }
        probe->facts.silent_ms += TICK_MS;
        homes_take_facts(node->homes, i, &probe->facts);
        bool is_due =
            probe->facts.silent_ms >= PAUSE_MS || probe->facts.rules < offered_rules(node);
        if (is_due && probe->call == NULL) {
            send_request(probe, PATH, on_answer);
        }
    }
}

int probes_start(struct node *node, void **ret_state, struct error *err)
{
    struct probes *p = calloc(1, sizeof(*p));
    if (p == NULL || env_timer_init(node->env, &p->timer) != 0) {
        free(p);
        return error_set(err, WEIR_ENOMEM, "probes: out of memory");
    }
    p->node = node;
    p->timer.data = p;
    env_timer_start(&p->timer, 0, on_tick);
    *ret_state = p;
    return 0;
}

void probes_stop(void *state)
{
    struct probes *p = state;
    env_timer_close(&p->timer);
    for (unsigned i = 0; i < CONFIG_NODES_MAX; i++) {
        cancel(&p->of[i]);
    }
    free(p);
}
