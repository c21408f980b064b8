#include "media/package/cmaf.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "media/package/box.h"

enum track_id { TRACK_VIDEO = 1, TRACK_AUDIO = 2 };

/* --- Initialisation segment --- */

struct track {
    uint32_t id, timescale;
    const struct codec_video *video; /* for video, or */
    const struct codec_audio *audio;
};

static void put_ftyp(struct bytes *b)
{
    size_t at = box(b, "ftyp");
    bytes_put(b, "iso6", 4);
    bytes_put_be32(b, 0);
    bytes_put(b, "iso6mp41", 8);
    box_end(b, at);
}

static void put_mvhd(struct bytes *b)
{
    size_t at = full_box(b, "mvhd", 0, 0);
    bytes_put_be32(b, 0); /* created, modified: zero, so that the bytes are the same anywhere */
    bytes_put_be32(b, 0);
    bytes_put_be32(b, 1000);
    bytes_put_be32(b, 0); /* the duration is in the fragments */
    box_movie_defaults(b);
    box_end(b, at);
}

/* Browsers ignore an orientation in the frames, but obey this one. The offset moves the turned
 * picture back to the origin. */
static void put_matrix(struct bytes *b, const struct codec_video *v)
{
    const struct codec_matrix m = codec_orientation_matrix(v->orientation);
    int width = (int)v->display_width, height = (int)v->height;
    int x = (m.a < 0 ? width : 0) + (m.c < 0 ? height : 0);
    int y = (m.b < 0 ? width : 0) + (m.d < 0 ? height : 0);
    const int values[] = {m.a, m.b, 0, m.c, m.d, 0, x, y};
    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        bytes_put_be32(b, (uint32_t)values[i] << 16);
    }
    bytes_put_be32(b, 0x40000000); /* 1, with 30 bits behind the point */
}

static void put_tkhd(struct bytes *b, const struct track *t)
{
    size_t at = full_box(b, "tkhd", 0, 3 /* enabled, in movie */);
    box_zeros(b, 8);
    bytes_put_be32(b, t->id);
    box_zeros(b, 16);
    bytes_put_be16(b, 0);
    bytes_put_be16(b, 0);
    bytes_put_be16(b, t->audio != NULL ? 0x100 : 0);
    bytes_put_be16(b, 0);
    if (t->video != NULL) {
        put_matrix(b, t->video);
    } else {
        box_unity_matrix(b);
    }
    bytes_put_be32(b, t->video != NULL ? t->video->display_width << 16 : 0);
    bytes_put_be32(b, t->video != NULL ? t->video->height << 16 : 0);
    box_end(b, at);
}

static void put_mdhd_hdlr(struct bytes *b, const struct track *t)
{
    size_t at = full_box(b, "mdhd", 0, 0);
    box_zeros(b, 8);
    bytes_put_be32(b, t->timescale);
    bytes_put_be32(b, 0);
    bytes_put_be16(b, 0x55c4); /* "und" */
    bytes_put_be16(b, 0);
    box_end(b, at);
    at = full_box(b, "hdlr", 0, 0);
    bytes_put_be32(b, 0);
    bytes_put(b, t->video != NULL ? "vide" : "soun", 4);
    box_zeros(b, 12);
    bytes_put(b, t->video != NULL ? "video" : "sound", 6);
    box_end(b, at);
}

static void put_media_header(struct bytes *b, const struct track *t)
{
    size_t at;
    if (t->video != NULL) {
        at = full_box(b, "vmhd", 0, 1);
        box_zeros(b, 8);
    } else {
        at = full_box(b, "smhd", 0, 0);
        box_zeros(b, 4);
    }
    box_end(b, at);
    at = box(b, "dinf");
    size_t dref = full_box(b, "dref", 0, 0);
    bytes_put_be32(b, 1);
    box_end(b, full_box(b, "url ", 0, 1 /* in this file */));
    box_end(b, dref);
    box_end(b, at);
}

static void put_video_entry(struct bytes *b, const struct codec_video *v)
{
    static const char *const records[CODEC_VIDEO_IDS] = {"avcC", "hvcC", "av1C"};
    size_t len = 0, at = box(b, codec_video_tags[v->id]);
    const uint8_t *record = codec_video_record(v, &len);
    box_zeros(b, 6);
    bytes_put_be16(b, 1);
    box_zeros(b, 16);
    bytes_put_be16(b, (uint16_t)v->width);
    bytes_put_be16(b, (uint16_t)v->height);
    bytes_put_be32(b, 0x480000); /* 72 dpi */
    bytes_put_be32(b, 0x480000);
    bytes_put_be32(b, 0);
    bytes_put_be16(b, 1);
    box_zeros(b, 32);
    bytes_put_be16(b, 0x18);
    bytes_put_be16(b, 0xffff);
    size_t config = box(b, records[v->id]);
    bytes_put(b, record, len);
    box_end(b, config);
    if (v->sar_width != v->sar_height) {
        size_t pasp = box(b, "pasp");
        bytes_put_be32(b, v->sar_width);
        bytes_put_be32(b, v->sar_height);
        box_end(b, pasp);
    }
    box_end(b, at);
}

