/* The records of a worker: starts, parts and thumbnails. Previews use the same code. Rules:
 * lifecycle.h. */
#include <string.h>
#include <sys/param.h>

#include "views/lifecycle/formats.h"
#include "views/lifecycle/peak.h"
#include "views/lifecycle/pending.h"
#include "views/origin/priv.h"
#include "views/recording/priv.h"

#define FIRST_RENDITIONS_MAX 8

/* Updates the rendition's summary after its newest segment. */
static int update_summary(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                          const struct lifecycle_segment *s)
{
    uint32_t bps = fold_rules(f->txn) >= VIEW_RULES_15 ? peak_in_ring(r, r->n_segments - 1)
                                                       : lifecycle_segment_bandwidth(s);
    bool dependent = r->dependent || !s->parts[0].independent;
    if (bps <= r->peak_bandwidth && dependent == r->dependent) {
        return 0;
    }
    r->peak_bandwidth = bps > r->peak_bandwidth ? bps : r->peak_bandwidth;
    r->dependent = dependent;
    return lifecycle_put_rendition(f->txn, f->channel, r);
}

static int close_segment(struct lifecycle_fold *f, struct lifecycle_rendition *r)
{
    struct lifecycle_segment *s = lifecycle_newest(r);
    if (r->next_part == 0) {
        return 0;
    }
    s->complete = true;
    r->next_msn++;
    r->next_part = 0;
    int rc = update_summary(f, r, s);
    return rc == 0 ? lifecycle_put_segment(f->txn, f->channel, r->id, s) : rc;
}

int lifecycle_close_all(struct lifecycle_fold *f)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < f->channel->n_renditions; i++) {
        rc = close_segment(f, f->channel->renditions[i]);
    }
    return rc;
}

static struct lifecycle_rendition *by_id(const struct lifecycle_channel *c, uint32_t id)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        if (c->renditions[i]->id == id) {
            return c->renditions[i];
        }
    }
    return NULL;
}

/* Checks the first number of a worker that restarts a rendition. */
static int check_restart(const struct lifecycle_rendition *r, const Weir__RenditionStart *m,
                         bool is_paused)
{
    if (strcmp(r->name, m->name) != 0) {
        return VERDICT_EXISTS;
    }
    bool next = m->first_msn == r->next_msn && (r->next_part == 0 || !m->discontinuity);
    bool close = r->next_part > 0 && m->first_msn == r->next_msn + 1;
    return next || close || is_paused ? VERDICT_OK : VERDICT_ORDER;
}

static int check_begin(const struct lifecycle_channel *c, uint32_t rules,
                       const Weir__RenditionStart *m)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        if (strcmp(c->renditions[i]->name, m->name) == 0) {
            return VERDICT_EXISTS;
        }
    }
    unsigned max = rules >= VIEW_RULES_5 ? LIFECYCLE_RENDITIONS_MAX : FIRST_RENDITIONS_MAX;
    return c->n_renditions < max ? VERDICT_OK : VERDICT_ORDER;
}

static int start_init(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                      const Weir__RenditionStart *m)
{
    struct lifecycle_object init;
    if (strcmp(r->init_object, m->init_object) == 0) {
        return 0;
    }
    r->init += r->init_object[0] == '\0' ? 0 : 1;
    r->init = MAX(r->init, f->channel->floor_init);
    text_copy(r->init_object, sizeof(r->init_object), m->init_object);
    lifecycle_object_set(&init, m->init_object, m->init_size, m->init_crc32c, m->n_init_nodes,
                         m->init_nodes);
    const uint64_t id = f->channel->broadcast.id;
    int rc = lifecycle_put_object(f->txn, KEY(broadcast_inits, f->name, id, r->id, r->init), &init);
    const bool is_unstored = m->is_unstored && f->channel->journal.is_open;
    return rc == 0 && is_unstored ? recording_note_unstored_init(f, r) : rc;
}

/* Renditions reach the log in any order, and later workers don't know what the first has found. */
static bool session_joins(const struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    const struct lifecycle_channel *c = f->channel;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        if (c->renditions[i]->session_epoch == c->session_epoch) {
            return c->renditions[i]->session_joins;
        }
    }
    return m->joins && fold_rules(f->txn) >= VIEW_RULES_16;
}

