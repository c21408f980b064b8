/* Converts segments (media/package/cmaf.h) of changing formats into ones that fit into one MP4
 * file, and that every browser plays. Their times have no jumps.
 *
 * H.264 with 8 bits is copied. Other video is encoded, with up to 1080 lines. The sound is that of
 * soundtrack.h. Runs inside the sandbox; one thread at a time.
 *
 * Errors: WEIR_EPROTO, malformed input; WEIR_ETOOBIG; WEIR_ENOMEM. */
#ifndef MEDIA_WORKER_CONVERT_H
#define MEDIA_WORKER_CONVERT_H

#include "base/bytes.h"

struct convert;

/* The result. A negative value ends the call with it. */
struct convert_events {
    void *data;
    int (*init)(void *data, const struct bytes *init);
    int (*fragment)(void *data, const struct bytes *fragment);
};

/* `all`: H.264 is encoded too, which closes open GOPs. */
int convert_new(bool all, const struct convert_events *events, struct convert **ret_convert);
void convert_free(struct convert *c); /* may be NULL */
/* As mp4_init and mp4_segment. */
int convert_init(struct convert *c, const uint8_t *data, size_t len);
int convert_segment(struct convert *c, const uint8_t *data, size_t len, bool jumps);
/* Outputs all that is left. */
int convert_finish(struct convert *c);

#endif
