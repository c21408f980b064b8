#include "nodes/ingest/position.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "media/intake/timeline.h"
#include "media/package/part_length.h"
#include "media/package/rendition.h"

#define TICKS_PER_MS (TIMELINE_HZ / 1000)

/* A rendition this far behind the source has ended: the others do not wait for its replay. */
#define ENDED_US 25000000
/* A session's start is rounded to milliseconds. */
#define ROUNDING_US 3000
/* A rendition that lacks more of the previous session's end keeps that hole. */
#define FILLED_US_MAX 3000000

uint32_t position_number(const struct lifecycle_channel *c, const struct plan *wanted,
                         struct plan *ret)
{
    uint32_t bits = 0;
    *ret = (struct plan){0};
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, id);
        if (r != NULL) {
            struct rendition what = rendition_of(r->name);
            (void)snprintf(ret->names[id], WIRE_NAME_SIZE, "%.*s", WIRE_NAME_SIZE - 1, r->name);
            bits |= what.kind == RENDITION_TRACK && what.track != 0 ? 0 : 1u << id;
        }
    }
    for (unsigned i = 1; i < WIRE_RENDITIONS && wanted->names[i][0] != '\0'; i++) {
        bits |= 1u << plan_add(ret, wanted->names[i]);
    }
    return bits & ~1u;
}

/* An incomplete journal has skipped numbers, and the rendition has no part behind them. */
static bool is_at_floor(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    return c->floor_msn != 0 && r->next_msn + (r->next_part > 0) <= c->floor_msn;
}

/* The rendition if workers of this session have made it and it can be resumed, else NULL. */
static const struct lifecycle_rendition *current(const struct lifecycle_channel *c, uint32_t id)
{
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, id);
    return r != NULL && !r->is_paused && !is_at_floor(c, r) &&
                   r->session_epoch == c->session_epoch && (id == 0 || r->n_segments > 0)
               ? r
               : NULL;
}

static bool begins_with_key(const struct lifecycle_segment *s)
{
    return s->parts == NULL || s->parts[0].independent;
}

/* The time where the rendition continues: the start of its open segment, or its end. An open
 * segment without a key frame at its start depends on earlier ones, back to one that has it. */
static int64_t resume_us(const struct lifecycle_rendition *r)
{
    if (lifecycle_open_segment(r) == NULL) {
        return r->end_us;
    }
    unsigned i = r->n_segments - 1;
    while (i > 0 && !begins_with_key(r->segments[i])) {
        i--;
    }
    return r->segments[i]->start_us;
}

/* The last key frame at or before `us`. Between two segments it is unknown whether the next one
 * starts with its own. */
static int64_t key_before(const struct backlog *backlog, int64_t us)
{
    const struct backlog_frame *f = backlog_find_after(backlog, BACKLOG_NONE);
    int64_t key_us = BACKLOG_NONE;
    for (; f != NULL && f->key_us <= us; f = backlog_find_after(backlog, f->key_us + 1)) {
        key_us = f->key_us;
    }
    return key_us;
}

int64_t position_needed_us(const struct lifecycle_channel *c, uint32_t renditions)
{
    const struct lifecycle_rendition *source = current(c, 0);
    if (source == NULL) {
        return BACKLOG_NONE;
    }
    int64_t us = resume_us(source);
    for (unsigned id = 1; renditions >> id != 0; id++) {
        const struct lifecycle_rendition *r = (renditions >> id & 1) != 0 ? current(c, id) : NULL;
        if (r != NULL && source->end_us - r->end_us < ENDED_US && resume_us(r) < us) {
            us = resume_us(r);
        }
    }
    return us;
}

/* The number of the segment that starts at `us`; false when the rendition has none. */
static bool number_at(const struct lifecycle_rendition *r, int64_t us, uint64_t *ret_msn)
{
    for (unsigned i = 0; i < r->n_segments; i++) {
        if (r->segments[i]->start_us == us) {
            *ret_msn = r->segments[i]->msn;
            return true;
        }
    }
    *ret_msn = r->next_msn;
    return r->next_part == 0 && r->end_us == us;
}

/* The number behind all existing segments. */
static uint64_t number_after(const struct lifecycle_rendition *r)
{
    return r->next_msn + (r->next_part > 0 ? 1 : 0);
}

/* After a pause it has the source's numbers. A gap follows a segment that stays incomplete, so that
 * live playlists do not list that one. */
