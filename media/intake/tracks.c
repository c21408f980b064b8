#include "media/intake/tracks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/list.h"
#include "media/intake/freeze.h"

#define TICKS_PER_MS    (TIMELINE_HZ / 1000)
#define ROUNDING_MS     3
#define APART_MS_MAX    10000 /* from track 0; more: one of them has jumped */
#define APART_TICKS_MAX ((int64_t)APART_MS_MAX * TICKS_PER_MS)

struct held {
    struct list link;
    uint32_t timestamp_ms;
    struct flv_packet packet;
    uint8_t data[];
};

struct pictures {
    bool known;
    struct list held;
    size_t held_bytes;
    struct freeze freeze;
};

struct sounds {
    struct codec_audio codec; /* sample_rate 0: unknown */
    struct timeline timeline;
};

struct tracks {
    const struct timeline *first;
    const struct intake_events *events;
    struct fill_budget *budget;
    int64_t shown; /* highest time of track 0; -1: none */
    struct pictures pictures[FLV_TRACKS];
    struct sounds sounds[WIRE_LIVE_TRACK + 1];
};

int tracks_new(const struct timeline *first, const struct intake_events *events,
               struct fill_budget *budget, struct tracks **ret_tracks)
{
    struct tracks *t = calloc(1, sizeof(*t));
    if (t == NULL) {
        return WEIR_ENOMEM;
    }
    t->first = first;
    t->events = events;
    t->budget = budget;
    t->shown = -1;
    for (unsigned i = 0; i < FLV_TRACKS; i++) {
        list_init(&t->pictures[i].held);
        freeze_init(&t->pictures[i].freeze);
    }
    *ret_tracks = t;
    return 0;
}

void tracks_free(struct tracks *t)
{
    for (unsigned i = 0; t != NULL && i < FLV_TRACKS; i++) {
        freeze_close(&t->pictures[i].freeze);
        while (!list_empty(&t->pictures[i].held)) {
            free(list_entry(list_pop(&t->pictures[i].held), struct held, link));
        }
    }
    free(t);
}

/* Negative: it has no place on the timeline. */
static int64_t time_ms(const struct timeline_track *first, uint32_t timestamp_ms)
{
    int64_t apart = (int32_t)(timestamp_ms - first->wire_ms);
    return first->started && llabs(apart) < APART_MS_MAX ? first->out_ms + apart : -1;
}

static void emit_config(const struct tracks *t, uint8_t track, enum wire_type type,
                        const uint8_t *config, size_t len)
{
    const struct wire_track out = {
        .track = track, .type = type, .config = config, .config_len = len};
    t->events->track(t->events->data, &out);
}

/* --- Pictures --- */

static void emit_picture(struct tracks *t, uint8_t track, const struct held *h, int64_t ms)
{
    struct freeze *freeze = &t->pictures[track].freeze;
    const struct flv_packet *p = &h->packet;
    struct wire_track out = {.track = track, .type = WIRE_VIDEO, .fills = true};
    int64_t wanted = ms * TICKS_PER_MS, dts = MAX(wanted, freeze->last_dts + 1);
    while (dts - freeze->last_dts < APART_TICKS_MAX && fill_budget_left(t->budget) &&
           freeze_rest(freeze, dts, &out.video)) {
        fill_budget_spend(t->budget, out.video.len);
        t->events->track(t->events->data, &out);
    }
    /* A picture whose time is filled keeps its order of presentation. */
    int64_t pts =
        (wanted <= freeze->filled_pts ? wanted : dts) + (int64_t)p->composition_ms * TICKS_PER_MS;
    out.fills = false;
    out.video = (struct wire_video){dts, (int32_t)(pts - dts), p->key, h->data, p->len};
    if (t->first->audio.started) {
        freeze_arrival(freeze, wanted, p->key, t->first->audio.out_ms * TICKS_PER_MS);
    }
    if (freeze_see(freeze, &out.video)) {
        t->events->track(t->events->data, &out);
    }
}

static void release(struct tracks *t, uint8_t track, bool all)
{
    struct pictures *v = &t->pictures[track];
    LIST_FOREACH_SAFE(it, next, &v->held)
    {
        struct held *h = list_entry(it, struct held, link);
        const struct flv_packet *p = &h->packet;
        int64_t ms = time_ms(&t->first->video, h->timestamp_ms);
        bool early =
            t->shown < 0 || (ms + p->composition_ms - ROUNDING_MS) * TICKS_PER_MS > t->shown;
        if (p->key && early && !all && v->held_bytes <= TRACKS_HELD_MAX) {
            return;
        }
        if (ms >= 0) {
            emit_picture(t, track, h, ms);
        }
        v->held_bytes -= sizeof(*h) + p->len;
        list_remove(it);
        free(h);
    }
}

