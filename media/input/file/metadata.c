#include "media/input/file/metadata.h"

#include <libavutil/parseutils.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "base/text/utf8.h"
#include "media/image/artwork.h"
#include "media/image/picture_frame.h"
#include "media/text/encoding.h"
#include "media/text/language.h"

#define FIRST_YEAR 71 /* since 1900; a device without a clock counts from 1970 or 1904 */
#define NOON       12 /* a date without a time then has the same day in most zones */

/* --- Texts --- */

static struct code_pages code_pages;

void file_metadata_load_code_pages(void)
{
    (void)code_pages_open(NULL, &code_pages);
}

/* It ends before the first invalid character, as where a field of fixed size has cut one. */
static void shorten_title(const char *given, char ret_title[CUE_TEXT_MAX + 1])
{
    char line[FILE_TITLE_MAX + 1];
    size_t left = strlen(given), len = 0;
    for (unsigned i = 0; left > 0 && i < FILE_TITLE_POINTS; i++) {
        const size_t n = utf8_length(given, left);
        if (n == 0) {
            break;
        }
        if (utf8_is_control(utf8_code_point(given, n))) {
            line[len++] = ' ';
        } else {
            memcpy(line + len, given, n);
            len += n;
        }
        given += n;
        left -= n;
    }
    line[len] = '\0';
    (void)cue_text_clean(line, ret_title);
}

/* AVI, WAV and ID3v1 have the code page of the computer that wrote them. The result is `given`, ""
 * or in `decoded`, which has the first `max` bytes. */
static const char *as_utf8(const char *given, size_t max, struct bytes *decoded)
{
    if (utf8_valid(given, strlen(given))) {
        return given;
    }
    const struct cursor text = {.data = (const uint8_t *)given, .len = strnlen(given, max)};
    const char *encoding = NULL;
    const bool is_decoded = code_pages.n > 0 && encoding_decode(&code_pages, "und", text, decoded,
                                                                &encoding, NULL) == 0;
    return is_decoded ? (const char *)decoded->data : "";
}

static void clean_title(const char *given, char ret_title[CUE_TEXT_MAX + 1])
{
    struct bytes decoded;
    bytes_init(&decoded, WIRE_PAYLOAD_MAX);
    shorten_title(as_utf8(given, (size_t)FILE_TITLE_MAX, &decoded), ret_title);
    bytes_close(&decoded);
}

/* With plain line feeds, and without blanks around it. */
static void shorten_description(const char *given, char ret_text[FILE_DESCRIPTION_MAX + 1])
{
    given += strspn(given, " \t\r\n");
    size_t left = strlen(given), len = 0;
    for (unsigned i = 0; left > 0 && i < FILE_DESCRIPTION_POINTS; i++) {
        const size_t n = strncmp(given, "\r\n", 2) == 0 ? 2 : utf8_length(given, left);
        if (n == 0) {
            break;
        }
        if (*given == '\r') {
            ret_text[len++] = '\n';
        } else if (file_description_allows(utf8_code_point(given, n))) {
            memcpy(ret_text + len, given, n);
            len += n;
        } else {
            ret_text[len++] = ' ';
        }
        given += n;
        left -= n;
    }
    while (len > 0 && (ret_text[len - 1] == ' ' || ret_text[len - 1] == '\n')) {
        len--;
    }
    ret_text[len] = '\0';
}

bool file_language_of(const AVStream *stream, char ret_tag[CUE_LANGUAGE_MAX + 1])
{
    return language_canonical(file_tag(stream->metadata, "language"), ret_tag) &&
           strcmp(ret_tag, "und") != 0;
}

/* Ogg has tags only in its streams. */
static const char *tag_of(const struct file_container *c, const char *key)
{
    const char *value = file_tag(c->format->metadata, key);
    for (unsigned i = 0; *value == '\0' && file_container_is(c, "ogg") && i < c->format->nb_streams;
         i++) {
        value = file_tag(c->format->streams[i]->metadata, key);
    }
    return value;
}

/* --- The date --- */

struct date {
    int64_t seconds; /* 0: none */
    int year;
    bool has_day;
};

/* `rest` follows the seconds. Without a zone, a time counts as UTC. */
static int zone_seconds(const char *rest)
{
    struct tm zone = {0};
    rest += strspn(rest, ".0123456789 ");
    if (*rest != '+' && *rest != '-') {
        return 0;
    }
    if (av_small_strptime(rest + 1, "%H:%M", &zone) == NULL) {
        (void)av_small_strptime(rest + 1, "%H%M", &zone);
    }
    return (*rest == '-' ? -60 : 60) * (zone.tm_hour * 60 + zone.tm_min);
}

/* av_parse_time would depend on the node's zone and clock. */
static struct date parse_date(const char *text)
{
    static const char *const layouts[] = {
        "%Y-%m-%dT%T",    "%Y-%m-%d %T", "%Y:%m:%d %T", "%Y/%m/%d %T",
        "%Y-%m-%d %H:%M", "%Y-%m-%d",    "%Y:%m:%d",    "%Y/%m/%d",
        "%Y%m%d",         "%Y-%m",       "%Y"};
    for (size_t i = 0; i < sizeof(layouts) / sizeof(layouts[0]); i++) {
        struct tm tm = {.tm_mday = 1, .tm_hour = NOON};
        const char *rest = av_small_strptime(text, layouts[i], &tm);
        if (rest != NULL && tm.tm_year >= FIRST_YEAR) {
            const bool has_time = strpbrk(layouts[i], "TH") != NULL;
            return (struct date){av_timegm(&tm) - (has_time ? zone_seconds(rest) : 0), tm.tm_year,
                                 strchr(layouts[i], 'd') != NULL};
        }
    }
    return (struct date){0};
}

