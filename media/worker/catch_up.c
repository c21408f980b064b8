#include "media/worker/catch_up.h"

#include <libavutil/cpu.h>
#include <libavutil/time.h>
#include <stdlib.h>
#include <sys/param.h>

#include "media/worker/demand.h"

#define PAST_TICKS_MAX ((int64_t)6 * CMAF_VIDEO_HZ + PACKAGER_SLACK_TICKS)
/* Estimated CPU time for two and three complete segments. FFmpeg starts three segments back, and
 * aligns the variants only if they differ by at most one. So the second is worth more. */
#define TWO_SEGMENTS_CPU_MS   1300
#define THREE_SEGMENTS_CPU_MS 600
#define DECODER_THREADS_MAX   4

struct catch_up {
    struct spool *spool;
    struct spool_reader reader;
    struct pipeline pipeline;
    /* The start of the open segment. From here on, the decoder must not delay pictures. */
    const struct item *open;
    pthread_t thread;
    struct error err;
    int rc;
};

static int64_t affordable_ticks(const struct rung *r, uint32_t rate_milli, int64_t cpu_ms)
{
    int64_t decoding =
        (int64_t)r->source->width * r->source->height * rate_milli / RENDITION_DECODED_PIXELS;
    int64_t ticks = cpu_ms * CMAF_VIDEO_HZ / (decoding + rendition_cost(&r->what));
    return MIN(ticks, PAST_TICKS_MAX);
}

const struct item *catch_up_first(struct spool *s, const struct rung *r, bool with_past,
                                  uint32_t rate_milli)
{
    const struct item *first = spool_start_before(s, NULL);
    if (first == NULL || first->msn < r->sink->resume_msn) {
        return NULL;
    }
    const int64_t open_dts = first->video.dts;
    for (unsigned n = 0; with_past && n < DEMAND_PAST_SEGMENTS; n++) {
        const int64_t cpu_ms = n == 1 ? TWO_SEGMENTS_CPU_MS : THREE_SEGMENTS_CPU_MS;
        const int64_t dts_min = open_dts - affordable_ticks(r, rate_milli, cpu_ms);
        const struct item *before = spool_start_before(s, first);
        if (before == NULL || before->msn < r->sink->resume_msn ||
            (n > 0 && before->video.dts < dts_min)) {
            break;
        }
        first = before;
    }
    return first;
}

static void *run(void *arg)
{
    struct catch_up *c = arg;
    const int64_t began_us = av_gettime_relative();
    for (const struct item *item; (item = spool_read(c->spool, &c->reader)) != NULL;) {
        /* Old frames are no sign of overload here: only the speed decides. */
        int64_t waited_us = av_gettime_relative() - MAX(item->queued_us, began_us);
        if (c->rc == 0 && item == c->open) {
            c->rc = pipeline_set_decoder_threads(&c->pipeline, 1, &c->err);
        }
        if (c->rc == 0) {
            c->rc =
                pipeline_handle(&c->pipeline, item, MIN(waited_us, OVERLOAD_WAIT_US_MAX), &c->err);
        }
    }
    return NULL;
}

static void catch_up_free(struct catch_up *c)
{
    pipeline_close(&c->pipeline);
    free(c);
}

int catch_up_start(struct spool *s, const struct item *first, struct rung *r, bool is_thin,
                   struct catch_up **ret_catch_up)
{
    struct catch_up *c = calloc(1, sizeof(*c));
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    c->spool = s;
    spool_reader_init(&c->reader, first);
    pipeline_init(&c->pipeline, 0);
    c->pipeline.overload.is_cheap = true; /* a viewer waits */
    c->open = spool_start_before(s, NULL);
    c->pipeline.decoder_threads = (unsigned)MIN(av_cpu_count() + 1, DECODER_THREADS_MAX);
    pipeline_add(&c->pipeline, r, is_thin);
    int rc = pthread_create(&c->thread, NULL, run, c);
    if (rc != 0) {
        catch_up_free(c);
        return error_from_errno(rc);
    }
    *ret_catch_up = c;
    return 0;
}

bool catch_up_has_reached(const struct catch_up *c, const struct item *taken)
{
    return spool_reader_ended_before(&c->reader, taken);
}

int catch_up_end(struct catch_up *c, struct pipeline *live, struct error *err)
{
    pthread_join(c->thread, NULL);
    pipeline_merge(live, &c->pipeline);
    int rc = c->rc;
    if (rc < 0) {
        *err = c->err;
    }
    catch_up_free(c);
    return rc;
}