/* A descriptor of 14496-1 with its length in one byte. */
static void put_descriptor(struct bytes *b, uint8_t tag, size_t len)
{
    bytes_put_u8(b, tag);
    bytes_put_u8(b, (uint8_t)len);
}

static void put_esds(struct bytes *b, const struct codec_audio *a)
{
    static_assert(CODEC_AUDIO_CONFIG_MAX + 32 < 128, "lengths fit one byte");
    size_t at = full_box(b, "esds", 0, 0);
    put_descriptor(b, 3, 3 + 2 + 13 + 2 + a->config_len + 3);
    bytes_put_be16(b, TRACK_AUDIO);
    bytes_put_u8(b, 0);
    put_descriptor(b, 4, 13 + 2 + a->config_len);
    bytes_put_u8(b, 0x40); /* MPEG-4 audio */
    bytes_put_u8(b, 0x15); /* audio stream */
    box_zeros(b, 3);
    bytes_put_be32(b, 0);
    bytes_put_be32(b, 0);
    put_descriptor(b, 5, a->config_len);
    bytes_put(b, a->config, a->config_len);
    put_descriptor(b, 6, 1);
    bytes_put_u8(b, 2);
    box_end(b, at);
}

/* The fields of the identification header, big endian (Encapsulation of Opus in ISOBMFF, 4.3.2). */
static void put_dops(struct bytes *b, const struct codec_audio *a)
{
    size_t at = box(b, "dOps");
    bytes_put_u8(b, 0);
    bytes_put_u8(b, (uint8_t)a->channels);
    bytes_put_be16(b, load_le16(a->config + 10)); /* samples to skip */
    bytes_put_be32(b, a->sample_rate);
    bytes_put_be16(b, load_le16(a->config + 16)); /* gain */
    bytes_put_u8(b, 0);
    box_end(b, at);
}

static void put_audio_entry(struct bytes *b, const struct codec_audio *a)
{
    size_t at = box(b, codec_audio_tags[a->id]);
    box_zeros(b, 6);
    bytes_put_be16(b, 1);
    box_zeros(b, 8);
    bytes_put_be16(b, (uint16_t)a->channels);
    bytes_put_be16(b, 16);
    box_zeros(b, 4);
    /* 16.16: higher rates do not fit; players read them from the configuration */
    bytes_put_be32(b, a->sample_rate <= UINT16_MAX ? a->sample_rate << 16 : 0);
    (a->id == CODEC_OPUS ? put_dops : put_esds)(b, a);
    box_end(b, at);
}

static void put_sample_table(struct bytes *b, const struct track *t)
{
    static const char *const empty[] = {"stts", "stsc", "stco"};
    size_t at = box(b, "stbl");
    size_t stsd = full_box(b, "stsd", 0, 0);
    bytes_put_be32(b, 1);
    if (t->video != NULL) {
        put_video_entry(b, t->video);
    } else {
        assert(t->audio != NULL);
        put_audio_entry(b, t->audio);
    }
    box_end(b, stsd);
    for (size_t i = 0; i < 3; i++) {
        size_t e = full_box(b, empty[i], 0, 0);
        bytes_put_be32(b, 0);
        box_end(b, e);
    }
    size_t stsz = full_box(b, "stsz", 0, 0);
    box_zeros(b, 8);
    box_end(b, stsz);
    box_end(b, at);
}

static void put_trak(struct bytes *b, const struct track *t)
{
    size_t trak = box(b, "trak");
    put_tkhd(b, t);
    size_t mdia = box(b, "mdia");
    put_mdhd_hdlr(b, t);
    size_t minf = box(b, "minf");
    put_media_header(b, t);
    put_sample_table(b, t);
    box_end(b, minf);
    box_end(b, mdia);
    box_end(b, trak);
}

static void put_trex(struct bytes *b, uint32_t id)
{
    size_t at = full_box(b, "trex", 0, 0);
    bytes_put_be32(b, id);
    bytes_put_be32(b, 1);
    box_zeros(b, 12);
    box_end(b, at);
}

void cmaf_put_init(struct bytes *out, const struct codec_video *video,
                   const struct codec_audio *audio)
{
    put_ftyp(out);
    size_t moov = box(out, "moov");
    put_mvhd(out);
    if (video != NULL) {
        put_trak(out, &(struct track){TRACK_VIDEO, CMAF_VIDEO_HZ, video, NULL});
    }
    if (audio != NULL) {
        put_trak(out, &(struct track){TRACK_AUDIO, audio->sample_rate, NULL, audio});
    }
    size_t mvex = box(out, "mvex");
    if (video != NULL) {
        put_trex(out, TRACK_VIDEO);
    }
    if (audio != NULL) {
        put_trex(out, TRACK_AUDIO);
    }
    box_end(out, mvex);
    box_end(out, moov);
}

