#include "store/await.h"

#include <stdio.h>

int store_wait_begin(struct store_wait *wait)
{
    *wait = (struct store_wait){.fiber = fiber_current()};
    return fiber_begin_operation(wait->fiber);
}

void store_wait_on_done(void *wait, int status)
{
    struct store_wait *w = wait;
    w->status = status;
    fiber_end_operation(w->fiber);
}

void store_wait_on_read(void *wait, int status, struct http_body *body)
{
    struct store_wait *w = wait;
    if (status == 0) {
        w->body = http_body_ref(body);
    }
    store_wait_on_done(w, status);
}

int store_wait_end(struct store_wait *wait, int started)
{
    if (started != 0) {
        store_wait_on_done(wait, started);
    }
    fiber_await("store");
    return wait->status;
}

struct replication {
    struct store_wait wait;
    struct store_holders *holders;
};

static void on_replicated(void *data, int status, const char *const *nodes, unsigned n)
{
    struct replication *r = data;
    struct store_holders *holders = r->holders;
    holders->n = n;
    for (unsigned i = 0; i < n; i++) {
        (void)snprintf(holders->names[i], sizeof(holders->names[i]), "%s", nodes[i]);
        holders->nodes[i] = holders->names[i];
    }
    store_wait_on_done(&r->wait, status);
}

int store_await_replicate(struct store_cluster *cluster, const char *channel, const char *object,
                          struct http_body *bytes, struct store_holders *ret_holders)
{
    struct replication r = {.holders = ret_holders};
    if (store_wait_begin(&r.wait) != 0) {
        return WEIR_ECLOSED;
    }
    return store_wait_end(
        &r.wait, store_replicate(cluster, channel, object, 0, bytes, on_replicated, &r, NULL));
}

static void on_listed(struct store_list *list, int status)
{
    store_wait_on_done(list->data, status);
}

int store_await_list(struct store *store, const char *broadcast, enum store_listing listing,
                     struct bytes *names)
{
    struct store_wait wait;
    struct store_list list = {.data = &wait};
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    store_list_start(store, broadcast, listing, names, &list, on_listed);
    return store_wait_end(&wait, 0);
}

static void on_erased(struct store_erase *erase, int status)
{
    store_wait_on_done(erase->data, status);
}

int store_await_erase(struct store *store, const char *broadcast)
{
    struct store_wait wait;
    struct store_erase erase = {.data = &wait};
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    return store_wait_end(&wait, store_erase_start(store, broadcast, &erase, on_erased));
}

static void on_scanned(struct store_scan *scan, int status)
{
    store_wait_on_done(scan->data, status);
}

int store_await_scan(struct store *store, const char *object, struct store_scan *ret_scan)
{
    struct store_wait wait;
    *ret_scan = (struct store_scan){0};
    if (store_wait_begin(&wait) != 0) {
        return WEIR_ECLOSED;
    }
    ret_scan->data = &wait;
    const int rc = store_wait_end(&wait, store_scan_start(store, object, ret_scan, on_scanned));
    ret_scan->data = NULL;
    return rc;
}
