#include "media/worker/encoder.h"

#include <assert.h>
#include <libavutil/cpu.h>
#include <libavutil/hwcontext.h>
#include <libavutil/imgutils.h>
#include <libavutil/opt.h>
#include <stdlib.h>
#include <string.h>

#include "media/codec/h264.h"
#include "media/package/cmaf.h"
#include "media/package/rendition.h"
#include "media/worker/encoding/gpu.h"
#include "media/worker/scaler.h"

#define GOP_FRAMES_NEVER  30000             /* only the caller sets key frames */
#define THREAD_PIXELS     (1280 * 720 * 30) /* a second */
#define SURFACES          8
#define SILENT_FRAMES_MAX 30     /* hardware that returns nothing has failed */
#define FILE_CAP_BPS_MIN  100000 /* headers alone would fill the buffer of tiny frames */
#define PROFILE_HIGH      100

/* In the order of preference. Not every driver has each. */
enum rate_mode { RATE_QUALITY, RATE_AVERAGE, RATE_QUANTIZER, RATE_MODES };

struct kind {
    const char *name, *options;
    const char *rate_options[RATE_MODES]; /* NULL: no further mode */
    enum AVPixelFormat surface;           /* NONE: it takes pictures from main memory */
};

static const struct kind x264 = {.name = "libx264", .surface = AV_PIX_FMT_NONE};
/* VA-API and QSV use QVBR. With NVENC's `cq`, FFmpeg 7 drops the buffer size that limits a
 * segment, so NVENC gets a lowest quantizer instead. */
static const struct kind hardware_kinds[] = {
    {"h264_vaapi",
     "async_depth 1",
     {"rc_mode QVBR,global_quality 23", "", "rc_mode CQP,qp 26"},
     AV_PIX_FMT_VAAPI},
    {"h264_nvenc",
     "preset p3,tune ll,zerolatency 1,delay 0,forced-idr 1",
     {"rc vbr,qmin 23,qmax 51", ""},
     AV_PIX_FMT_NONE},
    {"h264_qsv",
     "preset veryfast,async_depth 1,forced_idr 1",
     {"global_quality 23", ""},
     AV_PIX_FMT_NONE},
};

/* Of the process; constant once it has threads. */
static const struct kind *chosen = &x264;
static AVBufferRef *device;
static enum rate_mode rate_mode;

struct encoder {
    struct encoder_events events;
    const struct kind *kind;
    bool is_software;    /* by encoder_set_software */
    bool lacks_hardware; /* it has failed, or can't encode the preset */
    uint32_t fps;
    enum preset_id preset, open_preset; /* the wanted one; that of `context` */
    double crf_offset;
    AVCodecContext *context; /* NULL: not open */
    struct scaler scaler;
    struct codec_orientation orientation; /* the source's: players turn the pictures */
    AVFrame *scaled;
    AVPacket *packet;
    struct bytes sample;
    unsigned silent_frames;
    int refused; /* by events.frame */
};

static uint32_t even(uint64_t n)
{
    return n < 2 ? 2 : (uint32_t)(n + 1) & ~1u;
}

void encoder_size(const struct codec_video *source, uint32_t lines, uint32_t *ret_width,
                  uint32_t *ret_height)
{
    uint64_t width = source->display_width, height = source->height;
    uint64_t shorter = width < height ? width : height;
    if (shorter > lines) {
        width = (width * lines + shorter / 2) / shorter;
        height = (height * lines + shorter / 2) / shorter;
    }
    *ret_width = even(width);
    *ret_height = even(height);
}

static int fill_black(AVFrame *f)
{
    const ptrdiff_t strides[4] = {f->linesize[0], f->linesize[1], f->linesize[2], 0};
    return av_image_fill_black(f->data, strides, (enum AVPixelFormat)f->format, AVCOL_RANGE_MPEG,
                               f->width, f->height);
}

int encoder_new(const struct codec_video *source, uint32_t lines, uint32_t fps,
                const struct encoder_events *events, struct encoder **ret_encoder)
{
    uint32_t width, height;
    struct encoder *e = malloc(sizeof(*e));
    if (e == NULL) {
        return WEIR_ENOMEM;
    }
    av_log_set_level(AV_LOG_QUIET);
    *e = (struct encoder){.events = *events,
                          .kind = chosen,
                          .fps = fps,
                          .orientation = source->orientation,
                          .scaled = av_frame_alloc(),
                          .packet = av_packet_alloc()};
    bytes_init(&e->sample, WIRE_PAYLOAD_MAX);
    encoder_size(source, lines, &width, &height);
    if (e->scaled != NULL) {
        e->scaled->format = chosen == &x264 ? AV_PIX_FMT_YUV420P : AV_PIX_FMT_NV12;
        e->scaled->width = (int)width;
        e->scaled->height = (int)height;
    }
    if (e->scaled == NULL || e->packet == NULL || av_frame_get_buffer(e->scaled, 0) < 0 ||
        fill_black(e->scaled) < 0) {
        encoder_free(e);
        return WEIR_ENOMEM;
    }
    *ret_encoder = e;
    return 0;
}

