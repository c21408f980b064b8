#include "media/input/audio.h"

#include <stdlib.h>

#include "media/av.h"
#include "media/codec/aac.h"
#include "media/codec/opus.h"
#include "media/worker/downmix.h"

#define TICKS_PER_S  90000
#define LOW_RATE     16000
#define LEAD_SAMPLES 2048 /* that the encoder takes before its first frame */

struct input_audio {
    enum AVCodecID codec;
    AVCodecContext *decoder; /* NULL: not open yet */
    AVFrame *decoded, *surplus;
    struct tags tags;
    struct downmix *downmix;   /* NULL: frames pass */
    struct codec_audio passed; /* of the last frame that passed */
    int64_t dts;               /* of the next frame; TAGS_NO_TIME */
    int sample_rate, samples;  /* of the last good frame; 0: there was none */
    unsigned failures;         /* before it */
    bool was_valid;
};

/* The decoders whose output downmix.h takes. NULL: the codec is not supported. */
static const char *decoder_name(enum AVCodecID codec)
{
    static const struct {
        enum AVCodecID codec;
        const char *name;
    } decoders[] = {
        {AV_CODEC_ID_AAC, "aac"},
        {AV_CODEC_ID_AAC_LATM, "aac_latm"},
        {AV_CODEC_ID_OPUS, "opus"},
        {AV_CODEC_ID_MP2, "mp2float"},
        {AV_CODEC_ID_MP3, "mp3float"},
        {AV_CODEC_ID_AC3, "ac3"},
        {AV_CODEC_ID_EAC3, "eac3"},
        {AV_CODEC_ID_PCM_ALAW, "pcm_alaw"},
        {AV_CODEC_ID_PCM_MULAW, "pcm_mulaw"},
        {AV_CODEC_ID_PCM_S16BE, "pcm_s16be"},
        {AV_CODEC_ID_PCM_S24BE, "pcm_s24be"},
        {AV_CODEC_ID_ADPCM_G722, "g722"},
        {AV_CODEC_ID_ADPCM_G726, "g726"},
        {AV_CODEC_ID_ADPCM_G726LE, "g726le"},
        {AV_CODEC_ID_G723_1, "g723_1"},
        {AV_CODEC_ID_GSM, "gsm"},
        {AV_CODEC_ID_AMR_NB, "amrnb"},
        {AV_CODEC_ID_AMR_WB, "amrwb"},
        {AV_CODEC_ID_MP3ADU, "mp3adufloat"},
        {AV_CODEC_ID_SPEEX, "libspeex"},
        {AV_CODEC_ID_VORBIS, "vorbis"},
    };
    for (size_t i = 0; i < sizeof(decoders) / sizeof(decoders[0]); i++) {
        if (decoders[i].codec == codec) {
            return decoders[i].name;
        }
    }
    return NULL;
}

bool input_audio_supports(enum AVCodecID codec)
{
    return decoder_name(codec) != NULL;
}

int input_audio_new(enum AVCodecID codec, struct tags_stream *stream,
                    struct input_audio **ret_audio)
{
    struct input_audio *a = malloc(sizeof(*a));
    if (a == NULL) {
        return WEIR_ENOMEM;
    }
    *a = (struct input_audio){.codec = codec,
                              .decoded = av_frame_alloc(),
                              .surplus = av_frame_alloc(),
                              .dts = TAGS_NO_TIME};
    tags_init(&a->tags, TAGS_AAC, stream);
    if (a->decoded == NULL || a->surplus == NULL) {
        input_audio_free(a);
        return WEIR_ENOMEM;
    }
    *ret_audio = a;
    return 0;
}

void input_audio_free(struct input_audio *a)
{
    if (a != NULL) {
        avcodec_free_context(&a->decoder);
        av_frame_free(&a->decoded);
        av_frame_free(&a->surplus);
        downmix_free(a->downmix);
        tags_close(&a->tags);
        free(a);
    }
}

/* --- Decoding --- */

bool input_audio_describe(struct input_audio *a, const AVCodecParameters *parameters)
{
    const AVCodec *codec = avcodec_find_decoder_by_name(decoder_name(a->codec));
    avcodec_free_context(&a->decoder);
    a->decoder = codec != NULL ? avcodec_alloc_context3(codec) : NULL;
    if (a->decoder != NULL && (avcodec_parameters_to_context(a->decoder, parameters) < 0 ||
                               avcodec_open2(a->decoder, codec, NULL) < 0)) {
        avcodec_free_context(&a->decoder);
    }
    return a->decoder != NULL;
}

static int open_decoder(struct input_audio *a, const struct tags_frame *first, struct error *err)
{
    const AVCodec *codec = avcodec_find_decoder_by_name(decoder_name(a->codec));
    size_t len = a->codec == AV_CODEC_ID_OPUS ? first->config_len : 0;
    a->decoder = ffmpeg_sound_decoder(codec, first->config, len);
    if (a->decoder == NULL) {
        return error_set(err, WEIR_EVERSION, "This %s audio can't be decoded. Set audio to AAC.",
                         avcodec_get_name(a->codec));
    }
    return 0;
}

