/* One request that changes many recordings of the channel NAME. It counts once against rate limits.
 * A recording that can't be changed does not stop the others, and the answer names it. */
#ifndef NODES_API_RECORDINGS_BULK_H
#define NODES_API_RECORDINGS_BULK_H

#include "nodes/api/request.h"
#include "views/lifecycle/lifecycle.h"

#define BULK_MAX   200
#define BULK_FIELD REQUIRED("broadcasts", STRINGS, .items_max = BULK_MAX)

#define BULK_IN_TRASH VERDICT_PAUSED /* as a result */

struct bulk_item {
    uint64_t id;
    int result;             /* a verdict, or a negative error; VERDICT_ORDER: it is live */
    int64_t removed_offset; /* its start offset, if the change removes it; else 0 */
};

/* Sets the result, at once or with api_start_submit_noted. It must not wait. */
typedef void (*bulk_change)(struct api_request *req, struct bulk_item *item, const void *data);

struct bulk {
    size_t n;
    struct bulk_item items[BULK_MAX]; /* each id once */
};

/* Reads the field `broadcasts` into the request's memory. NULL: the request was answered. */
struct bulk *bulk_read(struct api_request *req);
/* Changes each item, and then answers. */
void bulk_run(struct api_request *req, struct bulk *bulk, bulk_change change, const void *data);
/* Call it first for a change that can be repeated: each of its records purges caches. */
bool bulk_limit(struct api_request *req, const struct bulk *bulk);
/* Also in the trash. False: it is missing or live, which its result says. */
bool bulk_find_ended(struct api_request *req, struct bulk_item *item,
                     struct lifecycle_broadcast *ret_broadcast);
/* Answers with the shape `BulkResult`. */
void bulk_reply(struct api_request *req, const struct bulk *bulk);

#endif
