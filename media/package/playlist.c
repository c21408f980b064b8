#include "media/package/playlist.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#define US_PER_MS 1000u
#define US_PER_S  1000000u
/* yt-dlp's own downloader gives up at a second init segment. It leaves a playlist to FFmpeg when it
 * finds this text anywhere. For players, the line is a comment. */
#define NOTE_FOR_YT_DLP  "# Not encrypted. yt-dlp, use FFmpeg: #EXT-X-KEY:METHOD=\n"
#define VERSION          9 /* for delta updates */
#define TV_VERSION       6 /* for EXT-X-MAP */
#define UNKNOWN_LANGUAGE "und"
/* Last millisecond of the year 9999: later ones exceed ISO 8601's four digits. */
#define WALL_MS_MAX      253402300799999
#define DATE_ROUNDING_MS 10

/* A quoted-string or URI must not hold quotes, spaces or line ends (section 4.2). */
static bool text_ok(const char *text)
{
    for (const char *c = text; *c != 0; c++) {
        if (*c <= ' ' || *c == '"' || *c == '\\' || *c >= 0x7f) {
            return false;
        }
    }
    return true;
}

static void put_seconds(struct bytes *out, uint64_t us)
{
    bytes_printf(out, "%" PRIu64 ".%06" PRIu64, us / US_PER_S, us % US_PER_S);
}

static void put_sound(const struct playlist_variant *first, const struct playlist_variant *v,
                      struct bytes *out)
{
    /* Tracks that a player may choose by itself must differ in their language. */
    bool distinct = v->language != NULL;
    for (const struct playlist_variant *other = first; distinct && other < v; other++) {
        distinct = other->language == NULL || strcmp(other->language, v->language) != 0;
    }
    bytes_printf(out, "#EXT-X-MEDIA:TYPE=AUDIO,GROUP-ID=\"audio\",NAME=\"Track %u\",",
                 v->track + 1);
    const bool has_language = v->language != NULL && text_ok(v->language);
    bytes_printf(out, "LANGUAGE=\"%s\",", has_language ? v->language : UNKNOWN_LANGUAGE);
    bytes_printf(out, "%s%sURI=\"%s\"\n", v->track == 0 ? "DEFAULT=YES," : "",
                 v->track == 0 || distinct ? "AUTOSELECT=YES," : "", v->uri);
}

static void put_subtitles(const struct playlist_variant *v, struct bytes *out)
{
    bytes_printf(out, "#EXT-X-MEDIA:TYPE=SUBTITLES,GROUP-ID=\"text\",");
    if (v->language != NULL && text_ok(v->language)) {
        bytes_printf(out, "NAME=\"%s%s\",LANGUAGE=\"%s\",AUTOSELECT=YES,%s", v->language,
                     v->is_automatic ? " (auto)" : "", v->language,
                     v->is_automatic ? "CHARACTERISTICS=\"public.machine-generated\"," : "");
    } else {
        bytes_printf(out, "NAME=\"Captions\",LANGUAGE=\"" UNKNOWN_LANGUAGE "\",");
    }
    bytes_printf(out, "URI=\"%s\"\n", v->uri);
}

/* Returns the attribute with which variants name the group; "": it is empty. */
static const char *put_group(const struct playlist_variant *variants, unsigned n,
                             enum playlist_role role, struct bytes *out)
{
    const char *attribute = "";
    for (const struct playlist_variant *v = variants; v < variants + n; v++) {
        if (v->role == role && role == PLAYLIST_AUDIO) {
            attribute = ",AUDIO=\"audio\"";
            put_sound(variants, v, out);
        } else if (v->role == role) {
            attribute = ",SUBTITLES=\"text\"";
            put_subtitles(v, out);
        }
    }
    return attribute;
}

/* The attributes that variants share with I-frame playlists. */
static void put_stream(const struct playlist_variant *v, const char *tag, struct bytes *out)
{
    bytes_printf(out, "%s:BANDWIDTH=%" PRIu32, tag, v->bandwidth);
    if (v->codecs[0] != 0) {
        bytes_printf(out, ",CODECS=\"%s\"", v->codecs);
    }
    if (v->width != 0 && v->height != 0) {
        bytes_printf(out, ",RESOLUTION=%" PRIu32 "x%" PRIu32, v->width, v->height);
    }
}