static void begin_paused(const struct lifecycle_rendition *r, unsigned id, struct position *p)
{
    uint64_t least = r != NULL ? number_after(r) + (r->next_part > 0) : 0;
    p->first_msn[id] = p->first_msn[0];
    p->next[id] = (struct wire_position){MAX(least, p->first_msn[0]), 0};
}

/* It starts a segment where the worker does. */
static void begin_one(const struct lifecycle_channel *c, unsigned id, struct position *p)
{
    const struct lifecycle_rendition *before = lifecycle_rendition_by_id(c, id);
    if (before != NULL && before->is_paused) {
        begin_paused(before, id, p);
        return;
    }
    uint64_t msn = before != NULL ? number_after(before) : p->first_msn[0];
    p->first_msn[id] = MAX(msn, c->floor_msn);
    p->next[id] = (struct wire_position){p->first_msn[id], 0};
}

/* False: its input is lost. */
static bool resume_one(const struct lifecycle_channel *c, unsigned id, struct position *p)
{
    const struct lifecycle_rendition *r = current(c, id);
    uint64_t msn = 0;
    if (r == NULL) {
        begin_one(c, id, p);
        return true;
    }
    p->next[id] = (struct wire_position){r->next_msn, r->next_part};
    if (number_at(r, p->from_us, &p->first_msn[id])) {
        return true;
    }
    /* It began later than the replay does. */
    const struct lifecycle_segment *newest = id != 0 ? r->segments[r->n_segments - 1] : NULL;
    if (newest == NULL || newest->start_us < p->from_us ||
        !number_at(current(c, 0), newest->start_us, &msn)) {
        return false;
    }
    p->first_msn[id] = p->first_msn[0] + newest->msn - msn;
    return true;
}

/* Resumes exactly where the log ends. Renditions with lost input end, so that the source stays
 * continuous. False when the source's is lost. */
static bool resume(const struct lifecycle_channel *c, const struct backlog *backlog,
                   uint32_t renditions, struct position *p)
{
    uint64_t msn = 0;
    p->from_us = key_before(backlog, position_needed_us(c, 0));
    for (unsigned id = 1; p->from_us != BACKLOG_NONE && id < WIRE_RENDITIONS; id++) {
        int64_t us = key_before(backlog, position_needed_us(c, renditions & 1u << id));
        if (us != BACKLOG_NONE && us < p->from_us && number_at(current(c, 0), us, &msn)) {
            p->from_us = us;
        }
    }
    if (p->from_us == BACKLOG_NONE || !resume_one(c, 0, p)) {
        return false;
    }
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        p->renditions |= resume_one(c, id, p) ? renditions & 1u << id : 0;
    }
    return true;
}

/* NULL: it has none, or its numbers have skipped since. */
static const struct lifecycle_segment *last_segment(const struct lifecycle_channel *c,
                                                    const struct lifecycle_rendition *r)
{
    if (r == NULL || r->n_segments == 0 || is_at_floor(c, r)) {
        return NULL;
    }
    return r->segments[r->n_segments - 1];
}

static bool may_join(const struct lifecycle_channel *c, int64_t from_us)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    const struct lifecycle_segment *last = last_segment(c, source);
    return last != NULL && last->ends.init_crc32c != 0 &&
           source->session_epoch != c->session_epoch && from_us >= source->end_us &&
           from_us - source->end_us <= ROUNDING_US;
}

static bool has_joined(const struct lifecycle_channel *c)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        if (c->renditions[i]->session_epoch == c->session_epoch) {
            return c->renditions[i]->session_joins;
        }
    }
    return false;
}

/* Starts new segments at a key frame. */
static void begin(const struct lifecycle_channel *c, const struct backlog *backlog,
                  uint32_t renditions, struct position *p)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    bool has_begun = source != NULL && source->session_epoch == c->session_epoch;
    int64_t needed_us = has_begun && is_at_floor(c, source) ? c->end_us : position_needed_us(c, 0);
    const struct backlog_frame *from = backlog_find_after(backlog, needed_us);
    *p = (struct position){.from_us = from != NULL ? from->key_us : BACKLOG_NONE,
                           .renditions = renditions,
                           .discontinuity = has_begun};
    p->may_join = may_join(c, p->from_us);
    p->discontinuity |= has_joined(c) && !p->may_join; /* the input for that join is lost */
    for (unsigned id = 0; id < WIRE_RENDITIONS; id++) {
        begin_one(c, id, p);
    }
    /* Others may be committed before the source's first record of this session. */
    for (unsigned id = 1; !p->discontinuity && id < WIRE_RENDITIONS; id++) {
        const struct lifecycle_rendition *r = current(c, id);
        uint64_t msn = 0;
        if (r != NULL && number_at(r, p->from_us, &msn)) {
            (void)resume_one(c, id, p);
        }
    }
}

