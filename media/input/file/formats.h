/* The containers and codecs that the converter reads. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_FORMATS_H
#define MEDIA_INPUT_FILE_FORMATS_H

#include <libavcodec/avcodec.h>

#include "media/input/file/convert.h"
#include "media/input/libraries.h"

/* The code of an error whose text is that of a REFUSAL. */
#define FILE_REFUSED WEIR_EINVAL

/* Their names in libavcodec, with commas between them. */
extern const char file_decoder_names[];

/* NULL: it is unsupported. */
const AVCodec *file_codec_of(const AVStream *stream);
/* Both return FILE_REFUSED. */
int file_refuse_format(struct error *err);
int file_refuse_codec(const AVStream *stream, struct error *err);

struct file_format {
    const AVInputFormat *demuxer;
    uint64_t start; /* other data lies before it */
    bool is_sure;
};
/* Reads at most 1 MiB beside an ID3 tag. FILE_REFUSED, WEIR_ENOMEM. */
int file_format_detect(const struct file_source *source, struct file_format *ret_format,
                       struct error *err);

/* Returns how many of these bytes the file has, and zeroes the others. */
size_t file_source_copy(const struct file_source *source, uint64_t offset, uint8_t *to, size_t len);

#endif
