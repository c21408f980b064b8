/* The fold of PendingEnd, and the queries for pending parts. */
#include "views/lifecycle/pending.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "proto/messages.h"
#include "views/recording/priv.h"

/* --- The fold --- */

int pending_on_part(struct lifecycle_fold *f, const struct lifecycle_rendition *r)
{
    const struct lifecycle_segment *s = lifecycle_newest(r);
    if (!s->parts[s->n_parts - 1].is_pending) {
        return 0;
    }
    f->outcome->is_pending = true;
    const uint64_t id = f->channel->broadcast.id;
    return view_set(f->txn, KEY(broadcast_pending, f->name, id, r->id, s->msn), true);
}

static bool has_part(const struct lifecycle_segment *s, const Weir__PartCommitted *m)
{
    return m->part < s->n_parts && s->parts[m->part].position == m->position &&
           strcmp(s->extents[s->parts[m->part].extent].object, m->object) == 0;
}

static int verdict_of_unknown(const struct lifecycle_fold *f, const Weir__PartCommitted *m)
{
    const struct lifecycle_channel *c = f->channel;
    const bool may_come = c != NULL && c->journal.is_open && c->worker_epoch == m->worker_epoch;
    return may_come ? VERDICT_ORDER : VERDICT_NOT_FOUND;
}

/* The bucket has a recording that has moved, and a cut drops its bytes on purpose. */
static bool needs_bytes(const struct recording *r, const Weir__PartCommitted *m,
                        const struct lifecycle_segment *s)
{
    return !r->moved && !recording_cuts_segment(r, m->rendition, s);
}

static int resolve(const struct recording *r, struct lifecycle_segment *s,
                   const Weir__PartCommitted *m)
{
    s->parts[m->part].is_pending = false;
    if (m->unrecorded != GAP_NONE && !needs_bytes(r, m, s)) {
        return 0;
    }
    if (m->unrecorded > s->unrecorded) {
        s->is_late_gap |= s->unrecorded == GAP_NONE;
        s->unrecorded = (enum lifecycle_gap_reason)m->unrecorded;
    }
    return lifecycle_segment_set_nodes(s, m->part, (const char *const *)m->nodes,
                                       (unsigned)m->n_nodes);
}

/* NULL: live playlists no longer have it. */
static struct lifecycle_segment *find_in_ring(const struct lifecycle_channel *c, uint64_t broadcast,
                                              const Weir__PartCommitted *m)
{
    const struct lifecycle_rendition *r =
        c != NULL ? lifecycle_rendition_by_id(c, m->rendition) : NULL;
    for (unsigned i = 0; r != NULL && i < r->n_segments; i++) {
        struct lifecycle_segment *s = r->segments[i];
        const uint64_t owner = s->earlier_broadcast != 0 ? s->earlier_broadcast : c->broadcast.id;
        if (s->msn == m->msn && owner == broadcast && has_part(s, m)) {
            return s;
        }
    }
    return NULL;
}

static int resolve_in_ring(struct lifecycle_fold *f, const struct recording *r,
                           const Weir__PartCommitted *m)
{
    struct lifecycle_segment *s = find_in_ring(f->channel, r->id, m);
    if (f->channel != NULL) {
        f->channel->version++;
    }
    if (s == NULL) {
        return 0;
    }
    int rc = resolve(r, s, m);
    if (rc != 0 || s->earlier_broadcast == 0) {
        return rc;
    }
    return lifecycle_put_tail(f->txn, f->name, m->rendition, s);
}

static int store_resolved(const struct recording *r, uint32_t rendition,
                          const struct lifecycle_segment *s)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    lifecycle_encode_segment(&b, s);
    int rc =
        view_put_bytes(r->txn, KEY(broadcast_segments, r->channel, r->id, rendition, s->msn), &b);
    if (rc != 0) {
        return rc;
    }
    return view_set(r->txn, KEY(broadcast_pending, r->channel, r->id, rendition, s->msn),
                    lifecycle_segment_is_pending(s));
}

