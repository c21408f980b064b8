/* With several audio tracks, players get video and audio from separate playlists: they can't
 * replace the audio of a file that has both. TVs always do. */
#include "nodes/edge/hls/variants.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"
#include "media/codec/codec.h"
#include "media/package/rendition.h"
#include "nodes/edge/hls/text.h"
#include "nodes/services/video/source_copy.h"
#include "views/lifecycle/formats.h"

#define URI_BYTES    (EDGE_PREFIX_SIZE + 64)
#define CODECS_BYTES ((2 * LIFECYCLE_FORMATS_CODECS_MAX) + 2)
/* With the audio that TVs take from a variant, and the I-frames. */
#define ENTRIES_MAX    (LIFECYCLE_RENDITIONS_MAX + CAPTION_LANGUAGES_MAX + 2)
#define FAST_MILLI     40000
#define ASPECT_PERCENT 10 /* of difference: encoders round the sizes of their tracks */
#define STEP_PERCENT   10 /* by which a live variant's bitrates exceed the next one's */
/* Shaka and Chromium first assume about 1 Mbit/s. This leaves room for a step and their margin. */
#define STILL_LESSER_BPS 640000
#define AAC              "mp4a."

static bool has_video(const struct edge_variant *v)
{
    return rendition_has_video(v->rendition->name);
}

static bool is_live_audio(const struct lifecycle_rendition *r)
{
    return strcmp(r->name, RENDITION_LIVE_AUDIO) == 0;
}

/* In mono or stereo. */
static bool has_aac(const struct edge_variant *v)
{
    return strstr(v->rendition->codecs, AAC) != NULL && !source_needs_other_audio(v->rendition);
}

static const char *video_range_of(const struct lifecycle_rendition *r)
{
    if ((r->traits & RENDITION_PQ) != 0) {
        return "PQ";
    }
    return (r->traits & RENDITION_HLG) != 0 ? "HLG" : NULL;
}

/* --- Which are listed, and their order --- */

static uint64_t rank_of(const struct lifecycle_rendition *r)
{
    uint64_t pixels = r->id == 0 && r->width == 0 ? UINT32_MAX : (uint64_t)r->width * r->height;
    return 2 * pixels + (r->frame_rate_milli > FAST_MILLI);
}

/* The best first. */
static int compare(const void *left, const void *right)
{
    const struct lifecycle_rendition *a = ((const struct edge_variant *)left)->rendition;
    const struct lifecycle_rendition *b = ((const struct edge_variant *)right)->rendition;
    if (rank_of(a) != rank_of(b)) {
        return rank_of(a) > rank_of(b) ? -1 : 1;
    }
    if (is_live_audio(a) != is_live_audio(b)) {
        return is_live_audio(a) ? -1 : 1;
    }
    return (int)a->id - (int)b->id;
}

static void remove_at(struct edge_master *m, unsigned i)
{
    memmove(&m->list[i], &m->list[i + 1], (--m->n - i) * sizeof(m->list[0]));
}

static bool has_same_aspect(const struct lifecycle_rendition *a,
                            const struct lifecycle_rendition *b)
{
    const uint64_t one = (uint64_t)a->width * b->height, other = (uint64_t)b->width * a->height;
    return MAX(one, other) * 100 <= MIN(one, other) * (100 + ASPECT_PERCENT);
}

/* Another track of the encoder may be another picture, such as a vertical canvas. */
static void omit_other_pictures(struct edge_master *m)
{
    const struct lifecycle_rendition *main = NULL;
    for (unsigned i = 0; i < m->n && main == NULL; i++) {
        const struct rendition what = rendition_of(m->list[i].rendition->name);
        if (has_video(&m->list[i]) && what.track == 0 && m->list[i].rendition->width > 0) {
            main = m->list[i].rendition;
        }
    }
    for (unsigned i = m->n; main != NULL && i-- > 0;) {
        const struct lifecycle_rendition *r = m->list[i].rendition;
        if (rendition_of(r->name).kind == RENDITION_TRACK && !has_same_aspect(r, main)) {
            remove_at(m, i);
        }
    }
}