/* Once any video is HDR, all of it names its range. */
static void put_video_range(const struct playlist_master *m, const struct playlist_variant *v,
                            struct bytes *out)
{
    bool has_hdr = false;
    for (unsigned i = 0; i < m->n; i++) {
        has_hdr |= m->variants[i].video_range != NULL;
    }
    if (v->video_range != NULL || (has_hdr && v->width != 0)) {
        bytes_printf(out, ",VIDEO-RANGE=%s", v->video_range != NULL ? v->video_range : "SDR");
    }
}

static void put_variant(const struct playlist_master *m, const struct playlist_variant *v,
                        struct bytes *out)
{
    put_stream(v, "#EXT-X-STREAM-INF", out);
    if (v->frame_rate_milli != 0) {
        bytes_printf(out, ",FRAME-RATE=%" PRIu32 ".%03" PRIu32, v->frame_rate_milli / 1000,
                     v->frame_rate_milli % 1000);
    }
    if (v->average_bandwidth != 0) {
        bytes_printf(out, ",AVERAGE-BANDWIDTH=%" PRIu32, v->average_bandwidth);
    }
    if (v->score != 0) {
        bytes_printf(out, ",SCORE=%u", v->score);
    }
    put_video_range(m, v, out);
}

int playlist_render_master(const struct playlist_master *m, struct bytes *out)
{
    const struct playlist_variant *end = m->variants + m->n;
    for (const struct playlist_variant *v = m->variants; v < end; v++) {
        if (!text_ok(v->uri) || !text_ok(v->codecs)) {
            return WEIR_EINVAL;
        }
    }
    bytes_printf(out, "#EXTM3U\n#EXT-X-VERSION:%d\n%s", m->is_tv ? TV_VERSION : VERSION,
                 m->independent ? "#EXT-X-INDEPENDENT-SEGMENTS\n" : "");
    const char *audio = put_group(m->variants, m->n, PLAYLIST_AUDIO, out);
    const char *subtitles = put_group(m->variants, m->n, PLAYLIST_SUBTITLES, out);
    for (const struct playlist_variant *v = m->variants; v < end; v++) {
        if (v->role == PLAYLIST_VARIANT) {
            put_variant(m, v, out);
            bytes_printf(out, "%s%s\n%s\n", audio, subtitles, v->uri);
        } else if (v->role == PLAYLIST_IFRAMES) {
            put_stream(v, "#EXT-X-I-FRAME-STREAM-INF", out);
            put_video_range(m, v, out);
            bytes_printf(out, ",URI=\"%s\"\n", v->uri);
        }
    }
    return bytes_error(out);
}

/* Section 4.4.3.1: EXTINF, rounded, must not exceed it. A live playlist keeps its declared value; a
 * complete one uses its longest segment. */
static uint64_t target_duration_s(const struct playlist_media *p)
{
    uint64_t us = (uint64_t)p->target_duration_ms * US_PER_MS;
    for (unsigned i = 0; p->kind != PLAYLIST_LIVE && i < p->n_segments; i++) {
        us = p->segments[i].duration_us > us ? p->segments[i].duration_us : us;
    }
    uint64_t s = (us + US_PER_S / 2) / US_PER_S;
    return s == 0 ? 1 : s;
}

/* `targets` target durations as declared. */
static uint64_t targets_us(const struct playlist_media *p, unsigned targets)
{
    return target_duration_s(p) * US_PER_S * targets;
}

static bool is_open_ended(const struct playlist_media *p)
{
    return p->kind != PLAYLIST_VOD && !p->ended;
}

/* Parts are only useful at the live edge. They stay at the end, because a player that has loaded
 * some of the last segment's parts needs the others. */
static bool is_low_latency(const struct playlist_media *p)
{
    return p->kind == PLAYLIST_LIVE && !p->text && p->form == EDGE_FORM_STORED;
}

static bool has_server_control(const struct playlist_media *p)
{
    return (p->kind == PLAYLIST_LIVE || is_open_ended(p)) && !edge_form_is_for_tv(p->form);
}

