#include "nodes/commands/cluster/homes.h"

#include <string.h>

#include "clients/blocking/log.h"

#define POLL_MS    300
#define JOIN_POLLS 200

static int take_reply(void *data, const struct frame *reply)
{
    struct cluster_homes *homes = data;
    homes->table = home_table_new();
    if (homes->table == NULL) {
        return WEIR_ENOMEM;
    }
    if (reply->attachment_len == 0) {
        return 0;
    }
    homes->reply = weir__homes_reply__unpack(NULL, reply->attachment_len, reply->attachment);
    if (homes->reply == NULL || homes->reply->changes == NULL) {
        return WEIR_EPROTO;
    }
    int rc = home_changes_apply(homes->table, homes->reply->changes);
    for (size_t i = 0; i < homes->reply->n_down; i++) {
        struct home_front *front = home_table_front(homes->table, homes->reply->down[i]);
        if (front != NULL) {
            front->front.is_live = false;
        }
    }
    return rc;
}

static int ask_one(struct ask *a, const struct ask_link *link, struct cluster_homes *homes)
{
    Weir__ClusterDescribe head = WEIR__CLUSTER_DESCRIBE__INIT;
    Weir__HomesRequest m = WEIR__HOMES_REQUEST__INIT;
    uint8_t body[16];
    m.cluster_id = 1; /* of no cluster; an empty message would be no attachment */
    struct blocking_request request = {.type = BROKER_CLUSTER_DESCRIBE,
                                       .expected = BROKER_CLUSTER,
                                       .head = &head.base,
                                       .attachment = body,
                                       .attachment_len = weir__homes_request__pack(&m, body),
                                       .timeout_ms = a->cluster->timeout_ms,
                                       .take = take_reply,
                                       .data = homes,
                                       .wait = &a->wait};
    return blocking_request(link->link, &request);
}

int cluster_homes_ask(struct ask *a, struct cluster_homes *ret_homes)
{
    for (unsigned i = 0; i < a->n_nodes; i++) {
        struct cluster_homes homes = {0};
        /* A node that was silent before would only cost another timeout. */
        bool is_usable = a->nodes[i].ready && a->nodes[i].status != WEIR_ETIMEOUT;
        int rc = is_usable ? ask_one(a, &a->nodes[i].links[0], &homes) : WEIR_EUNAVAILABLE;
        if (rc == 0 || rc == WEIR_ENOTFOUND) { /* the latter: a cluster without `meta` */
            *ret_homes = homes;
            return 0;
        }
        cluster_homes_close(&homes);
        if (rc == WEIR_ENOMEM) {
            return rc;
        }
    }
    return WEIR_EUNAVAILABLE;
}

enum cli_exit cluster_homes_fetch(const struct cli_cluster *cluster,
                                  struct cluster_homes *ret_homes)
{
    for (uint32_t waited_ms = 0; waited_ms <= cluster->timeout_ms; waited_ms += POLL_MS) {
        struct ask ask;
        enum cli_exit rv = ask_open(&ask, cluster);
        int rc = rv == CLI_OK ? cluster_homes_ask(&ask, ret_homes) : 0;
        if (rc != 0) {
            blocking_sleep(POLL_MS);
        }
        ask_close(&ask);
        if (rc == 0) {
            return rv;
        }
    }
    return cli_fail(CLI_UNAVAILABLE, "topic meta has no leader now");
}

enum cli_exit cluster_homes_await_front(const struct cli_cluster *cluster,
                                        const struct config_node *node, bool *ret_is_taken)
{
    for (unsigned poll = 1;; poll++) {
        struct cluster_homes homes = {0};
        enum cli_exit rv = cluster_homes_fetch(cluster, &homes);
        const struct home_front *by_id = home_table_front(homes.table, node->id);
        const struct home_front *by_name = home_table_named(homes.table, node->name);
        bool is_listed = by_id != NULL || by_name != NULL;
        if (by_id != by_name ||
            (is_listed && (by_id->front.node.http.port != node->http.port ||
                           strcmp(by_id->front.node.http.host, node->http.host) != 0))) {
            *ret_is_taken = true;
            rv = cli_fail(CLI_FAILED, "another front node has this node's name or id");
        } else if (rv == CLI_OK && !is_listed && poll == JOIN_POLLS) {
            const char *why = homes.reply != NULL ? homes.reply->undivided : "it is too old";
            rv = cli_fail(CLI_UNAVAILABLE, "the controller has not accepted the node: %s",
                          why[0] != '\0' ? why : "see the node's log");
        }
        cluster_homes_close(&homes);
        if (rv != CLI_OK || is_listed) {
            return rv;
        }
        blocking_sleep(POLL_MS);
    }
}

void cluster_homes_close(struct cluster_homes *homes)
{
    home_table_free(homes->table);
    weir__homes_reply__free_unpacked(homes->reply, NULL);
    *homes = (struct cluster_homes){0};
}

struct upgrade cluster_homes_upgrade(const struct cluster_homes *homes)
{
    if (homes->reply == NULL) {
        return (struct upgrade){.phase = UPGRADE_UNKNOWN};
    }
    return upgrade_from_message(homes->reply->upgrade);
}