void encoder_free(struct encoder *e)
{
    if (e != NULL) {
        avcodec_free_context(&e->context);
        scaler_close(&e->scaler);
        av_frame_free(&e->scaled);
        av_packet_free(&e->packet);
        bytes_close(&e->sample);
        free(e);
    }
}

void encoder_set_preset(struct encoder *e, enum preset_id preset)
{
    e->preset = preset;
    if (!preset_get(preset)->is_live) {
        assert(e->context == NULL);
        e->lacks_hardware = true;
    }
}

void encoder_set_software(struct encoder *e, bool is_software)
{
    e->is_software = is_software;
}

void encoder_set_crf_offset(struct encoder *e, double offset)
{
    e->crf_offset = offset;
}

/* --- Opening; these return errors of FFmpeg --- */

static void configure(AVCodecContext *c, const AVFrame *f, uint32_t fps)
{
    uint32_t bps = rendition_bps((uint32_t)(f->width < f->height ? f->width : f->height), fps);
    int threads = (int)((int64_t)f->width * f->height * fps / THREAD_PIXELS);
    c->width = f->width;
    c->height = f->height;
    c->sample_aspect_ratio = (AVRational){1, 1};
    c->pix_fmt = (enum AVPixelFormat)f->format;
    c->colorspace = f->colorspace;
    c->color_primaries = f->color_primaries;
    c->color_trc = f->color_trc;
    c->time_base = (AVRational){1, CMAF_VIDEO_HZ};
    c->framerate = (AVRational){(int)fps, 1}; /* a hint: x264 uses the times */
    c->bit_rate = bps;
    c->rc_max_rate = bps + bps / 5;
    c->rc_buffer_size = (int)bps;
    c->gop_size = GOP_FRAMES_NEVER;
    c->max_b_frames = 0;
    c->thread_type = FF_THREAD_SLICE; /* adds no delay */
    c->thread_count = av_clip(threads, 1, av_cpu_count());
}

static int use_device(AVCodecContext *c, const struct kind *kind)
{
    if (kind->surface == AV_PIX_FMT_NONE) {
        c->hw_device_ctx = av_buffer_ref(device);
        return c->hw_device_ctx != NULL ? 0 : AVERROR(ENOMEM);
    }
    c->hw_frames_ctx = av_hwframe_ctx_alloc(device);
    if (c->hw_frames_ctx == NULL) {
        return AVERROR(ENOMEM);
    }
    AVHWFramesContext *frames = (void *)c->hw_frames_ctx->data;
    frames->sw_format = c->pix_fmt;
    frames->format = c->pix_fmt = kind->surface;
    frames->width = c->width;
    frames->height = c->height;
    frames->initial_pool_size = SURFACES;
    return av_hwframe_ctx_init(c->hw_frames_ctx);
}

static int configure_hardware(AVCodecContext *c, const struct kind *kind, AVDictionary **options)
{
    int av = av_dict_parse_string(options, kind->options, " ", ",", 0);
    if (av >= 0) {
        av = av_dict_parse_string(options, kind->rate_options[rate_mode], " ", ",", 0);
    }
    return av < 0 ? av : use_device(c, kind);
}

static int configure_x264(AVCodecContext *c, const struct preset *preset, double crf_offset)
{
    const char *const options[][2] = {
        {"preset", preset->base}, {"x264-params", preset->params}, {"forced-idr", "1"}};
    c->bit_rate = 0;
    c->max_b_frames = preset->b_frames;
    if (!preset->is_live) {
        c->thread_type = FF_THREAD_FRAME; /* slices cost bits */
        c->rc_max_rate = FFMAX(c->rc_max_rate, FILE_CAP_BPS_MIN);
        c->rc_buffer_size = FFMAX(c->rc_buffer_size, FILE_CAP_BPS_MIN);
    }
    int av = av_opt_set_double(c->priv_data, "crf", preset->crf + crf_offset, 0);
    for (size_t i = 0; av >= 0 && i < sizeof(options) / sizeof(options[0]); i++) {
        av = av_opt_set(c->priv_data, options[i][0], options[i][1], 0);
    }
    return av;
}

