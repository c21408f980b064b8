#include "media/worker/extras.h"

#include <stdlib.h>
#include <string.h>

#include "media/codec/sei.h"
#include "media/package/rendition.h"
#include "media/worker/sound.h"

#define FRAGMENT_BYTES 300 /* of a part of sound, without its frames */

struct extra {
    struct list link;
    struct rendition what;
    struct sink *sink;
    struct codec_video video;  /* TRACK, CAPTIONS; config_len 0: unknown */
    struct follower follower;  /* TRACK */
    struct follower_part cut;  /* TRACK: the part that its follower completes */
    struct sound sound;        /* SOUND */
    struct codec_audio coming; /* its configuration from the next segment on; sample_rate 0: none */
    bool has_own_input;        /* SOUND: of a further track */
    bool announces;
    bool is_needed;
    struct list kept; /* the source's last parts, while it is paused */
    struct captions *captions;
    int64_t segment_start;
};

struct extras {
    struct list all;
};

/* --- Video tracks and captions --- */

static int video_input(struct extra *e, const struct wire_frame *f)
{
    struct wire_video frame;
    if (f->type == WIRE_VIDEO_CONFIG) {
        return codec_video_parse(f->payload, f->len, &e->video, NULL);
    }
    if (f->type != WIRE_VIDEO || e->video.config_len == 0 || wire_get_video(f, &frame) < 0) {
        return 0;
    }
    if (e->captions != NULL) {
        captions_video(e->captions, e->video.id, &frame);
        outlet_set_caption(e->sink->outlet, captions_text(e->captions));
        return 0;
    }
    chunker_video(&e->sink->chunker, &frame, &e->video, CHUNKER_UNKNOWN);
    if (frame.key) {
        e->video.orientation = sei_orientation(e->video.id, frame.data, frame.len);
    }
    return follower_video(&e->follower, &frame, &e->video);
}

static int track_part(struct extra *e, const struct follower_part *p)
{
    return follower_part(&e->follower, p);
}

static int captions_part(struct extra *e, const struct follower_part *p)
{
    int rc = p->announces ? sink_text_config(e->sink, p->again) : 0;
    int64_t end = p->part.start + p->part.duration;
    struct bytes text;
    e->segment_start = p->part.part == 0 ? p->part.start : e->segment_start;
    if (rc < 0 || !p->part.last) {
        return rc;
    }
    const struct packager_part segment = {.msn = p->part.msn,
                                          .start = e->segment_start,
                                          .duration = (uint32_t)(end - e->segment_start),
                                          .independent = true,
                                          .last = true,
                                          .target_ms = p->part.target_ms};
    bytes_init(&text, WIRE_PAYLOAD_MAX);
    captions_put_segment(e->captions, end, &text);
    rc = sink_text(e->sink, &segment, &text);
    bytes_close(&text);
    return rc;
}

/* --- Sound alone: that of track 0 comes with the parts --- */

static int take_coming(struct extra *e)
{
    int rc = sound_config(&e->sound, &e->coming, NULL);
    e->coming.sample_rate = 0;
    e->has_own_input = true;
    e->announces = true;
    return rc;
}

/* Live viewers stay on their rendition when an encoder with only one track takes over. */
static bool takes_first_track(const struct extra *e)
{
    return e->what.track == 0 || (e->what.track == WIRE_LIVE_TRACK && !e->has_own_input);
}

static int sound_input(struct extra *e, const struct wire_frame *f)
{
    struct wire_audio frame;
    if (f->track > 0 && f->type == WIRE_AUDIO_CONFIG) {
        if (f->len == e->coming.config_len && memcmp(f->payload, e->coming.config, f->len) == 0) {
            return 0; /* encoders repeat it */
        }
        int rc = codec_audio_parse(f->payload, f->len, &e->coming, NULL);
        return rc == 0 && e->sound.codec.sample_rate == 0 ? take_coming(e) : rc;
    }
    bool own = f->track > 0 && f->type == WIRE_AUDIO && e->coming.sample_rate == 0;
    return own && wire_get_audio(f, &frame) == 0 ? sound_frame(&e->sound, &frame) : 0;
}

