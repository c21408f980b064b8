#include "nodes/api/accounts/mutes.h"

#include <stdlib.h>
#include <string.h>

#include "nodes/api/slices.h"

#define SLICE_RECORDS 32

static int remove_name(void *data, const Weir__PrivateRecord *record)
{
    struct api_request *req = data;
    const Weir__PrivateChatter *stored = record->chatter;
    Weir__PrivateChatter kept = *stored;
    kept.n_muted = 0;
    kept.muted = (char **)calloc(stored->n_muted + 1, sizeof(char *));
    if (kept.muted == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < stored->n_muted; i++) {
        if (strcmp(stored->muted[i], req->user.name) != 0) {
            kept.muted[kept.n_muted++] = stored->muted[i];
        }
    }
    if (kept.n_muted < stored->n_muted) {
        api_start_submit(req, "mute list", VIEW_PRIVATE, record->name, &kept.base, 0);
    }
    free((void *)kept.muted);
    return 0;
}

bool mutes_forget(struct api_request *req)
{
    struct private_place place = {0};
    int rc = 1;
    while (rc > 0) {
        rc = private_slice(req->views, PRIVATE_BODY(CHATTER), &place, SLICE_RECORDS, remove_name,
                           req);
        if (!api_check(req, rc, "mute lists") || !api_yield(req)) {
            return false;
        }
    }
    return api_await(req, "record");
}