/* It has the source's video, and so gives way to the same copy. */
static void omit_flawed_track(struct edge_master *m)
{
    for (unsigned i = 0; i < m->n; i++) {
        const struct lifecycle_rendition *r = m->list[i].rendition;
        const bool is_flawed = strcmp(r->name, RENDITION_WITH_AAC) == 0 && source_is_flawed(r);
        for (unsigned k = 0; is_flawed && k < m->n; k++) {
            if (source_copy_is(m->list[k].rendition, r)) {
                remove_at(m, i);
                return;
            }
        }
    }
}

/* `audio` then has the recorded track, which is also listed under its own number. */
static void omit_recorded_audio(struct edge_master *m)
{
    bool has_live_audio = false;
    for (unsigned i = 0; i < m->n; i++) {
        const struct rendition what = rendition_of(m->list[i].rendition->name);
        if (has_live_audio && what.kind == RENDITION_SOUND && what.track == 0) {
            remove_at(m, i);
            return;
        }
        has_live_audio |= is_live_audio(m->list[i].rendition);
    }
}

/* Players can't switch the audio codec, and not all of them play 5.1. */
static void omit_other_audio_codecs(struct edge_master *m)
{
    uint64_t best_with_aac = 0;
    for (unsigned i = 0; i < m->n; i++) {
        if (has_video(&m->list[i]) && has_aac(&m->list[i])) {
            best_with_aac = MAX(best_with_aac, rank_of(m->list[i].rendition));
        }
    }
    for (unsigned i = m->n; best_with_aac > 0 && i-- > 0;) {
        const struct edge_variant *v = &m->list[i];
        if (has_video(v) && !has_aac(v) && rank_of(v->rendition) <= best_with_aac) {
            remove_at(m, i);
        }
    }
}

/* So it can replace any lesser variant. */
static bool plays_everywhere(const struct edge_variant *v)
{
    const struct lifecycle_rendition *r = v->rendition;
    return has_video(v) && codec_is_common(r->codecs) && video_range_of(r) == NULL && !r->dependent;
}

/* Most players take the variant with the highest bitrate for the best. */
static void omit_those_that_save_nothing(struct edge_master *m)
{
    for (unsigned i = 0; i < m->n; i++) {
        const struct edge_variant *better = &m->list[i];
        for (unsigned k = m->n; k-- > i + 1;) {
            const struct edge_variant *v = &m->list[k];
            const bool saves = v->bandwidth < better->bandwidth &&
                               v->average_bandwidth < better->average_bandwidth;
            if (!saves && has_video(v) && plays_everywhere(better)) {
                remove_at(m, k);
            }
        }
    }
}

static uint32_t above(uint32_t own, uint32_t lesser)
{
    const uint64_t raised = lesser + ((uint64_t)lesser * STEP_PERCENT / 100);
    return own > lesser ? own : (uint32_t)MIN(raised, UINT32_MAX);
}

/* The other way to that order. A live source that shows slides looks cheapest, although motion will
 * make it the most expensive. And programs expect a recording's default variants to stay. */
static void raise_above_lesser(struct edge_master *m)
{
    uint32_t peak = 0, average = 0;
    for (unsigned i = m->n; i-- > 0;) {
        struct edge_variant *v = &m->list[i];
        v->average_bandwidth = MIN(v->average_bandwidth, v->bandwidth);
        if (has_video(v) && (m->is_live || plays_everywhere(v))) {
            v->bandwidth = above(v->bandwidth, peak);
            v->average_bandwidth = above(v->average_bandwidth, average);
        }
        peak = MAX(peak, v->bandwidth);
        average = MAX(average, v->average_bandwidth);
    }
}

/* Parts of slides are too small for a player to measure its connection, so it keeps its first
 * estimate. The source stays within that, and the limits of the lesser variants shrink alike. */
