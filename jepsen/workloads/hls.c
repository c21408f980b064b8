#include "jepsen/workloads/hls.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"

#define REPORT "#EXT-X-RENDITION-REPORT:"
/* It appears between two parts, so playlists with the same last part may differ in it. */
#define INIT_HINT "#EXT-X-PRELOAD-HINT:TYPE=MAP"

/* The text after `name` if the line starts with it; else NULL. */
static const char *value_of(const char *line, const char *name)
{
    size_t n = strlen(name);
    return strncmp(line, name, n) == 0 ? line + n : NULL;
}

/* "<broadcast>/<rendition>/<kind>-<msn>[.<part>].m4s", anywhere in a line. */
static bool take_uri(const char *line, const char *kind, struct hls_playlist *p,
                     struct hls_part *ret_part)
{
    char broadcast[17] = "";
    const char *at = strstr(line, kind), *slash;
    if (at == NULL || at == line || at[-1] != '/') {
        return false;
    }
    for (slash = at - 2; slash > line && *slash != '/'; slash--) {}
    if (slash - line < 16) {
        return false;
    }
    memcpy(broadcast, slash - 16, 16);
    if (p->broadcast[0] != '\0' && strcmp(p->broadcast, broadcast) != 0) {
        return false;
    }
    memcpy(p->broadcast, broadcast, sizeof(broadcast));
    char *end;
    at += strlen(kind);
    ret_part->msn = strtoull(at, &end, 10);
    ret_part->part = *end == '.' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0;
    return end != at;
}

static const char *take_part(const char *line, struct hls_playlist *p)
{
    const char *duration = strstr(line, "DURATION=");
    if (p->n_parts == HLS_PARTS_MAX) {
        return "too many parts";
    }
    struct hls_part *part = &p->parts[p->n_parts++];
    if (duration == NULL || !take_uri(line, "part-", p, part)) {
        return "malformed part";
    }
    part->duration_ms = (uint32_t)(strtod(duration + strlen("DURATION="), NULL) * 1000);
    return NULL;
}

static const char *take_segment(const char *line, struct hls_playlist *p)
{
    struct hls_part segment;
    bool unrecorded = strstr(line, "/gap-") != NULL;
    if (!take_uri(line, unrecorded ? "gap-" : "seg-", p, &segment)) {
        return "malformed segment";
    }
    p->segments[p->n_segments].msn = segment.msn;
    p->segments[p->n_segments].unrecorded = unrecorded;
    p->segments[p->n_segments++].source = strstr(line, "/source/") != NULL;
    return NULL;
}

static bool in_place(const struct hls_playlist *p)
{
    const struct hls_segment *own = NULL;
    uint64_t expected = p->first;
    bool may_skip = false;
    for (uint32_t i = 0; i < p->n_segments; i++, expected++) {
        const struct hls_segment *s = &p->segments[i];
        may_skip |= p->is_recording && s->discontinuity;
        if (s->source || !p->ended) {
            if (s->msn < expected || (s->msn > expected && !may_skip)) {
                return false;
            }
            expected = s->msn;
            may_skip = false;
        } else if (!s->unrecorded) {
            if (own != NULL && s->msn <= own->msn) {
                return false;
            }
            own = s;
        }
    }
    return true;
}

static const char *take_line(const char *line, struct hls_playlist *p)
{
    const char *value;
    if (p->n_segments == HLS_SEGMENTS_MAX) {
        return "too many segments";
    }
    if (strcmp(line, "#EXT-X-DISCONTINUITY") == 0) {
        p->segments[p->n_segments].discontinuity = true;
    } else if ((value = value_of(line, "#EXTINF:")) != NULL) {
        p->segments[p->n_segments].duration_us = (uint32_t)(strtod(value, NULL) * 1e6 + 0.5);
    } else if ((value = value_of(line, "#EXT-X-MEDIA-SEQUENCE:")) != NULL) {
        p->first = strtoull(value, NULL, 10);
    } else if ((value = value_of(line, "#EXT-X-TARGETDURATION:")) != NULL) {
        p->target_ms = (uint32_t)strtoul(value, NULL, 10) * 1000;
    } else if (value_of(line, "#EXT-X-SERVER-CONTROL:") != NULL) {
        value = strstr(line, "PART-HOLD-BACK=");
        p->hold_back_ms =
            value != NULL ? (uint32_t)(strtod(value + strlen("PART-HOLD-BACK="), NULL) * 1000) : 0;
    } else if (value_of(line, "#EXT-X-PLAYLIST-TYPE:") != NULL) {
        p->is_recording = true;
    } else if (value_of(line, INIT_HINT) != NULL) {
        return NULL;
    } else if ((value = strstr(line, "/init-")) != NULL) {
        p->init = strtoull(value + strlen("/init-"), NULL, 10);
    } else if (value_of(line, "#EXT-X-ENDLIST") != NULL) {
        p->ended = true;
    } else if (value_of(line, "#EXT-X-PRELOAD-HINT:TYPE=PART") != NULL) {
        p->hinted = take_uri(line, "part-", p, &p->next);
    } else if (value_of(line, "#EXT-X-PART:") != NULL) {
        return take_part(line, p);
    } else if (line[0] != '#' && line[0] != '\0') {
        return take_segment(line, p);
    }
    return NULL;
}

