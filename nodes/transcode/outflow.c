#include "nodes/transcode/outflow.h"

#include <inttypes.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "media/worker_wire.h"
#include "nodes/services/recorder/legacy.h"

METRIC_STATIC(counter, shed_total, "weir_transcode_shed_parts_total",
              "Parts dropped because too much video waited for the disks or the log.");

/* A node that is no home sees the finalization before the channel's partition may have it. Viewers
 * would wait for the journal meanwhile. */
#define AWAY_BEATS (15000 / WIRE_BEAT_MS)

static bool is_finalized(const struct outflow *o)
{
    return views_support(o->node->views, VIEW_LIFECYCLE, o->channel, VIEW_RULES_15);
}

static int open_journal(struct outflow *o)
{
    return journal_writer_new(o->node, o->channel, o->worker_epoch, &o->events, &o->writer);
}

int outflow_open(struct outflow *o)
{
    if (is_finalized(o)) {
        return open_journal(o);
    }
    return legacy_recorder_new(o->node, o->channel, o->worker_epoch, &o->events, &o->legacy);
}

void outflow_close(struct outflow *o)
{
    journal_writer_release(o->writer);
    recorder_free(o->legacy);
    o->writer = NULL;
    o->legacy = NULL;
}

struct recorder *outflow_recorder(const struct outflow *o)
{
    return o->legacy != NULL ? o->legacy : journal_writer_recorder(o->writer);
}

int outflow_add(struct outflow *o, const ProtobufCMessage *message, struct http_body *body,
                struct error *err)
{
    if (body == NULL) {
        return error_set(err, WEIR_ENOMEM, "video of %s: out of memory", o->channel);
    }
    if (o->is_shedding) {
        metric_add(shed_total, 1);
        http_body_unref(body);
        return 0;
    }
    if (o->legacy != NULL) {
        return recorder_add(o->legacy, message, body, err);
    }
    return journal_writer_add(o->writer, message, body, err);
}

void outflow_beat(struct outflow *o)
{
    if (o->legacy == NULL || o->is_shedding || !is_finalized(o)) {
        return;
    }
    o->finalized_beats++;
    bool is_sure = o->finalized_beats > AWAY_BEATS ||
                   views_hold_key(o->node->views, VIEW_LIFECYCLE, o->channel);
    if (is_sure && recorder_is_idle(o->legacy) && open_journal(o) == 0) {
        recorder_free(o->legacy);
        o->legacy = NULL;
    }
}

bool outflow_holds_worker(const struct outflow *o, bool is_held)
{
    return o->legacy != NULL && !o->is_shedding && legacy_recorder_holds_worker(o->legacy, is_held);
}

bool outflow_is_full(const struct outflow *o, bool is_worker_held)
{
    if (o->legacy != NULL) {
        return legacy_recorder_must_shed(o->legacy, is_worker_held);
    }
    return recorder_is_full(outflow_recorder(o));
}

void outflow_shed(struct outflow *o)
{
    log_warn("transcode_shedding", "channel=%s epoch=%" PRId64 " unstored_bytes=%zu", o->channel,
             o->worker_epoch, recorder_bytes(outflow_recorder(o)));
    o->is_shedding = true;
    if (o->legacy != NULL) {
        metric_add(shed_total, legacy_recorder_shed(o->legacy));
    }
    recorder_flush(outflow_recorder(o));
}
