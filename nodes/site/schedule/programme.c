#include "nodes/site/schedule/programme.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "nodes/site/audience/origins.h"
#include "nodes/site/audience/right.h"
#include "nodes/site/hold.h"
#include "views/recording/recording.h"

#define CLOCK_CHANGE_MS INT64_C(7200000) /* a week can be so much longer */
#define NO_ZONE         "A scheduled rerun can't start: the server lacks its time zone."

/* --- Recordings --- */

int programme_check_origins(struct views *views, const char *channel, uint64_t rerun)
{
    struct account_audience live;
    int rc = watch_broadcast_audience(views, channel, WATCH_LIVE, &live);
    return rc == 0 ? origins_play_for(views, channel, rerun, &live) : rc;
}

static int check_audience(struct views *views, const char *channel, uint64_t broadcast)
{
    struct account_audience own, live;
    int rc = watch_broadcast_audience(views, channel, broadcast, &own);
    if (rc != 0) {
        return rc;
    }
    rc = watch_broadcast_audience(views, channel, WATCH_LIVE, &live);
    if (rc != 0) {
        return rc;
    }
    return origin_plays_for(&own, &live) ? origins_play_for(views, channel, broadcast, &live)
                                         : WEIR_EAUTH;
}

/* The caller closes the recording, also after a failure. */
static int open_item(struct views *views, const char *channel, uint64_t broadcast,
                     struct recording *ret_recording, struct recording_span *ret_whole)
{
    int rc = recording_open_listed(views, channel, broadcast, ret_recording);
    if (rc != 0) {
        return rc;
    }
    if (!lifecycle_is_recording(&ret_recording->broadcast)) {
        return WEIR_ENOTFOUND;
    }
    return recording_whole(ret_recording, ret_whole);
}

int programme_item_length(struct views *views, const char *channel, uint64_t broadcast,
                          int64_t *ret_us)
{
    struct recording r;
    struct recording_span whole = {0};
    int rc = open_item(views, channel, broadcast, &r, &whole);
    int64_t us = rc == 0 ? recording_kept(&r, whole).position_us : 0;
    recording_close(&r);
    if (rc != 0) {
        return rc;
    }
    rc = us < PROGRAMME_ITEM_US_MIN ? WEIR_ENOTFOUND : check_audience(views, channel, broadcast);
    if (rc == 0) {
        *ret_us = us;
    }
    return rc;
}

/* --- Events --- */

struct run {
    uint64_t event;
    int64_t start_ms, end_ms;
};

struct search {
    const struct node *node;
    struct zones *zones;
    bool has_hold;
    struct hold hold;
    struct programme found;
    unsigned n_runs;
    struct run runs[PROGRAMME_OVERLAP_MAX + 1]; /* the latest first */
};

/* False: the event does not run at that time. */
static bool find_run(const struct schedule_event *e, const struct zone *zone, int64_t at_ms,
                     struct run *ret_run)
{
    int64_t duration_ms = event_duration_ms(e);
    int64_t next_ms = event_start_after_ms(e, zone, at_ms - duration_ms - CLOCK_CHANGE_MS);
    struct run run = {.event = e->id};
    while (next_ms <= at_ms) {
        run.start_ms = next_ms;
        run.end_ms = next_ms + duration_ms;
        next_ms = event_start_after_ms(e, zone, next_ms);
    }
    if (e->minutes == EVENT_LOOP_MINUTES_MAX && next_ms - run.end_ms <= CLOCK_CHANGE_MS) {
        run.end_ms = next_ms;
    }
    *ret_run = run;
    return at_ms < run.end_ms;
}

static int latest_first(const void *a, const void *b)
{
    const struct run *x = a, *y = b;
    if (x->start_ms != y->start_ms) {
        return x->start_ms > y->start_ms ? -1 : 1;
    }
    if (x->end_ms != y->end_ms) {
        return x->end_ms < y->end_ms ? -1 : 1; /* or the shorter one would never play */
    }
    return x->event < y->event ? -1 : 1;
}

static int visit_event(void *data, const struct schedule_event *e)
{
    struct search *s = data;
    if (e->n_recordings == 0 || e->minutes > EVENT_LOOP_MINUTES_MAX) {
        return 0;
    }
    const struct zone *zone = zones_find(s->zones, e->zone);
    if (zone == NULL) {
        s->found.problem = NO_ZONE;
        return 0;
    }
    int64_t at_ms = s->found.from_us / 1000, next_ms = event_start_after_ms(e, zone, at_ms);
    bool runs = find_run(e, zone, at_ms, &s->runs[s->n_runs]);
    if (!runs && next_ms == EVENT_NEVER) {
        return 0;
    }
    if (s->has_hold && hold_pauses(&s->hold, e->changed_ms, env_wall_ms(s->node->env))) {
        s->found.problem = HOLD_PAUSE_TEXT;
        return 0;
    }
    if (next_ms != EVENT_NEVER) {
        s->found.until_us = MIN(s->found.until_us, next_ms * 1000);
    }
    if (runs) {
        qsort(s->runs, s->n_runs + 1, sizeof(s->runs[0]), latest_first);
        s->n_runs = MIN(s->n_runs + 1, PROGRAMME_OVERLAP_MAX);
    }
    return 0;
}