static int open_codec(struct encoder *e)
{
    const AVCodec *codec = avcodec_find_encoder_by_name(e->kind->name);
    AVDictionary *options = NULL;
    e->context = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (e->context == NULL) {
        return codec == NULL ? AVERROR_ENCODER_NOT_FOUND : AVERROR(ENOMEM);
    }
    e->silent_frames = 0;
    configure(e->context, e->scaled, e->fps);
    e->open_preset = e->preset;
    int av = e->kind == &x264 ? configure_x264(e->context, preset_get(e->preset), e->crf_offset)
                              : configure_hardware(e->context, e->kind, &options);
    av = av < 0 ? av : avcodec_open2(e->context, codec, &options);
    av_dict_free(&options);
    return av;
}

/* --- Frames --- */

static bool read_config(const struct h264_unit *unit, struct codec_video *ret_config)
{
    static const uint8_t high[] = {0xfd, 0xf8, 0xf8, 0}; /* 4:2:0, 8 bits, no SPS extensions */
    struct bytes record;
    bytes_init(&record, CODEC_VIDEO_CONFIG_MAX);
    bool ok = h264_put_config(&record, unit);
    bytes_put(&record, high, ok && unit->sps[1] == PROFILE_HIGH ? sizeof(high) : 0);
    ok = ok && bytes_error(&record) == 0 &&
         codec_video_parse(record.data, record.len, ret_config, NULL) == 0;
    bytes_close(&record);
    return ok;
}

static int take_packet(struct encoder *e)
{
    struct h264_unit unit;
    struct codec_video config;
    bytes_reset(&e->sample);
    h264_put_unit(&e->sample, e->packet->data, (size_t)e->packet->size, 4, &unit);
    if (bytes_error(&e->sample) != 0 || !unit.picture ||
        (unit.idr && !read_config(&unit, &config))) {
        return AVERROR_INVALIDDATA;
    }
    config.orientation = e->orientation;
    int64_t dts = preset_get(e->open_preset)->b_frames > 0 ? e->packet->dts : e->packet->pts;
    const struct wire_video frame = {dts, (int32_t)(e->packet->pts - dts), unit.idr, e->sample.data,
                                     e->sample.len};
    e->silent_frames = 0;
    e->refused = e->events.frame(e->events.data, &frame, unit.idr ? &config : NULL);
    return e->refused < 0 ? AVERROR_EXIT : 0;
}

static int send_picture(struct encoder *e, const AVFrame *picture)
{
    int av = avcodec_send_frame(e->context, picture);
    if (av < 0) {
        return av;
    }
    while (av == 0 && (av = avcodec_receive_packet(e->context, e->packet)) == 0) {
        av = take_packet(e);
        av_packet_unref(e->packet);
    }
    if (e->kind != &x264 && ++e->silent_frames > SILENT_FRAMES_MAX) {
        return AVERROR(ETIMEDOUT);
    }
    return av == AVERROR(EAGAIN) || av == AVERROR_EOF ? 0 : av;
}

static int encode(struct encoder *e)
{
    int av = e->context == NULL ? open_codec(e) : 0;
    if (av < 0 || e->kind->surface == AV_PIX_FMT_NONE) {
        return av < 0 ? av : send_picture(e, e->scaled);
    }
    AVFrame *surface = av_frame_alloc();
    av = surface == NULL ? AVERROR(ENOMEM)
                         : av_hwframe_get_buffer(e->context->hw_frames_ctx, surface, 0);
    av = av < 0 ? av : av_hwframe_transfer_data(surface, e->scaled, 0);
    av = av < 0 ? av : av_frame_copy_props(surface, e->scaled);
    av = av < 0 ? av : send_picture(e, surface);
    av_frame_free(&surface);
    return av;
}

static int take_picture(struct encoder *e, const AVFrame *picture)
{
    e->scaler.is_cheap = e->preset == PRESET_LIVE_CHEAP;
    int av = av_frame_make_writable(e->scaled);
    return av < 0 ? av : scaler_run(&e->scaler, picture, e->scaled);
}

static void take_captions(AVFrame *f, const struct sei_captions *captions)
{
    av_frame_remove_side_data(f, AV_FRAME_DATA_A53_CC);
    const AVFrameSideData *side =
        captions != NULL && captions->len > 0
            ? av_frame_new_side_data(f, AV_FRAME_DATA_A53_CC, captions->len)
            : NULL;
    if (side != NULL) {
        memcpy(side->data, captions->data, captions->len);
    }
}

static bool must_change_preset(const struct encoder *e, bool key)
{
    return e->kind == &x264 && e->preset != e->open_preset &&
           (key || e->preset == PRESET_LIVE_CHEAP);
}

/* Another encoder needs another init segment, so it begins where a segment can. */
static const struct kind *next_kind(const struct encoder *e, bool key)
{
    if (e->context != NULL && !key) {
        return e->kind;
    }
    return e->is_software || e->lacks_hardware ? &x264 : chosen;
}