/* Sets the start of the next segment, and whether it follows a discontinuity: a declared one, one
 * from a new session, or an earlier declared one without a segment since. A continued segment never
 * does. */
static void start_position(const struct lifecycle_fold *f, struct lifecycle_rendition *r,
                           const Weir__RenditionStart *m)
{
    const struct lifecycle_channel *c = f->channel;
    bool continues = r->next_part > 0;
    bool pending = r->start_discontinuity && r->start_msn == r->next_msn;
    bool other_session = r->session_epoch != c->session_epoch;
    r->start_discontinuity =
        !continues && lifecycle_newest(r) != NULL && (m->discontinuity || other_session || pending);
    r->start_joins = r->start_discontinuity && !m->discontinuity &&
                     (other_session ? r->session_joins : r->start_joins);
    const bool skips = pending ? r->start_skips : r->worker_epoch != c->worker_epoch;
    r->start_skips = r->start_discontinuity && skips && !other_session && r->id == 0 &&
                     fold_rules(f->txn) >= PENDING_RULES;
    r->next_msn = m->first_msn;
    r->start_msn = continues ? m->first_msn + 1 : m->first_msn;
}

static bool stays_paused(const struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    const struct lifecycle_rendition *r = by_id(f->channel, m->rendition);
    return (r != NULL && r->is_paused) ||
           (m->paused && m->rendition != 0 && fold_rules(f->txn) >= VIEW_RULES_10);
}

static int check_start(const struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    const struct lifecycle_channel *c = f->channel;
    if (!lifecycle_start_valid(m)) {
        return VERDICT_MALFORMED;
    }
    const struct lifecycle_rendition *r = by_id(c, m->rendition);
    int rc = lifecycle_journal_check(f, m->worker_epoch, r, m->step);
    if (rc != VERDICT_OK) {
        return rc;
    }
    const bool is_paused = stays_paused(f, m);
    if (!is_paused && m->first_msn < c->floor_msn) {
        return VERDICT_ORDER;
    }
    return r == NULL ? check_begin(c, fold_rules(f->txn), m) : check_restart(r, m, is_paused);
}