static void shrink_below_still_source(struct edge_master *m)
{
    const uint64_t room = STILL_LESSER_BPS;
    uint32_t highest = 0;
    for (unsigned i = 1; i < m->n; i++) {
        highest = MAX(highest, has_video(&m->list[i]) ? m->list[i].bandwidth : 0);
    }
    if (highest <= room || m->list[0].rendition->id != 0 || m->list[0].bandwidth > room) {
        return;
    }
    for (unsigned i = 1; i < m->n; i++) {
        struct edge_variant *v = &m->list[i];
        if (has_video(v)) {
            const uint32_t measured = MAX(v->rendition->peak_bandwidth, v->average_bandwidth);
            v->bandwidth =
                MIN(v->bandwidth, MAX(measured, (uint32_t)(v->bandwidth * room / highest)));
        }
    }
}

static void choose(struct edge_master *m)
{
    qsort(m->list, m->n, sizeof(m->list[0]), compare);
    omit_other_pictures(m);
    omit_flawed_track(m);
    omit_recorded_audio(m);
    omit_other_audio_codecs(m);
    if (m->is_live) {
        shrink_below_still_source(m);
    }
    if (m->options->is_tv && !m->is_live) {
        omit_those_that_save_nothing(m);
    } else {
        raise_above_lesser(m);
    }
}

/* --- Entries of the playlist --- */

struct entries {
    const struct edge_master *master;
    const struct edge_variant *first_track; /* NULL: the stream has only one audio track */
    unsigned n;
    struct playlist_variant list[ENTRIES_MAX];
    char uris[ENTRIES_MAX][URI_BYTES];
    char codecs[ENTRIES_MAX][CODECS_BYTES];
};

static const struct edge_variant *first_of_tracks(const struct edge_master *m)
{
    const struct edge_variant *first = NULL;
    bool has_others = false;
    for (unsigned i = 0; i < m->n; i++) {
        const struct rendition what = rendition_of(m->list[i].rendition->name);
        if (is_live_audio(m->list[i].rendition)) {
            return &m->list[i];
        }
        if (what.kind == RENDITION_SOUND && what.track == 0) {
            first = &m->list[i];
        }
        has_others |= what.kind == RENDITION_SOUND && what.track > 0;
    }
    return has_others ? first : NULL;
}

bool edge_variants_are_split(const struct edge_master *m)
{
    return first_of_tracks(m) != NULL;
}

static struct playlist_variant *add_entry(struct entries *e, enum playlist_role role,
                                          const char *prefix, const char *name, enum edge_form form)
{
    const unsigned i = e->n++;
    (void)snprintf(e->uris[i], URI_BYTES, "%s%s%s.m3u8", prefix, name, edge_form_suffix(form));
    e->codecs[i][0] = '\0';
    e->list[i] = (struct playlist_variant){.uri = e->uris[i], .codecs = e->codecs[i], .role = role};
    return &e->list[i];
}

static struct lifecycle_formats formats_in(const struct edge_variant *v)
{
    return formats_of(v->rendition, v->has_earlier_formats);
}

static void put_codecs(struct strbuf *out, const struct edge_variant *v, bool of_audio)
{
    struct lifecycle_formats formats = formats_in(v);
    char *rest = NULL;
    for (const char *codec = strtok_r(formats.codecs, ",", &rest); codec != NULL;
         codec = strtok_r(NULL, ",", &rest)) {
        const bool is_audio =
            strncmp(codec, AAC, strlen(AAC)) == 0 || strcasecmp(codec, "opus") == 0;
        if (is_audio == of_audio) {
            strbuf_printf(out, "%s%s", out->len > 0 ? "," : "", codec);
        }
    }
}

/* Of the newest entry. `audio` may be NULL. */
static void set_codecs(struct entries *e, const struct edge_variant *video,
                       const struct edge_variant *audio)
{
    struct strbuf out = strbuf_over(e->codecs[e->n - 1], CODECS_BYTES);
    put_codecs(&out, video, false);
    if (audio != NULL) {
        put_codecs(&out, audio, true);
    }
}

