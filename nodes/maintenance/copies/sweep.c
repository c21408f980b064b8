/* Ends a handover: erases the folders of all broadcasts of the partition, with the files that no
 * record names. That must be durable, because the partition's view is deleted next. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/grow.h"
#include "nodes/maintenance/copies/copies_priv.h"
#include "views/recording/recording.h"

#define PAGE 64

static void erase_next(struct work *work);

static void fail(struct round *r)
{
    r->n_missing++;
    round_end(r);
}

/* --- Erasing --- */

static void on_synced(struct env_io *io, int status)
{
    struct round *r = io->data;
    r->n_running--;
    if (r->copies->stopping) {
        copies_stop_when_done(r->copies);
    } else if (status != 0 && status != WEIR_ENOTFOUND) {
        fail(r);
    } else {
        work_start(&r->work, 0, erase_next);
    }
}

static void on_erased(struct store_erase *erase, int status)
{
    struct round *r = erase->data;
    struct sweep *s = &r->copies->sweep;
    s->sync = (struct env_io){.data = r};
    if (status == 0) {
        env_dir_sync_start(r->copies->node->env, s->parent, &s->sync, on_synced);
    } else {
        on_synced(&s->sync, status);
    }
}

static void erase_next(struct work *work)
{
    struct round *r = work->data;
    struct copies *c = r->copies;
    struct sweep *s = &c->sweep;
    char id[17];
    if (s->n == 0 || round_is_stale(r)) {
        round_end(r);
        return;
    }
    (void)snprintf(id, sizeof(id), "%016" PRIx64, s->broadcasts[--s->n]);
    s->erase.data = r;
    if (store_erase_start(c->node->store, id, &s->erase, on_erased) != 0) {
        fail(r);
        return;
    }
    (void)snprintf(s->parent, sizeof(s->parent), "%s", s->erase.path);
    *strrchr(s->parent, '/') = '\0';
    r->n_running++;
}

/* --- Listing --- */

static int add(void *data, const char *channel, uint64_t broadcast)
{
    const struct round *r = data;
    struct sweep *s = &r->copies->sweep;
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
static void list_page(struct work *work)
{
    struct round *r = work->data;
    struct sweep *s = &r->copies->sweep;
    struct views *views = r->copies->node->views;
    uint32_t view = r->share->view;
    int rc = lifecycle_listed(views, &s->place, PAGE, add_listed, r);
    if (s->place.partition != view) {
        rc = recordings_edited(views, view, add, r);
        rc = rc == 0 ? lifecycle_deleted(views, view, 0, add_deleted, r) : rc;
    }
    if (rc < 0) {
        fail(r);
    } else {
        work_start(work, 0, rc == 0 ? erase_next : list_page);
    }
}

void sweep_start(struct round *r)
{
    struct sweep *s = &r->copies->sweep;
    s->place = (struct lifecycle_place){.partition = r->share->view};
    s->n = 0;
    work_start(&r->work, 0, list_page);
}
