/* The live master playlist, and the length of live playlists. Both follow from the newest segments
 * of the view. */
#include <sys/param.h>

#include "config/budget.h"
#include "media/budget/offer.h"
#include "media/codec/codec.h"
#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/text.h"
#include "nodes/edge/hls/variants.h"
#include "nodes/services/video/source_copy.h"
#include "nodes/services/viewers/expected.h"
#include "nodes/site/stream_settings.h"
#include "views/lifecycle/peak.h"

/* A rendition further behind the source than this counts as ended. */
#define STALE_US 10000000
/* A thin rendition has one picture for each key frame of the source (media/worker/rung.h). */
#define THIN_FRAMES     4
#define RUNG_RATE_MILLI 30000u
#define FULL_PIXELS     (1920 * 1080)
/* Below this, segments contain no measurable media. */
#define BANDWIDTH_MIN 1000
/* For later peaks of the streamer's encoder, whose limit is unknown. */
#define HEADROOM_PERCENT 30

unsigned edge_complete_segments(const struct lifecycle_rendition *r)
{
    return r->n_segments - (r->next_part > 0 ? 1 : 0);
}

/* True when it has more than `n` complete segments since it last skipped numbers. */
static bool has_more_than(const struct lifecycle_rendition *r, unsigned n)
{
    unsigned complete = edge_complete_segments(r);
    if (r->is_paused || complete <= n) {
        return false;
    }
    return r->segments[complete - 1 - n]->msn + 1 + n == r->next_msn;
}

bool edge_rendition_ready(const struct lifecycle_rendition *r)
{
    return has_more_than(r, 0);
}

uint64_t edge_window_us(const struct lifecycle_rendition *r)
{
    uint64_t target_s = (r->target_duration_ms + 500) / 1000;
    return (target_s > 0 ? target_s : 1) * EDGE_WINDOW_TARGETS * 1000000;
}

unsigned edge_window(const struct edge *e, const struct lifecycle_rendition *r)
{
    unsigned complete = edge_complete_segments(r), n = 0;
    uint64_t us = 0;
    while (has_more_than(r, n) &&
           (n < e->node->config->media_window_segments || us < edge_window_us(r))) {
        us += r->segments[complete - 1 - n]->duration_us;
        n++;
    }
    return n;
}

unsigned edge_tv_window(const struct edge *e, const struct lifecycle_rendition *r)
{
    unsigned n = edge_window(e, r);
    while (n < EDGE_TV_WINDOW && has_more_than(r, n)) {
        n++;
    }
    return n;
}

static bool is_encoded(const struct lifecycle_rendition *r)
{
    return r->id != 0 && rendition_has_video(r->name) &&
           rendition_of(r->name).kind != RENDITION_TRACK;
}

uint32_t edge_live_bandwidth(const struct edge *e, const struct lifecycle_channel *c,
                             const struct lifecycle_rendition *r)
{
    unsigned complete = edge_complete_segments(r), window = edge_window(e, r);
    uint64_t peak = 0;
    for (unsigned i = complete - window; i < complete; i++) {
        const uint32_t bps = peak_in_ring(r, i);
        peak = MAX(peak, bps);
    }
    if (is_encoded(r) || peak < BANDWIDTH_MIN) {
        peak = MAX(peak, r->bandwidth);
    } else {
        peak += peak * HEADROOM_PERCENT / 100;
    }
    /* With earlier rules, one short segment can make the stored peak many times too high. */
    if (views_rules(e->node->views, VIEW_LIFECYCLE, c->partition) >= VIEW_RULES_15) {
        peak = MAX(peak, r->peak_bandwidth);
    }
    return (uint32_t)MIN(peak, UINT32_MAX);
}

/* True for a rendition that started during the broadcast and is still shorter than a live
 * playlist. */
static bool is_too_short(const struct lifecycle_rendition *r,
                         const struct lifecycle_rendition *source)
{
    uint64_t us = 0;
    if (r->has_paused || source->n_segments == 0 ||
        r->segments[0]->start_us <= source->segments[0]->start_us) {
        return false;
    }
    for (unsigned i = 0; i < edge_complete_segments(r); i++) {
        us += r->segments[i]->duration_us;
    }
    return us < edge_window_us(r);
}

