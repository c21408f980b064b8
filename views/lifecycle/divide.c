/* What a live channel takes along when its stream continues as a new broadcast.
 *
 * Live playlists and the next worker need the newest segments of each rendition, also after their
 * broadcast is deleted. So a division copies the rings into broadcast_tails. */
#include <string.h>

#include "views/recording/priv.h"

/* After a cut, other renditions may still commit video of its range for so long. */
#define AFTER_CUT_US 10000000

bool lifecycle_can_divide(const struct lifecycle_channel *c)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    const struct lifecycle_segment *newest = source != NULL ? lifecycle_newest(source) : NULL;
    if (newest == NULL || newest->earlier_broadcast != 0 || c->has_cuts_ahead) {
        return false;
    }
    return c->cut_us == 0 || source->end_us > c->cut_us + AFTER_CUT_US;
}

/* --- The copies --- */

int lifecycle_put_tail(struct fold_txn *txn, const char *channel, uint32_t rendition,
                       const struct lifecycle_segment *s)
{
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    bytes_put_be64(&b, s->earlier_broadcast);
    lifecycle_encode_segment(&b, s);
    return view_put_bytes(txn, KEY(broadcast_tails, channel, rendition, s->msn), &b);
}

int lifecycle_carry_rendition(struct fold_txn *txn, const struct lifecycle_channel *c,
                              struct lifecycle_rendition *r, uint64_t from_broadcast)
{
    for (unsigned i = 0; i < r->n_segments; i++) {
        struct lifecycle_segment *s = r->segments[i];
        if (s->earlier_broadcast == 0) {
            s->earlier_broadcast = from_broadcast;
        }
        int rc = lifecycle_put_tail(txn, c->name, r->id, s);
        if (rc != 0) {
            return rc;
        }
    }
    if (r->n_segments == 0 || r->segments[0]->msn >= r->format_msn) {
        r->format_msn = 0; /* no live playlist has the earlier formats */
    }
    r->peak_bandwidth = 0;
    r->init = 0;
    memset(r->init_object, 0, sizeof(r->init_object));
    return lifecycle_put_rendition(txn, c, r);
}

static int load_segment(void *data, const struct stored_key *kv)
{
    struct lifecycle_rendition *r = data;
    struct lifecycle_segment *s = NULL;
    if (r->n_segments == LIFECYCLE_RING_SEGMENTS) {
        return 1;
    }
    if (kv->value_len < 8) {
        return WEIR_ECORRUPT;
    }
    int rc = lifecycle_decode_segment((uint64_t)stored_number(kv, "msn"), kv->value + 8,
                                      kv->value_len - 8, &s);
    if (rc != 0) {
        return rc;
    }
    s->earlier_broadcast = load_be64(kv->value);
    r->segments[r->n_segments++] = s;
    return 0;
}

int lifecycle_tail_load(struct fold_txn *txn, const struct lifecycle_channel *c,
                        struct lifecycle_rendition *r)
{
    const struct view_range range = {KEY(broadcast_tails, c->name, r->id), .reverse = true};
    int rc = view_scan_range(txn, range, load_segment, r);
    return rc < 0 ? rc : 0;
}

static int mark_removed(struct fold_txn *txn, const char *channel,
                        const struct lifecycle_rendition *r)
{
    struct recording earlier = {0};
    for (unsigned i = 0; i < r->n_segments && r->segments[i]->earlier_broadcast != 0; i++) {
        struct lifecycle_segment *s = r->segments[i];
        int rc = 0;
        if (earlier.id != s->earlier_broadcast) {
            rc = recording_load(txn, channel, s->earlier_broadcast, &earlier);
        }
        if (rc != 0 && rc != WEIR_ENOTFOUND) {
            return rc;
        }
        earlier.moved = false; /* the nodes are stored again, so they must stay as they are */
        rc = recording_apply_served(&earlier, r->id, s);
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

int lifecycle_tail_mark_removed(struct fold_txn *txn, struct lifecycle_channel *c)
{
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < c->n_renditions; i++) {
        rc = mark_removed(txn, c->name, c->renditions[i]);
    }
    return rc;
}

/* --- Queries --- */

static int take_streamed(void *ret_broadcast, const struct stored_key *kv)
{
    int rc = lifecycle_read_ordered(kv, ret_broadcast);
    return rc != 0 ? rc : !lifecycle_is_upload(ret_broadcast);
}

static bool is_continued_by(const struct lifecycle_broadcast *a,
                            const struct lifecycle_broadcast *b)
{
    return strcmp(a->reason, LIFECYCLE_REASON_DIVIDED) == 0 && a->ended_ms == b->started_ms;
}

static uint64_t find_neighbour(struct fold_txn *txn, const char *channel, uint64_t id,
                               enum lifecycle_side side)
{
    const bool before = side == LIFECYCLE_BEFORE;
    struct lifecycle_broadcast own, other;
    if (lifecycle_read_broadcast(txn, channel, id, &own) != 0) {
        return 0;
    }
    const struct view_range range = {
        KEY(broadcast_order, channel),
        KEY(broadcast_order, channel, own.start_offset + (before ? -1 : 1)), .reverse = before};
    if (view_scan_range(txn, range, take_streamed, &other) != 1 || other.trash.offset != 0) {
        return 0;
    }
    bool touches = before ? is_continued_by(&other, &own) : is_continued_by(&own, &other);
    return touches ? other.id : 0;
}

uint64_t lifecycle_neighbour(struct views *views, const char *channel, uint64_t broadcast,
                             enum lifecycle_side side)
{
    struct fold_txn *txn = NULL;
    if (lifecycle_read_begin(views, channel, &txn) != 0) {
        return 0;
    }
    uint64_t id = find_neighbour(txn, channel, broadcast, side);
    views_read_end(txn);
    return id;
}
