#include "media/input/file/formats.h"

#include <libavutil/avstring.h>
#include <string.h>
#include <sys/param.h>

#define PROBE_MIN  2048U
#define PROBE_MAX  (1U << 20)
#define MP3_WINDOW 8192U /* five frames at the highest bit rate */
#define MP3_SKIPPED_MAX                                                                            \
    (48U << 10) /* libavformat itself finds the first frame within these bytes */
#define ID3_HEADER_SIZE 10

/* Others are rare, or would name further files, as playlists do. */
static const char demuxer_names[] =
    "mov,matroska,mpegts,mpeg,avi,asf,flv,live_flv,dv,mxf,ogg,rm,wtv,h264,hevc,mpegvideo,m4v,"
    "mp3,wav,w64,flac,aiff,caf,au,aac,ac3,eac3,dts,amr,wv,ape";

const char file_decoder_names[] =
    /* Video. */
    "h264,hevc,libdav1d,vp8,vp9,mpeg1video,mpeg2video,mpeg4,h263,prores,dnxhd,dvvideo,mjpeg,png,"
    "msmpeg4,msmpeg4v1,msmpeg4v2,wmv1,wmv2,wmv3,wmv3image,vc1,mss1,mss2,flv,vp6,vp6a,vp6f,flashsv,"
    "flashsv2,theora,rv10,rv20,rv30,rv40,svq1,svq3,cinepak,indeo3,indeo4,indeo5,msvideo1,msrle,"
    "qtrle,rpza,mjpegb,h261,camtasia,tscc2,fraps,ffv1,huffyuv,ffvhuff,utvideo,lagarith,magicyuv,"
    "cfhd,aic,hq_hqa,hqx,jpeg2000,rawvideo,v210,"
    /* Audio. */
    "aac,aac_latm,mp3float,mp2,mp2float,mp1,opus,vorbis,flac,alac,ac3,eac3,dca,truehd,mlp,amrnb,"
    "amrwb,wmav1,wmav2,wmapro,wmalossless,wmavoice,nellymoser,speex,cook,sipr,real_144,real_288,"
    "qdm2,gsm,gsm_ms,wavpack,ape,s302m,dvaudio,adpcm_ms,adpcm_ima_wav,adpcm_ima_qt,adpcm_swf,g722,"
    "g726,pcm_u8,pcm_s8,pcm_s16le,pcm_s16be,pcm_s24le,pcm_s24be,pcm_s32le,pcm_s32be,pcm_f32le,"
    "pcm_f32be,pcm_f64le,pcm_f64be,pcm_alaw,pcm_mulaw,pcm_bluray,pcm_dvd,"
    /* Subtitles. */
    "srt,subrip,ssa,ass,webvtt,mov_text,text";

/* --- Codecs --- */

const AVCodec *file_codec_of(const AVStream *stream)
{
    const AVCodec *codec = avcodec_find_decoder(stream->codecpar->codec_id);
    return codec != NULL && av_match_list(codec->name, file_decoder_names, ',') > 0 ? codec : NULL;
}

int file_refuse_codec(const AVStream *stream, struct error *err)
{
    const AVCodecParameters *p = stream->codecpar;
    char tag[AV_FOURCC_MAX_STRING_SIZE];
    const char *name = p->codec_id != AV_CODEC_ID_NONE ? avcodec_get_name(p->codec_id)
                                                       : av_fourcc_make_string(tag, p->codec_tag);
    return error_set(err, FILE_REFUSED,
                     "codec the codec %s can't be read; save the file with H.264 and AAC", name);
}

/* --- Containers --- */

size_t file_source_copy(const struct file_source *source, uint64_t offset, uint8_t *to, size_t len)
{
    size_t done = 0;
    while (done < len && offset + done < source->length) {
        const struct file_range piece = source->read(source->data, offset + done);
        size_t at = (size_t)(offset + done - piece.offset), n = MIN(piece.len - at, len - done);
        memcpy(to + done, piece.data + at, n);
        done += n;
    }
    memset(to + done, 0, len - done);
    return done;
}

struct detector {
    const struct file_source *source;
    uint8_t *buffer;
    uint64_t tag_size;
};

struct guess {
    const AVInputFormat *demuxer;
    const char *name; /* "": none */
    int score;
};