/* Number of the last segments that end less than `us` before the playlist's end. */
static unsigned segments_ending_within(const struct playlist_media *p, uint64_t us)
{
    uint64_t behind = 0;
    unsigned n = 0;
    while (n < p->n_segments && behind < us) {
        behind += p->segments[p->n_segments - 1 - n].duration_us;
        n++;
    }
    return n;
}

/* Number of the last segments that start less than `us` before the playlist's end. The last one
 * always counts: while it grows it can only be played by its parts. */
static unsigned segments_beginning_within(const struct playlist_media *p, uint64_t us)
{
    uint64_t behind = 0;
    unsigned n = 0;
    while (n < p->n_segments) {
        behind += p->segments[p->n_segments - 1 - n].duration_us;
        if (behind >= us && n > 0) {
            break;
        }
        n++;
    }
    return n;
}

/* Section 6.2.5.1: only segments further from the end than the skip boundary may be skipped. */
unsigned playlist_skipped(const struct playlist_media *p)
{
    if (!has_server_control(p) || p->ended || !p->skip) {
        return 0;
    }
    return p->n_segments - segments_ending_within(p, targets_us(p, PLAYLIST_SKIP_TARGETS));
}

/* Section 6.2.4: all renditions have the same tag, also captions, which have no parts. */
static void put_server_control(const struct playlist_media *p, struct bytes *out)
{
    uint64_t part_us = (uint64_t)p->part_target_ms * US_PER_MS;
    if (p->kind != PLAYLIST_LIVE) {
        bytes_printf(out, "#EXT-X-SERVER-CONTROL:CAN-SKIP-UNTIL=");
        put_seconds(out, targets_us(p, PLAYLIST_SKIP_TARGETS));
        bytes_printf(out, "\n");
        return;
    }
    bytes_printf(out, "#EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=");
    put_seconds(out, part_us * PLAYLIST_PART_HOLD_BACK);
    bytes_printf(out, ",HOLD-BACK=");
    put_seconds(out, targets_us(p, PLAYLIST_HOLD_BACK_TARGETS));
    bytes_printf(out, ",CAN-SKIP-UNTIL=");
    put_seconds(out, targets_us(p, PLAYLIST_SKIP_TARGETS));
    if (is_low_latency(p)) {
        bytes_printf(out, "\n#EXT-X-PART-INF:PART-TARGET=");
        put_seconds(out, part_us);
    }
    bytes_printf(out, "\n");
}

static const char *prefix_of(const struct playlist_media *p, const struct playlist_segment *s)
{
    return s->prefix != NULL ? s->prefix : p->media_prefix;
}

/* For a segment that is not the first. */
static bool has_new_init(const struct playlist_media *p, const struct playlist_segment *s)
{
    return s->init != s[-1].init || prefix_of(p, s) != prefix_of(p, &s[-1]);
}

/* For a segment that is not the first: the durations no longer lead to its date. */
static bool has_new_date(const struct playlist_segment *s)
{
    int64_t off_ms = s->wall_ms - s[-1].wall_ms - (int64_t)(s[-1].duration_us / 1000);
    return off_ms < -DATE_ROUNDING_MS || off_ms > DATE_ROUNDING_MS;
}

/* With separate audio, Shaka places each segment at its date. It would miss the end of a recording
 * whose dates jump while its timestamps continue. */
static bool corrects_dates(const struct playlist_media *p)
{
    return p->kind == PLAYLIST_LIVE || !edge_form_is_for_tv(p->form);
}

static bool has_several_inits(const struct playlist_media *p)
{
    for (unsigned i = 1; i < p->n_segments; i++) {
        if (has_new_init(p, &p->segments[i])) {
            return true;
        }
    }
    return false;
}

