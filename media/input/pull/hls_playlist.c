#include "media/input/pull/hls_playlist.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include <curl/curl.h>

#include "base/text/strbuf.h"
#include "media/input/pull/text.h"

#define RENDITIONS_MAX 64
#define TARGET_S_MAX   120

struct reader {
    struct hls_playlist *playlist;
    struct hls_entry next;
    uint64_t range_end;
    const char *variant, *best; /* attributes: for the next URI, and of the chosen one */
    const char *renditions[RENDITIONS_MAX];
    unsigned n_renditions;
};

struct hls_range hls_range_parse(const char *text, uint64_t next)
{
    char *rest = NULL;
    uint64_t len = strtoull(text, &rest, 10);
    return (struct hls_range){*rest == '@' ? strtoull(rest + 1, NULL, 10) : next, len};
}

/* H.264 before HEVC, because every browser plays it. Then by bandwidth. */
static uint64_t merit_of(const char *variant)
{
    char codecs[256];
    uint64_t class = 0;
    if (!line_attribute(variant, ',', "CODECS", codecs, sizeof(codecs)) ||
        strstr(codecs, "avc") != NULL) {
        class = 2;
    } else if (strstr(codecs, "hvc1") != NULL || strstr(codecs, "hev1") != NULL) {
        class = 1;
    }
    return class << 32 | line_number(variant, ',', "BANDWIDTH", 0);
}

static bool has_value(const char *list, const char *name, const char *wanted)
{
    char value[256];
    return line_attribute(list, ',', name, value, sizeof(value)) && strcmp(value, wanted) == 0;
}

static void choose_sound(const struct reader *r)
{
    const char *chosen = "";
    char group[256];
    (void)line_attribute(r->best, ',', "AUDIO", group, sizeof(group));
    for (unsigned i = 0; i < r->n_renditions; i++) {
        if (has_value(r->renditions[i], "GROUP-ID", group) &&
            (chosen[0] == '\0' || has_value(r->renditions[i], "DEFAULT", "YES"))) {
            chosen = r->renditions[i];
        }
    }
    (void)line_attribute(chosen, ',', "URI", r->playlist->sound, sizeof(r->playlist->sound));
}

static void read_uri(struct reader *r, const char *uri)
{
    struct hls_playlist *p = r->playlist;
    if (r->variant != NULL) {
        if (r->best == NULL || merit_of(r->variant) > merit_of(r->best)) {
            r->best = r->variant;
            p->variant = uri;
        }
        r->variant = NULL;
        return;
    }
    r->next.uri = uri;
    p->entries[p->end++ % HLS_KEPT_SEGMENTS] = r->next;
    p->first += p->end - p->first > HLS_KEPT_SEGMENTS;
    r->range_end = r->next.range.first + r->next.range.len;
    r->next.range = (struct hls_range){0};
    r->next.is_gap = r->next.is_discontinuous = false;
}

static void read_tag(struct reader *r, const char *name, const char *value)
{
    struct hls_playlist *p = r->playlist;
    uint64_t number = strtoull(value, NULL, 10);
    if (strcmp(name, "STREAM-INF") == 0) {
        r->variant = value;
    } else if (strcmp(name, "MEDIA") == 0 && has_value(value, "TYPE", "AUDIO") &&
               r->n_renditions < RENDITIONS_MAX) {
        r->renditions[r->n_renditions++] = value;
    } else if (strcmp(name, "TARGETDURATION") == 0 && number > 0) {
        p->target_ms = (uint32_t)MIN(number, TARGET_S_MAX) * 1000;
    } else if (strcmp(name, "MEDIA-SEQUENCE") == 0 && p->first == p->end) {
        p->first = p->end = number & INT64_MAX;
    } else if (strcmp(name, "ENDLIST") == 0) {
        p->has_ended = true;
    } else if (strcmp(name, "BYTERANGE") == 0) {
        r->next.range = hls_range_parse(value, r->range_end);
    } else if (strcmp(name, "MAP") == 0) {
        r->next.map = value;
    } else if (strcmp(name, "KEY") == 0) {
        r->next.key = has_value(value, "METHOD", "NONE") ? "" : value;
    } else if (strcmp(name, "GAP") == 0) {
        r->next.is_gap = true;
    } else if (strcmp(name, "DISCONTINUITY") == 0) {
        r->next.is_discontinuous = true;
    }
}

bool hls_playlist_parse(char *text, struct hls_playlist *p)
{
    struct reader r = {.playlist = p, .next = {.map = "", .key = ""}};
    text += strspn(text, "\xef\xbb\xbf \r\n");
    if (line_after(text, "#EXTM3U") == NULL) {
        return false;
    }
    *p = (struct hls_playlist){.target_ms = 1000};
    for (char *line; (line = line_next(&text)) != NULL;) {
        if (line_after(line, "#EXT-X-") != NULL) {
            const char *name = strsep(&line, ":") + strlen("#EXT-X-");
            read_tag(&r, name, line != NULL ? line : "");
        } else if (line[0] != '#' && line[0] != '\0') {
            read_uri(&r, line);
        }
    }
    if (r.best != NULL) {
        choose_sound(&r);
    }
    return true;
}

const struct hls_entry *hls_playlist_entry(const struct hls_playlist *p, uint64_t sequence)
{
    return &p->entries[sequence % HLS_KEPT_SEGMENTS];
}

bool hls_url_resolve(const char *base, const char *uri, char ret_url[SOURCE_URL_MAX])
{
    char *whole = NULL;
    CURLU *url = curl_url();
    bool good = url != NULL &&
                curl_url_set(url, CURLUPART_URL, base, CURLU_ALLOW_SPACE) == CURLUE_OK &&
                curl_url_set(url, CURLUPART_URL, uri, CURLU_ALLOW_SPACE) == CURLUE_OK &&
                curl_url_get(url, CURLUPART_URL, &whole, 0) == CURLUE_OK &&
                str_copy(ret_url, SOURCE_URL_MAX, whole);
    curl_free(whole);
    curl_url_cleanup(url);
    return good;
}
