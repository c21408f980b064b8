/* Reads the init segments and segments that cmaf.h writes. Pure.
 *
 * Errors: WEIR_EPROTO, malformed input; those of codec.h. */
#ifndef MEDIA_PACKAGE_UNPACK_H
#define MEDIA_PACKAGE_UNPACK_H

#include "media/package/cmaf.h"

/* A track that the init segment lacks gets config_len 0. */
int unpack_init(const uint8_t *data, size_t len, struct codec_video *ret_video,
                struct codec_audio *ret_audio);

struct unpack_sample {
    bool video;
    int64_t dts; /* in its track's time scale */
    struct cmaf_sample facts;
    const uint8_t *data;
};
/* A non-zero result ends the walk and is returned. */
typedef int (*unpack_cb)(void *data, const struct unpack_sample *sample);
/* In each fragment, the pictures come before the sound. */
int unpack_segment(const uint8_t *segment, size_t len, unpack_cb cb, void *data);

#endif