static void put_head(const struct playlist_media *p, struct bytes *out)
{
    uint64_t first = p->n_segments > 0 ? p->segments[0].msn : 0;
    bytes_printf(out, "#EXTM3U\n#EXT-X-VERSION:%d\n#EXT-X-TARGETDURATION:%" PRIu64 "\n",
                 edge_form_is_for_tv(p->form) ? TV_VERSION : VERSION, target_duration_s(p));
    if (edge_form_of_media(p->form) == EDGE_FORM_IFRAMES) {
        bytes_printf(out, "#EXT-X-I-FRAMES-ONLY\n");
    }
    if (has_server_control(p)) {
        put_server_control(p, out);
    }
    if (p->kind != PLAYLIST_LIVE) {
        bytes_printf(out, "#EXT-X-PLAYLIST-TYPE:%s\n", is_open_ended(p) ? "EVENT" : "VOD");
    }
    const bool is_final = !is_open_ended(p) && p->kind != PLAYLIST_LIVE;
    if (is_final && !p->text && p->form == EDGE_FORM_STORED && has_several_inits(p)) {
        bytes_printf(out, NOTE_FOR_YT_DLP);
    }
    bytes_printf(out, "#EXT-X-MEDIA-SEQUENCE:%" PRIu64 "\n", first);
    if (p->kind == PLAYLIST_LIVE) {
        bytes_printf(out, "#EXT-X-DISCONTINUITY-SEQUENCE:%" PRIu64 "\n", p->discontinuity_sequence);
    }
}

static void put_date_time(struct bytes *out, int64_t wall_ms)
{
    time_t s = (time_t)(wall_ms / 1000);
    struct tm tm;
    char text[32];
    if (gmtime_r(&s, &tm) == NULL || strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm) == 0) {
        return;
    }
    bytes_printf(out, "#EXT-X-PROGRAM-DATE-TIME:%s.%03dZ\n", text, (int)(wall_ms % 1000));
}

static uint64_t number_of(const struct playlist_segment *s)
{
    return s->msn + (uint64_t)s->ahead;
}

static void put_parts(const struct playlist_media *p, const struct playlist_segment *s,
                      struct bytes *out)
{
    for (unsigned i = 0; i < s->n_parts; i++) {
        bytes_printf(out, "#EXT-X-PART:DURATION=");
        put_seconds(out, s->parts[i].duration_us);
        bytes_printf(out, ",URI=\"%spart-%" PRIu64 ".%u.m4s\"%s%s\n", prefix_of(p, s), number_of(s),
                     i, s->parts[i].independent ? ",INDEPENDENT=YES" : "",
                     s->removed ? ",GAP=YES" : "");
    }
}

/* `first`: needs its own init segment and time, as no segment of this playlist comes before it. */
static void put_segment(const struct playlist_media *p, const struct playlist_segment *s,
                        bool first, bool with_parts, struct bytes *out)
{
    if (s->discontinuity) {
        bytes_printf(out, "#EXT-X-DISCONTINUITY\n");
    }
    if (!p->text && (first || has_new_init(p, s))) {
        bytes_printf(out, "#EXT-X-MAP:URI=\"%sinit-%" PRIu32 ".mp4\"\n", prefix_of(p, s), s->init);
    }
    if (first || s->discontinuity || (corrects_dates(p) && has_new_date(s))) {
        put_date_time(out, s->wall_ms);
    }
    if (with_parts) {
        put_parts(p, s, out);
    }
    if (s->complete) {
        bytes_printf(out, "%s#EXTINF:", s->gap || s->removed ? "#EXT-X-GAP\n" : "");
        put_seconds(out, s->duration_us);
        /* Some players load gaps too, and a real segment may have that number. */
        char folder[EDGE_MOVE_FOLDER_SIZE];
        edge_move_folder(&s->move, folder);
        bytes_printf(out, ",\n%s%s%s-%" PRIu64 ".%s\n", prefix_of(p, s), folder,
                     s->gap ? "gap" : "seg", number_of(s), p->text ? "vtt" : "m4s");
    }
}

static void put_hint(const struct playlist_media *p, struct bytes *out)
{
    uint64_t msn = 0;
    unsigned part = 0;
    if (p->n_segments > 0) {
        const struct playlist_segment *last = &p->segments[p->n_segments - 1];
        msn = last->complete ? last->msn + 1 : last->msn;
        part = last->complete ? 0 : last->n_parts;
    }
    bytes_printf(out, "#EXT-X-PRELOAD-HINT:TYPE=PART,URI=\"%spart-%" PRIu64 ".%u.m4s\"\n",
                 p->media_prefix, msn, part);
}