void tracks_release(struct tracks *t, int64_t pts)
{
    t->shown = pts > t->shown ? pts : t->shown;
    for (uint8_t i = 1; i < FLV_TRACKS; i++) {
        release(t, i, false);
    }
}

void tracks_fill(struct tracks *t)
{
    int64_t now = t->first->audio.out_ms * TICKS_PER_MS;
    for (uint8_t i = 1; i < FLV_TRACKS; i++) {
        struct pictures *v = &t->pictures[i];
        struct wire_track out = {.track = i, .type = WIRE_VIDEO, .fills = true};
        bool has_ended =
            t->first->video.out_ms * TICKS_PER_MS - v->freeze.real_dts > APART_TICKS_MAX;
        while (!has_ended && list_empty(&v->held) && fill_budget_left(t->budget) &&
               freeze_next(&v->freeze, now, &out.video)) {
            fill_budget_spend(t->budget, out.video.len);
            t->events->track(t->events->data, &out);
        }
    }
}

static bool on_video(struct tracks *t, uint8_t track, uint32_t timestamp_ms,
                     const struct flv_packet *p)
{
    struct pictures *v = &t->pictures[track];
    if (p->kind == FLV_CONFIG) {
        struct codec_video config;
        release(t, track, true);
        v->known = flv_video_config(p, &config) == 0;
        if (v->known) {
            freeze_config(&v->freeze, &config);
            emit_config(t, track, WIRE_VIDEO_CONFIG, config.config, config.config_len);
        }
        return v->known;
    }
    struct held *h = v->known ? malloc(sizeof(*h) + p->len) : NULL;
    if (h == NULL) {
        return false;
    }
    *h = (struct held){.timestamp_ms = timestamp_ms, .packet = *p};
    memcpy(h->data, p->data, p->len);
    list_push_back(&v->held, &h->link);
    v->held_bytes += sizeof(*h) + p->len;
    release(t, track, false);
    return true;
}

/* --- Sound: the worker fills gaps --- */

void tracks_forget_times(struct tracks *t)
{
    for (unsigned i = 0; t != NULL && i <= WIRE_LIVE_TRACK; i++) {
        timeline_init(&t->sounds[i].timeline, 0);
    }
}

static bool on_audio(struct tracks *t, uint8_t track, uint32_t timestamp_ms,
                     const struct flv_packet *p)
{
    struct sounds *a = &t->sounds[track];
    if (p->kind == FLV_CONFIG) {
        bool valid = codec_audio_parse(p->data, p->len, &a->codec, NULL) == 0;
        if (valid) {
            timeline_init(&a->timeline, 0);
            emit_config(t, track, WIRE_AUDIO_CONFIG, a->codec.config, a->codec.config_len);
        }
        return valid;
    }
    uint32_t samples = codec_audio_samples(&a->codec, p->data, p->len);
    int64_t ms = time_ms(&t->first->audio, timestamp_ms);
    ms = ms < 0 ? time_ms(&t->first->video, timestamp_ms) : ms;
    if (samples == 0 || ms < 0) {
        return samples != 0;
    }
    if (!a->timeline.audio.started || llabs(ms - a->timeline.audio.out_ms) > TIMELINE_BACK_MS) {
        timeline_init(&a->timeline, ms);
    }
    if (samples != a->timeline.frame_samples) {
        timeline_set_audio(&a->timeline, a->codec.sample_rate, samples);
    }
    struct wire_track out = {.track = track, .type = WIRE_AUDIO, .audio = {0, p->data, p->len}};
    int missing = timeline_audio(&a->timeline, (uint32_t)ms, &out.audio.samples);
    if (missing >= 0) {
        out.audio.samples += (int64_t)missing * samples;
        t->events->track(t->events->data, &out);
    }
    return true;
}

bool tracks_packet(struct tracks *t, uint8_t track, bool video, uint32_t timestamp_ms,
                   const struct flv_packet *p)
{
    return p->kind == FLV_IGNORED || (video ? on_video : on_audio)(t, track, timestamp_ms, p);
}
