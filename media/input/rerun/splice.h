/* Joins segments of recordings to one stream of FLV tags.
 *
 * Each segment has its own time, so lengths never add up. Sound has whole frames, which don't
 * end with a segment's pictures. At a seam it therefore loses frames or gets silent ones, and stays
 * within half a frame of its pictures.
 *
 * The input is frames of proto/frame.h:
 *
 *   type       head                                        attachment
 *   1 INIT     none                                        an init segment
 *   2 SEGMENT  le64 shift, from and until in us, u8 jumps  a segment with that init segment
 *
 * Pure. */
#ifndef MEDIA_INPUT_RERUN_SPLICE_H
#define MEDIA_INPUT_RERUN_SPLICE_H

#include "media/codec/codec.h"
#include "media/input/tags.h"
#include "proto/frame.h"

#define SPLICE_FRAME_MAX   (512u << 20)
#define SPLICE_PLACE_BYTES 25
#define SPLICE_HEAD_MAX    (FRAME_HEADER_SIZE + SPLICE_PLACE_BYTES)

enum splice_message { SPLICE_INIT = 1, SPLICE_SEGMENT };

struct splice_place {
    int64_t shift_us;          /* from the recording's timeline to the stream's */
    int64_t from_us, until_us; /* of the stream; frames outside are dropped */
    bool jumps;                /* it does not continue the last segment */
};
void splice_place_encode(const struct splice_place *place, uint8_t ret_head[SPLICE_PLACE_BYTES]);
/* A message up to its attachment. Returns the length; 0: the attachment is too big. */
size_t splice_head_encode(enum splice_message type, const struct splice_place *place,
                          size_t attachment_len, uint8_t ret_head[SPLICE_HEAD_MAX]);

struct splice {
    tags_cb cb;
    void *data;
    struct codec_video video;
    struct codec_audio audio;
    bool is_announced, needs_key;
    int64_t entry_us;     /* when the first key frame after a jump is shown */
    int64_t sound_end_ns; /* 0: there was no sound */
    struct splice_place place;
    struct bytes pictures, sounds; /* of one segment: struct unpack_sample */
    struct bytes tag;
};

void splice_init(struct splice *s, tags_cb cb, void *data);
void splice_close(struct splice *s);
/* WEIR_EPROTO, WEIR_ENOMEM, and the errors of unpack.h. Further frames may follow an error. */
int splice_take(struct splice *s, const struct frame *frame);

#endif