/* Each worker declares a paused rendition again, unless it can't make it. */
static bool is_abandoned(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    if (r->session_epoch != c->session_epoch) {
        return c->part_ms - c->session_ms > STALE_US / 1000;
    }
    return r->worker_epoch != c->worker_epoch && c->part_ms - c->worker_ms > STALE_US / 1000;
}

bool edge_rendition_stale(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    if (r->is_paused) {
        return is_abandoned(c, r);
    }
    if (r->has_paused) { /* it resumes in the past */
        return c->end_us - r->end_us > STALE_US + r->target_duration_ms * 2000ll;
    }
    bool whole =
        r->codecs[0] == 0 && rendition_of(r->name).kind == RENDITION_CAPTIONS; /* segments */
    return c->end_us - r->end_us > STALE_US + (whole ? r->target_duration_ms * 1000ll : 0);
}

static uint64_t pixels(const struct lifecycle_rendition *r)
{
    return (uint64_t)r->width * r->height;
}

static bool is_thin(const struct lifecycle_rendition *r, const struct lifecycle_rendition *source)
{
    uint32_t rate = source->frame_rate_milli;
    return r->frame_rate_milli < (rate < RUNG_RATE_MILLI ? rate : RUNG_RATE_MILLI) / THIN_FRAMES &&
           is_encoded(r);
}

/* The source, and other renditions that are current and move. An encoded one must be less than the
 * source, or play where that does not. */
static bool is_usable(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    bool is_current = r->is_paused || lifecycle_rendition_current(c, r);
    if (!is_current || !(r->has_paused || edge_rendition_ready(r))) {
        return false;
    }
    if (source == NULL || r == source || !edge_rendition_ready(source)) {
        return true;
    }
    bool less = source->width == 0 || pixels(r) < pixels(source) ||
                r->frame_rate_milli < source->frame_rate_milli / 3 * 2;
    bool flawed = source_is_flawed(source); /* then a short copy is better than none */
    bool useful =
        less || !is_encoded(r) || source->dependent || flawed || !codec_is_common(source->codecs);
    return useful && !is_thin(r, source) && !edge_rendition_stale(c, r) &&
           (flawed || !is_too_short(r, source));
}

/* True when an encoded rendition with that many pixels is usable. */
static bool has_usable(const struct lifecycle_channel *c, uint64_t least, uint64_t most)
{
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if (is_encoded(r) && pixels(r) >= least && pixels(r) <= most && is_usable(c, r)) {
            return true;
        }
    }
    return false;
}

bool edge_rendition_replaced(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    return source != NULL && is_thin(r, source) && has_usable(c, 0, pixels(r));
}

/* A source that is flawed, or whose segments lack key frames, gives way to its encoded copy. A
 * rendition that is thin or just starts again is better than nothing for players that can't decode
 * the source. */
static bool is_offered(const struct lifecycle_channel *c, const struct lifecycle_rendition *r)
{
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    if (r == source && (r->dependent || source_is_flawed(r)) && r->width > 0 &&
        has_usable(c, pixels(r) < FULL_PIXELS ? pixels(r) : FULL_PIXELS, UINT64_MAX)) {
        return false;
    }
    return is_usable(c, r) || (source != NULL && !codec_is_common(source->codecs) &&
                               is_encoded(r) && edge_rendition_ready(r) &&
                               !edge_rendition_stale(c, r) && !has_usable(c, 0, UINT64_MAX));
}

/* A bit for each of c->renditions that is paused, and kept from an audience of this size. One that
 * runs costs nothing more, so it stays listed when the audience shrinks. So does the best one,
 * which may stand in for the source. */
