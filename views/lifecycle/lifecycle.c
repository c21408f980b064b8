/* The fold of the topic `lifecycle`. Its decisions use the live channels in memory, which can be
 * reloaded from the store at any offset. Each change goes to memory and to the store together.
 * Rules: lifecycle.h. */
#include "views/lifecycle/lifecycle.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "proto/lifecycle.pb-c.h"
#include "views/captions/priv.h"
#include "views/follows/priv.h"
#include "views/limits/reservations.h"
#include "views/origin/priv.h"
#include "views/recording/priv.h"
#include "views/statistics/priv.h"
#include "views/text.h"
#include "views/upload/priv.h"

#define FIRST_RENDITIONS_MAX 8
#define PART_US_MAX          60000000u
#define PART_BYTES_MAX       (64u << 20)
#define TARGET_MS_MAX        60000u
#define PIXELS_MAX           16384u
#define TIMELINE_US_MAX      (1ll << 53)
/* Last millisecond of the year 9999: later ones do not fit a playlist's date. */
#define WALL_MS_MAX 253402300799999

/* --- Validation --- */

static bool all_of(const char *s, size_t min, size_t max, const char *extra)
{
    size_t n = 0;
    for (; s[n] != 0; n++) {
        char c = s[n];
        bool word = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (n == max || (!word && strchr(extra, c) == NULL)) {
            return false;
        }
    }
    return n >= min;
}

#define UPPER "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

static bool node_valid(const char *s)
{
    return all_of(s, 1, LIFECYCLE_NODE_MAX, UPPER "._-");
}

bool lifecycle_nodes_valid(size_t n, char *const *nodes)
{
    bool ok = n >= 1 && n <= LIFECYCLE_NODES_MAX;
    for (size_t i = 0; ok && i < n; i++) {
        ok = node_valid(nodes[i]);
    }
    return ok;
}

static bool object_valid(const char *s)
{
    for (unsigned i = 0; i < 16; i++) {
        if (!((s[i] >= '0' && s[i] <= '9') || (s[i] >= 'a' && s[i] <= 'f'))) {
            return false;
        }
    }
    return s[16] == '/' && s[17] != '.' && all_of(s + 17, 1, 64, "._-");
}

static bool rendition_name_valid(const char *s)
{
    return all_of(s, 1, LIFECYCLE_NAME_MAX, "") && strcmp(s, "master") != 0 &&
           strcmp(s, "vod") != 0 && strcmp(s, "thumb") != 0;
}

static bool start_valid(const Weir__RenditionStart *m)
{
    return m->rendition <= LIFECYCLE_ID_MAX && rendition_name_valid(m->name) &&
           all_of(m->codecs, 0, LIFECYCLE_CODECS_MAX, UPPER ".,-") && m->width <= PIXELS_MAX &&
           m->height <= PIXELS_MAX && object_valid(m->init_object) && m->init_size > 0 &&
           m->init_size <= PART_BYTES_MAX &&
           lifecycle_nodes_valid(m->n_init_nodes, m->init_nodes) &&
           m->first_msn < LIFECYCLE_MSN_MAX && m->part_target_ms > 0 &&
           m->part_target_ms <= TARGET_MS_MAX && m->target_duration_ms > 0 &&
           m->target_duration_ms <= TARGET_MS_MAX;
}

static bool part_valid(const Weir__PartCommitted *m)
{
    return m->duration_us > 0 && m->duration_us <= PART_US_MAX && m->size > 0 &&
           m->size <= PART_BYTES_MAX && m->start_us >= 0 && m->start_us < TIMELINE_US_MAX &&
           m->wall_ms >= 0 && m->wall_ms <= WALL_MS_MAX && m->position <= (1ull << 40) &&
           object_valid(m->object) && lifecycle_nodes_valid(m->n_nodes, m->nodes);
}