static int end_pending(struct lifecycle_fold *f, struct recording *r, struct lifecycle_segment *s,
                       const Weir__PartCommitted *m)
{
    const bool was_gap = s->unrecorded != GAP_NONE;
    int rc = resolve(r, s, m);
    if (rc != 0) {
        return rc;
    }
    rc = store_resolved(r, m->rendition, s);
    if (rc != 0) {
        return rc;
    }
    rc = resolve_in_ring(f, r, m);
    if (rc != 0) {
        return rc;
    }
    /* Its file may have arrived after the erasure of a cut or a gap. */
    f->outcome->discards = r->version != 0 || r->moved || s->unrecorded != GAP_NONE;
    if (m->unrecorded == GAP_NONE) {
        return recording_note_stored_init(r, m->rendition, s->init);
    }
    return !was_gap && needs_bytes(r, m, s) ? recording_add_late_gap(f, r, m->rendition, s) : 0;
}

int pending_fold_end(struct lifecycle_fold *f, const Weir__PendingEnd *end)
{
    const Weir__PartCommitted *m = end->part;
    struct lifecycle_segment *s = NULL;
    struct recording r;
    if (m == NULL || !lifecycle_part_valid(m, true) || m->rendition > LIFECYCLE_ID_MAX ||
        m->msn >= LIFECYCLE_MSN_MAX) {
        return VERDICT_MALFORMED;
    }
    int rc = recording_of_record(f, strtoull(m->object, NULL, 16), &r);
    if (rc != 0) {
        return rc;
    }
    rc = recording_read_segment(&r, m->rendition, (int64_t)m->msn, &s);
    if (rc == WEIR_ENOTFOUND || (rc == 0 && !has_part(s, m))) {
        rc = r.broadcast.ended_ms == 0 && !r.deleted ? verdict_of_unknown(f, m) : VERDICT_NOT_FOUND;
    } else if (rc == 0) {
        rc = s->parts[m->part].is_pending ? end_pending(f, &r, s, m) : VERDICT_DUPLICATE;
    }
    lifecycle_segment_free(s);
    return rc;
}

/* --- Queries --- */

static int take_broadcast(void *ret_id, const struct stored_key *kv)
{
    *(uint64_t *)ret_id = (uint64_t)stored_number(kv, "broadcast");
    return 1;
}

/* 1: there is one. */
static int first_broadcast(struct views *views, const char *channel, uint64_t *ret_id)
{
    const struct view_range range = {.prefix = KEY(broadcast_pending, channel)};
    return lifecycle_scan(views, range, take_broadcast, ret_id);
}

bool pending_in_channel(struct views *views, const char *channel)
{
    uint64_t id = 0;
    return first_broadcast(views, channel, &id) == 1;
}

bool pending_in_recording(const struct recording *r)
{
    uint64_t id = 0;
    return view_scan(r->txn, KEY(broadcast_pending, r->channel, r->id), take_broadcast, &id) == 1;
}

bool pending_has_part(struct views *views, const char *channel, const Weir__PartCommitted *m)
{
    struct lifecycle_segment *s = NULL;
    struct recording r;
    const bool has = recording_open(views, channel, strtoull(m->object, NULL, 16), &r) == 0 &&
                     recording_read_segment(&r, m->rendition, (int64_t)m->msn, &s) == 0 &&
                     recording_apply(&r, m->rendition, s) == 0 && !s->removed && has_part(s, m) &&
                     s->parts[m->part].is_pending;
    lifecycle_segment_free(s);
    recording_close(&r);
    return has;
}

struct channel_walk {
    void (*cb)(void *data, const char *channel);
    void *data;
};

static int visit_channel(void *data, const struct stored_key *kv)
{
    const struct channel_walk *w = data;
    w->cb(w->data, stored_text(kv, "channel"));
    return PAGE_NEXT_BROADCAST;
}

