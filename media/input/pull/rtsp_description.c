#include "media/input/pull/rtsp_description.h"

#include <libavutil/base64.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/strbuf.h"
#include "media/input/pull/text.h"

#define VIDEO_HZ         90000
#define TELEPHONE_HZ     8000
#define CHANNELS_MAX     8
#define FIRST_VIDEO_TYPE 24
#define PAYLOAD_TYPES    128

/* From a line m= up to the next one. */
struct section {
    enum rtsp_kind kind; /* RTSP_KINDS: another one */
    unsigned long payload_type;
    const char *map, *parameters, *control;
    bool is_send_only, has_srtp_key;
};

/* The first track with the highest rank is chosen. ONVIF marks the track for a camera's loudspeaker
 * as send-only, but some cameras mark their microphone so. */
enum rank { RANK_NONE, RANK_TALK_BACK, RANK_UNSUPPORTED, RANK_GUESSED, RANK_SUPPORTED };

/* Only these audio formats reach FFmpeg, which also has whole demuxers among its depacketizers. */
static const struct {
    const char *prefix;
    enum rtsp_codec codec;
    uint32_t default_hz;
} codecs[] = {
    {"H264", RTSP_H264, VIDEO_HZ},
    {"H.264", RTSP_H264, VIDEO_HZ},
    {"H265", RTSP_HEVC, VIDEO_HZ},
    {"H.265", RTSP_HEVC, VIDEO_HZ},
    {"HEVC", RTSP_HEVC, VIDEO_HZ},
    {"MP2T", RTSP_MPEG_TS, VIDEO_HZ},
    {"MPEG4-GENERIC", RTSP_AAC, 0},
    {"MP4A-LATM", RTSP_LATM, 0},
    {"MPA-ROBUST", RTSP_OTHER_AUDIO, VIDEO_HZ},
    {"MPA", RTSP_MPEG_AUDIO, VIDEO_HZ},
    {"AMR", RTSP_AMR, 0},
    {"PCMA", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"PCMU", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"G722", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"G723", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"G726-", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"AAL2-G726-", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"GSM", RTSP_OTHER_AUDIO, TELEPHONE_HZ},
    {"L16", RTSP_OTHER_AUDIO, 0},
    {"L24", RTSP_OTHER_AUDIO, 0},
    {"AC3", RTSP_OTHER_AUDIO, 0},
    {"OPUS", RTSP_OTHER_AUDIO, 48000},
    {"SPEEX", RTSP_OTHER_AUDIO, 0},
    {"VORBIS", RTSP_OTHER_AUDIO, 0},
};

/* RFC 3551, section 6. */
static const char *const static_maps[PAYLOAD_TYPES] = {
    [0] = "PCMU",   [2] = "G726-32", [3] = "GSM",   [4] = "G723",         [5] = "DVI4",
    [6] = "DVI4",   [8] = "PCMA",    [9] = "G722",  [10] = "L16/44100/2", [11] = "L16/44100",
    [12] = "QCELP", [14] = "MPA",    [15] = "G728", [18] = "G729",        [26] = "JPEG",
    [31] = "H261",  [32] = "MPEG-2", [33] = "MP2T", [34] = "H263",
};

size_t rtsp_format_sets(const struct rtsp_format *f, uint8_t *ret_sets, size_t size)
{
    static const char *const names[] = {"sprop-parameter-sets", "sprop-vps", "sprop-sps",
                                        "sprop-pps"};
    static const uint8_t start_code[] = {0, 0, 0, 1};
    char list[RTSP_PARAMETERS_MAX];
    size_t len = 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        (void)line_attribute(f->parameters, ';', names[i], list, sizeof(list));
        for (char *rest = list; rest != NULL && len + sizeof(start_code) < size;) {
            size_t at = len + sizeof(start_code);
            int n = av_base64_decode(ret_sets + at, strsep(&rest, ","), (int)(size - at));
            if (n > 0) {
                memcpy(ret_sets + len, start_code, sizeof(start_code));
                len = at + (size_t)n;
            }
        }
    }
    return len;
}

/* "L16/44100/2" */
static void read_map(const char *map, struct rtsp_format *f)
{
    const char *rate = map + strcspn(map, "/ ");
    char *end = NULL;
    (void)str_shorten(f->name, sizeof(f->name), "%.*s", (int)(rate - map), map);
    f->hz = (uint32_t)strtoul(rate + strspn(rate, "/ "), &end, 10);
    f->channels = *end == '/' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0;
    if (f->channels == 0) {
        f->channels = 1;
    }
    for (size_t i = 0; i < sizeof(codecs) / sizeof(codecs[0]); i++) {
        if (line_after(map, codecs[i].prefix) != NULL) {
            f->codec = codecs[i].codec;
            f->hz = f->hz != 0 ? f->hz : codecs[i].default_hz;
            return;
        }
    }
}

bool rtsp_format_of_audio_type(uint8_t payload_type, struct rtsp_format *ret_format)
{
    if (payload_type >= FIRST_VIDEO_TYPE || static_maps[payload_type] == NULL) {
        return false;
    }
    *ret_format = (struct rtsp_format){.payload_type = payload_type};
    read_map(static_maps[payload_type], ret_format);
    return true;
}