/* `offset` counts from the end of the tag. */
static struct guess guess_at(const struct detector *d, size_t offset, size_t len)
{
    struct guess g = {0};
    size_t n = file_source_copy(d->source, d->tag_size + offset, d->buffer, len);
    const AVProbeData data = {.filename = "", .buf = d->buffer, .buf_size = (int)n};
    memset(d->buffer + n, 0, AVPROBE_PADDING_SIZE);
    g.demuxer = loaded.av_probe_input_format3(&data, 1, &g.score);
    g.name = g.demuxer != NULL ? g.demuxer->name : "";
    return g;
}

static bool is_sure(const struct guess *g)
{
    return g->demuxer != NULL && g->score > AVPROBE_SCORE_RETRY;
}

static struct guess guess_at_start(const struct detector *d)
{
    for (size_t len = PROBE_MIN;; len *= 2) {
        const struct guess g = guess_at(d, 0, len);
        if (is_sure(&g) || len == PROBE_MAX || d->tag_size + len >= d->source->length) {
            return g;
        }
    }
}

/* Taggers and stream recorders leave images, padding or web pages before the first frame. */
static bool find_mp3(const struct detector *d, struct file_format *ret_format)
{
    for (size_t at = 0; at + MP3_WINDOW <= PROBE_MAX && d->tag_size + at < d->source->length;
         at += MP3_WINDOW / 2) {
        const struct guess g = guess_at(d, at, MP3_WINDOW);
        if (strcmp(g.name, "mp3") == 0 && g.score >= AVPROBE_SCORE_RETRY) {
            uint64_t start = at > MP3_SKIPPED_MAX ? d->tag_size + at - MP3_WINDOW : 0;
            *ret_format = (struct file_format){g.demuxer, start, true};
            return true;
        }
    }
    return false;
}

static bool detect(const struct detector *d, struct file_format *ret_format)
{
    const struct guess g = guess_at_start(d);
    const bool is_image = strstr(g.name, "_pipe") != NULL;
    if ((!is_sure(&g) || is_image || strcmp(g.name, "mp3") == 0) && find_mp3(d, ret_format)) {
        return true;
    }
    /* A low score fits a file with few frames. A large one has it by chance. */
    if (g.demuxer == NULL || (g.score < AVPROBE_SCORE_RETRY && d->source->length > PROBE_MAX) ||
        av_match_list(g.name, demuxer_names, ',') <= 0) {
        return false;
    }
    *ret_format = (struct file_format){g.demuxer, 0, is_sure(&g)};
    return true;
}

/* They can hold several media files, of which a demuxer would find only parts. */
static bool is_archive(const uint8_t *head)
{
    static const char *const signatures[] = {"PK\3\4", "Rar!", "7z\xbc\xaf", "%PDF-"};
    for (size_t i = 0; i < sizeof(signatures) / sizeof(signatures[0]); i++) {
        if (memcmp(head, signatures[i], strlen(signatures[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* The header's last four bytes have 7 bits each of the size. */
static uint64_t id3_size(const uint8_t *head)
{
    uint64_t size = 0;
    for (unsigned i = ID3_HEADER_SIZE - 4; i < ID3_HEADER_SIZE; i++) {
        size = size << 7 | (head[i] & 0x7fU);
    }
    return memcmp(head, "ID3", 3) == 0 ? ID3_HEADER_SIZE + size : 0;
}

int file_format_detect(const struct file_source *source, struct file_format *ret_format,
                       struct error *err)
{
    uint8_t head[ID3_HEADER_SIZE];
    (void)file_source_copy(source, 0, head, sizeof(head));
    const struct detector d = {source, av_malloc(PROBE_MAX + AVPROBE_PADDING_SIZE), id3_size(head)};
    if (d.buffer == NULL) {
        return WEIR_ENOMEM;
    }
    bool is_found = !is_archive(head) && detect(&d, ret_format);
    av_free(d.buffer);
    return is_found ? 0 : file_refuse_format(err);
}

int file_refuse_format(struct error *err)
{
    return error_set(
        err, FILE_REFUSED,
        "format this is not an MP4, MOV, MKV, AVI, MP3 or other supported video or audio file");
}
