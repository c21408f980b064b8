/* Ends a handover: erases the folders of all broadcasts of the partition, with the files that no
 * record names. That must be durable, because the partition's view is deleted next. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/grow.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "store/await.h"
#include "views/recording/recording.h"

#define PAGE 64

struct sweep {
    const struct round *round;
    uint64_t *broadcasts;
    size_t n, cap;
};

/* --- Listing --- */

static int add(void *data, const char *channel, uint64_t broadcast)
{
    struct sweep *s = data;
    const struct round *r = s->round;
    if (homes_partition(r->copies->node->homes, channel) != r->share->partition) {
        return 0;
    }
    uint64_t *list = grow(s->broadcasts, s->n, &s->cap, sizeof(*list));
    if (list == NULL) {
        return WEIR_ENOMEM;
    }
    s->broadcasts = list;
    list[s->n++] = broadcast;
    return 0;
}

static int add_listed(void *data, const char *channel, const struct lifecycle_broadcast *b)
{
    return add(data, channel, b->id);
}

static int add_deleted(void *data, const char *channel, uint64_t broadcast, bool more)
{
    (void)more;
    return add(data, channel, broadcast);
}

/* Deleted broadcasts come last, so that none is missed that is deleted meanwhile. */
static int list_broadcasts(struct sweep *s)
{
    struct views *views = s->round->copies->node->views;
    const uint32_t view = s->round->share->view;
    struct lifecycle_place place = {.partition = view};
    for (;;) {
        int rc = fiber_sleep(0);
        if (rc != 0) {
            return rc;
        }
        rc = lifecycle_listed(views, &place, PAGE, add_listed, s);
        if (place.partition != view) {
            break; /* an error is that of the next partition, which this node may not hold */
        }
        if (rc <= 0) {
            return rc;
        }
    }
    const int rc = recordings_edited(views, view, add, s);
    return rc != 0 ? rc : lifecycle_deleted(views, view, 0, add_deleted, s);
}

/* --- Erasing --- */

/* One operation with its sync, so that a stop never leaves an erasure that is not durable. */
struct erasure {
    struct env *env;
    struct store_wait wait;
    struct store_erase erase;
    struct env_io sync;
    char parent[1024];
};

static void on_synced(struct env_io *io, int status)
{
    store_wait_on_done(io->data, status);
}

static void on_erased(struct store_erase *erase, int status)
{
    struct erasure *e = erase->data;
    if (status != 0) {
        store_wait_on_done(&e->wait, status);
        return;
    }
    (void)snprintf(e->parent, sizeof(e->parent), "%s", erase->path);
    *strrchr(e->parent, '/') = '\0';
    env_dir_sync_start(e->env, e->parent, &e->sync, on_synced);
}

static int erase_folder(const struct node *node, uint64_t broadcast)
{
    struct erasure e = {.env = node->env, .erase.data = &e, .sync.data = &e.wait};
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, broadcast);
    if (store_wait_begin(&e.wait) != 0) {
        return WEIR_ECLOSED;
    }
    const int rc = store_wait_end(&e.wait, store_erase_start(node->store, id, &e.erase, on_erased));
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

static int list_and_erase(struct sweep *s)
{
    int rc = list_broadcasts(s);
    if (rc != 0) {
        return rc;
    }
    for (;;) {
        rc = fiber_sleep(0);
        if (rc != 0 || s->n == 0) {
            return rc;
        }
        if (round_is_stale(s->round)) {
            return WEIR_EUNAVAILABLE;
        }
        rc = erase_folder(s->round->copies->node, s->broadcasts[--s->n]);
        if (rc != 0) {
            return rc;
        }
    }
}

int sweep_share(struct round *r)
{
    struct sweep s = {.round = r};
    const int rc = list_and_erase(&s);
    free(s.broadcasts);
    return rc;
}
