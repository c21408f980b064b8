/* The shows of a stream. An encoder that interrupts an endless rerun has gone live, though players
 * see one stream. So the outbox gets a start and an end for each show. */
#include <inttypes.h>
#include <stdio.h>

#include "views/lifecycle/priv.h"
#include "views/outbox.h"

static int post(struct lifecycle_fold *f, const char *kind)
{
    Weir__ChatCopy event = WEIR__CHAT_COPY__INIT;
    char id[17];
    (void)snprintf(id, sizeof(id), "%016" PRIx64, f->channel->show);
    event.broadcast = id;
    event.posted_ms = f->record->append_ms;
    event.rerun = lifecycle_is_rerun(&f->channel->broadcast);
    return outbox_post(f->txn, f->name, kind, &event);
}

int lifecycle_show_end(struct lifecycle_fold *f)
{
    f->outcome->past_show = f->channel->show;
    return post(f, "stream_end");
}

int lifecycle_show_enter(struct lifecycle_fold *f, uint64_t id, enum lifecycle_origin origin,
                         int64_t started_ms)
{
    struct lifecycle_channel *c = f->channel;
    if (c->show != 0 && lifecycle_is_rerun(&c->broadcast) == (origin != ORIGIN_LIVE)) {
        c->broadcast.origin = origin;
        return 0;
    }
    int rc = c->show != 0 ? lifecycle_show_end(f) : 0;
    if (rc != 0) {
        return rc;
    }
    c->show = id;
    c->broadcast.origin = origin;
    c->broadcast.since_ms = started_ms;
    return post(f, "stream_start");
}
