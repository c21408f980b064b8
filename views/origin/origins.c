/* Which origins a copy has. They are one value, because each request for video reads them. */
#include "views/origin/priv.h"

int origins_read(struct fold_txn *txn, const char *channel, uint64_t copy,
                 Weir__CopyOrigins **ret_origins)
{
    return view_get(txn, KEY(copy_origins, channel, copy), (void *)ret_origins);
}

int origins_write(struct lifecycle_fold *f, uint64_t copy, const Weir__CopyOrigins *origins)
{
    return view_put(f->txn, KEY(copy_origins, f->name, copy), &origins->base);
}

/* n_all: it is none of them. */
static size_t index_of(const Weir__CopyOrigins *origins, uint64_t origin)
{
    size_t i = 0;
    while (i < origins->n_all && origins->all[i]->broadcast_id != origin) {
        i++;
    }
    return i;
}

int origins_add(struct lifecycle_fold *f, uint64_t copy, Weir__CopyOrigin origin)
{
    const struct table_key *entry = KEY(copy_index, f->name, origin.broadcast_id, copy);
    Weir__CopyOrigins *old = NULL;
    int rc = view_find(f->txn, entry);
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    rc = origins_read(f->txn, f->name, copy, &old);
    if (rc != 0) {
        return rc;
    }
    Weir__CopyOrigins grown = *old;
    grown.all = (Weir__CopyOrigin **)fold_alloc(f->txn, (old->n_all + 1) * sizeof(void *));
    if (grown.all == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < old->n_all; i++) {
        grown.all[i] = old->all[i];
    }
    grown.all[grown.n_all++] = &origin;
    rc = origins_write(f, copy, &grown);
    return rc == 0 ? view_set(f->txn, entry, true) : rc;
}

int origins_remove(struct lifecycle_fold *f, uint64_t copy, uint64_t origin)
{
    Weir__CopyOrigins *origins = NULL;
    int rc = origins_read(f->txn, f->name, copy, &origins);
    if (rc != 0) {
        return rc;
    }
    size_t i = index_of(origins, origin);
    if (i < origins->n_all) {
        origins->all[i] = origins->all[--origins->n_all];
    }
    rc = origins_write(f, copy, origins);
    return rc == 0 ? view_delete(f->txn, KEY(copy_index, f->name, origin, copy)) : rc;
}

int origins_on_drop(struct lifecycle_fold *f, uint64_t copy)
{
    Weir__CopyOrigins *origins = NULL;
    int rc = origins_read(f->txn, f->name, copy, &origins);
    for (size_t i = 0; rc == 0 && i < origins->n_all; i++) {
        rc = view_delete(f->txn, KEY(copy_index, f->name, origins->all[i]->broadcast_id, copy));
    }
    return rc;
}

/* --- The trash --- */

struct trashing {
    struct lifecycle_fold *f;
    bool in_trash;
};

static int mark_copy(void *data, const struct stored_key *kv)
{
    const struct trashing *t = data;
    const uint64_t copy = (uint64_t)stored_number(kv, "broadcast");
    Weir__CopyOrigins *origins = NULL;
    int rc = origins_read(t->f->txn, t->f->name, copy, &origins);
    if (rc != 0) {
        return rc;
    }
    size_t i = index_of(origins, (uint64_t)stored_number(kv, "origin"));
    if (i == origins->n_all) {
        return WEIR_ECORRUPT;
    }
    origins->all[i]->in_trash = t->in_trash;
    rc = origins_write(t->f, copy, origins);
    if (rc == 0 && t->in_trash) {
        rc = recording_note_removal(t->f, copy);
    }
    return rc == 0 ? copies_report(t->f, copy) : rc;
}

int origins_on_trash(struct lifecycle_fold *f, uint64_t origin, bool in_trash)
{
    struct trashing t = {f, in_trash};
    return view_scan(f->txn, KEY(copy_index, f->name, origin), mark_copy, &t);
}

/* --- Queries --- */

int origins_of_copy(struct views *views, const char *channel, uint64_t copy, copy_origin_cb cb,
                    void *data)
{
    struct fold_txn *txn = NULL;
    Weir__CopyOrigins *origins = NULL;
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = origins_read(txn, channel, copy, &origins);
    for (size_t i = 0; rc == 0 && i < origins->n_all; i++) {
        const Weir__CopyOrigin *o = origins->all[i];
        const struct copy_origin origin = {.broadcast = o->broadcast_id,
                                           .started_ms = o->started_ms,
                                           .audience = o->audience,
                                           .withholds = o->in_trash || origins->pending_cuts > 0};
        rc = cb(data, &origin);
    }
    views_read_end(txn);
    return rc;
}

struct copy_walk {
    origin_copy_cb cb;
    void *data;
};

static int visit_copy(void *data, const struct stored_key *kv)
{
    const struct copy_walk *w = data;
    return w->cb(w->data, (uint64_t)stored_number(kv, "broadcast"));
}

int copies_of_origin(struct views *views, const char *channel, uint64_t origin, origin_copy_cb cb,
                     void *data)
{
    const struct view_range all = {.prefix = KEY(copy_index, channel, origin)};
    return lifecycle_scan(views, all, visit_copy, &(struct copy_walk){cb, data});
}