static bool thumbnail_valid(const Weir__Thumbnail *m)
{
    return object_valid(m->object) && m->size > 0 && m->size <= PART_BYTES_MAX &&
           m->width <= PIXELS_MAX && m->height <= PIXELS_MAX && m->msn < LIFECYCLE_MSN_MAX &&
           lifecycle_nodes_valid(m->n_nodes, m->nodes);
}

/* Older records have no CRC: 0. One CRC in 2^32 is really 0. */
void lifecycle_object_set(struct lifecycle_object *o, const char *name, uint32_t size,
                          uint32_t crc32c, size_t n_nodes, char *const *nodes)
{
    memset(o, 0, sizeof(*o));
    text_copy(o->name, sizeof(o->name), name);
    o->size = size;
    o->has_crc = crc32c != 0;
    o->crc32c = crc32c;
    o->n_nodes = (unsigned)n_nodes;
    for (size_t i = 0; i < n_nodes; i++) {
        text_copy(o->nodes[i], sizeof(o->nodes[i]), nodes[i]);
    }
}

/* True when the record's session or worker is still the current one. */
static bool epoch_is_current(int64_t epoch, int64_t now)
{
    return epoch == now || fault_on("epoch_ignored");
}

/* --- Each record: a verdict, or (negative) an error of the store or of memory --- */

/* Updates the rendition's summary after a segment. */
static int update_summary(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                          const struct lifecycle_segment *s)
{
    uint32_t bps = lifecycle_segment_bandwidth(s);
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

static int close_all(struct lifecycle_fold *f)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < f->channel->n_renditions; i++) {
        rc = close_segment(f, f->channel->renditions[i]);
    }
    return rc;
}

static int check_unused(const struct lifecycle_fold *f, uint64_t id)
{
    struct recording known;
    int rc = recording_load(f->txn, f->name, id, &known);
    if (rc == WEIR_ENOTFOUND) {
        return VERDICT_OK;
    }
    return rc == 0 ? VERDICT_DUPLICATE : rc;
}

static int begin_broadcast(struct lifecycle_fold *f, uint64_t id, struct lifecycle_input input,
                           int64_t started_ms)
{
    struct lifecycle_broadcast *b = &f->channel->broadcast;
    int rc = lifecycle_show_enter(f, id, input, started_ms);
    *b = (struct lifecycle_broadcast){.id = id,
                                      .started_ms = started_ms,
                                      .since_ms = b->since_ms,
                                      .origin = input.origin,
                                      .is_camera = input.is_camera,
                                      .start_offset = f->record->offset};
    rc = rc == 0 ? lifecycle_put_broadcast(f->txn, f->name, b) : rc;
    rc = rc == 0 ? statistics_on_begin(f) : rc;
    const struct table_key *order = KEY(broadcast_order, f->name, b->start_offset);
    return rc == 0 ? view_put_number(f->txn, order, (int64_t)id) : rc;
}

static int begin_stream(struct lifecycle_fold *f, uint64_t id, struct lifecycle_input input)
{
    f->channel = lifecycle_channel_new(f->state, f->name, f->record->partition);
    if (f->channel == NULL) {
        return WEIR_ENOMEM;
    }
    f->channel->first_broadcast = id;
    f->channel->since_ms = f->record->append_ms;
    int rc = fold_rules(f->txn) >= VIEW_RULES_14 ? captions_on_stream(f) : 0;
    return rc == 0 ? begin_broadcast(f, id, input, f->record->append_ms) : rc;
}

/* True when the session that the claim names is still the current one. */
static bool claim_is_current(const struct lifecycle_fold *f, const Weir__SessionClaim *m)
{
    return m->follows == 0 || m->follows == lifecycle_claim_follows(f->channel);
}

static int divide_stream(struct lifecycle_fold *f, uint64_t id, struct lifecycle_input input);

