/* `weir mp4`: makes the index of an MP4 file, or a poster, inside the sandbox.
 *
 * It reads messages of a letter, a le32 length and that many bytes. After MP4_INDEX or a poster it
 * writes the result and exits.
 *
 * A worker that converts (media/worker/convert.h) writes the new segments as they are made. The
 * index at the end is then theirs. */
#ifndef MEDIA_PACKAGE_MP4_WORKER_H
#define MEDIA_PACKAGE_MP4_WORKER_H

#include "media/package/mp4.h"

#define MP4_MESSAGE_HEAD 5
enum mp4_message {
    /* One of these three may come first. They have no bytes. */
    MP4_STRICT = 't', /* as mp4_be_strict */
    MP4_CONVERT = 'c',
    MP4_CONVERT_ALL = 'a', /* also H.264 */
    MP4_INIT = 'i',
    MP4_SEGMENT = 's',
    MP4_JUMP = 'j', /* a segment after a cut or a discontinuity */
    MP4_INDEX = 'x',
    MP4_POSTER = 'p',       /* the only segment; the result is a JPEG */
    MP4_LARGE_POSTER = 'l', /* the same */
};
enum mp4_exit { MP4_EXIT_OK, MP4_EXIT_FAILED, MP4_EXIT_CODEC, MP4_EXIT_LONG };

int mp4_worker_main(unsigned long memory_bytes);

#endif
