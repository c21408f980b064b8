/* Converts the RTP packets of a camera's audio to frames, with FFmpeg's depacketizers and parsers.
 * AAC and Opus pass unchanged, and media/input/audio.h converts other codecs. Needs
 * input_libraries_load; only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_RTSP_AUDIO_H
#define MEDIA_INPUT_PULL_RTSP_AUDIO_H

#include "media/input/pull/rtsp_description.h"
#include "media/input/tags.h"
#include "media/input/whip/rtp.h"

struct rtsp_audio;

/* Borrows `stream`. NULL: the format is not supported, or out of memory. */
struct rtsp_audio *rtsp_audio_new(const struct rtsp_format *format, struct tags_stream *stream);
void rtsp_audio_free(struct rtsp_audio *a); /* may be NULL */
/* `dts` is the packet's time, as in struct tags_frame. */
void rtsp_audio_put(struct rtsp_audio *a, const struct rtp_packet *packet, int64_t dts);
/* True while packets arrive that give no valid frames. */
bool rtsp_audio_is_failing(const struct rtsp_audio *a);

#endif