static int send_sound(struct extra *e, const struct follower_part *p)
{
    struct packager_part part = p->part;
    bool first = takes_first_track(e);
    int rc = 0;
    /* A track that begins late is silent until then. */
    if (p->audio.sample_rate > 0 && (first ? p->announces : e->sound.codec.sample_rate == 0)) {
        rc = sound_config(&e->sound, &p->audio, NULL);
    }
    if (rc < 0 || e->sound.codec.sample_rate == 0) {
        return rc < 0 ? rc : WEIR_ENOTFOUND;
    }
    if (p->announces || e->announces) {
        e->announces = false;
        rc = sink_config(e->sink, NULL, &e->sound.codec, part.msn, p->announces && p->again);
    }
    rc = rc == 0 && first ? sound_run(&e->sound, &part.audio) : rc;
    rc = rc < 0 ? rc : sound_take_alone(&e->sound, &part, &part.audio);
    part.video = (struct cmaf_run){0};
    part.independent = true;
    rc = rc < 0 ? rc : sink_part(e->sink, &part);
    return rc == 0 && part.last && e->coming.sample_rate > 0 ? take_coming(e) : rc;
}

/* --- Pauses --- */

static bool is_track(const struct extra *e)
{
    return e->what.kind == RENDITION_TRACK;
}

static int announce(struct extra *e, const struct follower_part *p, bool again)
{
    return sink_config(e->sink, is_track(e) ? &e->follower.config : NULL,
                       p->audio.sample_rate > 0 ? &p->audio : NULL, p->part.msn, again);
}

static int send_part(struct extra *e, const struct follower_part *p)
{
    if (!is_track(e)) {
        return send_sound(e, p);
    }
    int rc = p->announces ? announce(e, p, p->again) : 0;
    return rc < 0 ? rc : sink_part(e->sink, &p->part);
}

static struct follower_part *oldest_kept(const struct extra *e)
{
    return list_empty(&e->kept) ? NULL : list_entry(e->kept.next, struct follower_part, link);
}

static void forget_before(struct extra *e, uint64_t msn)
{
    while (oldest_kept(e) != NULL && oldest_kept(e)->part.msn < msn) {
        free(list_entry(list_pop(&e->kept), struct follower_part, link));
    }
}

static int resume_if_needed(struct extra *e)
{
    struct follower_part *first = oldest_kept(e);
    int rc = 0;
    if (!e->is_needed || e->sink->state != SINK_PAUSED || first == NULL) {
        return 0;
    }
    first->again = first->announces && first->again;
    first->announces = true;
    sink_resume(e->sink);
    for (struct list *it = e->kept.next; rc == 0 && it != &e->kept; it = it->next) {
        rc = send_part(e, list_entry(it, struct follower_part, link));
    }
    forget_before(e, UINT64_MAX);
    return rc;
}

/* With the rates of the kept parts. */
static int pause_sink(struct extra *e, uint32_t target_ms)
{
    uint64_t n_bytes = 0, frames = 0, ticks = 1;
    LIST_FOREACH(it, &e->kept)
    {
        const struct packager_part *part = &list_entry(it, struct follower_part, link)->part;
        n_bytes += part->video.len + part->audio.len + FRAGMENT_BYTES;
        frames += part->video.n_samples;
        ticks += part->duration;
    }
    return sink_pause(e->sink, (uint32_t)(n_bytes * 8 * CMAF_VIDEO_HZ / ticks),
                      (uint32_t)(frames * 1000 * CMAF_VIDEO_HZ / ticks), target_ms);
}

/* A track resumes with a key frame at the start of a segment. */
static void forget_dependent(struct extra *e)
{
    while (is_track(e) && oldest_kept(e) != NULL &&
           (oldest_kept(e)->part.part != 0 || !oldest_kept(e)->part.independent)) {
        forget_before(e, oldest_kept(e)->part.msn + 1);
    }
}

static int keep_part(struct extra *e, const struct follower_part *p)
{
    if (!is_track(e) && p->audio.sample_rate == 0) {
        return WEIR_ENOTFOUND;
    }
    struct follower_part *copy =
        is_track(e) ? follower_part_copy_with(p, &p->part.video) : follower_part_copy(p);
    if (copy == NULL) {
        return WEIR_ENOMEM;
    }
    if (is_track(e) && p->announces) {
        forget_before(e, UINT64_MAX); /* their configuration is gone */
    }
    list_push_back(&e->kept, &copy->link);
    int rc = p->announces ? announce(e, p, false) : 0;
    if (rc == 0 && e->sink->state == SINK_STOPPED && p->part.target_ms != 0) {
        rc = pause_sink(e, p->part.target_ms);
    }
    forget_before(e, e->sink->resume_msn);
    forget_before(e, p->part.msn - MIN(p->part.msn, DEMAND_PAST_SEGMENTS));
    forget_dependent(e);
    return rc < 0 ? rc : resume_if_needed(e);
}