static void describe(struct playlist_variant *entry, const struct edge_variant *v)
{
    const struct lifecycle_formats formats = formats_in(v);
    entry->bandwidth = v->bandwidth;
    entry->average_bandwidth = MIN(v->average_bandwidth, v->bandwidth);
    entry->width = formats.width;
    entry->height = formats.height;
    entry->frame_rate_milli = formats.frame_rate_milli;
    if (entry->frame_rate_milli == 0) { /* an overloaded worker reports none */
        entry->frame_rate_milli = rendition_of(v->rendition->name).fps * 1000;
    }
    entry->video_range = video_range_of(v->rendition);
}

/* A variant's bitrates cover any audio track that a player may add (section 4.4.6.2). */
static void add_largest_track(struct playlist_variant *entry, const struct edge_master *m,
                              const struct edge_variant *contained)
{
    uint64_t peak = 0, average = 0;
    for (unsigned i = 0; i < m->n; i++) {
        if (rendition_of(m->list[i].rendition->name).kind == RENDITION_SOUND) {
            peak = MAX(peak, m->list[i].bandwidth);
            average = MAX(average, m->list[i].average_bandwidth);
        }
    }
    if (contained != NULL) {
        peak -= contained->bandwidth;
        average -= contained->average_bandwidth;
    }
    entry->bandwidth = (uint32_t)MIN(entry->bandwidth + peak, UINT32_MAX);
    entry->average_bandwidth = (uint32_t)MIN(entry->average_bandwidth + average, entry->bandwidth);
}

static void add_audio(struct entries *e, const char *name, uint8_t track)
{
    const struct edge_master *m = e->master;
    const enum edge_form form = m->options->is_tv ? EDGE_FORM_AUDIO : EDGE_FORM_STORED;
    struct playlist_variant *entry = add_entry(e, PLAYLIST_AUDIO, m->prefix, name, form);
    entry->track = track;
    if (track < CONFIG_LANGUAGES_MAX && m->languages->tags[track][0] != '\0') {
        entry->language = m->languages->tags[track];
    }
}

static struct playlist_variant *add_subtitles(struct entries *e, const char *name)
{
    const enum edge_form form = e->master->options->is_tv ? EDGE_FORM_TV : EDGE_FORM_STORED;
    return add_entry(e, PLAYLIST_SUBTITLES, e->master->prefix, name, form);
}

static void add_muxed(struct entries *e, const struct edge_variant *v, enum edge_form form)
{
    const struct lifecycle_rendition *r = v->rendition;
    struct playlist_variant *entry =
        add_entry(e, PLAYLIST_VARIANT, e->master->prefix, r->name, form);
    set_codecs(e, v, v);
    describe(entry, v);
}

/* `audio` is the rendition that players get it from; NULL: there is none. */
static void add_video_alone(struct entries *e, const struct edge_variant *v,
                            const struct edge_variant *audio)
{
    const struct edge_master *m = e->master;
    const bool is_tv = m->options->is_tv;
    struct playlist_variant *entry =
        add_entry(e, PLAYLIST_VARIANT, is_tv ? m->prefix : m->split_prefix, v->rendition->name,
                  is_tv ? EDGE_FORM_VIDEO : EDGE_FORM_STORED);
    describe(entry, v);
    set_codecs(e, v, audio);
    if (e->first_track != NULL) {
        add_largest_track(entry, m, is_tv ? e->first_track : NULL);
    }
}

/* The best variant lasts longest: it is neither dropped under overload, nor usually paused. */
static const struct edge_variant *audio_for_tv(const struct edge_master *m)
{
    const struct edge_variant *other_codec = NULL;
    for (const struct edge_variant *v = m->list; v < m->list + m->n; v++) {
        if (has_aac(v)) {
            return v;
        }
        if (other_codec == NULL && strchr(v->rendition->codecs, ',') != NULL) {
            other_codec = v;
        }
    }
    return other_codec;
}

/* For a source. One that is not described yet may have video. */
static bool is_audio_only(const struct lifecycle_rendition *r)
{
    return r->width == 0 && r->codecs[0] != '\0' && strchr(r->codecs, ',') == NULL;
}

