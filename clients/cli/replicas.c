#include "clients/cli/replicas.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"

#define PAUSE_MS 500
#define WAIT_NS  60000000000u
/* Longest wait without progress: when all lagging replicas are cut off; when some are just slow. */
#define CUT_OFF_NS 5000000000u
#define SLOW_NS    15000000000u
#define IDLE_MIN   3 /* and after this many polls */

/* --- Nodes --- */

static uint64_t replicas_cluster(const struct replicas *r)
{
    uint64_t found = 0;
    unsigned most = 0;
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        uint64_t id = r->statuses[k] != NULL ? replicas_node(r, k)->cluster_id : 0;
        unsigned same = 0;
        for (unsigned i = 0; i < r->ask->n_nodes; i++) {
            same += r->statuses[i] != NULL && replicas_node(r, i)->cluster_id == id;
        }
        if (id != 0 && same > most) {
            found = id;
            most = same;
        }
    }
    return found;
}

const Weir__BrokerStatus *replicas_node(const struct replicas *r, unsigned k)
{
    return (const Weir__BrokerStatus *)r->statuses[k];
}

bool replicas_foreign(const struct replicas *r, unsigned k)
{
    const Weir__BrokerStatus *s = replicas_node(r, k);
    return s != NULL && s->cluster_id != 0 && s->cluster_id != r->cluster_id;
}

static bool has_link(const Weir__BrokerStatus *s, uint32_t id)
{
    for (size_t i = 0; i < s->n_peers; i++) {
        if (s->peers[i]->id == id && s->peers[i]->connected) {
            return true;
        }
    }
    return false;
}

bool replicas_cut_off(const struct replicas *r, unsigned k)
{
    unsigned others = 0;
    for (unsigned i = 0; i < r->ask->n_nodes && r->statuses[k] != NULL; i++) {
        if (i == k || r->statuses[i] == NULL) {
            continue;
        }
        others++;
        if (has_link(replicas_node(r, i), replicas_node(r, k)->node_id)) {
            return false;
        }
    }
    return others > 0;
}

/* --- Partitions --- */

static bool is_of(const Weir__BrokerReplicaStatus *s, const struct replicas_partition *p)
{
    return s->partition == p->partition && strcmp(s->topic, p->topic) == 0;
}

/* Nodes with the same topics list them in the same order; others are searched. */
const Weir__BrokerReplicaStatus *replicas_status(const struct replicas *r, unsigned k, size_t i)
{
    const Weir__BrokerStatus *s = replicas_node(r, k);
    const struct replicas_partition *p = &r->partitions[i];
    if (s != NULL && i < s->n_replicas && is_of(s->replicas[i], p)) {
        return s->replicas[i];
    }
    for (size_t at = 0; s != NULL && at < s->n_replicas; at++) {
        if (is_of(s->replicas[at], p)) {
            return s->replicas[at];
        }
    }
    return NULL;
}

static int add_partition(struct replicas *r, const Weir__BrokerReplicaStatus *s)
{
    struct replicas_partition *more =
        grow(r->partitions, r->n_partitions, &r->cap_partitions, sizeof(*more));
    if (more == NULL) {
        return WEIR_ENOMEM;
    }
    r->partitions = more;
    struct replicas_partition *p = &r->partitions[r->n_partitions++];
    *p = (struct replicas_partition){.partition = s->partition};
    (void)snprintf(p->topic, sizeof(p->topic), "%s", s->topic);
    return 0;
}

static size_t find_partition(const struct replicas *r, const Weir__BrokerReplicaStatus *s,
                             size_t near)
{
    if (near < r->n_partitions && is_of(s, &r->partitions[near])) {
        return near;
    }
    size_t i = 0;
    while (i < r->n_partitions && !is_of(s, &r->partitions[i])) {
        i++;
    }
    return i;
}

/* Collects the partitions known to any node of the cluster. */
static int take_partitions(struct replicas *r)
{
    int rv = 0;
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerStatus *s = replicas_node(r, k);
        for (size_t i = 0; rv == 0 && s != NULL && !replicas_foreign(r, k) && i < s->n_replicas;
             i++) {
            size_t at = find_partition(r, s->replicas[i], i);
            rv = at == r->n_partitions ? add_partition(r, s->replicas[i]) : 0;
            if (rv == 0 && s->replicas[i]->commit_index > r->partitions[at].target) {
                r->partitions[at].target = s->replicas[i]->commit_index;
            }
        }
    }
    return rv;
}