/* Why a format with a supported codec is unusable, as an addition to its name. NULL: it is not. */
static const char *flaw_of(const struct rtsp_format *f)
{
    if (f->hz < 1000 || f->hz > 1000000) {
        return "without a valid clock rate";
    }
    if (f->codec > RTSP_MPEG_TS && f->channels > CHANNELS_MAX) {
        return "with too many channels";
    }
    if (f->codec == RTSP_LATM && strcasestr(f->parameters, "config") == NULL) {
        return "with in-band configuration";
    }
    if (f->codec == RTSP_AMR && (strcasestr(f->parameters, "octet-align") == NULL ||
                                 line_number(f->parameters, ';', "octet-align", 1) == 0)) {
        return "without octet alignment";
    }
    return NULL;
}

static enum rank read_format(const struct section *s, struct rtsp_format *f)
{
    bool is_guessed = s->map[0] == '\0' && s->kind == RTSP_VIDEO; /* its packets will tell */
    *f = (struct rtsp_format){.payload_type = (uint8_t)s->payload_type,
                              .has_srtp_key = s->has_srtp_key};
    if ((s->map[0] == '\0' && s->payload_type >= PAYLOAD_TYPES) ||
        !str_copy(f->control, sizeof(f->control), s->control) ||
        !str_copy(f->parameters, sizeof(f->parameters), s->parameters)) {
        return RANK_NONE;
    }
    read_map(is_guessed ? "H264" : s->map, f);
    if (f->name[0] == '\0') {
        (void)str_shorten(f->name, sizeof(f->name), "payload type %u", f->payload_type);
    }
    if (f->codec == RTSP_NO_CODEC || (f->codec <= RTSP_MPEG_TS) != (s->kind == RTSP_VIDEO)) {
        f->codec = RTSP_NO_CODEC;
    } else if (flaw_of(f) != NULL) {
        size_t len = strlen(f->name);
        (void)str_shorten(f->name + len, sizeof(f->name) - len, " %s", flaw_of(f));
        f->codec = RTSP_NO_CODEC;
    }
    if (s->is_send_only && s->kind == RTSP_SOUND) {
        return RANK_TALK_BACK;
    }
    if (f->codec == RTSP_NO_CODEC) {
        return RANK_UNSUPPORTED;
    }
    return is_guessed ? RANK_GUESSED : RANK_SUPPORTED;
}

static void end_section(struct rtsp_description *d, enum rank ranks[RTSP_KINDS], struct section s)
{
    struct rtsp_format format;
    if (line_after(s.map, "MP2T") != NULL) {
        s.kind = RTSP_VIDEO;
    }
    if (s.kind == RTSP_KINDS) {
        return;
    }
    enum rank rank = read_format(&s, &format);
    if (rank > ranks[s.kind] || (rank == ranks[s.kind] && format.codec != RTSP_NO_CODEC &&
                                 d->formats[s.kind].codec == RTSP_NO_CODEC)) {
        ranks[s.kind] = rank;
        d->formats[s.kind] = format;
    }
}

/* "video 0 RTP/AVP 96" */
static struct section begin_section(const char *media)
{
    struct section s = {.kind = RTSP_KINDS, .map = "", .parameters = "", .control = ""};
    if (line_after(media, "video") != NULL) {
        s.kind = RTSP_VIDEO;
    } else if (line_after(media, "audio") != NULL) {
        s.kind = RTSP_SOUND;
    }
    for (unsigned i = 0; i < 3; i++) {
        media += strcspn(media, " ");
        media += strspn(media, " ");
    }
    s.payload_type = media[0] != '\0' ? strtoul(media, NULL, 10) : UINT8_MAX;
    if (s.payload_type < sizeof(static_maps) / sizeof(static_maps[0]) &&
        static_maps[s.payload_type] != NULL) {
        s.map = static_maps[s.payload_type];
    }
    return s;
}

/* Some cameras name another payload type here. That counts if there is nothing better. */
static void take_for_type(const struct section *s, const char *text, const char **value)
{
    char *rest = NULL;
    if (text != NULL && (strtoul(text, &rest, 10) == s->payload_type || **value == '\0')) {
        *value = rest + strspn(rest, " ");
    }
}

void rtsp_description_parse(char *text, struct rtsp_description *d)
{
    struct section s = begin_section("");
    enum rank ranks[RTSP_KINDS] = {RANK_NONE};
    bool has_media = false;
    *d = (struct rtsp_description){0};
    for (const char *line; (line = line_next(&text)) != NULL;) {
        const char *media = line_after(line, "m=");
        const char *control = line_after(line, "a=control:");
        if (media != NULL) {
            end_section(d, ranks, s);
            s = begin_section(media);
            has_media = true;
        } else if (control != NULL && has_media) {
            s.control = control;
        } else if (control != NULL && !str_copy(d->control, sizeof(d->control), control)) {
            continue; /* the base address serves instead */
        }
        s.is_send_only |= line_after(line, "a=sendonly") != NULL;
        s.has_srtp_key |= line_after(line, "a=crypto:") != NULL;
        take_for_type(&s, line_after(line, "a=rtpmap:"), &s.map);
        take_for_type(&s, line_after(line, "a=fmtp:"), &s.parameters);
    }
    end_section(d, ranks, s);
}
