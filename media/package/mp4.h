/* Makes an ordinary MP4 file of segments (media/package/cmaf.h) without copying them.
 *
 * The file is an index (ftyp, moov, the head of mdat) followed by the unchanged segments. Players
 * skip the segments' own boxes, because no sample refers to them. They skip the placeholder in the
 * same way, if its codecs, its profile or its format of sound differ from the stream's. Pure.
 *
 * Errors: WEIR_EPROTO, malformed input; WEIR_EVERSION, the codec changes; WEIR_ETOOBIG;
 * WEIR_ENOMEM. */
#ifndef MEDIA_PACKAGE_MP4_H
#define MEDIA_PACKAGE_MP4_H

#include "base/bytes.h"
#include "media/codec/codec.h"
#include "media/worker_wire.h"

#define MP4_INDEX_MAX (256u << 20)

struct mp4;
struct mp4 *mp4_new(void); /* NULL: out of memory */
void mp4_free(struct mp4 *m);
/* From now on WEIR_EVERSION also means a change that a file can hold, but browsers don't follow: of
 * the sound's rate or channels, or between H.264 with 8 bits and its higher profiles. */
void mp4_be_strict(struct mp4 *m);
/* The init segment of the segments that follow. */
int mp4_init(struct mp4 *m, const uint8_t *data, size_t len);
/* `jumps`: its times don't continue those of the last one. */
int mp4_segment(struct mp4 *m, const uint8_t *data, size_t len, bool jumps);
int mp4_index(struct mp4 *m, struct bytes *out);
/* The size of the segments, from the last 8 bytes of their index. */
uint64_t mp4_video_bytes(const uint8_t *index_end);
/* True when the segments follow the index in these bytes. */
bool mp4_has_video(const uint8_t *data, size_t len);
/* The first picture of the first segment, which is `data`. */
int mp4_first_picture(const struct mp4 *m, const uint8_t *data, struct codec_video *ret_codec,
                      struct wire_video *ret_frame);

#endif