const char *hls_parse(const void *text, size_t len, struct hls_playlist *p)
{
    char *copy = strndup(text, len), *rest = copy;
    const char *wrong = NULL;
    memset(p, 0, sizeof(*p));
    if (copy == NULL) {
        abort();
    }
    if (value_of(copy, "#EXTM3U\n") == NULL) {
        wrong = "no playlist";
    }
    for (char *line = strsep(&rest, "\n"); line != NULL && wrong == NULL;
         line = strsep(&rest, "\n")) {
        wrong = take_line(line, p);
    }
    if (wrong == NULL && p->target_ms == 0) {
        wrong = "no target duration";
    }
    if (wrong == NULL && !in_place(p)) {
        wrong = "a segment at the wrong position";
    }
    free(copy);
    return wrong;
}

uint32_t hls_hash(const void *text, size_t len)
{
    const char *at = text, *end = at + len;
    uint32_t crc = 0;
    while (at < end) {
        const char *nl = memchr(at, '\n', (size_t)(end - at));
        size_t n = nl != NULL ? (size_t)(nl - at) + 1 : (size_t)(end - at);
        const char *gap = memmem(at, n, ",GAP=YES", 8);
        if (memmem(at, n, REPORT, strlen(REPORT)) == NULL &&
            memmem(at, n, INIT_HINT, strlen(INIT_HINT)) == NULL &&
            memmem(at, n, "#EXT-X-GAP", 10) == NULL) {
            crc = gap != NULL ? crc32c(crc32c(crc, at, (size_t)(gap - at)), "\n", 1)
                              : crc32c(crc, at, n);
        }
        at += n;
    }
    return crc;
}

/* --- Marks --- */

struct mark {
    unsigned session, frame;
};

/* Moves *at behind the next `name` and its digits. False: there is none. */
static bool take_field(const char **at, const char *end, const char *name, unsigned *ret_number)
{
    const char *c = memmem(*at, (size_t)(end - *at), name, strlen(name));
    if (c == NULL) {
        return false;
    }
    *ret_number = 0;
    for (c += strlen(name); c < end && *c >= '0' && *c <= '9'; c++) {
        *ret_number = *ret_number * 10 + (unsigned)(*c - '0');
    }
    *at = c;
    return true;
}

static bool take_mark(const char **at, const char *end, struct mark *ret_mark)
{
    return take_field(at, end, HLS_MARK_SESSION, &ret_mark->session) &&
           take_field(at, end, HLS_MARK_FRAME, &ret_mark->frame);
}

unsigned hls_sessions(const void *bytes, size_t len, unsigned ret_sessions[HLS_MARKS_MAX])
{
    const char *at = bytes, *end = at + len;
    struct mark mark;
    unsigned n = 0;
    while (take_mark(&at, end, &mark)) {
        if (n < HLS_MARKS_MAX && (n == 0 || ret_sessions[n - 1] != mark.session)) {
            ret_sessions[n++] = mark.session;
        }
    }
    return n;
}

void hls_put_frames(struct strbuf *out, uint64_t msn, const void *bytes, size_t len)
{
    const char *at = bytes, *end = at + len;
    struct mark next;
    bool has_next = take_mark(&at, end, &next);
    while (has_next) {
        const struct mark first = next;
        unsigned last;
        do {
            last = next.frame;
            has_next = take_mark(&at, end, &next);
        } while (has_next && next.session == first.session && next.frame == last + 1);
        strbuf_printf(out, "%s[%" PRIu64 " %u %u %u]", out->len > 0 ? " " : "", msn, first.session,
                      first.frame, last);
    }
}