/* The date of the content precedes that of the file, which can only make a year more exact. */
static int64_t date_ms_of(const struct file_container *c)
{
    static const char *const keys[] = {"com.apple.quicktime.creationdate",
                                       "date_recorded",
                                       "date",
                                       "WM/Year",
                                       "creation_time",
                                       "modification_date"};
    struct date best = {0};
    for (size_t i = 0; !best.has_day && i < sizeof(keys) / sizeof(keys[0]); i++) {
        const struct date date = parse_date(tag_of(c, keys[i]));
        if (best.seconds == 0 || date.year == best.year) {
            best = date;
        }
    }
    return best.seconds * 1000;
}

/* --- Frames --- */

static void put_audio_track(struct bytes *out, const struct file_selection *s,
                            const AVStream *stream)
{
    char title[CUE_TEXT_MAX + 1], language[CUE_LANGUAGE_MAX + 1];
    clean_title(file_tag(stream->metadata, "title"), title);
    const struct file_audio_track m = {
        .number = s->audio_numbers[stream->index],
        .is_used = s->uses[FILE_AUDIO][stream->index] || s->right_channel == stream->index,
        .channels = av_clip_uint8(stream->codecpar->ch_layout.nb_channels),
        .language = file_language_of(stream, language) ? language : "",
        .title = title};
    file_put_audio_track(out, &m);
}

/* MP4 has a short and a long one. The tag `comment` often has a URL, or the name of a program. */
static void put_description(struct bytes *out, const struct file_container *c)
{
    const char *description = tag_of(c, "description"), *synopsis = tag_of(c, "synopsis");
    const char *longer = strlen(synopsis) > strlen(description) ? synopsis : description;
    char text[FILE_DESCRIPTION_MAX + 1];
    struct bytes decoded;
    bytes_init(&decoded, WIRE_PAYLOAD_MAX);
    shorten_description(as_utf8(longer, (size_t)FILE_DESCRIPTION_MAX, &decoded), text);
    bytes_close(&decoded);
    if (text[0] != '\0') {
        file_put_description(out, text);
    }
}

void file_cover_put(struct bytes *out, const struct file_demux *d)
{
    const AVStream *cover = file_demux_cover(d);
    if (cover == NULL) {
        return;
    }
    const uint8_t *data = cover->attached_pic.data;
    const size_t len = (size_t)cover->attached_pic.size;
    struct bytes webp;
    bytes_init(&webp, WIRE_PAYLOAD_MAX);
    /* The bytes choose the decoder, but only the stream's codec has passed the allowlist. */
    if (picture_kind(data, len) == cover->codecpar->codec_id &&
        artwork_convert_offline(data, len, &webp) == 0) {
        file_put_cover(out, &webp);
    }
    bytes_close(&webp);
}

void file_metadata_put(struct bytes *out, const struct file_demux *d)
{
    const AVFormatContext *format = d->container.format;
    char title[CUE_TEXT_MAX + 1];
    clean_title(tag_of(&d->container, "title"), title);
    file_put_tags(out, &(struct file_tags){date_ms_of(&d->container), title});
    put_description(out, &d->container);
    for (unsigned i = 0; i < format->nb_streams; i++) {
        if (d->selection.audio_numbers[i] != 0) {
            put_audio_track(out, &d->selection, format->streams[i]);
        }
    }
}

/* -1: it begins after the recording's end. */
static int64_t start_ms_of(const AVChapter *chapter, const struct file_survey *s)
{
    const int64_t ticks = file_ticks(chapter->start, chapter->time_base) - s->origin;
    return ticks < s->duration ? MAX(ticks, 0) * 1000 / FILE_HZ : -1;
}

/* A file's chapters can have any order. Of those with one start, the last counts. */
uint32_t file_chapters_put(struct bytes *out, const AVFormatContext *format,
                           const struct file_survey *survey)
{
    char title[CUE_TEXT_MAX + 1];
    struct file_chapter m = {-1, title};
    for (unsigned n_sent = 0;; n_sent++) {
        const AVChapter *next = NULL;
        int64_t next_ms = INT64_MAX;
        uint32_t n_left = 0;
        for (unsigned i = 0; i < format->nb_chapters; i++) {
            const int64_t ms = start_ms_of(format->chapters[i], survey);
            n_left += ms > m.start_ms;
            if (ms > m.start_ms && ms <= next_ms) {
                next = format->chapters[i];
                next_ms = ms;
            }
        }
        if (next == NULL || n_sent == FILE_CHAPTERS_MAX) {
            return n_left;
        }
        m.start_ms = next_ms;
        clean_title(file_tag(next->metadata, "title"), title);
        if (title[0] == '\0') {
            (void)snprintf(title, sizeof(title), "%u", n_sent + 1);
        }
        file_put_chapter(out, &m);
    }
}