int lifecycle_fold_start(struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    int rc = check_start(f, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    struct lifecycle_channel *c = f->channel;
    struct lifecycle_rendition *r = by_id(c, m->rendition);
    const bool is_paused = stays_paused(f, m);
    const bool joins = session_joins(f, m);
    if (r == NULL) {
        r = lifecycle_rendition_new(c, m->rendition);
        if (r == NULL) {
            return WEIR_ENOMEM;
        }
        text_copy(r->name, sizeof(r->name), m->name);
        r->next_msn = c->floor_msn;
        r->part_target_ms = m->part_target_ms;
        r->target_duration_ms = m->target_duration_ms;
    } else if (is_paused || m->first_msn > r->next_msn) {
        rc = close_segment(f, r);
    }
    if (fold_rules(f->txn) >= VIEW_RULES_16) {
        formats_note_start(r, m);
    }
    text_copy(r->codecs, sizeof(r->codecs), m->codecs);
    r->width = m->width;
    r->height = m->height;
    r->frame_rate_milli = m->frame_rate_milli;
    r->bandwidth = m->bandwidth;
    if (fold_rules(f->txn) >= VIEW_RULES_8) {
        r->traits |= (uint8_t)m->traits;
    }
    r->session_joins = joins;
    if (is_paused) {
        r->is_paused = r->has_paused = true;
        r->start_discontinuity = r->start_joins = false;
    } else {
        start_position(f, r, m);
    }
    r->worker_epoch = c->worker_epoch;
    r->session_epoch = c->session_epoch;
    rc = rc == 0 ? start_init(f, r, m) : rc;
    rc = rc == 0 ? lifecycle_journal_step(f, r) : rc;
    f->outcome->has_rendition = true;
    f->outcome->rendition = r->id;
    return rc == 0 ? lifecycle_put_rendition(f->txn, c, r) : rc;
}

static struct lifecycle_segment *open_segment(const struct lifecycle_channel *c,
                                              struct lifecycle_rendition *r,
                                              const Weir__PartCommitted *m)
{
    struct lifecycle_segment *s = lifecycle_segment_new();
    if (s == NULL) {
        return NULL;
    }
    const struct lifecycle_segment *before = lifecycle_newest(r);
    s->msn = m->msn;
    s->start_us = m->start_us;
    s->wall_ms = m->wall_ms;
    s->init = r->init;
    s->discontinuity = r->start_discontinuity && r->start_msn == m->msn;
    s->joins = s->discontinuity && r->start_joins;
    s->discontinuities =
        (before != NULL ? before->discontinuities : 0) + (lifecycle_segment_breaks(s) ? 1 : 0);
    if (c->floor_msn != 0 && (before == NULL || before->msn < c->floor_msn)) {
        s->discontinuity = true;
        s->joins = false;
        s->discontinuities = c->floor_discontinuities;
    }
    if (before != NULL && before->earlier_broadcast == 0) {
        s->us_before = before->us_before + (int64_t)before->duration_us;
        s->bytes_before = before->bytes_before + lifecycle_segment_stored_bytes(before);
    }
    lifecycle_ring_push(r, s);
    return s;
}

static int check_part(const struct lifecycle_fold *f, const Weir__PartCommitted *m)
{
    const struct lifecycle_channel *c = f->channel;
    if (!lifecycle_part_valid(m, m->step != 0 && fold_rules(f->txn) >= VIEW_RULES_15)) {
        return VERDICT_MALFORMED;
    }
    const struct lifecycle_rendition *r = by_id(c, m->rendition);
    int rc = lifecycle_journal_check(f, m->worker_epoch, r, m->step);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (r == NULL || r->init_object[0] == '\0' ||
        !lifecycle_epoch_is_current(r->worker_epoch, c->worker_epoch)) {
        return VERDICT_NOT_FOUND;
    }
    bool skips = r->is_paused && m->msn > r->next_msn && m->msn < LIFECYCLE_MSN_MAX;
    if ((m->msn != r->next_msn && !skips) || m->part != r->next_part ||
        m->part >= LIFECYCLE_PARTS_MAX) {
        return VERDICT_ORDER;
    }
    return VERDICT_OK;
}

/* Seeks need times that never step back. */
static uint32_t waited_ms_of(const struct lifecycle_fold *f, const struct lifecycle_rendition *r,
                             const Weir__PartCommitted *m)
{
    const struct lifecycle_segment *before = lifecycle_newest(r);
    int64_t earliest_ms = f->channel->broadcast.started_ms + 1;
    if (before != NULL) {
        earliest_ms = MAX(earliest_ms, before->append_ms - before->waited_ms);
    }
    const int64_t most_ms = MAX(f->record->append_ms - earliest_ms, 0);
    return (uint32_t)MIN(m->waited_ms, most_ms);
}

/* Only in memory. */
static int add_part(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                    const Weir__PartCommitted *m)
{
    struct lifecycle_channel *c = f->channel;
    const uint32_t waited_ms = c->journal.is_open ? waited_ms_of(f, r, m) : 0;
    struct lifecycle_segment *s = m->part == 0 ? open_segment(c, r, m) : lifecycle_newest(r);
    struct lifecycle_part part = {.duration_us = m->duration_us,
                                  .size = m->size,
                                  .crc32c = m->crc32c,
                                  .position = m->position,
                                  .independent = m->independent};
    part.is_pending = m->is_pending && m->unrecorded == GAP_NONE && c->journal.is_open &&
                      fold_rules(f->txn) >= PENDING_RULES;
    if (s == NULL || lifecycle_segment_add(s, &part, m->object, (const char *const *)m->nodes,
                                           (unsigned)m->n_nodes) != 0) {
        return WEIR_ENOMEM;
    }
    if (c->journal.is_open && m->unrecorded > s->unrecorded) {
        s->unrecorded = (enum lifecycle_gap_reason)m->unrecorded;
    }
    s->ends = (struct lifecycle_ends){0};
    if (m->init_crc32c != 0 && fold_rules(f->txn) >= VIEW_RULES_16) {
        s->ends = (struct lifecycle_ends){m->init_crc32c, m->video_end_ticks, m->audio_end_ticks};
    }
    s->append_ms = f->record->append_ms;
    s->waited_ms = waited_ms;
    s->complete = m->last;
    r->next_msn = m->msn + (m->last ? 1 : 0);
    r->next_part = m->last ? 0 : m->part + 1;
    c->part_ms = f->record->append_ms;
    lifecycle_timeline_update(c);
    return 0;
}

/* Stores the newest segment after a change, with its effects on cuts and gaps. */
static int store_newest(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                        int64_t earlier_bytes)
{
    const struct lifecycle_segment *s = lifecycle_newest(r);
    int rc = s->complete ? update_summary(f, r, s) : 0;
    if (rc != 0) {
        return rc;
    }
    rc = recording_on_part(f, r, lifecycle_segment_stored_bytes(s) - earlier_bytes);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_put_segment(f->txn, f->channel, r->id, s);
    if (rc != 0) {
        return rc;
    }
    rc = recording_note_gaps(f, r);
    return rc == 0 && r->id == 0 ? recording_reach_cuts_ahead(f, s) : rc;
}

int lifecycle_fold_part(struct lifecycle_fold *f, const Weir__PartCommitted *m)
{
    int rc = check_part(f, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    struct lifecycle_rendition *r = by_id(f->channel, m->rendition);
    const struct lifecycle_segment *open = lifecycle_open_segment(r);
    const int64_t earlier_bytes = open != NULL ? lifecycle_segment_stored_bytes(open) : 0;
    f->outcome->has_rendition = true;
    f->outcome->rendition = r->id;
    rc = add_part(f, r, m);
    if (rc == 0 && m->part == 0) {
        rc = lifecycle_pause_on_segment(f, r);
    }
    if (rc != 0) {
        return rc;
    }
    rc = store_newest(f, r, earlier_bytes);
    if (rc != 0) {
        return rc;
    }
    rc = pending_on_part(f, r);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_journal_step(f, r);
    return rc == 0 ? origins_on_part(f, m) : rc;
}

int lifecycle_skip_to_floor(struct lifecycle_fold *f, struct lifecycle_rendition *r)
{
    if (r->next_part > 0) {
        struct lifecycle_segment *s = lifecycle_newest(r);
        const int64_t earlier_bytes = lifecycle_segment_stored_bytes(s);
        s->complete = true;
        s->unrecorded = GAP_LOST;
        int rc = store_newest(f, r, earlier_bytes);
        if (rc != 0) {
            return rc;
        }
    }
    r->next_msn = f->channel->floor_msn;
    r->next_part = 0;
    return lifecycle_put_rendition(f->txn, f->channel, r);
}

int lifecycle_fold_thumbnail(struct lifecycle_fold *f, const Weir__Thumbnail *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!lifecycle_thumbnail_valid(m)) {
        return VERDICT_MALFORMED;
    }
    if (!lifecycle_worker_is_current(c, m->worker_epoch)) {
        return VERDICT_FENCED;
    }
    int rc = recording_cuts_msn(f, (int64_t)m->msn);
    if (rc != 0) {
        f->outcome->discards = true;
        return rc < 0 ? rc : VERDICT_OK;
    }
    struct lifecycle_thumbnail *t = &c->broadcast.thumbnail;
    lifecycle_object_set(&t->object, m->object, m->size, m->crc32c, m->n_nodes, m->nodes);
    t->width = m->width;
    t->height = m->height;
    t->msn = m->msn;
    rc = recording_add_picture(f, t);
    return rc == 0 ? lifecycle_put_broadcast(f->txn, c->name, &c->broadcast) : rc;
}

int lifecycle_fold_media(struct lifecycle_fold *f, const Weir__UploadMedia *m)
{
    if (m->start != NULL) {
        return lifecycle_fold_start(f, m->start);
    }
    if (m->part != NULL) {
        return lifecycle_fold_part(f, m->part);
    }
    return m->thumbnail != NULL ? lifecycle_fold_thumbnail(f, m->thumbnail) : VERDICT_MALFORMED;
}