static int fold_claim(struct lifecycle_fold *f, const Weir__SessionClaim *m)
{
    const uint32_t origin = fold_rules(f->txn) >= VIEW_RULES_14 ? m->origin : ORIGIN_LIVE;
    if (!node_valid(m->node) || !text_valid_within(m->encoder, LIFECYCLE_ENCODER_MAX) ||
        m->broadcast_id == 0 || origin >= LIFECYCLE_ORIGINS) {
        return VERDICT_MALFORMED;
    }
    if (!claim_is_current(f, m)) {
        return VERDICT_FENCED;
    }
    const struct lifecycle_input input = lifecycle_claimed_input(f, origin, m->encoder);
    const struct lifecycle_input present = f->channel != NULL ? lifecycle_present_input(f) : input;
    bool divides = present.origin != input.origin || present.is_camera != input.is_camera;
    int rc = f->channel == NULL || divides ? check_unused(f, m->broadcast_id) : VERDICT_OK;
    if (rc != VERDICT_OK) {
        return rc;
    }
    rc = f->channel == NULL ? begin_stream(f, m->broadcast_id, input) : close_all(f);
    rc = rc == 0 ? recording_on_claim(f) : rc;
    rc = rc == 0 && divides ? divide_stream(f, m->broadcast_id, input) : rc;
    if (rc != 0) {
        return rc;
    }
    struct lifecycle_channel *c = f->channel;
    f->outcome->is_rerun = origin != ORIGIN_LIVE;
    c->session_epoch = f->record->offset;
    c->session_ms = f->record->append_ms;
    text_copy(c->session_node, sizeof(c->session_node), m->node);
    text_copy(c->encoder, sizeof(c->encoder), m->encoder);
    c->worker_epoch = LIFECYCLE_NO_EPOCH;
    c->worker_ms = 0;
    text_copy(c->worker_node, sizeof(c->worker_node), "");
    rc = origins_on_session(f, m->first_cue);
    return rc == 0 ? lifecycle_put_channel(f->txn, c) : rc;
}

static int fold_assign(struct lifecycle_fold *f, const Weir__TranscodeAssign *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!node_valid(m->node)) {
        return VERDICT_MALFORMED;
    }
    if (!epoch_is_current(m->session_epoch, c->session_epoch)) {
        return VERDICT_FENCED;
    }
    c->worker_epoch = f->record->offset;
    c->worker_ms = f->record->append_ms;
    text_copy(c->worker_node, sizeof(c->worker_node), m->node);
    return lifecycle_put_channel(f->txn, c);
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
    text_copy(r->init_object, sizeof(r->init_object), m->init_object);
    lifecycle_object_set(&init, m->init_object, m->init_size, m->init_crc32c, m->n_init_nodes,
                         m->init_nodes);
    const uint64_t id = f->channel->broadcast.id;
    return lifecycle_put_object(f->txn, KEY(broadcast_inits, f->name, id, r->id, r->init), &init);
}

/* Sets the start of the next segment, and whether it follows a discontinuity: a declared one, one
 * from a new session, or an earlier declared one without a segment since. A continued segment never
 * does. */
static void start_position(const struct lifecycle_channel *c, struct lifecycle_rendition *r,
                           const Weir__RenditionStart *m)
{
    bool continues = r->next_part > 0;
    bool pending = r->start_discontinuity && r->start_msn == r->next_msn;
    bool other_session = r->session_epoch != c->session_epoch;
    r->start_discontinuity =
        !continues && lifecycle_newest(r) != NULL && (m->discontinuity || other_session || pending);
    r->next_msn = m->first_msn;
    r->start_msn = continues ? m->first_msn + 1 : m->first_msn;
}

