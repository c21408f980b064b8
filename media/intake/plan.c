#include "media/intake/plan.h"

#include <stdio.h>
#include <string.h>

#include "media/codec/nal.h"
#include "media/codec/sei.h"
#include "media/package/cmaf.h"
#include "media/package/rendition.h"

#define FAST_TICKS     (CMAF_VIDEO_HZ / 40)
#define COPY_LINES_MAX 1080
#define FAST_FRAMES    8 /* enough to tell */

static void see_video(struct plan_input *in, const struct wire_video *frame)
{
    struct sei_captions pairs;
    int64_t step = frame->dts - in->last_dts;
    in->last_dts = frame->dts;
    in->open_ticks = frame->key ? 0 : in->open_ticks + (step <= CMAF_VIDEO_HZ ? step : 0);
    in->ticks += step < CMAF_VIDEO_HZ ? step : 0;
    in->frames += step < CMAF_VIDEO_HZ;
    in->fast = in->frames >= FAST_FRAMES && in->ticks / in->frames < FAST_TICKS;
    uint32_t ms = (uint32_t)(in->open_ticks / (CMAF_VIDEO_HZ / 1000));
    in->keyless_ms = ms > in->keyless_ms ? ms : in->keyless_ms;
    in->flawed = in->flawed || (frame->key && nal_is_open_key(in->codec, frame->data, frame->len));
    in->captions = in->captions || sei_captions(in->codec, frame->data, frame->len, &pairs);
}

static void see_video_config(struct plan_input *in, const struct wire_track *t)
{
    struct codec_video video;
    if (codec_video_parse(t->config, t->config_len, &video, NULL) < 0) {
        return;
    }
    if (t->track == 0) {
        in->lines = codec_video_lines(&video);
        in->codec = video.id;
        in->flawed = in->flawed || video.interlaced;
        in->common = codec_is_common(video.name);
    } else {
        in->video_tracks |= 1u << t->track;
        in->common_track = in->common_track || codec_is_common(video.name);
    }
}

void plan_see(struct plan_input *in, const struct wire_track *t)
{
    struct codec_audio audio;
    if (t->fills) {
        return;
    }
    if (t->type == WIRE_VIDEO && t->track == 0) {
        see_video(in, &t->video);
    } else if (t->type == WIRE_VIDEO_CONFIG) {
        see_video_config(in, t);
    } else if (t->type == WIRE_AUDIO_CONFIG && t->track > 0) {
        in->audio_tracks |= 1u << t->track;
    } else if (t->type == WIRE_AUDIO_CONFIG) {
        const bool is_valid = codec_audio_parse(t->config, t->config_len, &audio, NULL) == 0;
        in->opus = is_valid && audio.id == CODEC_OPUS;
        in->surround = is_valid && codec_audio_is_surround(&audio);
    }
}

unsigned plan_find(const struct plan *plan, const char *name)
{
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        if (strcmp(plan->names[i], name) == 0) {
            return i;
        }
    }
    return 0;
}

unsigned plan_add(struct plan *plan, const char *name)
{
    unsigned i = plan_find(plan, name);
    if (i == 0 && (i = plan_find(plan, "")) != 0) {
        (void)snprintf(plan->names[i], WIRE_NAME_SIZE, "%s", name);
    }
    return i;
}

static void add_tracks(struct plan *plan, const char *prefix, unsigned tracks)
{
    for (unsigned i = 0; i < WIRE_TRACKS; i++) {
        char name[WIRE_NAME_SIZE];
        if ((tracks >> i & 1) != 0) {
            (void)snprintf(name, sizeof(name), "%s%u", prefix, i);
            plan_add(plan, name);
        }
    }
}

static void add_encoded(struct plan *plan, uint32_t lines, bool fast)
{
    char name[WIRE_NAME_SIZE];
    (void)snprintf(name, sizeof(name), "%up%s", lines, fast ? "60" : "");
    plan_add(plan, name);
}

