#include "views/snapshot/load.h"

#include <assert.h>
#include <stdlib.h>

#include "views/priv.h"
#include "views/snapshot/unpack.h"

struct snapshot_loader {
    struct view_partition *p;
    int64_t offset;
    struct snapshot_unpacker *unpacker;
};

static void put_entry(void *data, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    const struct snapshot_loader *loader = data;
    view_store_put(loader->p->views->store, key, key_len, value, value_len);
}

static void loader_free(struct snapshot_loader *loader)
{
    loader->p->loading = false;
    snapshot_unpacker_free(loader->unpacker);
    free(loader);
}

/* Passes on the result of a change of the store. */
static int stored(struct views *views, int rc)
{
    views->dirty = true;
    views->damaged = views->damaged || rc != 0;
    return rc;
}

int snapshot_load_begin(struct views *views, const struct snapshot *snapshot,
                        struct snapshot_loader **ret_loader, struct error *err)
{
    const char *name = view_topic_names[snapshot->topic];
    struct view_partition *p = view_partition_get(views, snapshot->topic, snapshot->partition);
    if (p == NULL || views->store == NULL) {
        return error_set(err, WEIR_EINVAL, "snapshot: no view of %s-%u", name, snapshot->partition);
    }
    assert(!views->folding && !p->loading);
    if (snapshot->layout != views->view[snapshot->topic].ops->version) {
        return error_set(err, WEIR_EVERSION, "snapshot of %s-%u: layout %u is unknown", name,
                         snapshot->partition, snapshot->layout);
    }
    struct snapshot_loader *loader = calloc(1, sizeof(*loader));
    if (loader == NULL) {
        return error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
    }
    *loader = (struct snapshot_loader){.p = p, .offset = snapshot->offset};
    loader->unpacker = snapshot_unpacker_new(snapshot, put_entry, loader);
    int rc = loader->unpacker != NULL ? stored(views, view_wipe(p, err))
                                      : error_set(err, WEIR_ENOMEM, "snapshot: out of memory");
    if (rc != 0) {
        loader_free(loader);
        return rc;
    }
    stop_clear(p);
    p->loading = true;
    p->next = p->results_from = 0;
    *ret_loader = loader;
    return 0;
}

int snapshot_load_chunk(struct snapshot_loader *loader, const uint8_t *chunk, size_t len,
                        struct error *err)
{
    struct views *views = loader->p->views;
    int rc = snapshot_unpacker_feed(loader->unpacker, chunk, len, err);
    int written = stored(views, view_store_write(views->store, rc == 0 ? err : NULL));
    return rc == 0 ? written : rc;
}

void snapshot_load_abort(struct snapshot_loader *loader)
{
    struct view_partition *p = loader->p;
    loader_free(loader);
    (void)stored(p->views, view_partition_load(p, NULL)); /* deletes keys without an offset */
}

int snapshot_load_end(struct snapshot_loader *loader, struct error *err)
{
    struct view_partition *p = loader->p;
    struct views *views = p->views;
    uint8_t key[VIEW_PREFIX_SIZE];
    uint8_t value[8];
    int rc = snapshot_unpacker_end(loader->unpacker, err);
    if (rc == 0) {
        view_prefix(key, p->topic, p->partition);
        store_le64(value, (uint64_t)loader->offset);
        view_store_put(views->store, key, sizeof(key), value, sizeof(value));
        rc = stored(views, view_store_write(views->store, err));
    }
    if (rc != 0) {
        snapshot_load_abort(loader);
        return rc;
    }
    loader_free(loader);
    rc = stored(views, view_partition_load(p, err));
    if (rc == 0) {
        view_partition_skipped(p);
    }
    return rc;
}
