/* The bytes of pictures (docs/internals/pictures.md). The log has them durably. The homes of the
 * owner's name keep them as files of the media store. Front loop. */
#ifndef NODES_SERVICES_PICTURES_PICTURES_H
#define NODES_SERVICES_PICTURES_PICTURES_H

#include "nodes/runtime/role.h"
#include "views/accounts/pictures.h"

#define PICTURE_READS_RUNNING_MAX 32   /* video needs the store too; further reads wait */
#define PICTURE_READS_MAX         4096 /* of different pictures, with the waiting ones */
#define PICTURE_READ_TIMEOUT_US   3000000

/* Sets node->pictures. */
int pictures_start(struct node *node, void **ret_state, struct error *err);
/* Open requests end with WEIR_ECLOSED. */
void pictures_stop(void *state, void (*cb)(void *data), void *data);

/* From memory only, at once: the caller gets a reference, or NULL. */
struct http_body *picture_cached(struct pictures *p, const struct picture_ref *ref);
/* Reads a picture from its file or the log, on any front node. Requests for the same
 * picture share one read. cb's status: 0, with a borrowed body; WEIR_ETIMEOUT; WEIR_ENOMEM;
 * WEIR_EUNAVAILABLE, also for a record that a newer one has replaced in the log. Refused now:
 * WEIR_EBUSY, WEIR_ENOMEM. `req` is the caller's until cb. */
struct picture_request {
    void *data;
    store_get_cb cb;
    struct list link;
};
int picture_read(struct pictures *p, const struct picture_ref *ref, struct picture_request *req);
/* cb does not run. */
void picture_read_cancel(struct picture_request *req);

#endif
