/* Starts and ends the folding of partitions, when a node holds only some of them. */
#include "views/priv.h"

bool views_topic_is_divided(enum view_topic topic)
{
    return topic == VIEW_LIFECYCLE || topic == VIEW_CHAT || topic == VIEW_LEDGER;
}

bool view_is_held(const struct view_partition *p)
{
    return p->hold == VIEW_HELD || p->hold == VIEW_HELD_ASIDE;
}

bool views_hold(const struct views *views, enum view_topic topic, uint32_t partition)
{
    const struct view_partition *p = view_partition_get(views, topic, partition);
    return p != NULL && view_is_held(p);
}

bool views_hold_key(const struct views *views, enum view_topic topic, const char *key)
{
    return views_hold(views, topic, views_partition(views, topic, key));
}

static void stop_folding(struct view_partition *p)
{
    if (p->views->snapshots != NULL) {
        snapshots_release_partition(p->views->snapshots, p);
    }
    consume_stop_partition(p);
    p->stalled = false;
    p->range_retries = 0;
    p->high_watermark = -1;
    view_forget_target(p);
}

static void delete_state(struct view_partition *p)
{
    struct error err = {0};
    if (view_wipe(p, &err) != 0 || view_partition_load(p, &err) != 0) {
        log_error("view_wipe_failed", "error=\"%s\"", err.text);
        p->views->damaged = true;
        return;
    }
    log_info("view_dropped", "topic=%s partition=%u", view_topic_names[p->topic], p->partition);
    p->notified = 0;
    submit_ask_others(p);
    view_partition_skipped(p);
}

static void apply(struct view_partition *p, enum view_hold hold)
{
    bool was_held = view_is_held(p);
    if (hold != p->hold) {
        p->mark = 0;
        p->mark_ticks = p->views->ticks;
    }
    p->hold = hold;
    if (was_held && !view_is_held(p)) {
        stop_folding(p);
    }
    if (hold == VIEW_NOT_HELD) {
        stop_clear(p);
        p->hidden_below = 0;
    }
    if (hold == VIEW_NOT_HELD && p->next > 0 && p->views->store != NULL && !p->views->damaged) {
        delete_state(p);
    }
}

void division_apply(struct views *views, enum view_topic topic)
{
    const struct view_division *division = views->division;
    if (division == NULL || !views_topic_is_divided(topic)) {
        return;
    }
    for (uint32_t i = 0; i < views->view[topic].n_partitions; i++) {
        apply(&views->view[topic].partitions[i], division->hold(division->data, topic, i));
    }
}

void views_divide(struct views *views, const struct view_division *division)
{
    views->division = division;
    for (enum view_topic topic = 0; topic < VIEW_TOPICS; topic++) {
        division_apply(views, topic);
        if (views->view[topic].topic_known && views->store != NULL) {
            consume_topic(views, topic);
        }
    }
}
