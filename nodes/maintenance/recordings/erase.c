/* Erases the files that the view no longer needs, one broadcast at a time. It goes by the folder's
 * listing, so that it also finds files without a record.
 *
 * A folder is checked after a record that removes something, when an unwanted file arrives late,
 * and after every start: an erasure may not have survived a power failure. */
#include <inttypes.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fault.h"
#include "base/logging.h"
#include "nodes/maintenance/recordings/recordings_priv.h"
#include "views/stop/stop.h"
#include "views/upload/upload.h"

#define WAIT_US      250000u /* for the view, or after an error */
#define REMOVALS_MAX 16      /* at once: live parts need the io threads, too */
#define NAMES_MAX    (1u << 30)

struct folder {
    uint64_t broadcast;
    struct list link;
    bool complained;
    char channel[NAME_LEN_MAX + 1];
};

static void on_slice(struct work *work);

static int by_broadcast(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

static struct folder *find(struct erase *e, uint64_t broadcast)
{
    struct folder **found = tfind(&broadcast, &e->folders, by_broadcast);
    return found != NULL ? *found : NULL;
}

static int enqueue(void *data, const char *channel, uint64_t broadcast)
{
    struct erase *e = data;
    struct folder *f = find(e, broadcast);
    if (f == NULL && (f = calloc(1, sizeof(*f))) != NULL) {
        f->broadcast = broadcast;
        (void)snprintf(f->channel, sizeof(f->channel), "%s", channel);
        list_init(&f->link);
        if (tsearch(f, &e->folders, by_broadcast) == NULL) {
            free(f);
            f = NULL;
        }
    }
    if (f == NULL) {
        return WEIR_ENOMEM;
    }
    list_remove(&f->link);
    list_push_back(e->queue.next, &f->link); /* the newest first */
    return 0;
}

void erase_broadcast(struct recordings *r, const char *channel, uint64_t broadcast)
{
    struct erase *e = &r->erase;
    e->loaded = e->loaded && enqueue(e, channel, broadcast) == 0;
    metric_set(e->pending, 1);
    if (e->idle) {
        e->idle = false;
        work_start(&e->work, 0, on_slice);
    }
}

void erase_reload(struct recordings *r)
{
    struct erase *e = &r->erase;
    e->loaded = false;
    metric_set(e->pending, 1);
    if (e->idle) {
        e->idle = false;
        work_start(&e->work, 0, on_slice);
    }
}

static int enqueue_deleted(void *data, const char *channel, uint64_t broadcast, bool more)
{
    (void)more;
    return enqueue(data, channel, broadcast);
}

static bool load(struct erase *e)
{
    struct views *views = e->recordings->node->views;
    int rc = views_running_are_ready(views) ? 0 : WEIR_EUNAVAILABLE;
    for (uint32_t i = 0; rc == 0 && i < views_partitions(views, VIEW_LIFECYCLE); i++) {
        if (!views_can_read(views, VIEW_LIFECYCLE, i)) {
            continue;
        }
        rc = recordings_edited(views, i, enqueue, e);
        if (rc == 0) {
            rc = uploads_unfinished(views, i, enqueue, e);
        }
        rc = rc == 0 ? lifecycle_deleted(views, i, 0, enqueue_deleted, e) : rc;
    }
    return rc == 0;
}

void erase_note_file(struct recordings *recordings, const char *object)
{
    struct erase *e = &recordings->erase;
    struct views *views = e->recordings->node->views;
    const struct folder *f = find(e, strtoull(object, NULL, 16));
    struct recording r;
    if (f == NULL || !views_hold_key(views, VIEW_LIFECYCLE, f->channel)) {
        return;
    }
    if (recording_open(views, f->channel, f->broadcast, &r) != 0 ||
        recording_discards(&r, lifecycle_live(views, f->channel), strchr(object, '/') + 1, false) !=
            0) {
        erase_broadcast(e->recordings, f->channel, f->broadcast);
    }
    recording_close(&r);
}

/* --- A folder --- */

static void note(struct erase *e, int status)
{
    e->failed = e->failed || status < 0;
    if (status < 0 && status != WEIR_EBUSY && status != WEIR_EUNAVAILABLE && !e->now->complained) {
        e->now->complained = true;
        log_warn("recording_not_removed", "broadcast=%016" PRIx64 " error=\"%s\"",
                 e->now->broadcast, error_name(status));
    }
}

static void on_disk(struct erase *e, int status)
{
    e->running = false;
    note(e, status == WEIR_ENOTFOUND ? 0 : status);
    if (e->recordings->stopping) {
        recordings_maybe_stopped(e->recordings);
    } else {
        work_start(&e->work, 0, on_slice);
    }
}

static void on_erased(struct store_erase *store, int status)
{
    on_disk(store->data, status);
}

static void on_listed(struct store_list *list, int status)
{
    on_disk(list->data, status);
}

static int is_this(void *data, const char *channel, uint64_t broadcast, bool more)
{
    (void)channel;
    (void)more;
    return broadcast == *(uint64_t *)data ? 1 : 2;
}

static void folder_begin(struct erase *e)
{
    const struct node *node = e->recordings->node;
    struct folder *f = e->now = list_entry(list_pop(&e->queue), struct folder, link);
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, f->broadcast);
    bytes_init(&e->names, NAMES_MAX);
    e->at = 0;
    e->failed = false;
    e->running = true;
    int rc =
        lifecycle_deleted(node->views, views_partition(node->views, VIEW_LIFECYCLE, f->channel),
                          f->broadcast - 1, is_this, &f->broadcast);
    if (rc != 1) {
        store_list_start(node->store, id, STORE_LIST_ALL, &e->names, &e->list, on_listed);
    } else if ((rc = store_erase_start(node->store, id, &e->store, on_erased)) != 0) {
        on_disk(e, rc);
    }
}

