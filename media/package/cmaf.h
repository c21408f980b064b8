/* Fragmented MP4 for LL-HLS: an initialisation segment, then fragments (moof + mdat), each of which
 * is one part. A segment is its parts joined. ISO/IEC 14496-12 and -15; RFC 8216bis section 3.1.2.
 *
 * Sound and picture are in one file, as tracks 1 (video) and 2 (audio). The same input gives the
 * same bytes on any machine, so that a replacement worker can continue for another one. Pure. */
#ifndef MEDIA_PACKAGE_CMAF_H
#define MEDIA_PACKAGE_CMAF_H

#include <stdbool.h>

#include "base/bytes.h"
#include "media/codec/codec.h"

#define CMAF_VIDEO_HZ   90000
#define CMAF_CODECS_MAX 64

struct cmaf_sample {
    uint32_t duration; /* in the track's time scale */
    uint32_t size;
    int32_t composition; /* pts - dts; video */
    bool sync;
};

/* One track's samples of a fragment. `data` contains them in a row. */
struct cmaf_run {
    int64_t dts; /* of the first sample, >= 0 */
    const struct cmaf_sample *samples;
    uint32_t n_samples; /* 0: the track is absent from the fragment */
    const uint8_t *data;
    size_t len;
    /* NULL, or for each sample: its bytes if they are not in `data`, else NULL. Only for video. */
    const uint8_t *const *lent;
    size_t lent_len; /* of those together */
};

/* The value of CODECS in playlists. Either may be NULL. */
void cmaf_codecs(const struct codec_video *video, const struct codec_audio *audio,
                 char ret_codecs[CMAF_CODECS_MAX]);
/* Turns the audio track of these boxes into free space, so that all sizes and offsets stay. */
void cmaf_hide_sound(uint8_t *data, size_t len);
/* One of `video` and `audio` may be NULL. Errors: see bytes_error(out). */
void cmaf_put_init(struct bytes *out, const struct codec_video *video,
                   const struct codec_audio *audio);
/* It ends with the `data` of both runs. Lent samples are left out: the caller inserts them. */
void cmaf_put_fragment(struct bytes *out, uint32_t sequence, const struct cmaf_run *video,
                       const struct cmaf_run *audio);

#endif
