#include "nodes/transcode/outlet.h"

#include <inttypes.h>

#include "base/logging.h"
#include "base/metrics.h"
#include "media/worker_wire.h"
#include "nodes/runtime/legacy/recorder.h"

METRIC_STATIC(counter, shed_total, "weir_transcode_shed_parts_total",
              "Parts dropped because too much video waited for the disks or the log.");

/* A node that is no home sees the finalization before the channel's partition may have it. Viewers
 * would wait for the journal meanwhile. */
#define AWAY_BEATS (15000 / WIRE_BEAT_MS)

static bool is_finalized(const struct outlet *s)
{
    return views_support(s->node->views, VIEW_LIFECYCLE, s->channel, VIEW_RULES_15);
}

static int open_journal(struct outlet *s)
{
    return journal_writer_new(s->node, s->channel, s->worker_epoch, &s->events, &s->writer);
}

int outlet_open(struct outlet *s)
{
    if (is_finalized(s)) {
        return open_journal(s);
    }
    return legacy_recorder_new(s->node, s->channel, s->worker_epoch, &s->events, &s->legacy);
}

void outlet_close(struct outlet *s)
{
    journal_writer_release(s->writer);
    recorder_free(s->legacy);
    s->writer = NULL;
    s->legacy = NULL;
}

struct recorder *outlet_recorder(const struct outlet *s)
{
    return s->legacy != NULL ? s->legacy : journal_writer_recorder(s->writer);
}

int outlet_add(struct outlet *s, const ProtobufCMessage *message, struct http_body *body,
               struct error *err)
{
    if (body == NULL) {
        return error_set(err, WEIR_ENOMEM, "video of %s: out of memory", s->channel);
    }
    if (s->is_shedding) {
        metric_add(shed_total, 1);
        http_body_unref(body);
        return 0;
    }
    if (s->legacy != NULL) {
        return recorder_add(s->legacy, message, body, err);
    }
    return journal_writer_add(s->writer, message, body, err);
}

void outlet_beat(struct outlet *s)
{
    if (s->legacy == NULL || s->is_shedding || !is_finalized(s)) {
        return;
    }
    s->finalized_beats++;
    bool is_sure = s->finalized_beats > AWAY_BEATS ||
                   views_hold_key(s->node->views, VIEW_LIFECYCLE, s->channel);
    if (is_sure && recorder_is_idle(s->legacy) && open_journal(s) == 0) {
        recorder_free(s->legacy);
        s->legacy = NULL;
    }
}

bool outlet_holds_worker(const struct outlet *s, bool is_held)
{
    return s->legacy != NULL && !s->is_shedding && legacy_recorder_holds_worker(s->legacy, is_held);
}

bool outlet_is_full(const struct outlet *s, bool is_worker_held)
{
    if (s->legacy != NULL) {
        return legacy_recorder_must_shed(s->legacy, is_worker_held);
    }
    return recorder_is_full(outlet_recorder(s));
}

void outlet_shed(struct outlet *s)
{
    log_warn("transcode_shedding", "channel=%s epoch=%" PRId64 " unstored_bytes=%zu", s->channel,
             s->worker_epoch, recorder_bytes(outlet_recorder(s)));
    s->is_shedding = true;
    if (s->legacy != NULL) {
        metric_add(shed_total, legacy_recorder_shed(s->legacy));
    }
    recorder_flush(outlet_recorder(s));
}
