#include "media/worker/thumbnail.h"

#include "media/av.h"
#include "media/worker/decoder.h"

#define JPEG_QUALITY 5 /* 2 best .. 31 */

struct job {
    struct bytes *out;
    struct wire_thumbnail result;
};

static int on_picture(void *data, const AVFrame *decoded, struct error *err)
{
    struct job *job = data;
    const AVCodec *codec = avcodec_find_encoder(AV_CODEC_ID_MJPEG);
    AVCodecContext *jpeg = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    AVFrame *picture = av_frame_alloc();
    AVPacket *packet = av_packet_alloc();
    struct SwsContext *scaler = NULL;
    (void)err;
    if (jpeg != NULL && picture != NULL && packet != NULL && job->result.len == 0) {
        picture->format = jpeg->pix_fmt = AV_PIX_FMT_YUVJ420P;
        picture->width = jpeg->width = (int)job->result.width;
        picture->height = jpeg->height = (int)job->result.height;
        picture->quality = jpeg->global_quality = JPEG_QUALITY * FF_QP2LAMBDA;
        picture->pts = 0;
        jpeg->time_base = (AVRational){1, 1};
        jpeg->flags |= AV_CODEC_FLAG_QSCALE;
        jpeg->thread_count = 1;
        if (av_frame_get_buffer(picture, 0) >= 0 && ffmpeg_scale(&scaler, decoded, picture) >= 0 &&
            avcodec_open2(jpeg, codec, NULL) >= 0 && avcodec_send_frame(jpeg, picture) >= 0 &&
            avcodec_receive_packet(jpeg, packet) >= 0) {
            job->result.data = packet->data;
            job->result.len = (size_t)packet->size;
            wire_put_thumbnail(job->out, &job->result);
        }
    }
    sws_freeContext(scaler);
    av_packet_free(&packet);
    av_frame_free(&picture);
    avcodec_free_context(&jpeg);
    return 0;
}

void thumbnail_put(struct bytes *out, const struct codec_video *source,
                   const struct wire_video *frame, uint64_t msn, uint32_t lines)
{
    uint32_t height = (source->height < lines ? source->height : lines) & ~1u;
    uint32_t width = (source->display_width * height / source->height + 1) & ~1u;
    struct job job = {out, {.msn = msn, .width = width, .height = height}};
    struct decoder *decoder = NULL;
    if (decoder_new(source, on_picture, &job, &decoder, NULL) == 0 &&
        decoder_push(decoder, frame, NULL) == 0) {
        (void)decoder_settle(decoder, NULL);
    }
    decoder_free(decoder);
}
