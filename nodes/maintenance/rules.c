#include "nodes/maintenance/rules.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/logging.h"
#include "nodes/homes/homes.h"
#include "nodes/homes/upgrade.h"
#include "proto/messages.h"
#include "proto/rules.pb-c.h"

#define TICK_US       250000u
#define DONE_US       30000000u /* a home may gain a partition with a lower level */
#define TICKS_A_RANK  4         /* delay for each node in front of this one */
#define RANK_MAX      8
#define LOG_TICKS     240 /* the reason for waiting is logged once a minute */
#define UNKNOWN_TICKS 12  /* a new cluster's phase stays unknown while a founder is down */

static_assert(VIEW_RULES_NEWEST == THIS_FOLD_RULES, "front nodes show their release by it");

struct rules {
    struct node *node;
    struct env_timer timer;
    uint32_t ticks, unknown_ticks;
};

static void on_produced(struct weir_produce *produce, int status)
{
    (void)status; /* the next tick finds partitions that did not get it */
    free(produce);
}

static void partition_raise(struct rules *r, enum view_topic topic, uint32_t partition,
                            uint32_t level)
{
    Weir__ViewRules m = WEIR__VIEW_RULES__INIT;
    struct weir_produce *produce = calloc(1, sizeof(*produce));
    struct bytes value;
    m.level = level;
    bytes_init(&value, 64);
    message_pack(&value, &m.base);
    if (produce == NULL || bytes_error(&value) != 0 ||
        weir_produce(r->node->client, view_topic_names[topic], partition, VIEW_RULES_KEY,
                     strlen(VIEW_RULES_KEY), value.data, value.len, produce, on_produced) != 0) {
        free(produce);
    }
    bytes_close(&value);
}

/* The number of served partitions below `level`. With `raise`, only those for which it is this
 * node's turn, and it writes the record to them. */
static unsigned partitions_below(struct rules *r, uint32_t level, bool raise)
{
    unsigned n = 0;
    for (unsigned t = 0; t < VIEW_TOPICS; t++) {
        uint32_t partitions = views_partitions(r->node->views, (enum view_topic)t);
        for (uint32_t i = 0; i < partitions; i++) {
            uint32_t rank = node_rank_in(r->node, (enum view_topic)t, i, 0);
            if (rank == NODE_RANK_NEVER ||
                views_rules(r->node->views, (enum view_topic)t, i) >= level) {
                continue;
            }
            if (!raise) {
                n++;
            } else if (r->ticks > MIN(rank, RANK_MAX) * TICKS_A_RANK) {
                n++;
                partition_raise(r, (enum view_topic)t, i, level);
            }
        }
    }
    return n;
}

static void on_timer(struct env_timer *timer)
{
    struct rules *r = timer->data;
    env_timer_start_aligned(timer, TICK_US, on_timer);
    if (!views_ready(r->node->views)) {
        return;
    }
    if (partitions_below(r, VIEW_RULES_NEWEST, false) == 0) {
        env_timer_start(timer, DONE_US, on_timer);
        return;
    }
    /* A new site would pass through the oldest release's level, where requests do less. */
    const struct upgrade upgrade = homes_upgrade(r->node->homes);
    if (upgrade.phase == UPGRADE_UNKNOWN && r->unknown_ticks < UNKNOWN_TICKS) {
        r->unknown_ticks++;
        return;
    }
    uint32_t allowed = releases[upgrade.release].fold_rules;
    if (partitions_below(r, allowed, false) == 0) {
        r->ticks = 0; /* after the finalization, the nodes take turns again */
        return;
    }
    uint32_t tick = r->ticks++;
    uint32_t level = MIN(allowed, homes_rules_known(r->node->homes));
    const char *missing = homes_front_below(r->node->homes, allowed);
    if (level > VIEW_RULES_1 && tick % TICKS_A_RANK == 0) {
        unsigned n = partitions_below(r, level, true);
        if (n > 0) {
            log_info("rules_raised", "level=%u partitions=%u", level, n);
        }
    } else if (missing != NULL && tick % LOG_TICKS == LOG_TICKS - 1) {
        log_info("rules_waiting", "level=%u node=%s reason=\"%s\"", allowed, missing,
                 level == 0 ? "it does not answer" : "it runs an older version");
    }
}

int rules_start(struct node *node, void **ret_state, struct error *err)
{
    struct rules *r = calloc(1, sizeof(*r));
    if (r == NULL || env_timer_init(node->env, &r->timer) != 0) {
        free(r);
        return error_set(err, WEIR_ENOMEM, "fold rules: out of memory");
    }
    r->node = node;
    r->timer.data = r;
    env_timer_start(&r->timer, TICK_US, on_timer);
    *ret_state = r;
    return 0;
}

void rules_stop(void *state)
{
    struct rules *r = state;
    env_timer_close(&r->timer);
    free(r);
}
