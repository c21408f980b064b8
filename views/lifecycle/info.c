/* What is known of a broadcast besides its pictures. It also comes after the end. */
#include <string.h>

#include "proto/lifecycle.pb-c.h"
#include "views/recording/priv.h"
#include "views/schedule/priv.h"
#include "views/statistics/priv.h"
#include "views/text.h"

#define VALUE_VERSION 2

int lifecycle_read_info(struct fold_txn *txn, const char *channel, uint64_t id,
                        struct lifecycle_info *ret, struct lifecycle_viewers *ret_viewers)
{
    struct cursor c;
    int rc = view_read(txn, KEY(broadcast_infos, channel, id), &c);
    if (rc != 0) {
        return rc;
    }
    uint8_t version = cursor_u8(&c);
    ret->peak_viewers = cursor_be32(&c);
    ret->views = cursor_be64(&c);
    text_take(&c, ret->title, sizeof(ret->title));
    text_take(&c, ret->category, sizeof(ret->category));
    if (ret_viewers != NULL) {
        lifecycle_viewers_take(&c, ret_viewers);
    }
    return cursor_ok(&c) && version == VALUE_VERSION ? 0 : WEIR_ECORRUPT;
}

static int info_put(struct fold_txn *txn, const char *channel, const Weir__BroadcastInfo *m,
                    const struct lifecycle_info *info, const struct lifecycle_viewers *viewers)
{
    struct bytes b;
    /* Several nodes may have counted. */
    uint32_t peak = m->peak_viewers > info->peak_viewers ? m->peak_viewers : info->peak_viewers;
    bytes_init(&b, 16384);
    bytes_put_u8(&b, VALUE_VERSION);
    bytes_put_be32(&b, peak);
    bytes_put_be64(&b, m->views > info->views ? m->views : info->views);
    text_put(&b, m->title);
    text_put(&b, m->category);
    lifecycle_viewers_put(&b, viewers);
    return view_put_bytes(txn, KEY(broadcast_infos, channel, m->broadcast_id), &b);
}

int lifecycle_store_info(struct lifecycle_fold *f, const Weir__BroadcastInfo *m, int64_t append_ms)
{
    struct fold_txn *txn = f->txn;
    const char *channel = f->name;
    struct lifecycle_info info = {.views = 0};
    struct lifecycle_broadcast b = {0};
    struct lifecycle_viewers viewers;
    if (!text_valid_within(m->title, LIFECYCLE_TITLE_MAX) ||
        !text_valid_within(m->category, LIFECYCLE_CATEGORY_MAX)) {
        return VERDICT_MALFORMED;
    }
    int rc = lifecycle_read_broadcast(txn, channel, m->broadcast_id, &b);
    if (rc != 0) {
        return rc == WEIR_ENOTFOUND ? VERDICT_NOT_FOUND : rc;
    }
    lifecycle_viewers_init(&viewers);
    rc = lifecycle_read_info(txn, channel, m->broadcast_id, &info, &viewers);
    if (rc != 0 && rc != WEIR_ENOTFOUND) {
        return rc;
    }
    int64_t at_ms = b.ended_ms != 0 && b.ended_ms < append_ms ? b.ended_ms : append_ms;
    lifecycle_viewers_add(&viewers, at_ms - b.started_ms, m->viewers);
    Weir__BroadcastInfo stored = *m;
    rc = event_link_keeps_title(txn, channel, &b, append_ms);
    if (rc < 0) {
        return rc;
    }
    if (rc == 1 && info.title[0] != '\0') {
        stored.title = info.title;
    }
    rc = info_put(txn, channel, &stored, &info, &viewers);
    if (rc == 0 && b.ended_ms == 0 &&
        (strcmp(info.title, m->title) != 0 || strcmp(info.category, m->category) != 0)) {
        rc = recording_add_chapter(f, m);
        f->detail = 1;
    }
    if (rc == 0 && b.ended_ms != 0 && append_ms - b.ended_ms >= RECORDING_SETTLED_MS &&
        fold_rules(txn) >= VIEW_RULES_15) {
        rc = recording_on_rename(txn, channel, b.id);
    }
    return rc;
}

/* The event's detail is 1 if a chapter of a running broadcast begins. */
int lifecycle_fold_info(struct lifecycle_fold *f, const Weir__BroadcastInfo *m)
{
    f->outcome->broadcast = m->broadcast_id;
    int rc = lifecycle_store_info(f, m, f->record->append_ms);
    return rc == 0 ? statistics_on_info(f, m) : rc;
}

/* --- Queries --- */

int lifecycle_info(struct views *views, const char *channel, uint64_t broadcast,
                   struct lifecycle_info *ret_info)
{
    struct recording r;
    *ret_info = (struct lifecycle_info){.views = 0};
    int rc = recording_open(views, channel, broadcast, &r);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_read_info(r.txn, channel, broadcast, ret_info, NULL);
    if (rc == 0) {
        rc = recording_hide_cut_texts(&r, ret_info);
    }
    recording_close(&r);
    return rc;
}

int lifecycle_viewers(struct views *views, const char *channel, uint64_t broadcast,
                      struct lifecycle_viewers *ret_viewers)
{
    struct fold_txn *txn = NULL;
    struct lifecycle_broadcast b = {0};
    struct lifecycle_info info;
    const struct lifecycle_channel *live = lifecycle_live(views, channel);
    lifecycle_viewers_init(ret_viewers);
    int rc = lifecycle_read_begin(views, channel, &txn);
    if (rc != 0) {
        return rc;
    }
    rc = lifecycle_read_broadcast(txn, channel, broadcast, &b);
    if (rc == 0) {
        rc = lifecycle_read_info(txn, channel, broadcast, &info, ret_viewers);
        rc = rc == WEIR_ENOTFOUND ? 0 : rc; /* nobody has watched */
        int64_t end_ms = b.ended_ms;
        if (live != NULL && live->broadcast.id == broadcast) {
            end_ms = lifecycle_active_ms(live);
        }
        lifecycle_viewers_extend(ret_viewers, end_ms - b.started_ms);
    }
    views_read_end(txn);
    return rc;
}
