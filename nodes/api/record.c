#include "nodes/api/record.h"

#include <stdlib.h>

#include "views/accounts/private.h"

struct record {
    struct view_submit submit;
    struct api *api;
    api_record_cb cb;
    void *data;
};

static void on_folded(struct view_submit *submit, int status, enum verdict verdict)
{
    struct record *r = submit->data;
    struct api *api = r->api;
    r->cb(r->data, status, verdict);
    free(r);
    api->n_pending--;
    api_maybe_stopped(api);
}

int api_record(struct api *api, enum view_topic topic, const char *key,
               const ProtobufCMessage *record, api_record_cb cb, void *data)
{
    struct bytes packed;
    struct record *r =
        api->stopping || api->n_pending >= API_PENDING_MAX ? NULL : calloc(1, sizeof(*r));
    if (r == NULL) {
        return WEIR_EBUSY;
    }
    bytes_init(&packed, API_RECORD_MAX);
    message_pack(&packed, record);
    *r = (struct record){.submit.data = r, .api = api, .cb = cb, .data = data};
    int rc = bytes_error(&packed);
    rc = rc == 0 ? views_submit(api->node->views, topic, key, packed.data, packed.len, &r->submit,
                                on_folded)
                 : rc;
    bytes_close(&packed);
    if (rc != 0) {
        free(r);
        return rc;
    }
    api->n_pending++;
    return 0;
}

int api_record_private(struct api *api, const Weir__PrivateRecord *record, api_record_cb cb,
                       void *data)
{
    char key[PRIVATE_KEY_MAX];
    if (views_partitions(api->node->views, VIEW_PRIVATE) == 0) {
        return WEIR_EUNAVAILABLE;
    }
    private_key(record, key);
    return api_record(api, VIEW_PRIVATE, key, &record->base, cb, data);
}
