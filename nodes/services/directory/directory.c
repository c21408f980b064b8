/* Gives each partition its input as the homes change, and reports when the directory is ready. */
#include <assert.h>
#include <stdlib.h>

#include "base/metrics.h"
#include "nodes/services/directory/priv.h"
#include "nodes/services/forwarding/forward.h"
#include "proto/calls/lists.pb-c.h"
#include "proto/calls/live_set.pb-c.h"

#define TICK_US 500000

METRIC_STATIC(gauge, n_live, "weir_homes_directory_live",
              "Live channels that this node knows as a home of the directory.");
METRIC_STATIC(gauge, n_missing, "weir_homes_directory_missing",
              "Partitions that this home of the directory leaves out of its lists.");

bool directory_is_kept(const struct node_directory *d)
{
    return d->is_kept;
}

bool directory_is_filled(const struct node_directory *d)
{
    return d->is_filled;
}

bool directory_is_fetching(const struct node_directory *d)
{
    return d->is_fetching;
}

bool directory_forward(const struct node *node, struct http_exchange *ex)
{
    struct home_list others;
    if (node->live_channels->is_fetching && !node->live_channels->is_filled) {
        homes_route(node->homes, HOMES_DIRECTORY, NULL, &others);
        if (others.n > 0) {
            home_forward_to_other(node, ex, HOMES_DIRECTORY);
            return true;
        }
    }
    return home_forward(node, ex, HOMES_DIRECTORY);
}

/* --- Readiness --- */

static void wake_reader(const struct node_directory *d)
{
    if (d->reader != NULL) {
        d->reader->wake(d->reader->data);
    }
}

static uint32_t count_missing(const struct node_directory *d, bool only_running)
{
    uint32_t n = 0;
    for (uint32_t p = 0; d->is_kept && p < d->n_parts; p++) {
        if (!d->parts[p].is_filled && (!only_running || home_is_running(d->node, p))) {
            n++;
        }
    }
    return n;
}

bool directory_lacks_channels(const struct node_directory *d)
{
    return d->is_kept ? count_missing(d, false) > 0 : d->copy.lacks_channels;
}

void directory_check_filled(struct node_directory *d, bool has_timed_out)
{
    if (d->is_kept && !d->is_filled && (has_timed_out || count_missing(d, true) == 0)) {
        d->is_filled = true;
        live_set_finish_filling(&d->live_set);
        wake_reader(d);
    }
}

static void report(struct node_directory *d)
{
    struct homes *homes = d->node->homes;
    metric_set(n_live, d->is_kept ? (int64_t)d->n_live : 0);
    metric_set(n_missing, count_missing(d, false));
    if (d->is_filled && count_missing(d, true) == 0 &&
        (d->reader == NULL || !d->reader->is_filling(d->reader->data))) {
        uint64_t epoch = homes_epoch(homes, HOMES_DIRECTORY);
        homes_report_ready(homes, HOMES_DIRECTORY, HOME_VIEWS, epoch);
        homes_report_ready(homes, HOMES_DIRECTORY, HOME_MEDIA, epoch);
    }
}

/* --- Inputs --- */

static void stop_input(struct directory_part *part)
{
    directory_unsubscribe_all(part);
    directory_videos_stop(part);
    part->histories = 0;
    routine_close(&part->routine, NULL, NULL);
    part->routine = (struct routine){0};
    part->input = INPUT_NONE;
}

static int init_routine(struct directory_part *part, enum directory_input input)
{
    struct env *env = part->directory->node->env;
    if (input == INPUT_VIEWS) {
        return routine_init(env, &part->routine, "directory scan", directory_feed_scan, part);
    }
    return routine_init(env, &part->routine, "directory poll", directory_fetch_poll, part);
}

/* Without memory the partition has no input, and the next tick tries again. */
static void set_input(struct directory_part *part, enum directory_input input)
{
    if (input != INPUT_NONE && input == part->input) {
        return;
    }
    stop_input(part);
    if (input == INPUT_NONE || init_routine(part, input) != 0) {
        directory_part_clear(part);
        return;
    }
    part->input = input;
    if (input == INPUT_VIEWS) {
        directory_feed_start(part);
    } else {
        directory_fetch_start(part);
    }
}

static void follow_homes(void *data)
{
    struct node_directory *d = data;
    const struct homes *homes = d->node->homes;
    if (d->is_kept != (homes_state(homes, HOMES_DIRECTORY) != HOME_NONE)) {
        d->is_kept = !d->is_kept;
        d->is_filled = false;
        directory_live_restart(d);
        directory_set_reader(d, d->reader); /* frees the unread removals */
        wake_reader(d);
    }
    if (d->n_parts != homes_partitions(homes)) {
        for (uint32_t p = 0; p < d->n_parts; p++) {
            stop_input(&d->parts[p]);
        }
        directory_repartition(d, homes_partitions(homes));
    }
    enum directory_input of_others = d->is_kept ? INPUT_HOME : INPUT_NONE;
    d->is_fetching = false;
    for (uint32_t p = 0; p < d->n_parts; p++) {
        set_input(&d->parts[p], homes_serves(homes, p) ? INPUT_VIEWS : of_others);
        directory_unsubscribe_idle(&d->parts[p]);
        directory_check_histories(&d->parts[p]);
        directory_videos_renew(&d->parts[p]);
        directory_limit_tombstones(&d->parts[p]);
        d->is_fetching |= d->parts[p].input == INPUT_HOME;
    }
    directory_check_filled(d, false);
    report(d);
}

static void on_tick(struct env_timer *timer)
{
    env_timer_start_aligned(timer, TICK_US, on_tick);
    follow_homes(timer->data);
    directory_live_tick(timer->data);
}

int directory_start(struct node *node, void **ret_state, struct error *err)
{
    struct node_directory *d = calloc(1, sizeof(*d));
    if (d == NULL || env_timer_init(node->env, &d->tick) != 0) {
        free(d);
        return error_set(err, WEIR_ENOMEM, "directory: out of memory");
    }
    node->live_channels = d;
    d->node = node;
    d->tick.data = d;
    d->homes_listener = (struct homes_listener){.data = d, .changed = follow_homes};
    d->live_source = env_random_u64(node->env) | 1;
    live_set_init(&d->live_set);
    directory_entries_init(d);
    directory_feed_listen(d);
    homes_listen(node->homes, &d->homes_listener);
    call_serve(node, &weir__directory_request__descriptor, directory_on_call, d);
    call_serve(node, &weir__live_set_request__descriptor, directory_live_on_call, d);
    on_tick(&d->tick);
    *ret_state = node;
    return 0;
}

void directory_stop(void *state)
{
    struct node *node = state;
    struct node_directory *d = node->live_channels;
    views_unlisten(&d->lifecycle);
    views_unlisten(&d->accounts);
    views_unlisten(&d->chat);
    published_unlisten(&d->published);
    homes_unlisten(&d->homes_listener);
    env_timer_close(&d->tick);
    for (uint32_t p = 0; p < d->n_parts; p++) {
        set_input(&d->parts[p], INPUT_NONE);
    }
    assert(d->items.n == 0);
    call_cancel(&d->copy.call);
    directory_bookmarks_clear(&d->bookmarks);
    live_set_close(&d->live_set);
    free(d);
    node->live_channels = NULL;
}
