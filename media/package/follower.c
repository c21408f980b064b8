#include "media/package/follower.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Encoders round decoding and composition times to ms, each by itself. */
#define ROUNDING_TICKS (3 * CMAF_VIDEO_HZ / 1000)

static size_t size_of(const struct cmaf_run *run)
{
    size_t size = run->n_samples * sizeof(struct cmaf_sample) + run->len;
    return roundup(size, _Alignof(struct cmaf_sample));
}

static void move_run(struct cmaf_run *run, uint8_t *to)
{
    size_t samples = run->n_samples * sizeof(struct cmaf_sample);
    if (samples > 0) {
        run->samples = memcpy(to, run->samples, samples);
        run->data = memcpy(to + samples, run->data, run->len);
    }
}

struct follower_part *follower_part_copy_with(const struct follower_part *part,
                                              const struct cmaf_run *video)
{
    struct follower_part *copy =
        malloc(sizeof(*copy) + size_of(video) + size_of(&part->part.audio));
    if (copy == NULL) {
        return NULL;
    }
    *copy = *part;
    copy->video_bytes = MAX(part->video_bytes, part->part.video.len);
    copy->part.video = *video;
    move_run(&copy->part.video, (uint8_t *)(copy + 1));
    move_run(&copy->part.audio, (uint8_t *)(copy + 1) + size_of(video));
    return copy;
}

struct follower_part *follower_part_copy(const struct follower_part *part)
{
    return follower_part_copy_with(part, &(struct cmaf_run){0});
}

int64_t follower_part_begin(const struct packager_part *part)
{
    return part->start + part->composition;
}

int64_t follower_part_end(const struct packager_part *part)
{
    return follower_part_begin(part) +
           (part->duration > ROUNDING_TICKS ? part->duration - ROUNDING_TICKS : 1);
}

void follower_init(struct follower *f, const struct packager_events *events)
{
    *f = (struct follower){.events = *events};
    list_init(&f->parts);
    pending_init(&f->frames);
}

void follower_close(struct follower *f)
{
    while (!list_empty(&f->parts)) {
        free(list_entry(list_pop(&f->parts), struct follower_part, link));
    }
    pending_close(&f->frames);
}

/* A segment has one init segment: a configuration of this video waits for the next one. */
static int announce(struct follower *f, const struct follower_part *p)
{
    bool due = p->part.part == 0 && f->coming_pts < follower_part_end(&p->part);
    if (f->coming.config_len > 0 && (due || f->config.config_len == 0)) {
        f->config = f->coming;
        f->coming.config_len = 0;
    } else if (!p->announces) {
        return 0;
    }
    return f->events.config(f->events.data, &f->config, p->audio.sample_rate > 0 ? &p->audio : NULL,
                            p->part.msn, p->announces && p->again);
}

static bool has_begun(const struct follower *f)
{
    return f->config.config_len > 0 || f->coming.config_len > 0;
}

static int close_parts(struct follower *f, bool all)
{
    int rc = 0;
    while (rc == 0 && has_begun(f) && !list_empty(&f->parts)) {
        struct follower_part *p = list_entry(f->parts.next, struct follower_part, link);
        struct packager_part *part = &p->part;
        uint32_t n = pending_before(&f->frames, follower_part_end(part) - f->composition);
        if (n == f->frames.n && !all) {
            break;
        }
        if (n == f->frames.n) {
            pending_extend(&f->frames, follower_part_begin(part) + part->duration - f->composition);
        }
        part->video = pending_run(&f->frames, n);
        part->independent = n > 0 && part->video.samples[0].sync;
        rc = announce(f, p);
        rc = rc < 0 ? rc : f->events.part(f->events.data, part);
        pending_drop(&f->frames, &part->video);
        list_remove(&p->link);
        f->n_parts--;
        free(p);
    }
    return rc;
}

int follower_part(struct follower *f, const struct follower_part *part)
{
    struct follower_part *copy = f->n_parts < FOLLOWER_PARTS_MAX ? follower_part_copy(part) : NULL;
    if (copy == NULL) {
        return f->n_parts < FOLLOWER_PARTS_MAX ? WEIR_ENOMEM : WEIR_ETOOBIG;
    }
    list_push_back(&f->parts, &copy->link);
    f->n_parts++;
    return close_parts(f, false);
}

int follower_video(struct follower *f, const struct wire_video *frame,
                   const struct codec_video *config)
{
    if (!frame->key && !has_begun(f)) {
        return 0;
    }
    if (frame->key &&
        !codec_video_equal(config, f->coming.config_len > 0 ? &f->coming : &f->config)) {
        f->coming = *config;
        f->coming_pts = frame->dts + frame->composition;
    }
    f->composition = frame->key ? frame->composition : f->composition;
    const struct cmaf_sample sample = {CMAF_VIDEO_HZ / 30, (uint32_t)frame->len, frame->composition,
                                       frame->key};
    int rc = pending_add(&f->frames, frame->dts, sample, frame->data, NULL);
    return rc < 0 ? rc : close_parts(f, false);
}

int follower_flush(struct follower *f)
{
    int rc = close_parts(f, true);
    pending_close(&f->frames);
    return rc;
}
