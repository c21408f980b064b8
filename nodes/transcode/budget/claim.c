#include "nodes/transcode/budget/claim.h"

#include <sys/param.h>

#include "media/package/cmaf.h"

/* Homes repeat a report every 4 s, and one may be lost. Players reload once a target duration. */
#define LINGER_MS       8000
#define LINGER_TARGETS  3
#define FIRST_TARGET_MS 2000
#define TARGET_MS_MAX   60000
#define MEASURED_TICKS  CMAF_VIDEO_HZ /* shorter samples are ignored */
#define RISING_SAMPLES  4
#define FALLING_SAMPLES 16
#define FACTOR_MIN      0.05
#define FACTOR_MAX      8.0
#define DECODING_MAX    64000
/* A late worker that gets this much of a core, and of its usual CPU time, may only be too slow for
 * its own stream. */
#define BUSY_PERCENT 85

void claim_init(struct claim *c, const struct plan *plan, const struct claim_start *start,
                uint64_t now_ms)
{
    *c = (struct claim){.on_demand = start->on_demand,
                        .has_copy = start->replaces_source,
                        .target_ms = FIRST_TARGET_MS,
                        .unknown_until_ms = now_ms + CLAIM_UNKNOWN_MS,
                        .window_ms = now_ms};
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        c->what[id] = rendition_of(plan->names[id]);
        c->encoded |= (uint32_t)(c->what[id].kind == RENDITION_ENCODED) << id;
    }
    /* These had viewers at the previous worker. */
    const struct wire_watch continued = {.requested = start->on_demand & ~start->paused};
    (void)claim_see_watch(c, &continued, now_ms);
}

/* --- Events --- */

void claim_see_source(struct claim *c, const struct wire_rendition *source)
{
    const unsigned flaws = RENDITION_OPEN_GOP | RENDITION_INTERLACED;
    const unsigned codecs = RENDITION_HEVC | RENDITION_RARE;
    const double pixels = (double)source->width * source->height * source->frame_rate_milli;
    c->has_copy = c->has_copy || (source->traits & (flaws | codecs)) != 0;
    c->decoding_millicores = (uint32_t)MIN(pixels / RENDITION_DECODED_PIXELS, DECODING_MAX);
    c->target_ms = MIN(MAX(source->target_duration_ms, FIRST_TARGET_MS), TARGET_MS_MAX);
}

uint32_t claim_linger_ms(const struct claim *c)
{
    return LINGER_MS + (LINGER_TARGETS * c->target_ms);
}

static uint32_t watched_bits(const struct claim *c, uint64_t now_ms)
{
    uint32_t bits = c->linked;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        bits |= (uint32_t)(now_ms < c->watched_until_ms[id]) << id;
    }
    return bits & c->encoded;
}

static void extend(struct claim *c, uint32_t bits, uint64_t now_ms)
{
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        if ((bits >> id & 1) != 0) {
            c->watched_until_ms[id] = now_ms + claim_linger_ms(c);
        }
    }
}

bool claim_see_watch(struct claim *c, const struct wire_watch *watch, uint64_t now_ms)
{
    const uint32_t before = watched_bits(c, now_ms);
    extend(c, watch->requested | c->linked, now_ms);
    c->linked = watch->wanted;
    if ((watched_bits(c, now_ms) & ~before) == 0) {
        return false;
    }
    c->resuming_until_ms = now_ms + CLAIM_RESUMING_MS;
    return true;
}

static void advance_windows(struct claim *c, uint64_t now_ms)
{
    const uint64_t n = (now_ms - c->window_ms) / CLAIM_WINDOW_MS;
    if (n > 0) {
        c->viewers[1] = n == 1 ? c->viewers[0] : 0;
        c->viewers[0] = 0;
        c->window_ms += n * CLAIM_WINDOW_MS;
    }
}

void claim_see_viewers(struct claim *c, uint32_t viewers, uint64_t now_ms)
{
    advance_windows(c, now_ms);
    c->viewers[0] = MAX(c->viewers[0], viewers);
    c->unknown_until_ms = 0;
}

static uint32_t audience_of(struct claim *c, uint64_t now_ms)
{
    advance_windows(c, now_ms);
    return MAX(c->viewers[0], c->viewers[1]);
}

void claim_see_refused(struct claim *c, uint32_t refused, uint64_t now_ms)
{
    if (audience_of(c, now_ms) > 0 || (watched_bits(c, now_ms) & ~refused) != 0) {
        extend(c, refused & c->on_demand, now_ms);
    }
}