/* Into a->decoded. False: the bytes are not exactly one valid frame. */
static bool decode(struct input_audio *a, const struct tags_frame *frame)
{
    bool good = ffmpeg_decode(a->decoder, frame->data, frame->len, a->decoded);
    /* Each further result, also an error, uses up at least one byte. */
    for (size_t i = 0; i < frame->len; i++) {
        if (avcodec_receive_frame(a->decoder, a->surplus) == AVERROR(EAGAIN)) {
            break;
        }
        good = false;
    }
    return good && a->decoded->sample_rate > 0;
}

/* --- Output --- */

static void emit(struct input_audio *a, enum tags_codec codec, const struct tags_frame *frame)
{
    a->tags.codec = codec;
    tags_put(&a->tags, frame);
}

static void emit_passed(struct input_audio *a, const uint8_t *data, size_t len)
{
    const struct tags_frame frame = {.dts = a->dts,
                                     .data = data,
                                     .len = len,
                                     .config = a->passed.config,
                                     .config_len = a->passed.config_len};
    emit(a, a->passed.id == CODEC_OPUS ? TAGS_OPUS : TAGS_AAC, &frame);
}

static int on_converted(void *data, const struct wire_audio *converted)
{
    struct input_audio *a = data;
    struct tags_frame frame = {.dts = converted->samples * TICKS_PER_S / a->sample_rate,
                               .data = converted->data,
                               .len = converted->len};
    frame.config = downmix_config(a->downmix, &frame.config_len);
    emit(a, TAGS_AAC, &frame);
    return 0;
}

/* `decoded` NULL: silence. */
static int convert(struct input_audio *a, const AVFrame *decoded, struct error *err)
{
    int64_t samples = a->dts * a->sample_rate / TICKS_PER_S;
    int rc = downmix_decoded(a->downmix, decoded, a->samples, samples, on_converted, a);
    return rc < 0 ? error_set(err, rc, "The server is out of memory.") : 0;
}

/* False: browsers can't play the frame as it is. */
static bool pass(struct input_audio *a, const struct tags_frame *frame)
{
    struct aac_frame adts;
    struct cursor c;
    if (a->codec == AV_CODEC_ID_OPUS &&
        opus_describe(frame->config, frame->config_len, &a->passed, NULL) == 0) {
        a->passed.frame_samples = (uint32_t)a->decoded->nb_samples;
        emit_passed(a, frame->data, frame->len);
        return true;
    }
    cursor_init(&c, frame->data, frame->len);
    if (a->codec == AV_CODEC_ID_AAC && aac_next_adts(&c, &adts) > 0 &&
        aac_channel_config(adts.config, sizeof(adts.config)) != 0 &&
        codec_audio_parse(adts.config, sizeof(adts.config), &a->passed, NULL) == 0) {
        emit_passed(a, adts.data, adts.len);
        return true;
    }
    return false;
}

static int put_good(struct input_audio *a, const struct tags_frame *frame, struct error *err)
{
    bool passed = pass(a, frame);
    if (passed || a->decoded->sample_rate != a->sample_rate) {
        downmix_free(a->downmix);
        a->downmix = NULL;
    }
    a->sample_rate = a->decoded->sample_rate;
    a->samples = a->decoded->nb_samples;
    if (passed) {
        return 0;
    }
    bool is_first = a->downmix == NULL;
    if (is_first && downmix_new_decoded(a->sample_rate, &a->downmix) < 0) {
        return error_set(err, WEIR_EVERSION,
                         "Sound with %d Hz can't be converted. Set audio to AAC with 48 kHz.",
                         a->sample_rate);
    }
    /* A late configuration would apply only from the second key frame on. */
    if (is_first && a->sample_rate <= LOW_RATE) {
        int64_t samples = a->dts * a->sample_rate / TICKS_PER_S - LEAD_SAMPLES;
        (void)downmix_decoded(a->downmix, NULL, LEAD_SAMPLES, samples, on_converted, a);
    }
    return convert(a, a->decoded, err);
}

static int put_silence(struct input_audio *a, struct error *err)
{
    uint8_t silence[CODEC_SILENCE_MAX];
    if (a->downmix != NULL) {
        return convert(a, NULL, err);
    }
    if (a->sample_rate > 0) {
        emit_passed(a, silence, codec_audio_silence(&a->passed, silence));
    } else if (++a->failures == AUDIO_FAILURES_MAX) {
        return error_set(err, WEIR_EPROTO,
                         "This %s audio can't be decoded. Set audio to AAC in stereo.",
                         avcodec_get_name(a->codec));
    }
    return 0;
}

int input_audio_put(struct input_audio *a, const struct tags_frame *frame, bool damaged,
                    struct error *err)
{
    if (frame->len == 0) {
        return 0;
    }
    int rc = a->decoder == NULL ? open_decoder(a, frame, err) : 0;
    if (rc < 0) {
        return rc;
    }
    a->was_valid = !damaged && decode(a, frame);
    if (frame->dts != TAGS_NO_TIME) {
        a->dts = frame->dts;
    }
    if (a->dts == TAGS_NO_TIME) {
        return 0;
    }
    rc = a->was_valid ? put_good(a, frame, err) : put_silence(a, err);
    if (a->sample_rate > 0) {
        a->dts += (int64_t)a->samples * TICKS_PER_S / a->sample_rate;
    }
    return rc;
}

bool input_audio_was_valid(const struct input_audio *a)
{
    return a->was_valid;
}