static int send_or_keep(struct extra *e, const struct follower_part *p)
{
    bool is_paused = e->sink->state == SINK_STOPPED || e->sink->state == SINK_PAUSED;
    return is_paused ? keep_part(e, p) : send_part(e, p);
}

static int on_track_config(void *data, const struct codec_video *video,
                           const struct codec_audio *audio, uint64_t first_msn, bool again)
{
    struct extra *e = data;
    (void)video; /* the follower keeps it */
    (void)first_msn;
    e->cut = (struct follower_part){.announces = true, .again = again};
    if (audio != NULL) {
        e->cut.audio = *audio;
    }
    return 0;
}

static int on_track_part(void *data, const struct packager_part *part)
{
    struct extra *e = data;
    e->cut.part = *part;
    int rc = send_or_keep(e, &e->cut);
    e->cut.announces = false;
    return rc;
}

/* --- All of them --- */

static const struct {
    int (*input)(struct extra *e, const struct wire_frame *f);
    int (*part)(struct extra *e, const struct follower_part *p);
} kinds[] = {
    [RENDITION_TRACK] = {video_input, track_part},
    [RENDITION_SOUND] = {sound_input, send_or_keep},
    [RENDITION_CAPTIONS] = {video_input, captions_part},
};

static void extra_free(struct extra *e)
{
    list_remove(&e->link);
    forget_before(e, UINT64_MAX);
    follower_close(&e->follower);
    sound_close(&e->sound);
    captions_free(e->captions);
    free(e);
}

static int extra_add(struct extras *x, const struct rendition *what, struct sink *sink)
{
    struct extra *e = calloc(1, sizeof(*e));
    if (e == NULL) {
        return WEIR_ENOMEM;
    }
    e->what = *what;
    e->sink = sink;
    list_init(&e->kept);
    follower_init(&e->follower, &(struct packager_events){e, on_track_config, on_track_part});
    sound_init(&e->sound);
    list_push_back(&x->all, &e->link);
    return what->kind == RENDITION_CAPTIONS ? captions_new(&e->captions) : 0;
}

int extras_new(struct outlet *outlet, struct sink *sinks, struct extras **ret_extras)
{
    struct extras *x = malloc(sizeof(*x));
    if (x == NULL) {
        return WEIR_ENOMEM;
    }
    list_init(&x->all);
    for (unsigned id = 1; id < WIRE_RENDITIONS; id++) {
        struct rendition what = rendition_of(outlet->start.names[id]);
        if (kinds[what.kind].part != NULL && extra_add(x, &what, &sinks[id]) < 0) {
            extras_free(x);
            return WEIR_ENOMEM;
        }
    }
    *ret_extras = x;
    return 0;
}

void extras_free(struct extras *x)
{
    while (x != NULL && !list_empty(&x->all)) {
        extra_free(list_entry(x->all.next, struct extra, link));
    }
    free(x);
}

static void end_on_error(struct extra *e, int rc)
{
    if (rc < 0) {
        struct outlet *o = e->sink->outlet;
        unsigned id = e->sink->rendition.rendition;
        bool may_be_paused = e->sink->known && (o->start.on_demand >> id & 1) != 0;
        outlet_warn(o, may_be_paused ? WIRE_WARN_SOUND_ON_DEMAND : WIRE_WARN_TRACK,
                    "rendition %s has ended: %s", o->start.names[id], error_name(rc));
        extra_free(e);
    }
}

void extras_input(struct extras *x, const struct wire_frame *f)
{
    LIST_FOREACH_SAFE(it, next, &x->all)
    {
        struct extra *e = list_entry(it, struct extra, link);
        end_on_error(e, e->what.track == f->track ? kinds[e->what.kind].input(e, f) : 0);
    }
}

void extras_part(struct extras *x, const struct follower_part *part)
{
    LIST_FOREACH_SAFE(it, next, &x->all)
    {
        struct extra *e = list_entry(it, struct extra, link);
        end_on_error(e, kinds[e->what.kind].part(e, part));
    }
}

void extras_demand(struct extras *x, const struct demand_bits *demand)
{
    LIST_FOREACH_SAFE(it, next, &x->all)
    {
        struct extra *e = list_entry(it, struct extra, link);
        e->is_needed = (demand->needed >> e->sink->rendition.rendition & 1) != 0;
        sink_set_needed(e->sink, e->is_needed);
        end_on_error(e, resume_if_needed(e));
    }
}

void extras_finish(struct extras *x)
{
    LIST_FOREACH_SAFE(it, next, &x->all)
    {
        struct extra *e = list_entry(it, struct extra, link);
        end_on_error(e, follower_flush(&e->follower));
    }
}
