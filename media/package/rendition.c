#include "media/package/rendition.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/cues.h"
#include "media/codec/codec.h"
#include "media/worker_wire.h"

#define FULL_LINES    1080
#define SMALL_LINES   360 /* above, fewer bits per pixel suffice */
#define PACKAGED_COST 5

static bool has_track(const char *name, const char *prefix, uint8_t *ret_track)
{
    size_t n = strlen(prefix);
    bool is = strncmp(name, prefix, n) == 0 && name[n] >= '0' && name[n] < '0' + WIRE_TRACKS &&
              name[n + 1] == '\0';
    *ret_track = is ? (uint8_t)(name[n] - '0') : 0;
    return is;
}

const char *rendition_language(const char *name)
{
    static const char *const prefixes[] = {RENDITION_LIVE_TEXT, RENDITION_TEXT};
    for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        size_t n = strlen(prefixes[i]);
        if (strncmp(name, prefixes[i], n) == 0 && cue_language_valid(name + n)) {
            return name + n;
        }
    }
    return NULL;
}

struct rendition rendition_of(const char *name)
{
    struct rendition r = {0};
    char *rest = NULL;
    unsigned long lines = strtoul(name, &rest, 10);
    bool fast = strcmp(rest, "p60") == 0;
    if (lines > 0 && lines <= CODEC_DIMENSION_MAX && (fast || strcmp(rest, "p") == 0)) {
        r = (struct rendition){RENDITION_ENCODED, (uint32_t)lines, fast ? 60 : 30, 0};
    } else if (strcmp(name, "full") == 0) {
        r = (struct rendition){RENDITION_ENCODED, FULL_LINES, 60, 0};
    } else if (has_track(name, "track", &r.track)) {
        r.kind = RENDITION_TRACK;
    } else if (has_track(name, "audio", &r.track) || strcmp(name, "audio") == 0) {
        r.kind = RENDITION_SOUND;
    } else if (strcmp(name, RENDITION_LIVE_AUDIO) == 0) {
        r = (struct rendition){.kind = RENDITION_SOUND, .track = WIRE_LIVE_TRACK};
    } else if (strcmp(name, "captions") == 0 || rendition_language(name) != NULL) {
        r.kind = RENDITION_CAPTIONS;
    }
    return r;
}

bool rendition_has_video(const char *name)
{
    enum rendition_kind kind = rendition_of(name).kind;
    return kind != RENDITION_SOUND && kind != RENDITION_CAPTIONS;
}

/* 0.78 Mbit/s at 360p, 2.3 at 720p, 6.2 at 1080p60. */
uint32_t rendition_bps(uint32_t lines, uint32_t fps)
{
    uint32_t bps = 3 * lines * (lines + (lines < SMALL_LINES ? lines : SMALL_LINES));
    return (fps > 30 ? bps + bps / 3 : bps) + 1000;
}

uint32_t rendition_cost(const struct rendition *r)
{
    return PACKAGED_COST +
           (r->kind == RENDITION_ENCODED ? 50 + r->lines * r->lines / 1000 * r->fps / 60 : 0);
}
