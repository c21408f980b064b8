#include "nodes/ingest/rerun/playout.h"

#include <stdlib.h>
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
    reel_add(p->reel, &cue, is_new ? cue.start_us : p->read_us, p->added_us);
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
    return 1;
}
