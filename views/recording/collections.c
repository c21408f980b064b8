#include "views/recording/collections.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "views/recording/priv.h"

/* --- Lists of ids --- */

struct id_list {
    size_t n;
    uint64_t ids[COLLECTION_VIDEOS_MAX];
};

/* `n`: it is absent. */
static size_t index_of(const uint64_t *ids, size_t n, uint64_t id)
{
    size_t i = 0;
    while (i < n && ids[i] != id) {
        i++;
    }
    return i;
}

static int id_list_copy(const uint64_t *ids, size_t n, struct id_list *ret)
{
    if (n > COLLECTION_VIDEOS_MAX) {
        return WEIR_ECORRUPT;
    }
    for (ret->n = 0; ret->n < n; ret->n++) {
        ret->ids[ret->n] = ids[ret->n];
    }
    return 0;
}

static void id_list_remove(struct id_list *list, uint64_t id)
{
    const size_t at = index_of(list->ids, list->n, id);
    if (at < list->n) {
        list->n--;
        memmove(&list->ids[at], &list->ids[at + 1], (list->n - at) * sizeof(id));
    }
}

static void id_list_insert(struct id_list *list, size_t at, uint64_t id)
{
    assert(at <= list->n && list->n < COLLECTION_VIDEOS_MAX);
    memmove(&list->ids[at + 1], &list->ids[at], (list->n - at) * sizeof(id));
    list->ids[at] = id;
    list->n++;
}

/* --- Stored state --- */

/* With WEIR_ENOTFOUND, *ret is an empty one. */
static int collection_get(struct fold_txn *txn, const char *channel, uint64_t id,
                          Weir__Collection **ret)
{
    int rc = view_get(txn, KEY(collection_contents, channel, id), ret);
    return rc == 0 && (*ret)->title[0] == '\0' ? WEIR_ENOTFOUND : rc;
}

static int order_get(struct fold_txn *txn, const char *channel, struct id_list *ret)
{
    Weir__CollectionOrder *order = NULL;
    int rc = view_get(txn, KEY(collection_order, channel), &order);
    return rc == 0 ? id_list_copy(order->collections, order->n_collections, ret) : rc;
}

static int order_put(struct lifecycle_fold *f, struct id_list *list)
{
    Weir__CollectionOrder order = WEIR__COLLECTION_ORDER__INIT;
    const struct table_key *key = KEY(collection_order, f->name);
    order.collections = list->ids;
    order.n_collections = list->n;
    return list->n > 0 ? view_put(f->txn, key, &order.base) : view_delete(f->txn, key);
}

/* --- The fold --- */

static bool is_valid_edit(const Weir__CollectionEdit *m)
{
    const bool sets_title = (m->which & COLLECTION_TITLE) != 0;
    if (sets_title ? m->title[0] == '\0' : m->creates) {
        return false;
    }
    return m->id != 0 && text_valid_within(m->title, LIFECYCLE_TITLE_MAX) &&
           text_lines_valid(m->description, DETAILS_DESCRIPTION_MAX);
}

static int place_collection(struct lifecycle_fold *f, const Weir__CollectionEdit *m)
{
    struct id_list order;
    if (!m->creates && m->position == 0) {
        return VERDICT_OK;
    }
    int rc = order_get(f->txn, f->name, &order);
    if (rc != 0) {
        return rc;
    }
    id_list_remove(&order, m->id);
    if (order.n >= COLLECTIONS_MAX) {
        return VERDICT_LIMIT;
    }
    const size_t wanted = m->position != 0 ? m->position - 1 : order.n;
    id_list_insert(&order, MIN(wanted, order.n), m->id);
    return order_put(f, &order);
}

int collection_fold_edit(struct lifecycle_fold *f, const Weir__CollectionEdit *m)
{
    Weir__Collection *c = NULL;
    if (!is_valid_edit(m)) {
        return VERDICT_MALFORMED;
    }
    int rc = collection_get(f->txn, f->name, m->id, &c);
    if (rc == 0 && m->creates) {
        return VERDICT_EXISTS;
    }
    if (rc != 0 && (rc != WEIR_ENOTFOUND || !m->creates)) {
        return recording_verdict(rc);
    }
    rc = place_collection(f, m);
    if (rc != VERDICT_OK) {
        return rc;
    }
    if ((m->which & COLLECTION_TITLE) != 0) {
        c->title = m->title;
    }
    if ((m->which & COLLECTION_DESCRIPTION) != 0) {
        c->description = m->description;
    }
    return view_put(f->txn, KEY(collection_contents, f->name, m->id), &c->base);
}

