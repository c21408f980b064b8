/* Operations of the store that a fiber waits for (base/fiber/fiber.h). Each returns the refusal or
 * the status of its function in store/store.h. A cancelled fiber gets WEIR_ECLOSED, and begins
 * none. One that is under way can't be interrupted, and keeps its result. Loop thread. */
#ifndef STORE_AWAIT_H
#define STORE_AWAIT_H

#include "base/fiber/fiber.h"
#include "config/config.h"
#include "store/store.h"

/* `nodes` points into `names`, so don't copy it. */
struct store_holders {
    char *nodes[STORE_NODES_MAX];
    unsigned n;
    char names[STORE_NODES_MAX][CONFIG_NAME_MAX];
};
/* Of a whole object. */
int store_await_replicate(struct store_cluster *cluster, const char *channel, const char *object,
                          struct http_body *bytes, struct store_holders *ret_holders);

int store_await_list(struct store *store, const char *broadcast, enum store_listing listing,
                     struct bytes *names);
int store_await_erase(struct store *store, const char *broadcast);
/* Sets `size` and `suspect`. */
int store_await_scan(struct store *store, const char *object, struct store_scan *ret_scan);

/* --- Any other operation with a store_put_cb or a store_get_cb ---
 *
 *     struct store_wait wait;
 *     if (store_wait_begin(&wait) != 0) { ... }
 *     rc = store_wait_end(&wait, store_remove(store, object, store_wait_on_done, &wait));
 */
struct store_wait {
    struct fiber *fiber;
    int status;
    struct http_body *body; /* after a successful read; the caller releases it */
};
/* Unless this fails, store_wait_end must follow. */
int store_wait_begin(struct store_wait *wait);
void store_wait_on_done(void *wait, int status);
void store_wait_on_read(void *wait, int status, struct http_body *body);
/* `started` not 0: no callback follows, and this returns it. */
int store_wait_end(struct store_wait *wait, int started);

#endif
