/* Converts a camera's RTP packets to frames on one timeline. They come in order, but the camera may
 * have dropped some. Where packets and description disagree on the codec, the packets count. Only
 * inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_RTSP_TRACKS_H
#define MEDIA_INPUT_PULL_RTSP_TRACKS_H

#include "media/input/pull/output.h"
#include "media/input/pull/rtsp_description.h"

#define RTSP_UNSUPPORTED_AUDIO "Its audio is %s, which is not supported. Set it to AAC or G.711."

struct rtsp_tracks;

/* Borrows both. NULL: out of memory. */
struct rtsp_tracks *rtsp_tracks_new(const struct rtsp_format formats[RTSP_KINDS],
                                    struct pull_output *output);
void rtsp_tracks_free(struct rtsp_tracks *t); /* may be NULL */
void rtsp_tracks_packet(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len,
                        int64_t now_ms);
/* A packet of RTCP. */
void rtsp_tracks_report(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data,
                        size_t len);
/* Reports to the output why a track gives no frames. Call it regularly after PLAY. */
void rtsp_tracks_check(struct rtsp_tracks *t, int64_t now_ms);
/* The camera has refused the SETUP of its audio. */
void rtsp_tracks_refuse_audio(struct rtsp_tracks *t, unsigned status);
/* As rtsp_mpeg_ts. */
struct bytes *rtsp_tracks_mpeg_ts(struct rtsp_tracks *t);

#endif
