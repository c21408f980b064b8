#include "views/recording/use.h"

#include <limits.h>
#include <sys/param.h>

#include "views/recording/priv.h"
#include "views/upload/priv.h"

void storage_use_add(struct storage_use *sum, const struct storage_use *use, int times)
{
    sum->stored += times * use->stored;
    sum->announced += times * use->announced;
    sum->converted += times * use->converted;
    sum->pending += times * use->pending;
    sum->granted += times * use->granted;
}

static int load_recording(const struct stored_key *kv, struct recording *ret)
{
    return recording_load(kv->txn, stored_text(kv, "channel"),
                          (uint64_t)stored_number(kv, "broadcast"), ret);
}

/* --- Clips --- */

struct kept {
    storage_kept_cb cb;
    void *data;
    struct recording recording;
    int64_t bytes;
};

static int add_segment(void *data, const struct stored_key *kv)
{
    struct kept *k = data;
    const int64_t msn = stored_number(kv, "msn");
    const struct recording_span span = {.from.msn = msn, .to.msn = msn + 1};
    Weir__ClipSegment *s = NULL;
    int rc = stored_message(kv, &s);
    if (rc == 0 && recording_kept(&k->recording, span).msn > 0) {
        k->bytes += s->bytes;
    }
    return rc;
}

static int visit_clipped(void *data, const struct stored_key *kv)
{
    struct kept *k = data;
    const struct recording *r = &k->recording;
    k->bytes = 0;
    int rc = load_recording(kv, &k->recording);
    if (rc == 0 && r->deleted) {
        rc = view_scan(kv->txn, KEY(clip_segments, r->channel, r->id), add_segment, k);
    }
    if (rc == 0 && k->bytes > 0) {
        rc = k->cb(k->data, r->channel, k->bytes);
    }
    return rc == 0 || rc == WEIR_ENOTFOUND ? PAGE_NEXT_BROADCAST : rc;
}

int storage_kept_by_clips(struct views *views, struct lifecycle_place *place, unsigned max,
                          storage_kept_cb cb, void *data)
{
    struct kept k = {.cb = cb, .data = data};
    struct lifecycle_page page = {place, max, visit_clipped, &k};
    return lifecycle_page_scan(views, KEY(clip_segments), &page);
}

/* --- A channel --- */

static int add_kept(void *sum, const char *channel, int64_t bytes)
{
    (void)channel;
    *(int64_t *)sum += bytes;
    return 0;
}

static int add_ended(void *sum, const struct stored_key *kv)
{
    struct recording r;
    int64_t bytes = 0;
    int rc = load_recording(kv, &r);
    if (rc == 0 && r.broadcast.ended_ms != 0 && r.broadcast.origin != ORIGIN_RERUN) {
        rc = recording_bytes(&r, &bytes);
        *(int64_t *)sum += bytes + r.index_bytes;
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int storage_use_ended(struct views *views, const char *channel, int64_t *ret_stored)
{
    int64_t sum = 0;
    const struct view_range all = {.prefix = KEY(broadcast_summaries, channel)};
    int rc = lifecycle_scan(views, all, add_ended, &sum);
    if (rc != 0) {
        return rc;
    }
    struct lifecycle_place place = {.partition = views_partition(views, VIEW_LIFECYCLE, channel)};
    struct kept k = {.cb = add_kept, .data = &sum};
    struct lifecycle_page page = {&place, UINT_MAX, visit_clipped, &k};
    rc = lifecycle_page_scan(views, KEY(clip_segments, channel), &page);
    if (rc == 0) {
        *ret_stored = sum;
    }
    return rc;
}

static int add_upload(void *data, const struct stored_key *kv)
{
    struct storage_use *use = data;
    Weir__Upload *u = NULL;
    struct recording r;
    int64_t converted = 0;
    int rc = stored_message(kv, &u);
    if (rc != 0 || u->created == NULL) {
        return rc;
    }
    const int64_t length = (int64_t)u->created->length;
    if (u->keeps_original) {
        use->announced += length;
        use->converted += length;
    }
    if (u->state >= UPLOAD_DONE) {
        return 0;
    }
    rc = recording_load(kv->txn, stored_text(kv, "channel"), u->created->id, &r);
    if (rc == 0) {
        rc = recording_bytes(&r, &converted);
    }
    const bool will_keep = u->n_losses > 0 && u->pieces > 0;
    use->announced += will_keep ? length + converted : MAX(length, converted);
    use->converted += converted;
    use->pending += length - (int64_t)u->offset + MAX(length - converted, 0);
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int storage_use_running(struct views *views, const char *channel, struct storage_use *ret_use)
{
    Weir__ChannelLimits limits;
    int rc = recording_limits(views, channel, &limits);
    if (rc != 0) {
        return rc;
    }
    struct storage_use use = {.granted = (int64_t)limits.quota_mib << 20};
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    if (live != NULL && live->broadcast.origin != ORIGIN_RERUN) {
        use.stored = (int64_t)lifecycle_live_size(live).bytes;
    }
    const struct view_range uploads = {.prefix = KEY(upload_states, channel)};
    rc = lifecycle_scan(views, uploads, add_upload, &use);
    if (rc == 0) {
        *ret_use = use;
    }
    return rc;
}
