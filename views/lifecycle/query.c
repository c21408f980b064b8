#include <assert.h>
#include <string.h>

#include "base/fiber/fiber.h"
#include "views/ladder/priv.h"
#include "views/recording/priv.h"
#include "views/stop/stop.h"
#include "views/text.h"

const struct lifecycle_channel *lifecycle_live(struct views *views, const char *channel)
{
    struct lifecycle_state *state = views_state(views, VIEW_LIFECYCLE);
    if (state == NULL || views_partitions(views, VIEW_LIFECYCLE) == 0) {
        return NULL;
    }
    const uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    if (views_partition_is_hidden(views, VIEW_LIFECYCLE, partition)) {
        return NULL;
    }
    const struct lifecycle_channel *live = lifecycle_find(state, partition, channel);
    return fiber_lend(live, sizeof(*live));
}

int lifecycle_live_each(struct views *views, lifecycle_live_cb cb, void *data)
{
    struct lifecycle_state *state = views_state(views, VIEW_LIFECYCLE);
    if (state == NULL) {
        return 0;
    }
    MAP_FOREACH(it, &state->live)
    {
        struct lifecycle_channel *c = container_of(it, struct lifecycle_channel, link);
        bool own = c->partition == views_partition(views, VIEW_LIFECYCLE, c->name);
        bool is_known = views_stop_of(views, VIEW_LIFECYCLE, c->partition) == NULL &&
                        !views_partition_is_hidden(views, VIEW_LIFECYCLE, c->partition);
        int rc = own && is_known ? cb(data, c) : 0;
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

size_t lifecycle_live_count(struct views *views)
{
    const struct lifecycle_state *state = views_state(views, VIEW_LIFECYCLE);
    return state != NULL ? state->live.n : 0;
}

struct lifecycle_size lifecycle_live_size(const struct lifecycle_channel *channel)
{
    struct lifecycle_size size = {0};
    for (unsigned i = 0; i < channel->n_renditions; i++) {
        const struct lifecycle_segment *s = lifecycle_newest(channel->renditions[i]);
        if (s == NULL || s->earlier_broadcast != 0 || channel->renditions[i]->has_paused) {
            continue;
        }
        size.bytes += (uint64_t)(s->bytes_before + lifecycle_segment_stored_bytes(s));
        if (channel->renditions[i]->id == 0) {
            size.us = s->us_before + (int64_t)s->duration_us;
        }
    }
    return size;
}

uint64_t lifecycle_claim_follows(const struct lifecycle_channel *channel)
{
    return channel == NULL ? 1 : (uint64_t)channel->session_epoch + 2;
}

int64_t lifecycle_active_ms(const struct lifecycle_channel *channel)
{
    return channel->part_ms > channel->session_ms ? channel->part_ms : channel->session_ms;
}

const struct lifecycle_rendition *lifecycle_rendition_find(const struct lifecycle_channel *channel,
                                                           const char *name)
{
    for (unsigned i = 0; i < channel->n_renditions; i++) {
        if (strcmp(channel->renditions[i]->name, name) == 0) {
            return channel->renditions[i];
        }
    }
    return NULL;
}

const struct lifecycle_rendition *lifecycle_rendition_by_id(const struct lifecycle_channel *channel,
                                                            uint32_t id)
{
    for (unsigned i = 0; i < channel->n_renditions; i++) {
        if (channel->renditions[i]->id == id) {
            return channel->renditions[i];
        }
    }
    return NULL;
}

/* Renditions of the last session stay visible until this one has started one. */
bool lifecycle_rendition_current(const struct lifecycle_channel *channel,
                                 const struct lifecycle_rendition *rendition)
{
    int64_t newest = LIFECYCLE_NO_EPOCH;
    for (unsigned i = 0; i < channel->n_renditions; i++) {
        int64_t epoch = channel->renditions[i]->session_epoch;
        newest = epoch > newest ? epoch : newest;
    }
    return rendition->session_epoch == newest;
}

const struct lifecycle_segment *lifecycle_open_segment(const struct lifecycle_rendition *rendition)
{
    return rendition->next_part > 0 ? lifecycle_newest(rendition) : NULL;
}

int64_t lifecycle_resume_us(const struct lifecycle_channel *channel)
{
    int64_t resume_us = channel->end_us;
    for (unsigned i = 0; i < channel->n_renditions; i++) {
        const struct lifecycle_rendition *r = channel->renditions[i];
        const struct lifecycle_segment *s = lifecycle_open_segment(r);
        int64_t from_us = s != NULL ? s->start_us : r->end_us;
        if (r->session_epoch == channel->session_epoch && from_us < resume_us) {
            resume_us = from_us;
        }
    }
    return resume_us;
}

uint32_t lifecycle_segment_bandwidth(const struct lifecycle_segment *segment)
{
    uint64_t us = segment->duration_us;
    uint64_t bps = us > 0 ? segment->size * 8000000 / us : 0;
    return bps < UINT32_MAX ? (uint32_t)bps : UINT32_MAX;
}

void lifecycle_part_object(const struct lifecycle_segment *segment, unsigned part,
                           struct lifecycle_object *ret_object)
{
    assert(part < segment->n_parts);
    const struct lifecycle_part *p = &segment->parts[part];
    const struct lifecycle_extent *e = &segment->extents[p->extent];
    memset(ret_object, 0, sizeof(*ret_object));
    text_copy(ret_object->name, sizeof(ret_object->name), e->object);
    ret_object->position = p->position;
    ret_object->size = p->size;
    ret_object->has_crc = true;
    ret_object->crc32c = p->crc32c;
    ret_object->n_nodes = e->n_nodes;
    for (unsigned i = 0; i < e->n_nodes; i++) {
        text_copy(ret_object->nodes[i], sizeof(ret_object->nodes[i]), e->nodes[i]);
    }
}

bool lifecycle_is_upload(const struct lifecycle_broadcast *broadcast)
{
    return strcmp(broadcast->reason, LIFECYCLE_REASON_UPLOAD) == 0;
}

bool lifecycle_is_unfinished_upload(const struct lifecycle_broadcast *broadcast)
{
    return broadcast->ended_ms == 0 && lifecycle_is_upload(broadcast);
}

static bool is_omitted(const struct lifecycle_broadcast *b)
{
    return b->trash.offset != 0 || lifecycle_is_unfinished_upload(b);
}

/* --- From the store --- */

int lifecycle_read_begin(struct views *views, const char *channel, struct fold_txn **ret_txn)
{
    return views_read_name(views, VIEW_LIFECYCLE, channel, ret_txn);
}

int lifecycle_scan(struct views *views, struct view_range range, fold_iter_cb cb, void *data)
{
    assert(range.prefix->n_values > 0);
    const char *name = range.prefix->values[0].data;
    if (!name_valid(name)) {
        return WEIR_ENOTFOUND;
    }
    const uint32_t partition = views_partition(views, VIEW_LIFECYCLE, name);
    return views_scan_range(views, VIEW_LIFECYCLE, partition, range, cb, data);
}

int lifecycle_read_broadcast(struct fold_txn *txn, const char *channel, uint64_t id,
                             struct lifecycle_broadcast *ret_broadcast)
{
    struct cursor value;
    int rc = view_read(txn, KEY(broadcast_summaries, channel, id), &value);
    return rc == 0 ? lifecycle_decode_broadcast(value.data, value.len, ret_broadcast) : rc;
}

int lifecycle_read_ordered(const struct stored_key *kv, struct lifecycle_broadcast *ret_broadcast)
{
    if (kv->value_len != 8) {
        return WEIR_ECORRUPT;
    }
    return lifecycle_read_broadcast(kv->txn, stored_text(kv, "channel"), load_be64(kv->value),
                                    ret_broadcast);
}

int lifecycle_broadcast(struct views *views, const char *channel, uint64_t broadcast,
                        struct lifecycle_broadcast *ret_broadcast)
{
    struct fold_txn *txn = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    struct lifecycle_broadcast b;
    rc = lifecycle_read_broadcast(txn, channel, broadcast, &b);
    views_read_end(txn);
    if (rc == 0 && is_omitted(&b)) {
        return WEIR_ENOTFOUND;
    }
    if (rc == 0) {
        *ret_broadcast = b;
    }
    return rc;
}

struct walk {
    const char *channel;
    void *cb_data;
    lifecycle_broadcast_cb broadcast;
    lifecycle_rendition_cb rendition;
    lifecycle_segment_cb segment;
    const struct recording *recording;
    bool with_trash;
};

static int walk_broadcast(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct lifecycle_broadcast b;
    int rc = lifecycle_read_ordered(kv, &b);
    return rc == 0 && (!is_omitted(&b) || w->with_trash) ? w->broadcast(w->cb_data, &b) : rc;
}

static int walk_broadcasts(struct views *views, struct walk w, int64_t start_offset)
{
    const struct view_range range = {KEY(broadcast_order, w.channel),
                                     KEY(broadcast_order, w.channel, (uint64_t)start_offset - 1),
                                     .reverse = true};
    return start_offset > 0 ? lifecycle_scan(views, range, walk_broadcast, &w) : 0;
}

int lifecycle_broadcasts_before(struct views *views, const char *channel, int64_t start_offset,
                                lifecycle_broadcast_cb cb, void *data)
{
    const struct walk w = {.channel = channel, .cb_data = data, .broadcast = cb};
    return walk_broadcasts(views, w, start_offset);
}

int lifecycle_broadcasts_with_trash(struct views *views, const char *channel,
                                    lifecycle_broadcast_cb cb, void *data)
{
    const struct walk w = {
        .channel = channel, .cb_data = data, .broadcast = cb, .with_trash = true};
    return walk_broadcasts(views, w, INT64_MAX);
}

int lifecycle_broadcasts(struct views *views, const char *channel, lifecycle_broadcast_cb cb,
                         void *data)
{
    return lifecycle_broadcasts_before(views, channel, INT64_MAX, cb, data);
}

static int walk_rendition(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct lifecycle_rendition r = {0};
    int rc = lifecycle_decode_rendition(kv->value, kv->value_len, &r);
    struct recording of = {
        .txn = kv->txn, .channel = w->channel, .id = (uint64_t)stored_number(kv, "broadcast")};
    if (rc == 0 && ladder_is_added(r.name)) {
        rc = ladder_load(&of);
    }
    return rc == 0 && !ladder_is_unfinished(&of, r.id) ? w->rendition(w->cb_data, &r) : rc;
}

int lifecycle_renditions(struct views *views, const char *channel, uint64_t broadcast,
                         lifecycle_rendition_cb cb, void *data)
{
    struct walk w = {.channel = channel, .cb_data = data, .rendition = cb};
    const struct view_range all = {.prefix = KEY(broadcast_renditions, channel, broadcast)};
    return lifecycle_scan(views, all, walk_rendition, &w);
}

static int walk_segment(void *data, const struct stored_key *kv)
{
    const struct walk *w = data;
    struct lifecycle_segment *s = NULL;
    int rc = lifecycle_stored_segment(kv, &s);
    if (rc != 0) {
        return rc;
    }
    rc = recording_apply_served(w->recording, (uint32_t)stored_number(kv, "rendition"), s);
    rc = rc == 0 ? w->segment(w->cb_data, s) : rc;
    lifecycle_segment_free(s);
    return rc;
}

static int walk_segments(struct views *views, struct walk w, uint64_t broadcast, uint32_t rendition,
                         uint64_t msn, bool reverse)
{
    struct recording r;
    if (rendition > LIFECYCLE_ID_MAX || !name_valid(w.channel)) {
        return WEIR_ENOTFOUND;
    }
    int rc = recording_open(views, w.channel, broadcast, &r);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? 0 : rc;
    }
    const struct table_key *from = KEY(broadcast_segments, w.channel, broadcast, rendition, msn);
    const struct view_range range = {KEY_PREFIX(from, 3), from, .reverse = reverse};
    w.recording = &r;
    rc = view_scan_range(r.txn, range, walk_segment, &w);
    recording_close(&r);
    return rc;
}

int lifecycle_segments(struct views *views, const char *channel, uint64_t broadcast,
                       uint32_t rendition, bool reverse, lifecycle_segment_cb cb, void *data)
{
    const struct walk w = {.channel = channel, .cb_data = data, .segment = cb};
    return walk_segments(views, w, broadcast, rendition, reverse ? UINT64_MAX : 0, reverse);
}

int lifecycle_segments_from(struct views *views, const char *channel, uint64_t broadcast,
                            uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data)
{
    const struct walk w = {.channel = channel, .cb_data = data, .segment = cb};
    return walk_segments(views, w, broadcast, rendition, msn, false);
}

static const struct lifecycle_segment *ring_find(struct views *views, const char *channel,
                                                 uint64_t broadcast, uint32_t rendition,
                                                 uint64_t msn)
{
    const struct lifecycle_channel *c = lifecycle_live(views, channel);
    const struct lifecycle_rendition *r =
        c != NULL && c->broadcast.id == broadcast ? lifecycle_rendition_by_id(c, rendition) : NULL;
    const struct lifecycle_segment *newest = r != NULL ? lifecycle_newest(r) : NULL;
    if (newest == NULL || msn > newest->msn || newest->msn - msn >= r->n_segments) {
        return NULL;
    }
    /* Segments before a pause are not at their index. */
    const struct lifecycle_segment *s = r->segments[r->n_segments - 1 - (newest->msn - msn)];
    return s->msn == msn && s->earlier_broadcast == 0 ? s : NULL;
}

static int read_served(struct views *views, const char *channel, uint64_t broadcast,
                       uint32_t rendition, uint64_t msn, struct lifecycle_segment **ret_segment)
{
    struct recording r;
    struct lifecycle_segment *s = NULL;
    int rc = recording_open(views, channel, broadcast, &r);
    rc = rc == 0 ? recording_read_segment(&r, rendition, (int64_t)msn, &s) : rc;
    rc = rc == 0 ? recording_apply_served(&r, rendition, s) : rc;
    recording_close(&r);
    if (rc != 0) {
        lifecycle_segment_free(s);
        return rc;
    }
    *ret_segment = s;
    return 0;
}

static bool is_same_source(const struct lifecycle_recent *a, const struct lifecycle_recent *b)
{
    return a->offset == b->offset && a->broadcast == b->broadcast && a->rendition == b->rendition &&
           strcmp(a->channel, b->channel) == 0;
}

int lifecycle_segment(struct views *views, const char *channel, uint64_t broadcast,
                      uint32_t rendition, uint64_t msn, lifecycle_segment_cb cb, void *data)
{
    const struct lifecycle_segment *live = ring_find(views, channel, broadcast, rendition, msn);
    if (live != NULL) {
        return cb(data, live);
    }
    struct lifecycle_state *state = views_state(views, VIEW_LIFECYCLE);
    if (state == NULL || !name_valid(channel) || rendition > LIFECYCLE_ID_MAX) {
        return WEIR_ENOTFOUND;
    }
    /* Reading the store costs as much as all the rest of a request for a part. */
    struct lifecycle_recent *slot =
        &state->recent[(broadcast + 37ull * rendition + msn) % LIFECYCLE_RECENT_SEGMENTS];
    uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    struct lifecycle_recent used = {.broadcast = broadcast,
                                    .rendition = rendition,
                                    .offset = views_offset(views, VIEW_LIFECYCLE, partition)};
    text_copy(used.channel, sizeof(used.channel), channel);
    int rc = 0;
    if (slot->segment != NULL && slot->segment->msn == msn && is_same_source(slot, &used)) {
        used.segment = slot->segment;
        slot->segment = NULL; /* cb may ask for another one of this slot */
    } else {
        rc = read_served(views, channel, broadcast, rendition, msn, &used.segment);
    }
    if (rc != 0) {
        return rc;
    }
    rc = cb(data, used.segment);
    lifecycle_segment_free(slot->segment);
    *slot = used;
    return rc;
}

int lifecycle_init(struct views *views, const char *channel, uint64_t broadcast, uint32_t rendition,
                   uint32_t init, struct lifecycle_object *ret_object)
{
    struct recording r;
    int rc = rendition > LIFECYCLE_ID_MAX ? WEIR_ENOTFOUND
                                          : recording_open(views, channel, broadcast, &r);
    if (rc != 0) {
        return rc;
    }
    const struct table_key *key = KEY(broadcast_inits, channel, broadcast, rendition, init);
    struct lifecycle_object object;
    bool is_hidden = recording_in_trash(&r) && r.n_clips == 0;
    rc = is_hidden ? WEIR_ENOTFOUND : lifecycle_read_object(r.txn, key, &object);
    recording_close(&r);
    if (rc == 0) {
        *ret_object = object;
        ret_object->n_nodes = recording_has_moved(&r, rendition) ? 0 : object.n_nodes;
    }
    return rc;
}