static int fold_start(struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!start_valid(m)) {
        return VERDICT_MALFORMED;
    }
    if (!epoch_is_current(m->worker_epoch, c->worker_epoch)) {
        return VERDICT_FENCED;
    }
    struct lifecycle_rendition *r = by_id(c, m->rendition);
    bool begins = r == NULL;
    bool is_paused = (!begins && r->is_paused) ||
                     (m->paused && m->rendition != 0 && fold_rules(f->txn) >= VIEW_RULES_10);
    int rc = begins ? check_begin(c, fold_rules(f->txn), m) : check_restart(r, m, is_paused);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (begins) {
        r = lifecycle_rendition_new(c, m->rendition);
        if (r == NULL) {
            return WEIR_ENOMEM;
        }
        text_copy(r->name, sizeof(r->name), m->name);
        r->part_target_ms = m->part_target_ms;
        r->target_duration_ms = m->target_duration_ms;
    } else if (is_paused || m->first_msn > r->next_msn) {
        rc = close_segment(f, r);
    }
    text_copy(r->codecs, sizeof(r->codecs), m->codecs);
    r->width = m->width;
    r->height = m->height;
    r->frame_rate_milli = m->frame_rate_milli;
    r->bandwidth = m->bandwidth;
    if (fold_rules(f->txn) >= VIEW_RULES_8) {
        r->traits |= (uint8_t)m->traits;
    }
    if (is_paused) {
        r->is_paused = r->has_paused = true;
        r->start_discontinuity = false;
    } else {
        start_position(c, r, m);
    }
    r->worker_epoch = c->worker_epoch;
    r->session_epoch = c->session_epoch;
    rc = rc == 0 ? start_init(f, r, m) : rc;
    f->outcome->has_rendition = true;
    f->outcome->rendition = r->id;
    return rc == 0 ? lifecycle_put_rendition(f->txn, c, r) : rc;
}

static struct lifecycle_segment *open_segment(struct lifecycle_rendition *r,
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
    s->discontinuities =
        (before != NULL ? before->discontinuities : 0) + (s->discontinuity ? 1 : 0);
    if (before != NULL && before->earlier_broadcast == 0) {
        s->us_before = before->us_before + (int64_t)before->duration_us;
        s->bytes_before = before->bytes_before + (int64_t)before->size;
    }
    lifecycle_ring_push(r, s);
    return s;
}

/* `first` takes the discontinuities of the source, whose segment may be still to come. */
static int end_pause(struct lifecycle_fold *f, struct lifecycle_rendition *r,
                     struct lifecycle_segment *first)
{
    const struct lifecycle_rendition *source = by_id(f->channel, 0);
    unsigned n = source != NULL ? source->n_segments : 0;
    while (n > 0 && source->segments[n - 1]->msn > first->msn) {
        n--;
    }
    const struct lifecycle_segment *s = n > 0 ? source->segments[n - 1] : NULL;
    if (s != NULL && s->msn == first->msn) {
        first->discontinuity = s->discontinuity;
        first->discontinuities = s->discontinuities;
    } else if (s != NULL) {
        first->discontinuity = source->session_epoch != f->channel->session_epoch ||
                               (source->start_discontinuity && source->start_msn == first->msn);
        first->discontinuities = s->discontinuities + first->discontinuity;
    }
    r->is_paused = false;
    return lifecycle_put_rendition(f->txn, f->channel, r);
}

