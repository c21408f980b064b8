#include "media/input/file/container.h"

#include <assert.h>
#include <libavutil/avstring.h>
#include <sys/param.h>

#define BUFFER_BYTES    65536
#define ERRORS_MAX      100 /* in a row */
#define SUSPECT_PACKETS 200 /* libavformat reads ahead */

int64_t file_ticks(int64_t time, AVRational base)
{
    return av_clip64(av_rescale_q(time, base, (AVRational){1, FILE_HZ}), -FILE_TIME_MAX,
                     FILE_TIME_MAX);
}

const char *file_tag(const AVDictionary *tags, const char *key)
{
    const AVDictionaryEntry *entry = av_dict_get(tags, key, NULL, 0);
    return entry != NULL ? entry->value : "";
}

bool file_container_is(const struct file_container *c, const char *names)
{
    return av_match_list(c->format->iformat->name, names, ',') > 0;
}

bool file_container_is_stream(const struct file_container *c)
{
    return (c->format->iformat->flags & AVFMT_TS_DISCONT) != 0;
}

/* --- Callbacks of libavformat --- */

static int read_bytes(void *data, uint8_t *to, int size)
{
    struct file_container *c = data;
    uint64_t end = c->source->length - c->start;
    if (c->next_join < c->joins.n) {
        end = MIN(end, (uint64_t)c->joins.offsets[c->next_join]);
    }
    if (c->position >= end) {
        return AVERROR_EOF;
    }
    size_t n = MIN(end - c->position, (size_t)size);
    (void)file_source_copy(c->source, c->start + c->position, to, n);
    mp4_pcm_apply(&c->patches, c->start + c->position, to, n);
    c->position += n;
    return (int)n;
}

/* libavformat converts the other kinds of `whence`. */
static int64_t seek(void *data, int64_t offset, int whence)
{
    struct file_container *c = data;
    if (whence == AVSEEK_SIZE) {
        return (int64_t)(c->source->length - c->start);
    }
    if (whence != SEEK_SET || offset < 0) {
        return AVERROR(EINVAL);
    }
    c->position = (uint64_t)offset;
    return offset;
}

/* Most demuxers skip damaged bytes, and report that only in the log. */
static void on_log(void *context, int level, const char *format, va_list args)
{
    (void)format;
    (void)args;
    if (level > AV_LOG_ERROR || context == NULL ||
        *(const AVClass **)context != loaded.avformat_get_class()) {
        return;
    }
    struct file_container *c = ((AVFormatContext *)context)->opaque;
    if (c != NULL) {
        c->suspect_packets = SUSPECT_PACKETS;
    }
}

/* --- Opening --- */

static int open_format(struct file_container *c, const AVInputFormat *demuxer)
{
    uint8_t *buffer = av_malloc(BUFFER_BYTES);
    if (buffer != NULL) {
        c->io = loaded.avio_alloc_context(buffer, BUFFER_BYTES, 0, c, read_bytes, NULL, seek);
    }
    if (c->io == NULL) {
        av_free(buffer);
        return AVERROR(ENOMEM);
    }
    c->packet = av_packet_alloc();
    c->format = loaded.avformat_alloc_context();
    if (c->packet == NULL || c->format == NULL) {
        return AVERROR(ENOMEM);
    }
    c->format->format_whitelist = av_strdup(demuxer->name); /* AVI can embed other formats */
    c->format->codec_whitelist = av_strdup(file_decoder_names);
    if (c->format->format_whitelist == NULL || c->format->codec_whitelist == NULL) {
        return AVERROR(ENOMEM);
    }
    c->format->opaque = c;
    c->format->pb = c->io;
    c->format->max_streams = FILE_STREAMS_MAX;
    c->format->skip_estimate_duration_from_pts = 1; /* it would find the last streams too early */
    int av = loaded.avformat_open_input(&c->format, "", demuxer, NULL);
    return av < 0 ? av : loaded.avformat_find_stream_info(c->format, NULL);
}

int file_container_open(struct file_container *c, const struct file_source *source,
                        const struct file_joins *joins, struct error *err)
{
    struct file_format format = {0};
    *c = (struct file_container){.source = source};
    if (joins != NULL) {
        c->joins = *joins;
    }
    av_log_set_callback(on_log);
    int rc = file_format_detect(source, &format, err);
    if (rc != 0) {
        return rc;
    }
    c->start = format.start;
    if (LIBAVFORMAT_VERSION_MAJOR < 61 && av_match_name("mov", format.demuxer->name) != 0) {
        mp4_pcm_find(source, &c->patches);
    }
    int av = open_format(c, format.demuxer);
    if (av == AVERROR(ENOMEM)) {
        return WEIR_ENOMEM;
    }
    if (av < 0 && !format.is_sure) {
        return file_refuse_format(err);
    }
    if (av < 0) {
        return error_set(err, FILE_REFUSED,
                         "damaged the file is incomplete or damaged: its index can't be read");
    }
    return 0;
}

void file_container_close(struct file_container *c)
{
    loaded.avformat_close_input(&c->format);
    if (c->io != NULL) {
        av_free(c->io->buffer);
    }
    loaded.avio_context_free(&c->io);
    av_packet_free(&c->packet);
}

/* --- Packets --- */

static void note_packet(struct file_container *c)
{
    assert(c->format->nb_streams <= FILE_STREAMS_MAX);
    if ((c->packet->flags & AV_PKT_FLAG_CORRUPT) != 0) {
        c->suspect_packets = SUSPECT_PACKETS;
    } else if (c->suspect_packets > 0) {
        c->suspect_packets--;
    }
}

int file_container_next(struct file_container *c)
{
    unsigned n_errors = 0;
    while (!c->has_ended) {
        const uint64_t position = c->position;
        av_packet_unref(c->packet);
        int av = loaded.av_read_frame(c->format, c->packet);
        if (av >= 0) {
            note_packet(c);
            return 1;
        }
        if (av == AVERROR(ENOMEM)) {
            return WEIR_ENOMEM;
        }
        if (av != AVERROR_EOF) {
            c->suspect_packets = SUSPECT_PACKETS;
            n_errors += av != AVERROR(EAGAIN) || c->position <= position;
            c->has_ended = c->has_failed = n_errors == ERRORS_MAX;
        } else if (c->next_join < c->joins.n) {
            c->next_join++;
            c->io->eof_reached = 0;
        } else {
            c->has_ended = true;
        }
    }
    return 0;
}
