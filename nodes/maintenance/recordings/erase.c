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
#include "store/await.h"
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

static void wake(struct erase *e)
{
    metric_set(e->pending, 1);
    if (e->is_idle) {
        e->is_idle = false;
        routine_start(&e->routine, 0);
    }
}

void erase_broadcast(struct recordings *r, const char *channel, uint64_t broadcast)
{
    struct erase *e = &r->erase;
    e->is_loaded = e->is_loaded && enqueue(e, channel, broadcast) == 0;
    wake(e);
}

void erase_reload(struct recordings *r)
{
    r->erase.is_loaded = false;
    wake(&r->erase);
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

static int await_loaded(struct erase *e)
{
    for (;;) {
        e->is_loaded = e->is_loaded || load(e);
        if (e->is_loaded && !fault_on("erasure_skipped")) {
            return 0;
        }
        const int rc = fiber_sleep(WAIT_US);
        if (rc != 0) {
            return rc;
        }
    }
}

static int await_turn(struct erase *e, uint64_t delay_us)
{
    const int rc = fiber_sleep(delay_us);
    return rc != 0 ? rc : await_loaded(e);
}

/* --- A folder --- */

struct visit {
    const struct node *node;
    struct fiber *fiber;
    struct folder *folder;
    struct bytes names; /* of its files */
    size_t at;
    unsigned n_removing;
    bool has_failed;
};

static void note(struct visit *v, int status)
{
    v->has_failed = v->has_failed || status < 0;
    if (status < 0 && status != WEIR_EBUSY && status != WEIR_EUNAVAILABLE &&
        !v->folder->complained) {
        v->folder->complained = true;
        log_warn("recording_not_removed", "broadcast=%016" PRIx64 " error=\"%s\"",
                 v->folder->broadcast, error_name(status));
    }
}

static int is_this(void *data, const char *channel, uint64_t broadcast, bool more)
{
    (void)channel;
    (void)more;
    return broadcast == *(uint64_t *)data ? 1 : 2;
}

static bool is_deleted(struct views *views, struct folder *f)
{
    const uint32_t partition = views_partition(views, VIEW_LIFECYCLE, f->channel);
    return lifecycle_deleted(views, partition, f->broadcast - 1, is_this, &f->broadcast) == 1;
}

static void on_removed(void *data, int status)
{
    struct visit *v = data;
    note(v, status == WEIR_ENOTFOUND ? 0 : status);
    v->n_removing--;
    fiber_end_operation(v->fiber);
}

static int begin_removal(struct visit *v, const char *object)
{
    if (fiber_begin_operation(v->fiber) != 0) {
        return WEIR_ECLOSED;
    }
    const int rc = store_remove(v->node->store, object, on_removed, v);
    if (rc != 0) {
        fiber_end_operation(v->fiber);
        return rc;
    }
    v->n_removing++;
    return 0;
}

static int check_file(struct visit *v, struct recording *r, const char *name)
{
    char object[STORE_OBJECT_NAME_MAX + 2];
    (void)snprintf(object, sizeof(object), "%016" PRIx64 "/%.*s", r->id, (int)strcspn(name, "~"),
                   name);
    if (!store_object_valid(object)) {
        return 0;
    }
    const int rc = recording_discards(r, lifecycle_live(v->node->views, r->channel),
                                      strchr(object, '/') + 1, false);
    return rc == 1 ? begin_removal(v, object) : rc;
}

static void check_some_files(struct visit *v)
{
    struct recording r;
    const int rc = recording_open(v->node->views, v->folder->channel, v->folder->broadcast, &r);
    if (rc != 0) {
        note(v, rc);
        v->at = v->names.len;
        return;
    }
    do {
        const char *name = (const char *)v->names.data + v->at;
        v->at += strlen(name) + 1;
        note(v, check_file(v, &r, name));
    } while (v->at < v->names.len && v->n_removing < REMOVALS_MAX && fiber_has_time());
    recording_close(&r);
    fiber_await("store");
}

/* Returns only the errors of waits. */
static int erase_files(struct erase *e, struct visit *v)
{
    struct store *store = v->node->store;
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, v->folder->broadcast);
    const int status = is_deleted(v->node->views, v->folder)
                           ? store_await_erase(store, id)
                           : store_await_list(store, id, STORE_LIST_ALL, &v->names);
    note(v, status == WEIR_ENOTFOUND ? 0 : status);
    int rc = await_turn(e, 0);
    while (rc == 0 && v->at < v->names.len) {
        check_some_files(v);
        rc = await_turn(e, 0);
    }
    return rc;
}

static int visit_next_folder(struct erase *e)
{
    const struct node *node = e->recordings->node;
    struct folder *f = list_entry(list_pop(&e->queue), struct folder, link);
    struct visit v = {.node = node, .fiber = fiber_current(), .folder = f};
    bytes_init(&v.names, NAMES_MAX);
    const int rc = erase_files(e, &v);
    bytes_close(&v.names);
    /* A view is dropped only after all its files (nodes/maintenance/copies/sweep.c). */
    const bool is_left =
        rc != 0 || (v.has_failed && views_hold_key(node->views, VIEW_LIFECYCLE, f->channel));
    if (is_left && list_empty(&f->link)) {
        list_push_back(&e->queue, &f->link);
    }
    if (rc != 0) {
        return rc;
    }
    return await_turn(e, is_left ? WAIT_US : 0);
}

static void run(void *data)
{
    struct erase *e = data;
    int rc = await_loaded(e);
    while (rc == 0 && !list_empty(&e->queue)) {
        rc = visit_next_folder(e);
    }
    if (rc != 0) {
        routine_start(&e->routine, WAIT_US);
        return;
    }
    e->is_idle = true;
    metric_set(e->pending, 0);
}

int erase_open(struct recordings *r, struct error *err)
{
    struct erase *e = &r->erase;
    e->recordings = r;
    if (routine_init(r->node->env, &e->routine, "media erasure", run, e) != 0) {
        return error_set(err, WEIR_ENOMEM, "recordings: out of memory");
    }
    e->pending = metric_gauge("weir_erasure_pending", "",
                              "1 while this node's disk may hold cut or deleted video.");
    metric_set(e->pending, 1);
    list_init(&e->queue);
    routine_start(&e->routine, WAIT_US);
    return 0;
}

void erase_free(struct recordings *r)
{
    tdestroy(r->erase.folders, free);
}