static int add_items(struct views *views, const struct schedule_event *e, struct programme *p)
{
    for (unsigned i = 0; i < e->n_recordings; i++) {
        struct programme_item item = {.broadcast = e->recordings[i]};
        int rc = programme_item_length(views, e->channel, item.broadcast, &item.length_us);
        if (rc == 0) {
            p->items[p->n_items++] = item;
            p->length_us += item.length_us;
        } else if (rc != WEIR_ENOTFOUND && rc != WEIR_EAUTH) {
            return rc;
        }
    }
    return 0;
}

/* Fills the empty programme, unless the run has nothing more to play. */
static int take_run(struct views *views, const char *channel, const struct run *run,
                    struct programme *found)
{
    struct schedule_event e;
    struct programme p = *found;
    int rc = event_get(views, channel, run->event, &e);
    if (rc == 0) {
        rc = add_items(views, &e, &p);
    }
    if (rc != 0) {
        return rc;
    }
    if (p.n_items == 0) {
        found->problem = found->problem != NULL ? found->problem : PROGRAMME_EMPTY_TEXT;
        return 0;
    }
    p.start_us = run->start_ms * 1000;
    p.event = e.id;
    p.changed_ms = e.changed_ms;
    p.is_recorded = e.is_recorded;
    p.until_us = MIN(p.until_us, run->end_ms * 1000);
    if (!e.loops) {
        p.until_us = MIN(p.until_us, p.start_us + p.length_us);
    }
    if (p.from_us < p.until_us) {
        *found = p;
    }
    return 0;
}

int programme_at(const struct node *node, struct zones *zones, const char *channel, int64_t at_us,
                 struct programme *ret_programme)
{
    struct search s = {
        .node = node, .zones = zones, .found = {.from_us = at_us, .until_us = EVENT_NEVER}};
    s.has_hold = hold_get(node, channel, &s.hold);
    int rc = events_each(node->views, channel, visit_event, &s);
    for (unsigned i = 0; rc == 0 && i < s.n_runs && s.found.n_items == 0; i++) {
        rc = take_run(node->views, channel, &s.runs[i], &s.found);
    }
    if (rc == 0) {
        *ret_programme = s.found;
    }
    return rc;
}

bool programme_equal(const struct programme *a, const struct programme *b, int64_t before_us)
{
    return a->n_items == b->n_items && a->start_us == b->start_us &&
           a->is_recorded == b->is_recorded &&
           MIN(a->until_us, before_us) == MIN(b->until_us, before_us) &&
           memcmp(a->items, b->items, a->n_items * sizeof(a->items[0])) == 0;
}

/* --- Segments --- */

/* Converts the time that has been played to a position, which also counts the cuts. -1: the
 * recording is shorter. */
static int64_t position_after(const struct recording *r, struct recording_span rest,
                              int64_t played_us, int64_t *ret_kept_until_us)
{
    for (struct recording_span kept; recording_next_kept(r, &rest, &kept);) {
        int64_t length_us = kept.to.position_us - kept.from.position_us;
        if (played_us < length_us) {
            *ret_kept_until_us = kept.to.us;
            return kept.from.position_us + played_us;
        }
        played_us -= length_us;
    }
    return -1;
}

int programme_cue(struct views *views, const char *channel, const struct programme *programme,
                  int64_t at_us, struct programme_cue *ret_cue)
{
    assert(programme->n_items > 0 && at_us >= programme->start_us);
    const struct programme_item *item = programme->items;
    int64_t played_us = (at_us - programme->start_us) % programme->length_us;
    for (; played_us >= item->length_us; item++) {
        played_us -= item->length_us;
    }
    struct recording r;
    struct recording_span whole = {0};
    struct recording_row row = {0};
    struct account_audience audience;
    int64_t position_us = 0, kept_until_us = 0;
    int rc = open_item(views, channel, item->broadcast, &r, &whole);
    if (rc == 0) {
        position_us = position_after(&r, whole, played_us, &kept_until_us);
        rc = position_us < 0 ? WEIR_ENOTFOUND
                             : recording_seek(&r, RECORDING_POSITION, position_us, &row);
    }
    recording_close(&r);
    if (rc == 0) {
        rc = watch_broadcast_audience(views, channel, item->broadcast, &audience);
    }
    if (rc != 0) {
        return rc;
    }
    *ret_cue = (struct programme_cue){.broadcast = item->broadcast,
                                      .msn = (uint64_t)row.span.from.msn,
                                      .start_us = at_us - (position_us - row.span.from.position_us),
                                      .end_us = at_us + (row.span.to.position_us - position_us),
                                      .origin_us = row.span.from.us,
                                      .kept_until_us = kept_until_us,
                                      .audience = origin_audience_hash(&audience)};
    return 0;
}
