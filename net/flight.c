#include "net/flight.h"

#include <string.h>
#include <sys/param.h>

#define MARGIN_MS   100
#define SLACK_BYTES (8 << 10) /* a few lost packets are no slower line */
#define LIMITED_MS  2000

static void record(struct flight *f, const struct flight_sample *now, int64_t span_ms)
{
    if (f->n_samples > 0 && now->at_ms - f->samples[0].at_ms < span_ms / (FLIGHT_SAMPLES - 2)) {
        return;
    }
    memmove(f->samples + 1, f->samples, sizeof(f->samples) - sizeof(f->samples[0]));
    f->samples[0] = *now;
    f->n_samples = MIN(f->n_samples + 1, FLIGHT_SAMPLES);
}

/* NULL: all are later. */
static const struct flight_sample *newest_until(const struct flight *f, int64_t until_ms)
{
    for (unsigned i = 0; i < f->n_samples; i++) {
        if (f->samples[i].at_ms <= until_ms) {
            return &f->samples[i];
        }
    }
    return NULL;
}

bool flight_admit(struct flight *f, const struct flight_sample *now, int64_t rtt_ms)
{
    if (f->n_samples == 0 || (f->is_limited && now->at_ms - f->limited_ms > LIMITED_MS)) {
        f->is_limited = false;
        f->normal_rtt_ms = rtt_ms;
    }
    f->normal_rtt_ms = MIN(f->normal_rtt_ms, rtt_ms);
    int64_t span_ms = f->normal_rtt_ms + MARGIN_MS;
    record(f, now, span_ms);
    const struct flight_sample *then = newest_until(f, now->at_ms - span_ms);
    if (then == NULL) {
        return true;
    }
    if (!f->is_limited && then->sent - now->delivered > SLACK_BYTES) {
        f->is_limited = true;
        f->limited_ms = now->at_ms;
    }
    int64_t carried =
        MAX(now->delivered - then->delivered, 0) * span_ms / (now->at_ms - then->at_ms);
    return !f->is_limited || now->sent - now->delivered <= carried + SLACK_BYTES;
}
