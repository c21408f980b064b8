#include "nodes/maintenance/holding.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/timing/timing.h"
#include "nodes/homes/homes.h"
#include "nodes/maintenance/copies/copies.h"
#include "nodes/maintenance/usage.h"
#include "nodes/services/forwarding/verdicts.h"

#define TICK_US 500000

struct holding {
    struct node *node;
    struct verdicts *verdicts;
    struct view_division division;
    struct homes_listener listener;
    struct env_timer timer;
    uint8_t grace[CONFIG_PARTITIONS_MAX]; /* ticks left, for each partition of the homes */
    struct copies *copies;
    struct usage usage;
    bool is_handed_over[CONFIG_PARTITIONS_MAX];
    void (*stop_cb)(void *data);
    void *stop_data;
};

static bool has_to_hand_over(const struct holding *h, uint32_t partition, uint32_t view)
{
    bool names_media = views_offset(h->node->views, VIEW_LIFECYCLE, view) > 0;
    return copies_may_have(h->copies, partition) ||
           (names_media && !copies_has_handed_over(h->copies, partition));
}

static enum view_hold hold_of(void *data, enum view_topic topic, uint32_t partition)
{
    const struct holding *h = data;
    const struct homes *homes = h->node->homes;
    uint32_t step = views_partitions(h->node->views, topic);
    if (!homes_are_known(homes)) {
        return VIEW_UNDECIDED;
    }
    if (node_serves(h->node, topic, partition)) {
        return VIEW_HELD;
    }
    for (uint32_t p = partition; p < homes_partitions(homes); p += step) {
        if (homes_state(homes, p) == HOME_JOINING || h->grace[p] > 0 ||
            (topic == VIEW_LIFECYCLE && has_to_hand_over(h, p, partition))) {
            return VIEW_HELD_ASIDE;
        }
    }
    return VIEW_NOT_HELD;
}

static int ask_verdict(void *data, struct view_submit *req)
{
    const struct holding *h = data;
    return verdicts_ask(h->verdicts, req);
}

static bool has_caught_up(const struct views *views, uint32_t partition)
{
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        uint32_t n = views_partitions(views, topic);
        if (views_topic_is_divided(topic) &&
            (n == 0 || !views_partition_caught_up(views, topic, partition % n))) {
            return false;
        }
    }
    return views_ready(views);
}

/* The lowest level among the partitions that this node folds. */
static uint32_t rules_in_force(const struct views *views)
{
    uint32_t level = views_ready(views) ? VIEW_RULES_NEWEST : 0;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        for (uint32_t i = 0; i < views_partitions(views, topic); i++) {
            level = MIN(level, views_rules(views, topic, i));
        }
    }
    return level;
}

/* True: the grace or the handover of a partition has ended. */
static bool tend_partitions(struct holding *h)
{
    struct homes *homes = h->node->homes;
    bool has_ended = false;
    for (uint32_t p = 0; p < homes_partitions(homes); p++) {
        bool is_handed_over = copies_has_handed_over(h->copies, p);
        has_ended = has_ended || (is_handed_over && !h->is_handed_over[p]);
        h->is_handed_over[p] = is_handed_over;
        if (homes_state(homes, p) == HOME_NONE) {
            if (h->grace[p] > 0 && --h->grace[p] == 0) {
                has_ended = true;
            }
            continue;
        }
        /* When the number of partitions grows, those that are cut from this one inherit it. */
        for (uint32_t cut = p, n = homes_partitions(homes); cut < CONFIG_PARTITIONS_MAX; cut += n) {
            h->grace[cut] = (uint8_t)(timing_us(TIMING_FORMER_HOME) / TICK_US);
        }
        if (has_caught_up(h->node->views, p)) {
            homes_report_ready(homes, p, HOME_VIEWS, homes_epoch(homes, p));
        }
    }
    return has_ended;
}

static void on_tick(struct env_timer *timer)
{
    struct holding *h = timer->data;
    struct homes *homes = h->node->homes;
    env_timer_start_aligned(timer, TICK_US, on_tick);
    homes_report_rules(homes, VIEW_RULES_NEWEST,
                       rules_in_force(h->node->views) >= VIEW_RULES_DIVIDED);
    usage_measure(&h->usage, h->node);
    if (tend_partitions(h)) {
        views_divide(h->node->views, &h->division);
    }
}

static void on_homes_changed(void *data)
{
    struct holding *h = data;
    views_divide(h->node->views, &h->division);
}

static void holding_free(struct holding *h)
{
    views_divide(h->node->views, NULL);
    homes_unlisten(&h->listener);
    env_timer_close(&h->timer);
    verdicts_stop(h->verdicts);
    free(h);
}

int holding_start(struct node *node, void **ret_state, struct error *err)
{
    struct holding *h = calloc(1, sizeof(*h));
    if (h == NULL || env_timer_init(node->env, &h->timer) != 0) {
        free(h);
        return error_set(err, WEIR_ENOMEM, "homes: out of memory");
    }
    int rc = verdicts_start(node, &h->verdicts, err);
    if (rc != 0) {
        env_timer_close(&h->timer);
        free(h);
        return rc;
    }
    h->node = node;
    h->division = (struct view_division){.data = h, .hold = hold_of, .ask_verdict = ask_verdict};
    h->listener = (struct homes_listener){.data = h, .changed = on_homes_changed};
    h->timer.data = h;
    homes_listen(node->homes, &h->listener);
    on_tick(&h->timer);
    views_divide(node->views, &h->division);
    rc = copies_start(node, &h->copies, err);
    if (rc != 0) {
        holding_free(h);
        return rc;
    }
    views_divide(node->views, &h->division);
    *ret_state = h;
    return 0;
}

static void on_copies_stopped(void *state)
{
    struct holding *h = state;
    void (*cb)(void *data) = h->stop_cb;
    void *data = h->stop_data;
    holding_free(h);
    cb(data);
}

void holding_stop(void *state, void (*cb)(void *data), void *data)
{
    struct holding *h = state;
    h->stop_cb = cb;
    h->stop_data = data;
    copies_stop(h->copies, on_copies_stopped, h);
}
