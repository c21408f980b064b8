/* Every broadcast with media has init segments, so the walk follows their keys. */
#include "views/recording/stored.h"

#include "views/recording/priv.h"

struct stored_page {
    recording_stored_cb cb;
    void *data;
};

static int visit(void *data, const struct stored_key *kv)
{
    const struct stored_page *p = data;
    const uint64_t id = (uint64_t)stored_number(kv, "broadcast");
    struct recording r;
    int rc = recording_load(kv->txn, stored_text(kv, "channel"), id, &r);
    if (rc == 0) {
        rc = p->cb(p->data, &r);
    }
    return rc == 0 || rc == WEIR_ENOTFOUND ? PAGE_NEXT_BROADCAST : rc;
}

int recordings_stored(struct views *views, const char *channel, struct lifecycle_place *place,
                      unsigned max, recording_stored_cb cb, void *data)
{
    struct lifecycle_page page = {place, max, visit, &(struct stored_page){cb, data}};
    if (channel == NULL) {
        return lifecycle_page_scan_all(views, KEY(broadcast_inits), &page);
    }
    place->partition = views_partition(views, VIEW_LIFECYCLE, channel);
    return lifecycle_page_scan(views, KEY(broadcast_inits, channel), &page);
}

int recordings_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                         recording_stored_cb cb, void *data)
{
    struct lifecycle_page page = {place, max, visit, &(struct stored_page){cb, data}};
    return lifecycle_page_scan(views, KEY(broadcast_inits), &page);
}

/* --- Clips --- */

struct clip_page {
    clip_stored_cb cb;
    void *data;
};

static int visit_clip(void *data, const struct stored_key *kv)
{
    const struct clip_page *p = data;
    return p->cb(p->data, stored_text(kv, "channel"), (uint64_t)stored_number(kv, "clip"));
}

int clips_stored_in(struct views *views, struct lifecycle_place *place, unsigned max,
                    clip_stored_cb cb, void *data)
{
    struct lifecycle_page page = {place, max, visit_clip, &(struct clip_page){cb, data}};
    return lifecycle_page_scan(views, KEY(clip_details), &page);
}