static uint32_t withheld_bits(const struct edge *e, const struct lifecycle_channel *c)
{
    struct rendition ladder[LIFECYCLE_RENDITIONS_MAX] = {0};
    uint32_t paused = 0, best = 0;
    uint64_t most_pixels = 0;
    if (e->node->config->media_encode_policy == CONFIG_BUDGET_NO) {
        return 0;
    }
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if (!edge_rendition_stale(c, r)) {
            ladder[i] = rendition_of(r->name);
        }
        if (pixels(r) > most_pixels && is_offered(c, r)) {
            most_pixels = pixels(r);
            best = 1U << i;
        }
        paused |= (uint32_t)r->is_paused << i;
    }
    const uint32_t offered =
        offer_paused_bits(ladder, c->n_renditions, viewers_expected(e->node, c));
    return paused & ~offered & ~best;
}

bool edge_live_is_split(const struct lifecycle_channel *c)
{
    struct edge_variant list[LIFECYCLE_RENDITIONS_MAX];
    struct edge_master master = {.list = list};
    for (unsigned i = 0; i < c->n_renditions; i++) {
        if (is_offered(c, c->renditions[i])) {
            list[master.n++] = (struct edge_variant){.rendition = c->renditions[i]};
        }
    }
    return edge_variants_are_split(&master);
}

/* The sums of earlier segments lack unrecorded bytes, so with gaps only the ring counts. */
static uint32_t measured_average(const struct lifecycle_rendition *r, bool has_gaps)
{
    const unsigned n = edge_complete_segments(r);
    if (!has_gaps) {
        const struct lifecycle_segment *s = r->segments[n - 1];
        return edge_average_bandwidth(s->bytes_before + (int64_t)s->size,
                                      s->us_before + (int64_t)s->duration_us);
    }
    int64_t bytes = 0, us = 0;
    for (unsigned i = 0; i < n; i++) {
        bytes += (int64_t)r->segments[i]->size;
        us += (int64_t)r->segments[i]->duration_us;
    }
    return edge_average_bandwidth(bytes, us);
}

static uint32_t average_of(const struct lifecycle_channel *c, const struct lifecycle_rendition *r,
                           bool has_gaps)
{
    if (edge_rendition_ready(r)) {
        return measured_average(r, has_gaps);
    }
    const uint32_t estimate = r->bandwidth / 5 * 4; /* the worker's figure is a peak */
    const struct lifecycle_rendition *source = lifecycle_rendition_by_id(c, 0);
    if (!is_encoded(r) || source == NULL || !edge_rendition_ready(source)) {
        return estimate;
    }
    const uint32_t of_source = measured_average(source, has_gaps);
    return MIN(estimate, of_source);
}

static bool lists_earlier_formats(const struct edge *e, const struct lifecycle_rendition *r,
                                  bool is_tv)
{
    const unsigned n = is_tv ? edge_tv_window(e, r) : edge_window(e, r);
    return n > 0 && r->segments[edge_complete_segments(r) - n]->msn < r->format_msn;
}

int edge_render_master(const struct edge *e, const struct lifecycle_channel *c,
                       const struct edge_options *options, struct bytes *out)
{
    const bool has_gaps =
        edge_gaps_of(e->node->views, c->name, c->broadcast.id, INT64_MAX).in_any_rendition;
    struct edge_variant list[LIFECYCLE_RENDITIONS_MAX];
    const uint32_t withheld = withheld_bits(e, c);
    unsigned n = 0;
    for (unsigned i = 0; i < c->n_renditions; i++) {
        const struct lifecycle_rendition *r = c->renditions[i];
        if (is_offered(c, r) && (withheld >> i & 1) == 0) {
            list[n++] =
                (struct edge_variant){r, edge_live_bandwidth(e, c, r), average_of(c, r, has_gaps),
                                      lists_earlier_formats(e, r, options->is_tv)};
        }
    }
    struct config_languages languages = stream_languages(e->node, c->name);
    struct edge_texts texts;
    int rc = edge_texts_live(e, c->name, c->since_ms, &texts);
    if (rc != 0) {
        return rc;
    }
    struct edge_master master = {.list = list,
                                 .n = n,
                                 .prefix = "",
                                 .split_prefix = "split/",
                                 .languages = &languages,
                                 .texts = &texts,
                                 .options = options,
                                 .is_live = true};
    return edge_render_variants(&master, out);
}
