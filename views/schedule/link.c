#include "views/schedule/link.h"

#include "views/recording/priv.h"
#include "views/schedule/priv.h"

int event_link_fold(struct lifecycle_fold *f, const Weir__BroadcastEvent *m)
{
    struct lifecycle_broadcast b;
    const struct table_key *key = KEY(event_links, f->name, m->broadcast_id);
    if (m->event == 0 || m->start_ms < 0 || m->end_ms < m->start_ms) {
        return VERDICT_MALFORMED;
    }
    int rc = lifecycle_read_broadcast(f->txn, f->name, m->broadcast_id, &b);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    rc = view_find(f->txn, key);
    if (rc != WEIR_ENOTFOUND) {
        return rc == 0 ? VERDICT_DUPLICATE : rc;
    }
    f->outcome->broadcast = b.id;
    rc = view_put(f->txn, key, &m->base);
    if (rc != 0) {
        return rc;
    }
    return view_put_number(f->txn, KEY(event_broadcasts, f->name, m->event, m->day, b.start_offset),
                           (int64_t)b.id);
}

int event_link_on_delete(struct fold_txn *txn, const char *channel,
                         const struct lifecycle_broadcast *broadcast)
{
    Weir__BroadcastEvent *link = NULL;
    const struct table_key *key = KEY(event_links, channel, broadcast->id);
    int rc = view_get(txn, key, &link);
    if (rc != 0 || link->event == 0) {
        return rc;
    }
    rc = view_delete(
        txn, KEY(event_broadcasts, channel, link->event, link->day, broadcast->start_offset));
    return rc == 0 ? view_delete(txn, key) : rc;
}

int event_link_keeps_title(struct fold_txn *txn, const char *channel,
                           const struct lifecycle_broadcast *broadcast, int64_t append_ms)
{
    if (broadcast->ended_ms == 0 || append_ms - broadcast->ended_ms >= RECORDING_SETTLED_MS) {
        return 0;
    }
    int rc = view_find(txn, KEY(event_links, channel, broadcast->id));
    if (rc == WEIR_ENOTFOUND) {
        return 0;
    }
    return rc == 0 ? 1 : rc;
}

/* --- Queries --- */

int event_link_get(struct views *views, const char *channel, uint64_t broadcast,
                   struct event_link *ret_link)
{
    struct fold_txn *txn = NULL;
    Weir__BroadcastEvent *m = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = view_get(txn, KEY(event_links, channel, broadcast), &m);
    if (rc == 0 && m->event == 0) {
        rc = WEIR_ENOTFOUND;
    }
    if (rc == 0) {
        *ret_link = (struct event_link){m->event, m->day, m->start_ms, m->end_ms};
    }
    views_read_end(txn);
    return rc;
}

struct link_walk {
    event_broadcast_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct link_walk *w = data;
    const struct event_place place = {(uint32_t)stored_number(kv, "day"),
                                      stored_number(kv, "offset")};
    if (kv->value_len != sizeof(uint64_t)) {
        return WEIR_ECORRUPT;
    }
    return w->cb(w->data, place, load_be64(kv->value));
}

int event_broadcasts_before(struct views *views, const char *channel, uint64_t event,
                            struct event_place place, event_broadcast_cb cb, void *data)
{
    struct link_walk w = {cb, data};
    const struct view_range range = {KEY(event_broadcasts, channel, event),
                                     KEY(event_broadcasts, channel, event, place.day, place.offset),
                                     .skip_from = true, .reverse = true};
    const uint32_t partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return views_scan_range(views, VIEW_LIFECYCLE, partition, range, visit, &w);
}
