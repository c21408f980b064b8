/* The lower rendition of the ladder, and thumbnails: decode, scale, encode. A separate thread does
 * this, so that the source never waits.
 *
 * Parts follow the source's: same numbers, same starts and durations, a key frame at the start of
 * every segment; the sound is the source's, copied. Above 40 frames a second the rate is halved.
 *
 * The low rendition starts with the first source that is larger than it, or that few browsers
 * decode. From then on it lasts as long as the source, so its viewers keep a moving picture: a
 * smaller source is encoded at its own size. If it falls behind by LOW_RENDITION_LAG_US_MAX, it is
 * "thin" for LOW_RENDITION_REST_US (twice as long each time). Then only the source's key frames are
 * decoded, and the last picture is repeated in between. That costs next to nothing. Falling behind
 * before the first part is out delays the start. Only a failure of the encoder drops the low
 * rendition.
 *
 * The first frame that needs the decoder opens it: a source that is no larger than the low
 * rendition is decoded only for thumbnails. All calls come from one thread; all events come on the
 * low rendition's thread. */
#ifndef MEDIA_LOW_RENDITION_H
#define MEDIA_LOW_RENDITION_H

#include "media/packager.h"

#define LOW_RENDITION_LAG_US_MAX       (3 * 1000000ll)
#define LOW_RENDITION_REST_US          (10 * 1000000ll)
#define LOW_RENDITION_REST_US_MAX      (320 * 1000000ll)
#define LOW_RENDITION_QUEUE_BYTES_MAX  (96u << 20)
#define LOW_RENDITION_THUMBNAIL_TICKS  (10 * CMAF_VIDEO_HZ)
#define LOW_RENDITION_THUMBNAIL_HEIGHT 180

struct low_rendition;

struct low_rendition_events {
    void *data;
    /* As the packager's, for this rendition. A negative result drops the low rendition. */
    int (*config)(void *data, const struct codec_video *video, const struct codec_audio *audio,
                  uint64_t first_msn, bool again);
    int (*part)(void *data, const struct packager_part *part);
    void (*thumbnail)(void *data, uint64_t msn, uint32_t width, uint32_t height,
                      const uint8_t *jpeg, size_t len);
    /* The low rendition becomes thin, or complete again. */
    void (*thin)(void *data, bool thin, const char *why);
    void (*dropped)(void *data, const char *why);
};

struct low_rendition_options {
    uint32_t lines, bps;       /* of the shorter side; 0 lines: thumbnails only */
    bool begun;                /* viewers have it already: it continues for any source */
    struct wire_position next; /* first part to send; it starts with a key frame */
};

/* Starts the thread. WEIR_ENOMEM, or pthread_create's error. */
int low_rendition_new(const struct low_rendition_options *options,
                      const struct low_rendition_events *events,
                      struct low_rendition **ret_low_rendition);
/* Discards unfinished parts unless low_rendition_finish was called. */
void low_rendition_free(struct low_rendition *r);

/* The source's configuration; call it before the first key frame that uses it. */
void low_rendition_config(struct low_rendition *r, const struct codec_video *video);
/* Call it after the packager has handled the frame, so that part boundaries come first. */
void low_rendition_video(struct low_rendition *r, const struct wire_video *frame, uint64_t msn);
/* From the packager's events. */
void low_rendition_announce(struct low_rendition *r, const struct codec_audio *audio,
                            uint64_t first_msn, bool again);
void low_rendition_part(struct low_rendition *r, const struct packager_part *part);
/* Blocks until everything has been sent. */
void low_rendition_finish(struct low_rendition *r);

#endif