static int fold_part(struct lifecycle_fold *f, const Weir__PartCommitted *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!part_valid(m)) {
        return VERDICT_MALFORMED;
    }
    if (!epoch_is_current(m->worker_epoch, c->worker_epoch)) {
        return VERDICT_FENCED;
    }
    struct lifecycle_rendition *r = by_id(c, m->rendition);
    if (r == NULL || r->init_object[0] == '\0' ||
        !epoch_is_current(r->worker_epoch, c->worker_epoch)) {
        return VERDICT_NOT_FOUND;
    }
    bool skips = r->is_paused && m->msn > r->next_msn && m->msn < LIFECYCLE_MSN_MAX;
    if ((m->msn != r->next_msn && !skips) || m->part != r->next_part ||
        m->part >= LIFECYCLE_PARTS_MAX) {
        return VERDICT_ORDER;
    }
    struct lifecycle_segment *s = m->part == 0 ? open_segment(r, m) : lifecycle_newest(r);
    struct lifecycle_part part = {.duration_us = m->duration_us,
                                  .size = m->size,
                                  .crc32c = m->crc32c,
                                  .position = m->position,
                                  .independent = m->independent};
    if (s == NULL || lifecycle_segment_add(s, &part, m->object, (const char *const *)m->nodes,
                                           (unsigned)m->n_nodes) != 0) {
        return WEIR_ENOMEM;
    }
    s->append_ms = f->record->append_ms;
    s->complete = m->last;
    r->next_msn = m->msn + (m->last ? 1 : 0);
    r->next_part = m->last ? 0 : m->part + 1;
    c->part_ms = f->record->append_ms;
    lifecycle_timeline_update(c);
    f->outcome->has_rendition = true;
    f->outcome->rendition = r->id;
    int rc = r->is_paused ? end_pause(f, r, s) : 0;
    if (rc == 0 && m->last) {
        rc = update_summary(f, r, s);
    }
    rc = rc == 0 ? recording_on_part(f, r, m->size) : rc;
    rc = rc == 0 ? lifecycle_put_segment(f->txn, c, r->id, s) : rc;
    return rc == 0 ? origins_on_part(f, m) : rc;
}

/* Finds the start of a rendition's first segment on the timeline. */
static int take_first_start(void *data, const struct stored_key *kv)
{
    int64_t *start_us = data;
    struct lifecycle_segment *s = NULL;
    int rc = lifecycle_stored_segment(kv, &s);
    if (rc != 0) {
        return rc;
    }
    *start_us = s->start_us < *start_us ? s->start_us : *start_us;
    lifecycle_segment_free(s);
    return 1;
}

/* From the earliest first segment to the end of the timeline. */
static int broadcast_duration(struct lifecycle_fold *f, int64_t *ret_us)
{
    const struct lifecycle_channel *c = f->channel;
    int64_t start_us = c->end_us;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        int rc = view_scan(f->txn,
                           KEY(broadcast_segments, c->name, c->broadcast.id, c->renditions[i]->id),
                           take_first_start, &start_us);
        if (rc < 0) {
            return rc;
        }
    }
    *ret_us = c->end_us - start_us;
    return 0;
}

static int end_broadcast(struct lifecycle_fold *f, const char *reason)
{
    struct lifecycle_broadcast *b = &f->channel->broadcast;
    int rc = close_all(f);
    b->ended_ms = f->record->append_ms > b->started_ms ? f->record->append_ms : b->started_ms + 1;
    text_copy(b->reason, sizeof(b->reason), reason);
    rc = rc == 0 ? broadcast_duration(f, &b->duration_us) : rc;
    rc = rc == 0 ? lifecycle_put_broadcast(f->txn, f->name, b) : rc;
    rc = rc == 0 ? statistics_on_end(f) : rc;
    return rc == 0 ? view_delete_all(f->txn, KEY(broadcast_tails, f->name)) : rc;
}

static int fold_end(struct lifecycle_fold *f, const Weir__BroadcastEnd *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!text_valid_within(m->reason, LIFECYCLE_REASON_MAX)) {
        return VERDICT_MALFORMED;
    }
    /* The sender may have been cut off or asleep: activity after its view counts. */
    bool was_active = m->idle_since_ms != 0 && lifecycle_active_ms(c) > m->idle_since_ms;
    if (!epoch_is_current(m->session_epoch, c->session_epoch) || was_active) {
        return VERDICT_FENCED;
    }
    int rc = end_broadcast(f, m->reason);
    if (rc != 0) {
        return rc;
    }
    f->outcome->ended = true;
    f->outcome->first = c->first_broadcast;
    rc = origins_on_session(f, NULL);
    return rc == 0 ? view_delete(f->txn, KEY(broadcast_sessions, c->name)) : rc;
}

