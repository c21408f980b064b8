#include "views/recording/use.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/grow.h"
#include "views/accounts/accounts.h"
#include "views/ladder/cache.h"
#include "views/recording/priv.h"
#include "views/upload/priv.h"

void storage_use_add(struct storage_use *sum, const struct storage_use *use, int times)
{
    sum->stored += times * use->stored;
    sum->announced += times * use->announced;
    sum->converted += times * use->converted;
    sum->pending += times * use->pending;
    sum->granted += times * use->granted;
    sum->cached += times * use->cached;
    sum->cached_on_disks += times * use->cached_on_disks;
    sum->originals += times * use->originals;
}

static int load_recording(const struct stored_key *kv, struct recording *ret)
{
    return recording_load(kv->txn, stored_text(kv, "channel"),
                          (uint64_t)stored_number(kv, "broadcast"), ret);
}

/* --- Clips --- */

struct owned_clips {
    const char *owner;
    struct recording_span *spans;
    size_t n, cap;
};

static int add_if_owned(void *data, const struct clip *clip)
{
    struct owned_clips *c = data;
    const bool is_before_level_15 = clip->bytes != 0;
    if (is_before_level_15 || strcmp(clip->by, c->owner) != 0) {
        return 0;
    }
    struct recording_span *spans = grow(c->spans, c->n, &c->cap, sizeof(*spans));
    if (spans == NULL) {
        return WEIR_ENOMEM;
    }
    c->spans = spans;
    c->spans[c->n++] = clip->span;
    return 0;
}

static int by_start(const void *a, const void *b)
{
    const struct recording_span *x = a, *y = b;
    return (x->from.msn > y->from.msn) - (x->from.msn < y->from.msn);
}

/* Without cuts, gaps and cached renditions. */
static int add_span(struct recording *r, uint32_t cached_ids, struct recording_span rest,
                    int64_t *sum)
{
    for (struct recording_span kept; recording_next_kept(r, &rest, &kept);) {
        int64_t all = 0, cached = 0;
        int rc = recording_span_bytes(r, &kept, &all);
        if (rc == 0) {
            rc = recording_span_bytes_of(r, cached_ids, &kept, &cached);
        }
        if (rc != 0) {
            return rc;
        }
        *sum += all - cached;
    }
    return 0;
}

/* A segment counts once, however many clips share it. */
static int add_clips(struct recording *r, const struct owned_clips *c, int64_t *sum)
{
    uint32_t cached_ids = 0;
    if (c->n == 0) {
        return 0;
    }
    qsort(c->spans, c->n, sizeof(*c->spans), by_start);
    struct recording_span joined = c->spans[0];
    int rc = ladder_cached_ids(r, &cached_ids);
    for (size_t i = 1; rc == 0 && i < c->n; i++) {
        const struct recording_span *next = &c->spans[i];
        if (next->from.msn > joined.to.msn) {
            rc = add_span(r, cached_ids, joined, sum);
            joined = *next;
        } else if (next->to.msn > joined.to.msn) {
            joined.to = next->to;
        }
    }
    return rc == 0 ? add_span(r, cached_ids, joined, sum) : rc;
}

static int add_owned_clips(struct views *views, struct recording *r, int64_t *sum)
{
    struct account_channel channel;
    int rc = accounts_channel(views, r->channel, &channel);
    if (rc != 0) {
        return rc;
    }
    struct owned_clips clips = {.owner = channel.owner};
    rc = recording_clips(r, add_if_owned, &clips);
    if (rc == 0) {
        rc = add_clips(r, &clips, sum);
    }
    free(clips.spans);
    return rc;
}

struct kept {
    struct views *views;
    storage_kept_cb cb;
    void *data;
};

static int visit_clipped(void *data, const struct stored_key *kv)
{
    const struct kept *k = data;
    struct recording r;
    int64_t bytes = 0;
    int rc = load_recording(kv, &r);
    if (rc == 0 && r.deleted) {
        rc = add_owned_clips(k->views, &r, &bytes);
    }
    if (rc == 0 && bytes > 0) {
        rc = k->cb(k->data, r.channel, bytes);
    }
    return rc == 0 || rc == WEIR_ENOTFOUND ? PAGE_NEXT_BROADCAST : rc;
}

int storage_kept_by_clips(struct views *views, struct lifecycle_place *place, unsigned max,
                          storage_kept_cb cb, void *data)
{
    struct kept k = {views, cb, data};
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

static int add_if_ended(struct recording *r, struct storage_use *use)
{
    struct recording_sizes sizes = {0};
    if (r->broadcast.ended_ms == 0 || r->broadcast.origin == ORIGIN_RERUN) {
        return 0;
    }
    const int rc = recording_sizes(r, &sizes);
    use->stored += sizes.own + r->index_bytes;
    use->cached += sizes.cached;
    use->cached_on_disks += sizes.cached_on_disks;
    return rc;
}

static int add_ended(void *use, const struct stored_key *kv)
{
    struct recording r;
    int rc = load_recording(kv, &r);
    if (rc == 0) {
        rc = add_if_ended(&r, use);
    }
    return rc == WEIR_ENOTFOUND ? 0 : rc;
}

int storage_use_add_ended(struct views *views, const char *channel, uint64_t id,
                          struct storage_use *use)
{
    struct recording r;
    int rc = recording_open(views, channel, id, &r);
    if (rc == 0) {
        rc = add_if_ended(&r, use);
    }
    recording_close(&r);
    return rc;
}

int storage_use_ended(struct views *views, const char *channel, struct storage_use *ret_use)
{
    struct storage_use use = {0};
    const struct view_range all = {.prefix = KEY(broadcast_summaries, channel)};
    int rc = lifecycle_scan(views, all, add_ended, &use);
    if (rc != 0) {
        return rc;
    }
    struct lifecycle_place place = {.partition = views_partition(views, VIEW_LIFECYCLE, channel)};
    struct kept k = {views, add_kept, &use.stored};
    struct lifecycle_page page = {&place, UINT_MAX, visit_clipped, &k};
    rc = lifecycle_page_scan(views, KEY(clip_segments, channel), &page);
    if (rc == 0) {
        *ret_use = use;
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
        use->originals += length;
    }
    if (u->state >= UPLOAD_DONE) {
        return 0;
    }
    rc = recording_load(kv->txn, stored_text(kv, "channel"), u->created->id, &r);
    if (rc == 0) {
        rc = recording_bytes(&r, &converted);
    }
    use->announced += MAX(length, converted);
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