void cmaf_codecs(const struct codec_video *video, const struct codec_audio *audio,
                 char ret_codecs[CMAF_CODECS_MAX])
{
    (void)snprintf(ret_codecs, CMAF_CODECS_MAX, "%s%s%s", video != NULL ? video->name : "",
                   video != NULL && audio != NULL ? "," : "", audio != NULL ? audio->name : "");
}

/* --- Fragments --- */

/* Returns the position of the data offset, which is filled in when the moof's size is known. */
static size_t put_traf(struct bytes *b, uint32_t id, const struct cmaf_run *run)
{
    bool video = id == TRACK_VIDEO;
    uint32_t fields = TRUN_DATA_OFFSET | TRUN_DURATION | TRUN_SIZE;
    size_t traf = box(b, "traf");
    size_t at = full_box(b, "tfhd", 0, TFHD_DEFAULT_BASE_IS_MOOF);
    bytes_put_be32(b, id);
    box_end(b, at);
    at = full_box(b, "tfdt", 1, 0);
    bytes_put_be64(b, (uint64_t)run->dts);
    box_end(b, at);
    at = full_box(b, "trun", 1 /* signed composition */,
                  fields | TRUN_FLAGS | (video ? TRUN_COMPOSITION : 0));
    bytes_put_be32(b, run->n_samples);
    size_t offset = b->len;
    bytes_put_be32(b, 0);
    for (uint32_t i = 0; i < run->n_samples; i++) {
        const struct cmaf_sample *s = &run->samples[i];
        bytes_put_be32(b, s->duration);
        bytes_put_be32(b, s->size);
        bytes_put_be32(b, s->sync ? SAMPLE_SYNC : SAMPLE_NOT_SYNC);
        if (video) {
            bytes_put_be32(b, (uint32_t)s->composition);
        }
    }
    box_end(b, at);
    box_end(b, traf);
    return offset;
}

static size_t run_size(const struct cmaf_run *run)
{
    return run->n_samples > 0 ? run->len + run->lent_len : 0;
}

void cmaf_put_fragment(struct bytes *out, uint32_t sequence, const struct cmaf_run *video,
                       const struct cmaf_run *audio)
{
    size_t video_offset = 0, audio_offset = 0;
    size_t moof = box(out, "moof");
    size_t at = full_box(out, "mfhd", 0, 0);
    bytes_put_be32(out, sequence);
    box_end(out, at);
    if (video->n_samples > 0) {
        video_offset = put_traf(out, TRACK_VIDEO, video);
    }
    if (audio->n_samples > 0) {
        audio_offset = put_traf(out, TRACK_AUDIO, audio);
    }
    box_end(out, moof);
    size_t data = out->len - moof + 8;
    if (bytes_error(out) == 0 && video_offset > 0) {
        store_be32(out->data + video_offset, (uint32_t)data);
    }
    if (bytes_error(out) == 0 && audio_offset > 0) {
        store_be32(out->data + audio_offset, (uint32_t)(data + run_size(video)));
    }
    bytes_put_be32(out, (uint32_t)(8 + run_size(video) + run_size(audio)));
    bytes_put(out, "mdat", 4);
    if (video->n_samples > 0) {
        bytes_put(out, video->data, video->len);
    }
    if (audio->n_samples > 0) {
        bytes_put(out, audio->data, audio->len);
    }
}

/* --- Pictures alone --- */

static void hide_sound(uint8_t *data, size_t len, unsigned depth)
{
    static const struct {
        char type[5];
        size_t id_at;
    } tracks[] = {{"trak", 28}, {"trex", 12}, {"traf", 20}};
    for (size_t size; len >= 8 && (size = load_be32(data)) >= 8 && size <= len; len -= size) {
        uint8_t *type = data + 4;
        if (depth > 0 && (memcmp(type, "moo", 3) == 0 || memcmp(type, "mvex", 4) == 0)) {
            hide_sound(data + 8, size - 8, depth - 1);
        }
        for (size_t i = 0; i < sizeof(tracks) / sizeof(tracks[0]); i++) {
            if (memcmp(type, tracks[i].type, 4) == 0 && size >= tracks[i].id_at + 4 &&
                load_be32(data + tracks[i].id_at) == TRACK_AUDIO) {
                memcpy(type, "free", 4);
            }
        }
        data += size;
    }
}

void cmaf_hide_sound(uint8_t *data, size_t len)
{
    hide_sound(data, len, 2);
}