static void add_renditions(struct entries *e)
{
    const struct edge_master *m = e->master;
    const bool is_tv = m->options->is_tv;
    const struct edge_variant *audio = e->first_track;
    if (is_tv && m->n > 0 && is_audio_only(m->list[0].rendition)) {
        audio = audio_for_tv(m);
        add_muxed(e, audio != NULL ? audio : m->list, EDGE_FORM_TV);
        return;
    }
    if (is_tv && audio == NULL) {
        audio = audio_for_tv(m);
    }
    for (const struct edge_variant *v = m->list; v < m->list + m->n; v++) {
        const struct rendition what = rendition_of(v->rendition->name);
        if (what.kind == RENDITION_CAPTIONS) {
            (void)add_subtitles(e, v->rendition->name);
        } else if (!is_tv && audio == NULL) {
            add_muxed(e, v, EDGE_FORM_STORED);
        } else if (has_video(v)) {
            add_video_alone(e, v, audio);
        } else if (e->first_track != NULL) {
            add_audio(e, v->rendition->name, v == e->first_track ? 0 : what.track);
        }
    }
    if (audio != NULL && audio != e->first_track) {
        add_audio(e, audio->rendition->name, 0);
    }
}

/* For players that know scores, if a variant with a better codec has the lower bitrate. */
static void score_if_misleading(struct entries *e)
{
    const struct playlist_variant *better = NULL;
    bool is_misleading = false;
    for (const struct playlist_variant *v = e->list; v < e->list + e->n; v++) {
        if (v->role != PLAYLIST_VARIANT || v->width == 0) {
            continue;
        }
        is_misleading |= better != NULL && (v->bandwidth >= better->bandwidth ||
                                            v->average_bandwidth > better->average_bandwidth);
        better = v;
    }
    for (unsigned i = 0; is_misleading && i < e->n; i++) {
        e->list[i].score = e->n - i;
    }
}

/* From the smallest variant that has all its segments, so that scrubbing resumes no encoder. The
 * log lacks the sizes of frames, so the variant's bitrates stand in as upper limits. */
static void add_iframes(struct entries *e)
{
    const struct edge_master *m = e->master;
    const struct edge_variant *chosen = NULL;
    for (const struct edge_variant *v = m->list; v < m->list + m->n; v++) {
        const struct lifecycle_rendition *r = v->rendition;
        if (r->width > 0 && !r->dependent && (chosen == NULL || !r->has_paused)) {
            chosen = v;
        }
    }
    if (chosen == NULL) {
        return;
    }
    const enum edge_form form = m->options->is_tv ? EDGE_FORM_TV_IFRAMES : EDGE_FORM_IFRAMES;
    describe(add_entry(e, PLAYLIST_IFRAMES, m->prefix, chosen->rendition->name, form), chosen);
    set_codecs(e, chosen, NULL);
}

static void add_texts(struct entries *e)
{
    const struct edge_texts *texts = e->master->texts;
    for (unsigned i = 0; i < texts->languages.n; i++) {
        char name[EDGE_RENDITION_MAX + 1];
        (void)snprintf(name, sizeof(name), "%s%s", texts->prefix, texts->languages.tags[i]);
        struct playlist_variant *entry = add_subtitles(e, name);
        entry->language = texts->languages.tags[i];
        entry->is_automatic = texts->languages.is_automatic[i];
    }
}

int edge_render_variants(struct edge_master *m, struct bytes *out)
{
    choose(m);
    struct entries e = {.master = m, .first_track = first_of_tracks(m)};
    add_renditions(&e);
    score_if_misleading(&e);
    add_texts(&e);
    if (m->options->has_derived_media) {
        add_iframes(&e);
    }
    struct playlist_master playlist = {
        .variants = e.list, .n = e.n, .independent = true, .is_tv = m->options->is_tv};
    for (unsigned i = 0; i < m->n; i++) {
        playlist.independent &= !m->list[i].rendition->dependent;
    }
    return playlist_render_master(&playlist, out);
}
