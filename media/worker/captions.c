#include "media/worker/captions.h"

#include <inttypes.h>
#include <libavcodec/avcodec.h>
#include <libavutil/opt.h>
#include <stdlib.h>
#include <string.h>

#include "media/codec/sei.h"
#include "media/package/cmaf.h"

#define REORDERED_MAX 32
#define CUES_MAX      (256u << 10)
#define ASS_FIELDS    8 /* before the text */
/* Television sets erase a caption after 16 s without data. */
#define SHOWN_TICKS_MAX (16 * CMAF_VIDEO_HZ)

struct waiting {
    int64_t pts;
    struct sei_captions pairs;
};

struct captions {
    AVCodecContext *decoder;
    AVPacket *packet;
    struct waiting waiting[REORDERED_MAX]; /* by time */
    unsigned n_waiting;
    char text[CAPTIONS_TEXT_MAX];
    int64_t since, changed; /* start of the open cue; of its text */
    struct bytes cues;
};

int captions_new(struct captions **ret_captions)
{
    const AVCodec *codec = avcodec_find_decoder(AV_CODEC_ID_EIA_608);
    struct captions *c = codec != NULL ? calloc(1, sizeof(*c)) : NULL;
    if (c == NULL) {
        return WEIR_ENOMEM;
    }
    bytes_init(&c->cues, CUES_MAX);
    c->decoder = avcodec_alloc_context3(codec);
    c->packet = av_packet_alloc();
    if (c->decoder == NULL || c->packet == NULL ||
        av_opt_set_int(c->decoder->priv_data, "real_time", 1, 0) < 0 ||
        avcodec_open2(c->decoder, codec, NULL) < 0) {
        captions_free(c);
        return WEIR_ENOMEM;
    }
    c->decoder->pkt_timebase = (AVRational){1, CMAF_VIDEO_HZ};
    *ret_captions = c;
    return 0;
}

void captions_free(struct captions *c)
{
    if (c != NULL) {
        avcodec_free_context(&c->decoder);
        av_packet_free(&c->packet);
        bytes_close(&c->cues);
        free(c);
    }
}

static void put_time(struct bytes *out, int64_t ticks, const char *after)
{
    int64_t ms = ticks / (CMAF_VIDEO_HZ / 1000);
    bytes_printf(out, "%02" PRId64 ":%02d:%02d.%03d%s", ms / 3600000, (int)(ms / 60000 % 60),
                 (int)(ms / 1000 % 60), (int)(ms % 1000), after);
}

static void end_cue(struct captions *c, int64_t at)
{
    if (c->text[0] != '\0' && at >= c->since + CMAF_VIDEO_HZ / 1000) {
        put_time(&c->cues, c->since, " --> ");
        put_time(&c->cues, at, "\n");
        bytes_printf(&c->cues, "%s\n\n", c->text);
    }
    c->since = at > c->since ? at : c->since;
}

/* Without styles and empty lines, which would end the cue. Markup stays text. */
static void take_text(const char *ass, char out[CAPTIONS_TEXT_MAX])
{
    size_t n = 0;
    char space = 0;
    for (unsigned fields = 0; *ass != '\0' && fields < ASS_FIELDS; ass++) {
        fields += *ass == ',';
    }
    for (; *ass != '\0' && n + 8 < CAPTIONS_TEXT_MAX; ass++) {
        bool escape = ass[0] == '\\' && (ass[1] == 'N' || ass[1] == 'h');
        if (ass[0] == '{' && ass[1] == '\\' && strchr(ass, '}') != NULL) {
            ass = strchr(ass, '}');
        } else if (escape || (unsigned char)*ass <= ' ') {
            ass += escape;
            space = *ass == 'N' || space == '\n' ? '\n' : ' ';
        } else {
            const char *entity = *ass == '&'   ? "&amp;"
                                 : *ass == '<' ? "&lt;"
                                 : *ass == '>' ? "&gt;"
                                               : NULL;
            size_t len = entity != NULL ? strlen(entity) : 1;
            out[n] = space;
            n += space != 0 && n > 0;
            memcpy(out + n, entity != NULL ? entity : ass, len);
            n += len;
            space = 0;
        }
    }
    out[n] = '\0';
}

static void decode(struct captions *c, const struct waiting *w)
{
    static const uint8_t padding[] = {0xfc, 0x80, 0x80}; /* lets the decoder's time pass */
    size_t len = w->pairs.len > 0 ? w->pairs.len : sizeof(padding);
    AVSubtitle subtitle;
    int got = 0;
    if (av_new_packet(c->packet, (int)len) < 0) {
        return;
    }
    memcpy(c->packet->data, w->pairs.len > 0 ? w->pairs.data : padding, len);
    c->packet->pts = w->pts;
    if (avcodec_decode_subtitle2(c->decoder, &subtitle, &got, c->packet) >= 0 && got != 0) {
        const char *ass =
            subtitle.num_rects > 0 ? subtitle.rects[subtitle.num_rects - 1]->ass : NULL;
        end_cue(c, w->pts);
        take_text(ass != NULL ? ass : "", c->text);
        c->changed = w->pts;
        avsubtitle_free(&subtitle);
    } else if (w->pts - c->changed > SHOWN_TICKS_MAX) {
        end_cue(c, w->pts);
        c->text[0] = '\0';
    }
    av_packet_unref(c->packet);
}

/* Characters are in the order in which pictures are shown. */
void captions_video(struct captions *c, enum codec_video_id codec, const struct wire_video *frame)
{
    int64_t pts = frame->dts + frame->composition;
    unsigned i = c->n_waiting++;
    for (; i > 0 && c->waiting[i - 1].pts > pts; i--) {
        c->waiting[i] = c->waiting[i - 1];
    }
    c->waiting[i].pts = pts;
    (void)sei_captions(codec, frame->data, frame->len, &c->waiting[i].pairs);
    while (c->n_waiting == REORDERED_MAX || (c->n_waiting > 0 && c->waiting[0].pts <= frame->dts)) {
        decode(c, &c->waiting[0]);
        memmove(c->waiting, c->waiting + 1, --c->n_waiting * sizeof(c->waiting[0]));
    }
}

const char *captions_text(const struct captions *c)
{
    return c->text;
}

void captions_put_segment(struct captions *c, int64_t end, struct bytes *out)
{
    end_cue(c, end);
    bytes_printf(out, WEBVTT_SEGMENT_HEADER);
    bytes_put(out, c->cues.data, bytes_error(&c->cues) == 0 ? c->cues.len : 0);
    bytes_reset(&c->cues);
}