int collection_fold_delete(struct lifecycle_fold *f, const Weir__CollectionDelete *m)
{
    struct id_list order;
    const struct table_key *key = KEY(collection_contents, f->name, m->id);
    int rc = view_find(f->txn, key);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    rc = order_get(f->txn, f->name, &order);
    if (rc != 0) {
        return rc;
    }
    id_list_remove(&order, m->id);
    rc = order_put(f, &order);
    return rc == 0 ? view_delete(f->txn, key) : rc;
}

static int drop_deleted(struct lifecycle_fold *f, struct id_list *videos)
{
    size_t n_kept = 0;
    for (size_t i = 0; i < videos->n; i++) {
        int rc = view_find(f->txn, KEY(broadcast_summaries, f->name, videos->ids[i]));
        if (rc == 0) {
            videos->ids[n_kept++] = videos->ids[i];
        } else if (rc != WEIR_ENOTFOUND) {
            return rc;
        }
    }
    videos->n = n_kept;
    return 0;
}

/* The first video from `before` on that the record does not move. 0: the end. */
static uint64_t anchor_of(const struct id_list *videos, const Weir__CollectionVideos *m)
{
    for (size_t i = index_of(videos->ids, videos->n, m->before); i < videos->n; i++) {
        if (index_of(m->broadcasts, m->n_broadcasts, videos->ids[i]) == m->n_broadcasts) {
            return videos->ids[i];
        }
    }
    return 0;
}

static int add_videos(struct lifecycle_fold *f, const Weir__CollectionVideos *m,
                      struct id_list *videos)
{
    struct id_list added;
    int rc = id_list_copy(m->broadcasts, m->n_broadcasts, &added);
    if (rc == 0) {
        rc = drop_deleted(f, &added);
    }
    if (rc == 0 && videos->n + added.n > COLLECTION_VIDEOS_MAX) {
        rc = drop_deleted(f, videos);
    }
    if (rc != 0) {
        return rc;
    }
    const uint64_t anchor = anchor_of(videos, m);
    for (size_t i = 0; i < added.n; i++) {
        id_list_remove(videos, added.ids[i]);
        if (videos->n < COLLECTION_VIDEOS_MAX) {
            id_list_insert(videos, index_of(videos->ids, videos->n, anchor), added.ids[i]);
        }
    }
    return 0;
}

int collection_fold_videos(struct lifecycle_fold *f, const Weir__CollectionVideos *m)
{
    Weir__Collection *stored = NULL;
    struct id_list videos;
    if (m->n_broadcasts > COLLECTION_CHANGE_MAX) {
        return VERDICT_MALFORMED;
    }
    int rc = collection_get(f->txn, f->name, m->id, &stored);
    if (rc != 0) {
        return recording_verdict(rc);
    }
    if (m->before != 0 && !collection_has(stored, m->before)) {
        return VERDICT_ORDER;
    }
    rc = id_list_copy(stored->broadcasts, stored->n_broadcasts, &videos);
    if (rc == 0 && !m->removes) {
        rc = add_videos(f, m, &videos);
    }
    if (rc != 0) {
        return rc;
    }
    for (size_t i = 0; m->removes && i < m->n_broadcasts; i++) {
        id_list_remove(&videos, m->broadcasts[i]);
    }
    Weir__Collection changed = *stored;
    changed.broadcasts = videos.ids;
    changed.n_broadcasts = videos.n;
    return view_put(f->txn, KEY(collection_contents, f->name, m->id), &changed.base);
}

/* --- Queries --- */

bool collection_has(const Weir__Collection *c, uint64_t broadcast)
{
    return index_of(c->broadcasts, c->n_broadcasts, broadcast) < c->n_broadcasts;
}

int collection_find(struct views *views, const char *channel, uint64_t id, collection_cb cb,
                    void *data)
{
    struct fold_txn *txn = NULL;
    Weir__Collection *c = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = collection_get(txn, channel, id, &c);
    if (rc == 0) {
        rc = cb(data, id, c);
    }
    views_read_end(txn);
    return rc;
}

int collections_each(struct views *views, const char *channel, collection_cb cb, void *data)
{
    struct fold_txn *txn = NULL;
    struct id_list order;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = order_get(txn, channel, &order);
    views_read_end(txn);
    for (size_t i = 0; rc == 0 && i < order.n; i++) {
        rc = collection_find(views, channel, order.ids[i], cb, data);
    }
    return rc;
}