static int find_leader(const struct replicas *r, size_t i)
{
    int leader = -1;
    uint64_t term = 0;
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        const Weir__BrokerReplicaStatus *s = replicas_status(r, k, i);
        if (s != NULL && s->leading && s->term >= term && !replicas_foreign(r, k)) {
            leader = (int)k;
            term = s->term;
        }
    }
    return leader;
}

bool replicas_expected(const struct replicas *r, unsigned k, size_t i)
{
    const Weir__BrokerStatus *node = replicas_node(r, k);
    const Weir__BrokerReplicaStatus *own = replicas_status(r, k, i);
    int leader = find_leader(r, i);
    if (leader < 0 || (unsigned)leader == k || node == NULL) {
        return own == NULL || !own->absent;
    }
    const Weir__BrokerReplicaStatus *s = replicas_status(r, (unsigned)leader, i);
    for (size_t p = 0; p < s->n_peers; p++) {
        if (s->peers[p]->id == node->node_id) {
            return true;
        }
    }
    return own != NULL && !own->absent;
}

/* --- Polling --- */

int replicas_check_again(struct replicas *r)
{
    Weir__BrokerStatusRequest m = WEIR__BROKER_STATUS_REQUEST__INIT;
    unsigned n = 0;
    m.all = true;
    ask_all(r->ask, BROKER_STATUS_REQUEST, &m.base, BROKER_STATUS);
    for (unsigned k = 0; k < r->ask->n_nodes; k++) {
        struct ask_node *node = &r->ask->nodes[k];
        message_free(r->statuses[k]);
        r->statuses[k] = NULL;
        if (node->status != 0) {
            memcpy(r->down[k], node->text, sizeof(r->down[k]));
            continue;
        }
        r->statuses[k] = node->answer; /* the next request would free it */
        node->answer = NULL;
        n++;
    }
    r->cluster_id = replicas_cluster(r);
    return n > 0 ? 0 : WEIR_EUNAVAILABLE;
}

int replicas_check(struct replicas *r, struct ask *ask)
{
    *r = (struct replicas){.ask = ask};
    int rv = replicas_check_again(r);
    return rv == 0 ? take_partitions(r) : rv;
}

/* Entries still missing in replicas that can continue; an absent replica counts as one more. */
static uint64_t missing(const struct replicas *r, const char *topic, bool *ret_linked)
{
    uint64_t n = 0;
    *ret_linked = false;
    for (size_t i = 0; i < r->n_partitions; i++) {
        uint64_t target = r->partitions[i].target;
        if (topic != NULL && strcmp(r->partitions[i].topic, topic) != 0) {
            continue;
        }
        for (unsigned k = 0; k < r->ask->n_nodes; k++) {
            const Weir__BrokerReplicaStatus *s = replicas_status(r, k, i);
            if (replicas_node(r, k) == NULL || replicas_foreign(r, k) ||
                !replicas_expected(r, k, i) || (s != NULL && s->failed[0] != '\0')) {
                continue;
            }
            uint64_t lacks = s == NULL || s->absent     ? 1 + target
                             : s->commit_index < target ? target - s->commit_index
                                                        : 0;
            n += lacks;
            *ret_linked = *ret_linked || (lacks > 0 && !replicas_cut_off(r, k));
        }
    }
    return n;
}

int replicas_wait(struct replicas *r, const char *topic)
{
    bool linked;
    uint64_t least = missing(r, topic, &linked);
    uint64_t now_ns = blocking_now_ns(), end_ns = now_ns + WAIT_NS, moved_ns = now_ns;
    unsigned idle = 0;
    int rv = 0;
    while (rv == 0 && least > 0 && now_ns < end_ns &&
           (idle < IDLE_MIN || now_ns < moved_ns + (linked ? SLOW_NS : CUT_OFF_NS))) {
        blocking_sleep(PAUSE_MS);
        rv = replicas_check_again(r);
        now_ns = blocking_now_ns();
        uint64_t n = rv == 0 ? missing(r, topic, &linked) : least;
        moved_ns = n < least ? now_ns : moved_ns;
        idle = n < least ? 0 : idle + 1;
        least = n < least ? n : least;
    }
    return rv;
}

int replicas_refresh(struct replicas *r, const char *topic)
{
    bool linked;
    uint64_t missing_before = missing(r, topic, &linked);
    int rv = replicas_check_again(r);
    if (rv != 0 || missing(r, topic, &linked) <= missing_before) {
        return rv;
    }
    return replicas_wait(r, topic);
}

void replicas_close(struct replicas *r)
{
    for (unsigned k = 0; k < ASK_NODES_MAX; k++) {
        message_free(r->statuses[k]);
        r->statuses[k] = NULL;
    }
    free(r->partitions);
    r->partitions = NULL;
}