static int fold_thumbnail(struct lifecycle_fold *f, const Weir__Thumbnail *m)
{
    struct lifecycle_channel *c = f->channel;
    if (!thumbnail_valid(m)) {
        return VERDICT_MALFORMED;
    }
    if (!epoch_is_current(m->worker_epoch, c->worker_epoch)) {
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
        return fold_start(f, m->start);
    }
    if (m->part != NULL) {
        return fold_part(f, m->part);
    }
    return m->thumbnail != NULL ? fold_thumbnail(f, m->thumbnail) : VERDICT_MALFORMED;
}

static int fold_info(struct lifecycle_fold *f, const Weir__BroadcastInfo *m)
{
    f->outcome->broadcast = m->broadcast_id;
    int rc = lifecycle_fold_info(f->txn, f->name, m, f->record->append_ms);
    return rc == VERDICT_OK ? statistics_on_info(f, m) : rc;
}

/* The new broadcast starts with the title and the viewers of the previous one. */
static int carry_info(struct lifecycle_fold *f, uint64_t previous)
{
    Weir__BroadcastInfo m = WEIR__BROADCAST_INFO__INIT;
    struct lifecycle_info info;
    struct lifecycle_viewers viewers;
    int rc = lifecycle_read_info(f->txn, f->name, previous, &info, &viewers);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    m.broadcast_id = f->channel->broadcast.id;
    m.title = info.title;
    m.category = info.category;
    m.views = m.peak_viewers = m.viewers = viewers.now;
    return fold_info(f, &m);
}

static int divide_stream(struct lifecycle_fold *f, uint64_t id, struct lifecycle_input input)
{
    struct lifecycle_channel *c = f->channel;
    const uint64_t previous = c->broadcast.id;
    int rc = end_broadcast(f, LIFECYCLE_REASON_DIVIDED);
    f->outcome->divided = previous;
    f->outcome->discards = c->cut_us != 0;
    c->cut_us = 0;
    rc = rc == 0 ? begin_broadcast(f, id, input, c->broadcast.ended_ms) : rc;
    for (unsigned i = 0; rc == 0 && i < c->n_renditions; i++) {
        rc = lifecycle_carry_rendition(f->txn, c, c->renditions[i], previous);
    }
    if (rc != 0) {
        return rc;
    }
    rc = carry_info(f, previous);
    return rc == 0 ? lifecycle_put_channel(f->txn, c) : rc;
}

static int fold_divide(struct lifecycle_fold *f, const Weir__BroadcastDivide *m)
{
    if (m->broadcast_id == 0) {
        return VERDICT_MALFORMED;
    }
    if (!epoch_is_current(m->worker_epoch, f->channel->worker_epoch)) {
        return VERDICT_FENCED;
    }
    int rc = check_unused(f, m->broadcast_id);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if (!lifecycle_can_divide(f->channel)) {
        return VERDICT_ORDER;
    }
    return divide_stream(f, m->broadcast_id, lifecycle_present_input(f));
}

/* A split finds the partition of the places by their subject. */
static int fold_reservation(struct lifecycle_fold *f, const Weir__Reservation *m)
{
    if (strcmp(m->subject, f->name) != 0) {
        return VERDICT_MALFORMED;
    }
    return reservation_fold(f->txn, VIEW_LIFECYCLE, m, f->record->append_ms, &f->detail);
}