static void on_removed(void *data, int status)
{
    struct erase *e = data;
    note(e, status == WEIR_ENOTFOUND ? 0 : status);
    if (--e->n_removing == 0) {
        on_disk(e, 0);
    }
}

static int check_file(struct erase *e, struct recording *r, const char *name)
{
    const struct node *node = e->recordings->node;
    char object[STORE_OBJECT_NAME_MAX + 2];
    (void)snprintf(object, sizeof(object), "%016" PRIx64 "/%.*s", r->id, (int)strcspn(name, "~"),
                   name);
    int rc = store_object_valid(object)
                 ? recording_discards(r, lifecycle_live(node->views, r->channel),
                                      strchr(object, '/') + 1, false)
                 : 0;
    if (rc == 1) {
        rc = store_remove(node->store, object, on_removed, e);
        e->n_removing += rc == 0;
    }
    return rc;
}

static void folder_step(struct erase *e)
{
    const struct node *node = e->recordings->node;
    struct recording r;
    int rc = recording_open(node->views, e->now->channel, e->now->broadcast, &r);
    note(e, rc);
    for (bool time_left = true; rc == 0 && time_left && e->at < e->names.len;) {
        const char *name = (const char *)e->names.data + e->at;
        e->at += strlen(name) + 1;
        note(e, check_file(e, &r, name));
        time_left = work_has_time(&e->work) && e->n_removing < REMOVALS_MAX;
    }
    e->at = rc == 0 ? e->at : e->names.len;
    recording_close(&r);
}

static void on_slice(struct work *work)
{
    struct erase *e = work->data;
    e->loaded = e->loaded || load(e);
    if (!e->loaded || fault_on("erasure_skipped")) {
        work_start(work, WAIT_US, on_slice);
    } else if (e->now != NULL && e->at < e->names.len) {
        folder_step(e);
        e->running = e->n_removing > 0;
        if (!e->running) {
            work_start(work, 0, on_slice);
        }
    } else if (e->now != NULL) {
        /* A view is dropped only after all its files (nodes/maintenance/copies/sweep.c). */
        e->failed = e->failed &&
                    views_hold_key(e->recordings->node->views, VIEW_LIFECYCLE, e->now->channel);
        if (e->failed && list_empty(&e->now->link)) {
            list_push_back(&e->queue, &e->now->link);
        }
        bytes_close(&e->names);
        e->now = NULL;
        work_start(work, e->failed ? WAIT_US : 0, on_slice);
    } else if (!list_empty(&e->queue)) {
        folder_begin(e);
    } else {
        e->idle = true;
        metric_set(e->pending, 0);
    }
}

int erase_open(struct recordings *r, struct error *err)
{
    struct erase *e = &r->erase;
    e->recordings = r;
    if (work_init(r->node->env, &e->work) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    e->work.data = e->store.data = e->list.data = e;
    e->pending = metric_gauge("weir_erasure_pending", "",
                              "1 while this node's disk may hold cut or deleted video.");
    metric_set(e->pending, 1);
    list_init(&e->queue);
    work_start(&e->work, WAIT_US, on_slice);
    return 0;
}

void erase_close(struct recordings *r)
{
    work_close(&r->erase.work);
}

void erase_free(struct recordings *r)
{
    tdestroy(r->erase.folders, free);
    bytes_close(&r->erase.names);
}
