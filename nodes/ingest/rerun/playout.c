#include "nodes/ingest/rerun/playout.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define AHEAD_US      6000000
#define LATE_US       3000000 /* video that is later is left out */
#define RETRY_US      500000
#define TAIL_US       300000    /* for the sound behind the last picture */
#define CLOCK_STEP_US 500000    /* the wall clock was set */
#define FIRST_US      120000000 /* of the stream: its first segment may begin in the past */

static int64_t wall_us(const struct node *node)
{
    return env_wall_ms(node->env) * 1000;
}

static int64_t monotonic_us(const struct playout *p)
{
    return (int64_t)(env_now_ns(p->node->env) / 1000);
}

static int64_t present_zero_us(const struct playout *p)
{
    return wall_us(p->node) - (monotonic_us(p) - p->began_us) - FIRST_US;
}

int playout_upcoming(const struct node *node, struct zones *zones, const char *channel,
                     struct programme *ret_programme)
{
    int64_t now_us = wall_us(node);
    int rc = programme_at(node, zones, channel, now_us, ret_programme);
    if (rc != 0 || ret_programme->n_items > 0 ||
        ret_programme->until_us > now_us + PLAYOUT_LEAD_US) {
        return rc;
    }
    return programme_at(node, zones, channel, ret_programme->until_us, ret_programme);
}

/* Drops what was read ahead, and continues at the present. */
static int restart(struct playout *p)
{
    playout_close(p);
    int rc = playout_upcoming(p->node, p->zones, p->channel, &p->ahead);
    if (rc != 0) {
        return rc;
    }
    p->zero_us = present_zero_us(p);
    p->read_us = p->ahead.from_us;
    p->before.until_us = p->added_us = p->retry_us = 0;
    p->n_past_runs += p->n_runs;
    p->n_runs = 0;
    p->has_read = p->is_outdated = false;
    return reel_new(p->node, p->channel, p->zero_us, &p->reel);
}

int playout_open(struct playout *p)
{
    p->began_us = monotonic_us(p);
    int rc = restart(p);
    p->is_recorded = p->ahead.is_recorded;
    return rc == 0 && p->ahead.n_items == 0 ? WEIR_ENOTFOUND : rc;
}

void playout_close(struct playout *p)
{
    reel_free(p->reel);
    p->reel = NULL;
}

/* --- Changes --- */

/* Reads a programme again. False: it differs in what the reel has. */
static bool refresh(const struct playout *p, struct programme *known)
{
    struct programme present;
    int64_t at_us = MAX(wall_us(p->node), known->from_us);
    if (at_us >= known->until_us) {
        return true;
    }
    if (programme_at(p->node, p->zones, p->channel, at_us, &present) != 0 ||
        !programme_equal(known, &present, MAX(p->read_us, p->added_us) + 1)) {
        return false;
    }
    *known = present;
    return true;
}

static int follow_changes(struct playout *p)
{
    if (llabs(present_zero_us(p) - p->zero_us) > CLOCK_STEP_US ||
        (p->is_outdated && (!refresh(p, &p->before) || !refresh(p, &p->ahead)))) {
        return restart(p);
    }
    p->is_outdated = false;
    return 0;
}

/* --- Origins --- */

static void note_run(struct playout *p, const struct programme_cue *cue, int64_t from_us)
{
    if (p->n_runs > 0) {
        const struct programme_cue *first = &p->runs[p->n_runs - 1].first;
        int64_t apart_us = (cue->start_us - first->start_us) - (cue->origin_us - first->origin_us);
        if (cue->broadcast == first->broadcast && cue->audience == first->audience &&
            cue->kept_until_us == first->kept_until_us && llabs(apart_us) <= PLAYOUT_SAME_US) {
            return;
        }
    }
    assert(p->n_runs < PLAYOUT_RUNS_MAX);
    p->runs[p->n_runs++] = (struct playout_run){from_us, *cue};
}

/* Timestamps wrap, but a tag is near the present. */
static int64_t wall_us_of(const struct playout *p, const struct input_message *tag)
{
    int64_t now_ms = (wall_us(p->node) - p->zero_us) / 1000;
    return p->zero_us + (1000 * (now_ms + (int32_t)(tag->number - (uint32_t)now_ms)));
}