static void add_sample(struct claim_scale *s, double factor)
{
    s->n_samples = MIN(s->n_samples + 1, FALLING_SAMPLES);
    const unsigned n = factor > s->factor ? MIN(s->n_samples, RISING_SAMPLES) : s->n_samples;
    s->factor += (factor - s->factor) / n;
}

static bool is_measured(const struct claim *c, uint64_t now_ms)
{
    return c->scale.n_samples > 0 && now_ms < c->measured_ms + CLAIM_MEASURED_MS;
}

static uint64_t rate_of(const struct wire_load *load)
{
    return (uint64_t)load->cpu_us * 1000 / MAX(load->wall_us, 1);
}

bool claim_was_starved(const struct claim *c, const struct wire_load *load)
{
    const uint64_t usual = load->moving == c->usual.moving ? rate_of(&c->usual) : 0;
    return load->wall_us > 0 && rate_of(load) * 100 < MAX(usual, 1000) * BUSY_PERCENT;
}

void claim_see_load(struct claim *c, const struct wire_load *load, uint64_t now_ms,
                    struct claim_scale *of_node)
{
    const uint32_t moving = load->moving & c->encoded;
    if (moving == 0 || load->ticks < MEASURED_TICKS) {
        return;
    }
    uint32_t estimated = c->decoding_millicores;
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        estimated += (moving >> id & 1) != 0 ? rendition_cost(&c->what[id]) : 0;
    }
    const double millicores = (double)load->cpu_us * CMAF_VIDEO_HZ / load->ticks / 1000;
    const double factor = MIN(MAX(millicores / estimated, FACTOR_MIN), FACTOR_MAX);
    c->usual = load->is_behind ? c->usual : *load;
    if (!is_measured(c, now_ms)) {
        c->scale = (struct claim_scale){0};
    }
    c->measured_ms = now_ms;
    add_sample(&c->scale, factor);
    add_sample(of_node, factor);
}

/* --- The claim --- */

bool claim_is_resuming(const struct claim *c, uint64_t now_ms)
{
    return now_ms < c->resuming_until_ms;
}

bool claim_is_known(const struct claim *c, uint64_t now_ms)
{
    return now_ms >= c->unknown_until_ms;
}

/* The numbers of the cheapest and the most expensive quality; 0: there is none. */
struct extremes {
    unsigned smallest, largest;
};

static uint32_t size_of(const struct claim *c, unsigned id)
{
    return rendition_bps(c->what[id].lines, c->what[id].fps);
}

static struct extremes extremes_of(const struct claim *c, uint32_t bits)
{
    struct extremes e = {0};
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        if ((bits >> id & 1) == 0) {
            continue;
        }
        if (e.smallest == 0 || size_of(c, id) < size_of(c, e.smallest)) {
            e.smallest = id;
        }
        if (e.largest == 0 || size_of(c, id) > size_of(c, e.largest)) {
            e.largest = id;
        }
    }
    return e;
}

static double factor_of(const struct claim *c, const struct claim_scale *of_node, uint64_t now_ms)
{
    if (is_measured(c, now_ms)) {
        return c->scale.factor;
    }
    return of_node->n_samples > 0 ? of_node->factor : 1;
}

void claim_describe(struct claim *c, const struct claim_scale *of_node, uint64_t now_ms,
                    struct allocation_stream *ret_stream)
{
    const double factor = factor_of(c, of_node, now_ms);
    const uint32_t watched = watched_bits(c, now_ms), fixed = c->encoded & ~c->on_demand;
    const unsigned copy = c->has_copy ? extremes_of(c, fixed).largest : 0;
    const uint32_t viewers = audience_of(c, now_ms);
    /* A refused quality is unlisted, so one that never pauses can't wait for a request. */
    const uint32_t wanted = watched | (viewers > 0 ? fixed : 0);
    const unsigned smallest = extremes_of(c, watched != 0 ? watched : wanted).smallest;
    *ret_stream = (struct allocation_stream){
        .viewers = viewers, .decoding_millicores = (uint32_t)(c->decoding_millicores * factor)};
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        struct allocation_quality *q = &ret_stream->qualities[id];
        q->millicores = (uint32_t)(rendition_cost(&c->what[id]) * factor);
        if (id == copy) {
            q->use = USE_COPY;
        } else if (id == smallest) {
            q->use = USE_SMALLEST;
        } else if ((wanted >> id & 1) != 0) {
            q->use = USE_BETTER;
        } else if ((fixed >> id & 1) != 0) {
            q->use = USE_RECORDED;
        }
    }
}