int pending_channels(struct views *views, uint32_t partition,
                     void (*cb)(void *data, const char *channel), void *data)
{
    struct channel_walk walk = {cb, data};
    struct lifecycle_place place = {.partition = partition};
    struct lifecycle_page page = {&place, UINT32_MAX, visit_channel, &walk};
    return lifecycle_page_scan(views, KEY(broadcast_pending), &page);
}

struct record_walk {
    struct recording recording;
    unsigned n_left;
    bool has_init; /* these two are of the previous segment: */
    uint32_t rendition, init;
    pending_record_cb cb;
    void *data;
};

static int visit_init(struct record_walk *w, uint32_t rendition, uint32_t init)
{
    const struct recording *r = &w->recording;
    struct lifecycle_object object;
    if (w->has_init && w->rendition == rendition && w->init == init) {
        return 0;
    }
    w->has_init = true;
    w->rendition = rendition;
    w->init = init;
    int rc = view_find(r->txn, KEY(recording_unstored_inits, r->channel, r->id, rendition, init));
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    rc = lifecycle_read_object(r->txn, KEY(broadcast_inits, r->channel, r->id, rendition, init),
                               &object);
    if (rc != 0) {
        return rc;
    }
    Weir__RenditionStart m = WEIR__RENDITION_START__INIT;
    m.rendition = rendition;
    m.init_object = object.name;
    m.init_size = (uint32_t)object.size;
    m.init_crc32c = object.crc32c;
    return w->cb(w->data, &m.base);
}

static int visit_part(const struct record_walk *w, const struct lifecycle_segment *s, unsigned i)
{
    const struct lifecycle_part *part = &s->parts[i];
    const struct lifecycle_extent *extent = &s->extents[part->extent];
    char *nodes[LIFECYCLE_NODES_MAX];
    Weir__PartCommitted m = WEIR__PART_COMMITTED__INIT;
    for (unsigned k = 0; k < extent->n_nodes; k++) {
        nodes[k] = message_text(extent->nodes[k]);
    }
    m.rendition = w->rendition;
    m.msn = s->msn;
    m.part = i;
    m.duration_us = part->duration_us;
    m.size = part->size;
    m.crc32c = part->crc32c;
    m.independent = part->independent;
    m.last = s->complete && i + 1 == s->n_parts;
    m.object = message_text(extent->object);
    m.position = part->position;
    m.nodes = nodes;
    m.n_nodes = extent->n_nodes;
    return w->cb(w->data, &m.base);
}

static int visit_segment(void *data, const struct stored_key *kv)
{
    struct record_walk *w = data;
    const uint32_t rendition = (uint32_t)stored_number(kv, "rendition");
    struct lifecycle_segment *s = NULL;
    int rc = recording_read_segment(&w->recording, rendition, stored_number(kv, "msn"), &s);
    if (rc != 0) {
        return rc;
    }
    rc = visit_init(w, rendition, s->init);
    for (unsigned i = 0; rc == 0 && i < s->n_parts; i++) {
        rc = s->parts[i].is_pending ? visit_part(w, s, i) : 0;
    }
    lifecycle_segment_free(s);
    return rc != 0 ? rc : --w->n_left == 0;
}

int pending_records(struct views *views, const char *channel, unsigned segments_max,
                    pending_record_cb cb, void *data)
{
    struct record_walk w = {.n_left = segments_max, .cb = cb, .data = data};
    uint64_t id = 0;
    int rc = first_broadcast(views, channel, &id);
    if (rc != 1) {
        return rc;
    }
    rc = recording_open(views, channel, id, &w.recording);
    if (rc == 0) {
        rc = view_scan(w.recording.txn, KEY(broadcast_pending, channel, id), visit_segment, &w);
    }
    recording_close(&w.recording);
    return MIN(rc, 0);
}
