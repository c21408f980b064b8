/* The shows of a stream. An encoder that interrupts a camera or a rerun has gone live, though
 * players see one stream. So the outbox gets a start and an end for each show. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "views/lifecycle/priv.h"
#include "views/outbox.h"

static bool has_label(const struct lifecycle_fold *f, const char *encoder, const char *label)
{
    return fold_rules(f->txn) >= VIEW_RULES_15 && strncmp(encoder, label, strlen(label)) == 0;
}

/* A broadcast from an earlier level of rules does not say that it is a camera's. */
struct lifecycle_input lifecycle_present_input(const struct lifecycle_fold *f)
{
    const struct lifecycle_channel *c = f->channel;
    bool is_camera = c->broadcast.is_camera || has_label(f, c->encoder, LIFECYCLE_LABEL_CAMERA);
    return (struct lifecycle_input){c->broadcast.origin, is_camera};
}

struct lifecycle_input lifecycle_claimed_input(const struct lifecycle_fold *f,
                                               enum lifecycle_origin origin, const char *encoder)
{
    if (f->channel != NULL && has_label(f, encoder, LIFECYCLE_LABEL_PLACEHOLDER)) {
        return (struct lifecycle_input){origin, lifecycle_present_input(f).is_camera};
    }
    return (struct lifecycle_input){origin, has_label(f, encoder, LIFECYCLE_LABEL_CAMERA)};
}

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

int lifecycle_show_enter(struct lifecycle_fold *f, uint64_t id, struct lifecycle_input input,
                         int64_t started_ms)
{
    struct lifecycle_channel *c = f->channel;
    if (c->show != 0 && lifecycle_is_rerun(&c->broadcast) == (input.origin != ORIGIN_LIVE) &&
        lifecycle_present_input(f).is_camera == input.is_camera) {
        c->broadcast.origin = input.origin;
        return 0;
    }
    int rc = c->show != 0 ? lifecycle_show_end(f) : 0;
    if (rc != 0) {
        return rc;
    }
    c->show = id;
    c->broadcast.origin = input.origin;
    c->broadcast.since_ms = started_ms;
    return post(f, "stream_start");
}
