/* Removes a broadcast from a node. */
#include "store/inner.h"

#define FILES_AT_ONCE 256 /* live parts need the io threads, too */

static void on_some_removed(struct env_io *io, int status)
{
    struct store_erase *e = io->data;
    struct store *s = e->store;
    if (status == WEIR_EBUSY) {
        env_dir_empty_start(store_retain(s), e->path, FILES_AT_ONCE, &e->io, on_some_removed);
    } else {
        e->cb(e, status);
    }
    store_release(s);
}

int store_erase_start(struct store *s, const char *broadcast, struct store_erase *e,
                      void (*cb)(struct store_erase *erase, int status))
{
    int rc = store_forget(s, broadcast, e->path, sizeof(e->path));
    if (rc != 0) {
        return rc;
    }
    e->store = s;
    e->cb = cb;
    e->io = (struct env_io){.data = e};
    env_dir_empty_start(store_retain(s), e->path, FILES_AT_ONCE, &e->io, on_some_removed);
    return 0;
}