void position_find(const struct lifecycle_channel *channel, const struct backlog *backlog,
                   uint32_t renditions, struct position *ret_position)
{
    struct position p = {0};
    if (!resume(channel, backlog, renditions, &p)) {
        begin(channel, backlog, renditions, &p);
    }
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(channel, 0);
    p.target_duration_ms = source != NULL ? source->target_duration_ms : 0;
    *ret_position = p;
}

void position_start(const struct config *config, const struct lifecycle_channel *c,
                    const struct backlog *backlog, const struct plan *wanted,
                    struct position *ret_position, struct wire_start *ret_start)
{
    struct position *p = ret_position;
    struct plan numbered = {0};
    bool planned = wanted != NULL;
    position_find(c, backlog, planned ? position_number(c, wanted, &numbered) : 1u << 1, p);
    uint32_t height = planned || p->renditions == 0 ? 0 : config->media_low_rendition_height;
    *ret_start = (struct wire_start){
        .part_ticks = part_limit_of_target(config->media_part_ms),
        .segment_ticks = config->media_segment_ms * TICKS_PER_MS,
        .low_rendition_height = height,
        .low_rendition_bps = rendition_bps(height, 30),
        .target_duration_ms = p->target_duration_ms,
        .low_rendition_started = height > 0 && lifecycle_rendition_by_id(c, 1) != NULL,
        .planned = planned,
    };
    for (unsigned i = 0; i < WIRE_RENDITIONS; i++) {
        ret_start->first_msn[i] = p->first_msn[i];
        ret_start->next[i] = p->next[i];
        if ((p->renditions >> i & 1) != 0) {
            memcpy(ret_start->names[i], numbered.names[i], WIRE_NAME_SIZE);
        }
    }
}

void position_even_parts(const struct config *config, const struct lifecycle_channel *c,
                         const struct backlog *backlog, const struct position *p,
                         struct wire_start *start)
{
    uint32_t target_ms = c->n_renditions > 0 ? c->renditions[0]->part_target_ms : 0;
    if (target_ms == 0) {
        target_ms = part_even_target_ms(config->media_part_ms, config->media_segment_ms);
    }
    const struct backlog_frame *first = backlog_find_after(backlog, p->from_us);
    start->has_even_parts = true;
    start->part_ticks = MIN(part_limit_of_target(target_ms), start->segment_ticks);
    start->gop_ticks = first != NULL ? first->gop_ticks : 0;
}

void position_join(const struct lifecycle_channel *c, const struct position *p,
                   struct wire_start *start)
{
    start->marks_ends = true;
    for (unsigned id = 0; p->may_join && id < WIRE_RENDITIONS; id++) {
        const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, id);
        const struct lifecycle_segment *last = last_segment(c, r);
        if (last == NULL || r->is_paused || r->session_epoch == c->session_epoch ||
            p->from_us - r->end_us > FILLED_US_MAX) {
            continue;
        }
        start->joins[id] = (struct wire_join){
            .end = ((r->end_us * TICKS_PER_MS) + 500) / 1000,
            .ends = {last->ends.init_crc32c, last->ends.video_ticks, last->ends.audio_ticks}};
    }
}

void position_on_demand(const struct lifecycle_channel *c, const struct plan *numbered,
                        uint32_t bits, struct position *p, struct wire_start *start)
{
    start->on_demand = bits;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        const struct lifecycle_rendition *r = lifecycle_rendition_by_id(c, id);
        bool continues = r != NULL && !r->is_paused && (p->renditions >> id & 1) != 0;
        if ((bits >> id & 1) == 0 || continues) {
            continue;
        }
        begin_paused(r, id, p);
        p->renditions |= 1u << id;
        start->paused |= 1u << id;
        start->first_msn[id] = p->first_msn[id];
        start->next[id] = p->next[id];
        memcpy(start->names[id], numbered->names[id], WIRE_NAME_SIZE);
    }
}
