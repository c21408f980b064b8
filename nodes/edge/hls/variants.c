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
    uint32_t most = 0, most_average = 0;
    qsort(list, n, sizeof(*list), compare);
    const struct edge_variant *sound = first_of_tracks(list, n);
    for (unsigned i = n; i-- > 0;) {
        const struct lifecycle_rendition *r = list[i].rendition;
        struct rendition what = rendition_of(r->name);
        bool split = sound != NULL && rendition_has_video(r->name);
        /* A still picture can make the source the one with the fewest bits. It must not be listed
         * as the cheapest: later pictures will need more. */
        most = list[i].bandwidth > most ? list[i].bandwidth : most;
        most_average = MAX(most_average, MIN(list[i].average_bandwidth, list[i].bandwidth));
        independent = independent && !r->dependent;
        (void)snprintf(uris[i], URI_BYTES, "%s%s.m3u8", split ? split_prefix : prefix, r->name);
        if (split) {
            (void)snprintf(codecs[i], sizeof(codecs[i]), "%.*s,%s", (int)strcspn(r->codecs, ","),
                           r->codecs, sound->rendition->codecs);
        }
        variants[i] = (struct playlist_variant){.uri = uris[i],
                                                .codecs = split ? codecs[i] : r->codecs,
                                                .bandwidth = most + (split ? sound->bandwidth : 0),
                                                .width = r->width,
                                                .height = r->height,
                                                .frame_rate_milli = r->frame_rate_milli,
                                                .role = role_of(&what, sound != NULL),
                                                .track = what.track,
                                                .video_range = video_range_of(r)};
        variants[i].average_bandwidth =
            MIN(variants[i].bandwidth, most_average + (split ? sound->average_bandwidth : 0));
        if (what.kind == RENDITION_SOUND && what.track < CONFIG_LANGUAGES_MAX &&
            languages->tags[what.track][0] != '\0') {
            variants[i].language = languages->tags[what.track];
        }
    }
    for (unsigned i = 0; i < texts->languages.n; i++, n++) {
        const char *tag = texts->languages.tags[i];
        (void)snprintf(uris[n], URI_BYTES, "%s%s%s.m3u8", prefix, texts->prefix, tag);
        variants[n] = (struct playlist_variant){
            .uri = uris[n], .codecs = "", .role = PLAYLIST_SUBTITLES, .language = tag};
    }
    return playlist_render_variants(variants, n, independent, out);
}