int encoder_push(struct encoder *e, const AVFrame *picture, int64_t pts, bool key,
                 const struct sei_captions *captions, struct error *err)
{
    const struct kind *kind = next_kind(e, key);
    int rc = kind != e->kind || must_change_preset(e, key) ? encoder_flush(e, err) : 0;
    if (rc != 0) {
        return rc;
    }
    e->kind = kind;
    int av = picture != NULL ? take_picture(e, picture) : 0;
    if (av < 0) {
        return ffmpeg_failed(err, av, "scaling");
    }
    take_captions(e->scaled, captions);
    e->scaled->pts = pts;
    e->scaled->pict_type = key ? AV_PICTURE_TYPE_I : AV_PICTURE_TYPE_NONE;
    gpu_forget_messages();
    av = encode(e);
    if (av < 0 && e->refused == 0 && e->kind != &x264) {
        struct error why;
        (void)gpu_failed(&why, av, e->kind->name);
        e->events.hardware_failed(e->events.data, why.text);
        avcodec_free_context(&e->context);
        e->kind = &x264;
        e->lacks_hardware = true;
        av = encode(e);
    }
    return av < 0 ? ffmpeg_failed(err, av, e->kind->name) : 0;
}

int encoder_flush(struct encoder *e, struct error *err)
{
    if (e->context == NULL) {
        return 0;
    }
    int av = send_picture(e, NULL);
    avcodec_free_context(&e->context);
    if (e->refused < 0) {
        return error_set(err, e->refused, "encoded frame");
    }
    /* A failure of hardware costs only the last frames. */
    return av < 0 && e->kind == &x264 ? ffmpeg_failed(err, av, e->kind->name) : 0;
}

/* --- Probes. Each is closed at once, because GPUs limit their sessions. --- */

static int note_frame(void *data, const struct wire_video *frame, const struct codec_video *config)
{
    bool *has_keyframe = data;
    (void)frame;
    *has_keyframe = config != NULL;
    return 0;
}

static int load_libraries(struct encoder *probe)
{
    int av = open_codec(probe);
    gpu_keep_libraries();
    return av;
}

static int encode_one_frame(struct encoder *probe)
{
    const bool *has_keyframe = probe->events.data;
    probe->scaled->pts = 0;
    probe->scaled->pict_type = AV_PICTURE_TYPE_I;
    int av = encode(probe);
    if (av >= 0) {
        av = send_picture(probe, NULL);
    }
    return av >= 0 && !*has_keyframe ? AVERROR(ENODATA) : av;
}

static int run_probe(int (*step)(struct encoder *probe))
{
    static const struct codec_video small = {.display_width = 320, .height = 180};
    bool has_keyframe = false;
    const struct encoder_events events = {.data = &has_keyframe, .frame = note_frame};
    struct encoder *probe = NULL;
    gpu_forget_messages();
    if (encoder_new(&small, small.height, 30, &events, &probe) != 0) {
        return AVERROR(ENOMEM);
    }
    int av = step(probe);
    encoder_free(probe);
    return av;
}

/* Moves on to the first mode in which `step` works, or else to x264. */
static int find_rate_mode(int (*step)(struct encoder *probe), struct error *err)
{
    int av = run_probe(step);
    while (av < 0 && rate_mode + 1 < RATE_MODES && chosen->rate_options[rate_mode + 1] != NULL) {
        rate_mode++;
        av = run_probe(step);
    }
    if (av >= 0) {
        return 0;
    }
    int rc = gpu_failed(err, av, chosen->name);
    chosen = &x264;
    av_buffer_unref(&device);
    return rc;
}

int encoder_use_hardware(const struct gpu *gpu, struct error *err)
{
    chosen = &x264;
    rate_mode = RATE_QUALITY;
    av_buffer_unref(&device);
    for (size_t i = 0; i < sizeof(hardware_kinds) / sizeof(hardware_kinds[0]); i++) {
        if (strcmp(hardware_kinds[i].name, gpu->encoder) != 0) {
            continue;
        }
        int rc = gpu_open(gpu, &device, err);
        if (rc != 0) {
            return rc;
        }
        chosen = &hardware_kinds[i];
        return find_rate_mode(load_libraries, err);
    }
    return ffmpeg_failed(err, AVERROR_ENCODER_NOT_FOUND, gpu->encoder);
}

int encoder_probe(struct error *err)
{
    return find_rate_mode(encode_one_frame, err);
}

bool encoder_limits_bitrate(void)
{
    return chosen == &x264 || rate_mode != RATE_QUANTIZER;
}
