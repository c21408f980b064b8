#include "media/input/file/probe.h"

#include "media/input/file/demux.h"

#define ZEROS_SIZE 4096

struct head {
    struct file_range bytes;
    bool is_exceeded; /* the result depends on bytes that have not come */
};

static struct file_range read_head(void *data, uint64_t offset)
{
    static const uint8_t zeros[ZEROS_SIZE];
    struct head *h = data;
    if (offset < h->bytes.len) {
        return h->bytes;
    }
    h->is_exceeded = true;
    return (struct file_range){offset, zeros, sizeof(zeros)};
}

/* The selection prefers supported codecs, so no other stream can replace a refused one. */
static int check_packets(struct file_demux *d, struct error *err)
{
    /* The headers of other formats need not list all streams. */
    if (!file_container_is(&d->container, "mov,matroska,avi,asf,wav,aiff,caf")) {
        return 0;
    }
    d->selection = file_select(&d->container, NULL, 0);
    while (file_demux_next(d, FILE_TRACKS) == 1) {
        /* libavformat may still identify a codec by later packets. */
        if (d->stream->codecpar->codec_id != AV_CODEC_ID_NONE && file_codec_of(d->stream) == NULL &&
            !d->selection.has_disabled[d->track]) {
            return file_refuse_codec(d->stream, err);
        }
    }
    return 0;
}

/* Reads the bytes as a truncated file. */
static int check_codecs(struct head *head, struct error *err)
{
    const struct file_source source = {head->bytes.len, head, read_head};
    struct file_demux d;
    int rc = file_demux_open(&d, &source, NULL, NULL) == 0 ? check_packets(&d, err) : 0;
    file_demux_close(&d);
    return rc;
}

int file_probe(const struct file_range *probe, struct error *err)
{
    struct head head = {.bytes = {0, probe->data, probe->len}};
    const struct file_source source = {probe->offset, &head, read_head};
    struct file_format format;
    int rc = file_format_detect(&source, &format, err);
    if (head.is_exceeded || rc == WEIR_ENOMEM) {
        return 0;
    }
    return rc == 0 ? check_codecs(&head, err) : rc;
}