#define RECORD_BODY(name) WEIR__LIFECYCLE_RECORD__BODY_##name
#define RECORDS(X)                                                                                 \
    X(SESSION_CLAIM, 1, fold_claim, RESTORE_SPECIAL, EVENT_OWN, VIDEO_LIVE)                        \
    X(TRANSCODE_ASSIGN, 1, fold_assign, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                      \
    X(RENDITION_START, 1, fold_start, RESTORE_UNDO, EVENT_OWN, VIDEO_LIVE)                         \
    X(PART_COMMITTED, 1, fold_part, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                          \
    X(BROADCAST_END, 1, fold_end, RESTORE_SPECIAL, EVENT_OWN, VIDEO_LIVE)                          \
    X(THUMBNAIL, 1, fold_thumbnail, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                          \
    X(BROADCAST_DIVIDE, 10, fold_divide, RESTORE_UNDO, EVENT_OWN, VIDEO_LIVE)                      \
    X(BROADCAST_DELETE, 2, lifecycle_fold_delete, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)           \
    X(BROADCAST_INFO, 3, fold_info, RESTORE_UNDO, EVENT_OWN, VIDEO_ANY)                            \
    X(STATISTICS_ERASE, 10, statistics_fold_erase, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)         \
    X(BROADCAST_PLAYBACK, 10, statistics_fold_playback, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)       \
    X(BROADCAST_CUT, 7, recording_fold_cut, RESTORE_KEEP, EVENT_OWN, VIDEO_ANY)                    \
    X(CLIP_CREATE, 7, recording_fold_clip, RESTORE_UNDO, EVENT_OWN, VIDEO_ANY)                     \
    X(CLIP_DELETE, 7, recording_fold_clip_delete, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)           \
    X(CHANNEL_LIMITS, 7, recording_fold_limits, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)               \
    X(TASK_STEP, 7, task_fold, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)                             \
    X(RECORDING_RESTORE, 9, recording_fold_restore, RESTORE_KEEP, EVENT_NONE, VIDEO_ANY)           \
    X(BROADCAST_TRASH, 9, recording_fold_trash, RESTORE_SPECIAL, EVENT_OWN, VIDEO_ANY)             \
    X(RERUN_CUE, 15, origins_fold_cue, RESTORE_UNDO, EVENT_NONE, VIDEO_LIVE)                       \
    X(COPIES_CUT, 15, copies_fold_cut, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)                     \
    X(CHAPTER_DELETE, 15, recording_fold_chapter_delete, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)   \
    /* The records of uploads and captions concern only the channel's owner. */                    \
    X(UPLOAD_CREATE, 14, upload_fold_create, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                 \
    X(UPLOAD_PIECE, 14, upload_fold_piece, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                   \
    X(UPLOAD_MEDIA, 14, upload_fold_media, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                   \
    X(UPLOAD_END, 14, upload_fold_end, RESTORE_UNDO, EVENT_NONE, VIDEO_ANY)                        \
    X(CAPTION_CUE, 14, captions_fold_cue, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                    \
    X(CAPTION_TRACK, 14, captions_fold_track, RESTORE_SPECIAL, EVENT_NONE, VIDEO_ANY)              \
    /* The room has the event of a follow. After a restore, tasks repeat what was undone. */       \
    X(FOLLOW_CHANGE, 13, follows_fold_change, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)             \
    X(FOLLOWER_CHANGE, 13, follows_fold_follower, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)            \
    X(FOLLOWS_CONFIRM, 13, follows_fold_confirm, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)             \
    X(FOLLOWS_ERASE, 13, follows_fold_erase, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)              \
    X(FOLLOWS_IMPORT, 13, follows_fold_import, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)               \
    X(RESERVATION, 13, fold_reservation, RESTORE_SPECIAL, EVENT_NONE, VIDEO_NONE)                  \
    X(FOLLOW_CHECK, 13, follows_fold_check, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)                  \
    X(FOLLOWS_FORGET, 13, follows_fold_forget, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)               \
    X(FOLLOWS_SWEEP, 13, follows_fold_sweep, RESTORE_UNDO, EVENT_NONE, VIDEO_NONE)

RECORDS(RECORD_FOLD)
static const struct record_type types[] = {RECORDS(RECORD_TYPE_WITH_VIDEO)};

/* The record may be about a past broadcast, whose end the live playlists may still list. */
static int fold_for_any_broadcast(struct lifecycle_fold *f)
{
    int rc = f->record->type->fold(f, f->record->body);
    if (rc != VERDICT_OK || f->channel == NULL || !f->outcome->removed) {
        return rc;
    }
    f->channel->version++;
    return lifecycle_tail_mark_removed(f->txn, f->channel);
}

static int fold_message(struct lifecycle_fold *f, const Weir__LifecycleRecord *m)
{
    const struct record_type *type = f->record->type;
    if (type == NULL || !name_valid(m->channel)) {
        return VERDICT_MALFORMED;
    }
    f->name = f->outcome->channel = m->channel;
    f->channel = lifecycle_find(f->state, f->record->partition, m->channel);
    f->outcome->changes_no_video = type->changes_video == VIDEO_NONE;
    if (type->changes_video != VIDEO_LIVE) {
        return fold_for_any_broadcast(f);
    }
    if (f->channel == NULL && type->body != WEIR__LIFECYCLE_RECORD__BODY_SESSION_CLAIM) {
        return VERDICT_NOT_FOUND;
    }
    bool begins = f->channel == NULL;
    int64_t worker = begins ? LIFECYCLE_NO_EPOCH : f->channel->worker_epoch;
    int rc = type->fold(f, f->record->body);
    if (rc == VERDICT_OK) {
        f->channel->version++;
        /* A replaced worker may leave files of cut video. */
        f->outcome->discards |=
            f->channel->cut_us != 0 && (f->outcome->ended || f->channel->worker_epoch != worker);
        f->outcome->broadcast = f->channel->broadcast.id;
        f->outcome->began = begins;
    }
    if (rc == VERDICT_OK && f->outcome->ended) {
        rc = lifecycle_show_end(f);
        lifecycle_channel_free(f->state, f->channel);
    }
    return rc;
}

static int lifecycle_fold(void *state, struct fold_txn *txn, const struct fold_record *record,
                          struct view_event *ret_event, struct error *err)
{
    struct lifecycle_fold f = {
        .state = state, .txn = txn, .record = record, .outcome = record->outcome};
    int rc = fold_message(&f, record->message);
    if (rc < 0) {
        return error_set(err, rc, "lifecycle record at %lld: %s", (long long)record->offset,
                         error_name(rc));
    }
    ret_event->verdict = (enum verdict)rc;
    ret_event->detail = f.detail;
    ret_event->outcome = rc == VERDICT_OK ? f.outcome : NULL;
    return 0;
}

static int lifecycle_open(struct views *views, void **ret_state, struct error *err)
{
    struct lifecycle_state *state = calloc(1, sizeof(*state));
    if (state == NULL) {
        return error_set(err, WEIR_ENOMEM, "lifecycle view: out of memory");
    }
    state->views = views;
    *ret_state = state;
    return 0;
}

static void lifecycle_close(void *data)
{
    struct lifecycle_state *state = data;
    MAP_FOREACH(it, &state->live)
    {
        lifecycle_channel_free(state, container_of(it, struct lifecycle_channel, link));
    }
    for (unsigned i = 0; i < LIFECYCLE_RECENT_SEGMENTS; i++) {
        lifecycle_segment_free(state->recent[i].segment);
    }
    free(state);
}

static const struct view_migration *const migrations[] = {&recording_clips_index.migration,
                                                          &statistics_migration, NULL};

const struct view_ops lifecycle_view = {
    .topic = VIEW_LIFECYCLE,
    .version = 7,
    .message = &weir__lifecycle_record__descriptor,
    .bytes_max = SIZE_MAX,
    .outcome_size = sizeof(struct lifecycle_outcome),
    .types = types,
    .tables = lifecycle_tables,
    .migrations = migrations,
    .n_types = sizeof(types) / sizeof(types[0]),
    .open = lifecycle_open,
    .load = lifecycle_load,
    .close = lifecycle_close,
    .fold = lifecycle_fold,
};
