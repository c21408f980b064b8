#include "media/input/pull/rtsp_description.h"

#include <libavutil/base64.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/strbuf.h"
#include "media/codec/codec.h"
#include "media/input/pull/text.h"

#define VIDEO_HZ 90000

/* From a line m= up to the next one. */
struct section {
    enum rtsp_kind kind; /* RTSP_KINDS: another one */
    unsigned long payload_type;
    const char *map, *parameters, *control;
};

static const char *const codec_names[] = {
    [RTSP_H264] = "H264",      [RTSP_HEVC] = "H265", [RTSP_AAC] = "MPEG4-GENERIC",
    [RTSP_LATM] = "MP4A-LATM", [RTSP_OPUS] = "OPUS", [RTSP_ALAW] = "PCMA",
    [RTSP_ULAW] = "PCMU",      [RTSP_L16] = "L16",
};

/* RFC 3551, section 6. */
static const char *const static_maps[] = {
    [0] = "PCMU/8000", [8] = "PCMA/8000", [10] = "L16/44100/2", [11] = "L16/44100",
    [26] = "JPEG",     [32] = "MPEG-2",   [33] = "MPEG-TS",
};

static void add_parameter_sets(struct rtsp_format *f, const char *parameters, const char *name)
{
    static const uint8_t start_code[] = {0, 0, 0, 1};
    char list[sizeof(f->config)];
    (void)line_attribute(parameters, ';', name, list, sizeof(list));
    for (char *rest = list; rest != NULL && f->config_len + 4 < sizeof(f->config);) {
        uint8_t *at = f->config + f->config_len;
        int n = av_base64_decode(at + 4, strsep(&rest, ","),
                                 (int)(sizeof(f->config) - f->config_len - 4));
        if (n > 0) {
            memcpy(at, start_code, 4);
            f->config_len += 4 + (size_t)n;
        }
    }
}

static bool read_aac(struct rtsp_format *f, const char *parameters)
{
    struct codec_audio aac;
    char hex[2 * CODEC_AUDIO_CONFIG_MAX];
    (void)line_attribute(parameters, ';', "config", hex, sizeof(hex));
    f->config_len = line_hex(hex, f->config, sizeof(f->config));
    if (f->codec == RTSP_LATM) { /* it begins at bit 15 of the StreamMuxConfig */
        f->config[0] = (uint8_t)(f->config[1] << 7 | f->config[2] >> 1);
        f->config[1] = (uint8_t)(f->config[2] << 7 | f->config[3] >> 1);
        f->config_len = 2;
    }
    f->size_bits = line_number(parameters, ';', "sizelength", 13);
    f->index_bits = line_number(parameters, ';', "indexlength", 3);
    return f->size_bits > 0 && f->size_bits <= 16 && f->index_bits <= 16 &&
           codec_audio_parse(f->config, f->config_len, &aac, NULL) == 0 && aac.id == CODEC_AAC;
}

static bool read_parameters(struct rtsp_format *f, const char *parameters)
{
    static const char opus_stereo[] = "OpusHead\1\2\0\0\x80\xbb\0\0\0\0";
    switch (f->codec) {
    case RTSP_H264:
        add_parameter_sets(f, parameters, "sprop-parameter-sets");
        return true;
    case RTSP_HEVC:
        add_parameter_sets(f, parameters, "sprop-vps");
        add_parameter_sets(f, parameters, "sprop-sps");
        add_parameter_sets(f, parameters, "sprop-pps");
        return true;
    case RTSP_AAC:
    case RTSP_LATM:
        return read_aac(f, parameters);
    case RTSP_OPUS:
        f->config_len = sizeof(opus_stereo);
        memcpy(f->config, opus_stereo, f->config_len);
        return true;
    default:
        return f->channels == 1 || f->channels == 2;
    }
}

static bool read_format(const struct section *s, struct rtsp_format *f)
{
    for (enum rtsp_codec codec = RTSP_H264; codec <= RTSP_L16; codec++) {
        const char *rest = line_after(s->map, codec_names[codec]);
        char *end = NULL;
        if (rest == NULL || (codec <= RTSP_HEVC) != (s->kind == RTSP_VIDEO)) {
            continue;
        }
        *f = (struct rtsp_format){.codec = codec};
        f->hz = (uint32_t)strtoul(rest + (rest[0] == '/'), &end, 10);
        f->channels = *end == '/' ? (uint32_t)strtoul(end + 1, NULL, 10) : 1;
        if (f->hz == 0 && s->kind == RTSP_VIDEO) {
            f->hz = VIDEO_HZ;
        }
        return f->hz >= 1000 && f->hz <= 1000000 && read_parameters(f, s->parameters) &&
               str_copy(f->control, sizeof(f->control), s->control);
    }
    return false;
}

static void end_section(struct rtsp_description *d, const struct section *s)
{
    struct rtsp_format format;
    if (s->kind == RTSP_KINDS || d->formats[s->kind].codec != RTSP_NO_CODEC) {
        return;
    }
    if (read_format(s, &format)) {
        d->formats[s->kind] = format;
    } else if (s->kind == RTSP_VIDEO) {
        (void)str_shorten(d->other_video, sizeof(d->other_video), "%.*s", (int)strcspn(s->map, "/"),
                          s->map);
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
    bool has_media = false;
    *d = (struct rtsp_description){0};
    for (const char *line; (line = line_next(&text)) != NULL;) {
        const char *media = line_after(line, "m=");
        const char *control = line_after(line, "a=control:");
        if (media != NULL) {
            end_section(d, &s);
            s = begin_section(media);
            has_media = true;
        } else if (control != NULL && has_media) {
            s.control = control;
        } else if (control != NULL && !str_copy(d->control, sizeof(d->control), control)) {
            continue; /* the base address serves instead */
        }
        take_for_type(&s, line_after(line, "a=rtpmap:"), &s.map);
        take_for_type(&s, line_after(line, "a=fmtp:"), &s.parameters);
    }
    end_section(d, &s);
}
