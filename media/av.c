#include "media/av.h"

#include <string.h>

int ffmpeg_failed(struct error *err, int av, const char *what)
{
    char text[AV_ERROR_MAX_STRING_SIZE] = {0};
    (void)av_strerror(av, text, sizeof(text));
    return error_set(err, av == AVERROR(ENOMEM) ? WEIR_ENOMEM : WEIR_EPROTO, "%s: %s", what, text);
}

AVCodecContext *ffmpeg_sound_decoder(const AVCodec *codec, const uint8_t *config, size_t len)
{
    AVCodecContext *c = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (c == NULL) {
        return NULL;
    }
    c->extradata = len > 0 ? av_mallocz(len + AV_INPUT_BUFFER_PADDING_SIZE) : NULL;
    if (c->extradata != NULL) {
        memcpy(c->extradata, config, len);
        c->extradata_size = (int)len;
    }
    c->thread_count = 1;
    c->flags2 |= AV_CODEC_FLAG2_SKIP_MANUAL; /* each sample keeps its time */
    if (c->extradata_size != (int)len || avcodec_open2(c, codec, NULL) < 0) {
        avcodec_free_context(&c);
    }
    return c;
}

AVCodecContext *ffmpeg_pcm_decoder(const AVCodec *codec, int sample_rate, int channels)
{
    AVCodecContext *c = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (c == NULL) {
        return NULL;
    }
    c->sample_rate = sample_rate;
    av_channel_layout_default(&c->ch_layout, channels);
    if (avcodec_open2(c, codec, NULL) < 0) {
        avcodec_free_context(&c);
    }
    return c;
}

bool ffmpeg_decode(AVCodecContext *decoder, const uint8_t *data, size_t len, AVFrame *ret_frame)
{
    AVPacket *packet = av_packet_alloc();
    bool good = packet != NULL && av_new_packet(packet, (int)len) == 0;
    if (good) {
        memcpy(packet->data, data, len);
        good = avcodec_send_packet(decoder, packet) == 0 &&
               avcodec_receive_frame(decoder, ret_frame) == 0;
    }
    av_packet_free(&packet);
    return good;
}

#ifdef AV_FRAME_FLAG_KEY

bool ffmpeg_is_key(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_KEY) != 0;
}

bool ffmpeg_is_interlaced(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_INTERLACED) != 0;
}

bool ffmpeg_is_top_field_first(const AVFrame *picture)
{
    return (picture->flags & AV_FRAME_FLAG_TOP_FIELD_FIRST) != 0;
}

#else

bool ffmpeg_is_key(const AVFrame *picture)
{
    return picture->key_frame != 0;
}

bool ffmpeg_is_interlaced(const AVFrame *picture)
{
    return picture->interlaced_frame != 0;
}

bool ffmpeg_is_top_field_first(const AVFrame *picture)
{
    return picture->top_field_first != 0;
}

#endif

void ffmpeg_set_interlaced(AVFrame *picture, bool is_interlaced)
{
#ifdef AV_FRAME_FLAG_INTERLACED
    picture->flags &= ~AV_FRAME_FLAG_INTERLACED;
    picture->flags |= is_interlaced ? AV_FRAME_FLAG_INTERLACED : 0;
#else
    picture->interlaced_frame = is_interlaced;
#endif
}
