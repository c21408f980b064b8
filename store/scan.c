/* Looks for an object: for its suspect mark, its own file, and then in its pack. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "store/pack.h"

static void scan_end(struct store_scan *scan, int status)
{
    struct store *s = scan->store;
    scan->cb(scan, status);
    store_release(s);
}

/* The objects of a pack with unreadable tables count as missing, so that they are fetched again. */
static int run_pack(struct env_call *call)
{
    struct store_scan *scan = call->data;
    struct media_pack pack;
    int rc = media_pack_open(store_env(scan->store), store_dir(scan->store), scan->object,
                             PACK_EXISTING, &pack);
    if (rc != 0) {
        return rc == WEIR_ECORRUPT ? WEIR_ENOTFOUND : rc;
    }
    rc = media_pack_mend(&pack);
    media_pack_close(&pack);
    if (rc != 0) {
        return rc;
    }
    scan->size = media_pack_object_size(&pack);
    return scan->size > 0 ? 0 : WEIR_ENOTFOUND;
}

static void on_pack(struct env_call *call, int status)
{
    scan_end(call->data, status);
}

static void on_file(struct env_io *io, int status)
{
    struct store_scan *scan = io->data;
    if (status == WEIR_ENOTFOUND && store_can_pack(scan->object)) {
        env_call_start(store_env(scan->store), store_pack_key(scan->object), &scan->call, run_pack,
                       on_pack);
        return;
    }
    scan->size = status == 0 ? io->offset : 0;
    scan_end(scan, status);
}

static void on_mark(struct env_io *io, int status)
{
    struct store_scan *scan = io->data;
    scan->suspect = status == 0;
    if (status != 0 && status != WEIR_ENOTFOUND) {
        scan_end(scan, status);
        return;
    }
    scan->path[strlen(scan->path) - 1] = 0;
    env_path_size_start(store_env(scan->store), scan->path, &scan->io, on_file);
}

int store_scan_start(struct store *s, const char *object, struct store_scan *scan,
                     void (*cb)(struct store_scan *scan, int status))
{
    static_assert(sizeof(scan->path) == STORE_PATH_MAX, "store.h");
    if (store_is_closing(s)) {
        return WEIR_ECLOSED;
    }
    if (!store_object_valid(object)) {
        return WEIR_EINVAL;
    }
    scan->store = s;
    scan->cb = cb;
    scan->size = 0;
    scan->io = (struct env_io){.data = scan};
    scan->call = (struct env_call){.data = scan};
    memcpy(scan->object, object, strlen(object) + 1);
    (void)snprintf(scan->path, STORE_PATH_MAX, "%s/%.2s/%s" STORE_SUSPECT_SUFFIX, store_dir(s),
                   object, object);
    env_path_size_start(store_retain(s), scan->path, &scan->io, on_mark);
    return 0;
}