static void leave_runs_before(struct playout *p, int64_t at_us)
{
    while (p->n_runs > 1 && p->runs[1].from_us <= at_us + PLAYOUT_SAME_US) {
        memmove(p->runs, p->runs + 1, --p->n_runs * sizeof(p->runs[0]));
        p->n_past_runs++;
    }
}

struct playout_origin playout_origin_of(const struct playout *p, const struct input_message *tag)
{
    const struct programme_cue *first = &p->runs[0].first;
    int64_t us = MAX(first->origin_us + (wall_us_of(p, tag) - first->start_us), 0);
    return (struct playout_origin){.run = p->n_past_runs,
                                   .broadcast = first->broadcast,
                                   .audience = first->audience,
                                   .us = us,
                                   .left_us = MAX(first->kept_until_us - us, 0)};
}

/* --- Reading --- */

static bool has_more(const struct playout *p)
{
    return p->ahead.n_items > 0 && p->ahead.is_recorded == p->is_recorded;
}

static void finish_read(struct playout *p, int64_t now_us)
{
    if (reel_status(p->reel) == 0) {
        p->read_us = p->added_us;
        p->has_read = true;
    } else {
        p->retry_us = now_us + RETRY_US;
    }
    p->added_us = 0;
}

static int add_segment(struct playout *p)
{
    struct programme_cue cue;
    int rc = programme_cue(p->node->views, p->channel, &p->ahead, p->read_us, &cue);
    if (rc != 0) {
        p->is_outdated = true;
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    /* A new stream goes back to the key frame. A running one can't, and waits for the next. */
    bool is_new = !p->has_read && !p->has_played;
    p->added_us = MIN(cue.end_us, p->ahead.until_us);
    const int64_t from_us = is_new ? cue.start_us : p->read_us;
    note_run(p, &cue, from_us);
    reel_add(p->reel, &cue, from_us, p->added_us);
    return 0;
}

static int read_ahead(struct playout *p, int64_t now_us)
{
    if (p->added_us != 0) {
        finish_read(p, now_us);
    }
    if (!has_more(p) || now_us < p->retry_us || p->read_us > now_us + AHEAD_US) {
        return 0;
    }
    if (p->n_runs == PLAYOUT_RUNS_MAX) { /* their tags are waiting, or could not be read */
        return p->read_us < now_us - LATE_US ? restart(p) : 0;
    }
    if (p->read_us < now_us - LATE_US) {
        p->read_us = now_us;
        p->n_losses++;
    }
    if (p->read_us < p->ahead.until_us) {
        return add_segment(p);
    }
    if (p->before.until_us > now_us) {
        return 0; /* a change of a third programme would go unnoticed */
    }
    p->before = p->ahead;
    return programme_at(p->node, p->zones, p->channel, p->read_us, &p->ahead);
}

int playout_advance(struct playout *p)
{
    int rc = follow_changes(p);
    int64_t now_us = wall_us(p->node);
    if (rc == 0 && reel_is_ready(p->reel)) {
        rc = read_ahead(p, now_us);
    }
    if (rc != 0) {
        return rc;
    }
    if (has_more(p) || now_us < p->read_us + TAIL_US) {
        return PLAYOUT_RUNS;
    }
    return p->ahead.n_items > 0 ? PLAYOUT_REPLACED : PLAYOUT_ENDED;
}

int playout_next(struct playout *p, struct input_message *ret_tag)
{
    int rc = reel_next(p->reel, wall_us(p->node), ret_tag);
    if (rc != 1) {
        return rc;
    }
    if (ret_tag->type != INPUT_WIRE_AUDIO && ret_tag->type != INPUT_WIRE_VIDEO) {
        p->n_losses++;
        return 0;
    }
    p->has_played = true;
    leave_runs_before(p, wall_us_of(p, ret_tag));
    return 1;
}

void playout_put_back(struct playout *p)
{
    reel_put_back(p->reel);
}
