/* A client of RTSP 1.0 (RFC 2326), with RTP inside its TCP connection.
 *
 *   OPTIONS -> DESCRIBE -> SETUP video -> SETUP sound -> PLAY -> PLAYING
 *
 * libavformat's client lacks SHA-256, and makes several system calls for each packet. Results and
 * failures go to the output. The node sends TEARDOWN, because this process may be killed at any
 * time. Needs input_libraries_load; only inside the sandbox. */
#ifndef MEDIA_INPUT_PULL_RTSP_H
#define MEDIA_INPUT_PULL_RTSP_H

#include "media/input/pull/output.h"
#include "media/source/address.h"

struct rtsp;

/* Borrows the pointers, and appends outgoing bytes to `requests`. `resumed` is the text of an
 * earlier client's RESUME, or "". NULL: out of memory. */
struct rtsp *rtsp_new(const struct source_address *address, const char *resumed, uint32_t random,
                      struct bytes *requests, struct pull_output *output, int64_t now_ms);
void rtsp_free(struct rtsp *r); /* may be NULL */
/* Call it before each rtsp_receive, and at least twice a second. */
void rtsp_tick(struct rtsp *r, int64_t now_ms);
/* A message is at most so long. */
#define RTSP_MESSAGE_MAX (96u << 10)
/* Returns the bytes that it has used. Pass the others again, with those that follow. */
size_t rtsp_receive(struct rtsp *r, const uint8_t *data, size_t len);
/* The bytes of a camera that sends MPEG-TS. The caller demuxes and removes them after each
 * rtsp_receive. NULL: it sends other formats, as far as is known. */
struct bytes *rtsp_mpeg_ts(struct rtsp *r);
/* The camera was not read for that long, which does not count as its silence. */
void rtsp_excuse(struct rtsp *r, int64_t ms);
/* The camera has closed the connection. */
void rtsp_closed(struct rtsp *r);

#endif
