/* Converts a camera's RTP packets to frames on one timeline. They come in order, but the camera may
 * have dropped some. Only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_RTSP_TRACKS_H
#define MEDIA_INPUT_PULL_RTSP_TRACKS_H

#include "media/input/pull/rtsp_description.h"
#include "media/input/tags.h"

struct rtsp_tracks;

/* Borrows both. NULL: out of memory. */
struct rtsp_tracks *rtsp_tracks_new(const struct rtsp_format formats[RTSP_KINDS],
                                    struct tags_stream *stream);
void rtsp_tracks_free(struct rtsp_tracks *t); /* may be NULL */
void rtsp_tracks_packet(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data, size_t len,
                        int64_t now_ms);
/* A packet of RTCP. */
void rtsp_tracks_report(struct rtsp_tracks *t, enum rtsp_kind kind, const uint8_t *data,
                        size_t len);

#endif