/* Those below the source; with `top` also one of its size. False: the ladder has no video. */
static bool add_ladder(struct plan *plan, const struct plan_input *in, const char *ladder, bool top)
{
    char name[WIRE_NAME_SIZE];
    uint32_t above = UINT32_MAX;
    bool any = false;
    for (int n = 0; sscanf(ladder, "%15s%n", name, &n) == 1; ladder += n) {
        struct rendition r = rendition_of(name);
        bool slower = in->fast && r.fps == 30;
        if (r.kind != RENDITION_ENCODED) {
            continue;
        }
        any = true;
        if (r.lines < in->lines || (r.lines == in->lines && slower)) {
            add_encoded(plan, r.lines, in->fast && !slower);
        } else if (r.lines < above && !slower) {
            above = r.lines;
        }
    }
    if (top && above != UINT32_MAX) {
        add_encoded(plan, above, in->fast);
    } else if (top && any && plan_find(plan, in->fast ? "1080p60" : "1080p") == 0) {
        plan_add(plan, "full");
    }
    return any;
}

bool plan_converts_audio(const struct plan_input *in)
{
    return in->opus || (in->surround && in->mixes_to_stereo);
}

/* An encoded copy has AAC too. It does not replace a larger source in another codec. */
static bool needs_track_with_aac(const struct plan_input *in, bool encodes, bool keyless)
{
    if (!plan_converts_audio(in) || (encodes && (keyless || in->flawed))) {
        return false;
    }
    return in->common || (encodes && in->lines > COPY_LINES_MAX);
}

bool plan_make(const struct plan_input *in, const char *ladder, bool keyless, struct plan *plan)
{
    bool own_ladder = in->common_track || (in->common && in->video_tracks != 0);
    *plan = (struct plan){0};
    bool encodes = !own_ladder && in->lines > 0 &&
                   add_ladder(plan, in, ladder, keyless || in->flawed || !in->common);
    add_tracks(plan, "track", in->video_tracks | needs_track_with_aac(in, encodes, keyless));
    const bool has_live_track = (in->audio_tracks >> WIRE_LIVE_TRACK & 1) != 0;
    if (has_live_track) {
        plan_add(plan, RENDITION_LIVE_AUDIO);
    }
    if ((in->audio_tracks != 0 && !has_live_track) || strstr(ladder, "audio") != NULL) {
        plan_add(plan, "audio");
    }
    add_tracks(plan, "audio", in->audio_tracks);
    if (in->captions) {
        plan_add(plan, "captions");
    }
    return encodes && keyless;
}

/* The one that replaces the source in recordings; "": none. */
static const char *copy_name(const struct plan_input *in, const struct plan *wanted)
{
    const char *name = "";
    uint32_t most = 0;
    for (unsigned i = 1; (in->flawed || !in->common) && i < WIRE_RENDITIONS; i++) {
        struct rendition r = rendition_of(wanted->names[i]);
        uint32_t rank = 2 * r.lines + (r.fps > 30);
        if (rank > most) {
            most = rank;
            name = wanted->names[i];
        }
    }
    return name;
}

/* With rare key frames, video could not resume in time. With several audio tracks, recordings have
 * their sound only in its own renditions. They also need the full size with AAC. */
uint32_t plan_pausable(const struct plan_input *in, const struct plan *wanted, bool replaces_source,
                       const struct plan *numbered)
{
    const char *copy = copy_name(in, wanted);
    uint32_t video = 0, sound = 0;
    for (unsigned i = 1; i < WIRE_RENDITIONS; i++) {
        enum rendition_kind kind = rendition_of(numbered->names[i]).kind;
        if (kind == RENDITION_SOUND) {
            sound |= 1u << i;
        } else if (kind == RENDITION_ENCODED && !replaces_source &&
                   strcmp(numbered->names[i], copy) != 0) {
            video |= 1u << i;
        } else if (strcmp(numbered->names[i], RENDITION_WITH_AAC) == 0) {
            video |= in->keyless_ms <= PLAN_KEYLESS_MS && !plan_converts_audio(in) ? 1u << i : 0;
        }
    }
    return sound == 1u << plan_find(numbered, "audio") ? video | sound : video;
}
