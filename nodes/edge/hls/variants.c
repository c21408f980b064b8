/* Order and groups of the renditions in a master playlist.
 *
 * With several audio tracks, players get pictures and sound from separate playlists: they can't
 * replace the sound of a file that has both. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "media/package/rendition.h"
#include "nodes/edge/edge.h"
#include "nodes/edge/hls/text.h"

#define URI_BYTES  96
#define FAST_MILLI 40000

uint32_t edge_average_bandwidth(int64_t bytes, int64_t us)
{
    const int64_t ms = us / 1000;
    return ms > 0 ? (uint32_t)MIN((uint64_t)bytes * 8000 / (uint64_t)ms, UINT32_MAX) : 0;
}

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
    return rank_of(a) != rank_of(b) ? (rank_of(a) > rank_of(b) ? -1 : 1) : (int)a->id - (int)b->id;
}

void edge_order_peaks(struct edge_variant *list, unsigned n)
{
    uint32_t highest = 0;
    qsort(list, n, sizeof(*list), compare);
    for (unsigned i = n; i-- > 0;) {
        highest = MAX(highest, list[i].bandwidth);
        if (rendition_has_video(list[i].rendition->name)) {
            list[i].bandwidth = highest;
        }
    }
}

/* Without scores, players take the variant with the highest bitrate for the best. */
static void score_if_misleading(struct playlist_variant *variants, unsigned n)
{
    bool is_misleading = false;
    for (unsigned i = 1; i < n && variants[i].width > 0; i++) {
        is_misleading |= variants[i].bandwidth >= variants[i - 1].bandwidth ||
                         variants[i].average_bandwidth > variants[i - 1].average_bandwidth;
    }
    for (unsigned i = 0; is_misleading && i < n; i++) {
        variants[i].score = n - i;
    }
}

/* A variant's bitrates cover any audio track that a player may add (section 4.4.6.2). */
static void add_largest_track(struct playlist_variant *v, const struct edge_variant *list,
                              unsigned n)
{
    uint64_t peak = 0, average = 0;
    for (unsigned i = 0; i < n; i++) {
        if (rendition_of(list[i].rendition->name).kind == RENDITION_SOUND) {
            peak = MAX(peak, list[i].bandwidth);
            average = MAX(average, list[i].average_bandwidth);
        }
    }
    v->bandwidth = (uint32_t)MIN(v->bandwidth + peak, UINT32_MAX);
    v->average_bandwidth = (uint32_t)MIN(v->average_bandwidth + average, v->bandwidth);
}

/* The first audio track, if there are others; else NULL. */
static const struct edge_variant *first_of_tracks(const struct edge_variant *list, unsigned n)
{
    const struct edge_variant *first = NULL;
    bool others = false;
    for (unsigned i = 0; i < n; i++) {
        struct rendition what = rendition_of(list[i].rendition->name);
        first = what.kind == RENDITION_SOUND && what.track == 0 ? &list[i] : first;
        others = others || (what.kind == RENDITION_SOUND && what.track > 0);
    }
    return others ? first : NULL;
}

static enum playlist_role role_of(const struct rendition *what, bool split)
{
    if (what->kind == RENDITION_SOUND && split) {
        return PLAYLIST_AUDIO;
    }
    return what->kind == RENDITION_CAPTIONS ? PLAYLIST_SUBTITLES : PLAYLIST_VARIANT;
}

static const char *video_range_of(const struct lifecycle_rendition *r)
{
    if ((r->traits & RENDITION_PQ) != 0) {
        return "PQ";
    }
    return (r->traits & RENDITION_HLG) != 0 ? "HLG" : NULL;
}

int edge_render_variants(struct edge_variant *list, unsigned n, const char *prefix,
                         const char *split_prefix, const struct config_languages *languages,
                         const struct edge_texts *texts, struct bytes *out)
{
    struct playlist_variant variants[LIFECYCLE_RENDITIONS_MAX + CAPTION_LANGUAGES_MAX];
    char uris[LIFECYCLE_RENDITIONS_MAX + CAPTION_LANGUAGES_MAX][URI_BYTES];
    char codecs[LIFECYCLE_RENDITIONS_MAX][2 * LIFECYCLE_CODECS_MAX + 2];
    bool independent = true;
    qsort(list, n, sizeof(*list), compare);
    const struct edge_variant *sound = first_of_tracks(list, n);
    for (unsigned i = 0; i < n; i++) {
        const struct lifecycle_rendition *r = list[i].rendition;
        struct rendition what = rendition_of(r->name);
        bool split = sound != NULL && rendition_has_video(r->name);
        independent = independent && !r->dependent;
        (void)snprintf(uris[i], URI_BYTES, "%s%s.m3u8", split ? split_prefix : prefix, r->name);
        if (split) {
            (void)snprintf(codecs[i], sizeof(codecs[i]), "%.*s,%s", (int)strcspn(r->codecs, ","),
                           r->codecs, sound->rendition->codecs);
        }
        variants[i] = (struct playlist_variant){.uri = uris[i],
                                                .codecs = split ? codecs[i] : r->codecs,
                                                .bandwidth = list[i].bandwidth,
                                                .width = r->width,
                                                .height = r->height,
                                                .frame_rate_milli = r->frame_rate_milli,
                                                .role = role_of(&what, sound != NULL),
                                                .track = what.track,
                                                .video_range = video_range_of(r)};
        variants[i].average_bandwidth = MIN(list[i].average_bandwidth, list[i].bandwidth);
        if (split) {
            add_largest_track(&variants[i], list, n);
        }
        if (what.kind == RENDITION_SOUND && what.track < CONFIG_LANGUAGES_MAX &&
            languages->tags[what.track][0] != '\0') {
            variants[i].language = languages->tags[what.track];
        }
    }
    score_if_misleading(variants, n);
    for (unsigned i = 0; i < texts->languages.n; i++, n++) {
        const char *tag = texts->languages.tags[i];
        (void)snprintf(uris[n], URI_BYTES, "%s%s%s.m3u8", prefix, texts->prefix, tag);
        variants[n] = (struct playlist_variant){
            .uri = uris[n], .codecs = "", .role = PLAYLIST_SUBTITLES, .language = tag};
    }
    return playlist_render_variants(variants, n, independent, out);
}