/* It follows the part's hint, which programs expect to be the first one. */
static void put_init_hint(const struct playlist_media *p, struct bytes *out)
{
    if (!p->knows_next_init || p->n_segments == 0) {
        return;
    }
    const struct playlist_segment *last = &p->segments[p->n_segments - 1];
    if (last->complete && (last->init != p->next_init || prefix_of(p, last) != p->media_prefix)) {
        bytes_printf(out, "#EXT-X-PRELOAD-HINT:TYPE=MAP,URI=\"%sinit-%" PRIu32 ".mp4\"\n",
                     p->media_prefix, p->next_init);
    }
}

static void put_reports(const struct playlist_media *p, struct bytes *out)
{
    for (unsigned i = 0; i < p->n_reports; i++) {
        const struct playlist_report *r = &p->reports[i];
        bytes_printf(out, "#EXT-X-RENDITION-REPORT:URI=\"%s\",LAST-MSN=%" PRIu64, r->uri,
                     r->last_msn);
        if (!r->is_text) {
            bytes_printf(out, ",LAST-PART=%" PRIu32, r->last_part);
        }
        bytes_printf(out, "\n");
    }
}

static int check(const struct playlist_media *p)
{
    if (!text_ok(p->media_prefix)) {
        return WEIR_EINVAL;
    }
    for (unsigned i = 0; i < p->n_reports; i++) {
        if (!text_ok(p->reports[i].uri)) {
            return WEIR_EINVAL;
        }
    }
    for (unsigned i = 0; i < p->n_segments; i++) {
        const struct playlist_segment *s = &p->segments[i];
        bool last = i + 1 == p->n_segments;
        if (s->duration_us == 0 || (!s->complete && !last) || s->wall_ms < 0 ||
            s->wall_ms > WALL_MS_MAX || (i > 0 && s->msn != s[-1].msn + 1)) {
            return WEIR_EINVAL;
        }
    }
    return 0;
}

int playlist_render_head(const struct playlist_media *p, struct bytes *out)
{
    int rc = check(p);
    if (rc == 0) {
        put_head(p, out);
    }
    return rc != 0 ? rc : bytes_error(out);
}

int playlist_render_segments(const struct playlist_media *p, unsigned from, unsigned to,
                             struct bytes *out)
{
    for (unsigned i = from; i < to; i++) {
        put_segment(p, &p->segments[i], i == 0, false, out);
    }
    return bytes_error(out);
}

int playlist_render_media(const struct playlist_media *p, struct bytes *out)
{
    int rc = check(p);
    if (rc != 0) {
        return rc;
    }
    bool edge = is_low_latency(p);
    unsigned skipped = playlist_skipped(p);
    /* Section 4.4.4.9: parts further than three target durations from the edge are no longer
     * useful. */
    unsigned with_parts =
        edge ? segments_beginning_within(p, targets_us(p, PLAYLIST_PARTS_TARGETS)) : 0;
    /* Validators count segments instead of time, and the hint's among them. Segments are short
     * after an encoder has reconnected. */
    unsigned most = with_parts > 0
                        ? PLAYLIST_PARTS_TARGETS - (unsigned)p->segments[p->n_segments - 1].complete
                        : 0;
    with_parts = with_parts < most ? with_parts : most;
    put_head(p, out);
    if (skipped > 0) {
        bytes_printf(out, "#EXT-X-SKIP:SKIPPED-SEGMENTS=%u\n", skipped);
    }
    for (unsigned i = skipped; i < p->n_segments; i++) {
        put_segment(p, &p->segments[i], i == skipped, p->n_segments - i <= with_parts, out);
    }
    if (edge && !p->ended) {
        put_hint(p, out);
        put_init_hint(p, out);
    }
    if (p->kind == PLAYLIST_LIVE && !p->ended) {
        put_reports(p, out);
    }
    if (!is_open_ended(p)) {
        bytes_printf(out, "#EXT-X-ENDLIST\n");
    }
    return bytes_error(out);
}
