/* An RTMP server session for a publisher: a state machine over bytes in and bytes out, without
 * sockets or clock.
 *
 * The caller passes received bytes to rtmp_receive, and sends the content of rtmp_output after each
 * call. A `publish` is answered when the caller calls rtmp_publish_accept or rtmp_publish_reject.
 * Until then the session stops parsing, so that early input isn't lost, and rtmp_wants_input tells
 * whether to read the socket. Sources: Adobe's RTMP specification 1.0, and the behaviour of OBS,
 * ffmpeg and librtmp.
 *
 * Before the publisher is accepted a malformed message ends the session. Afterwards it is skipped
 * and reported: one unexpected message must not end a broadcast.
 *
 * Limits: RTMP_MESSAGE_MAX bytes a message, RTMP_CHUNK_STREAMS_MAX chunk streams, RTMP_ASSEMBLY_MAX
 * bytes in half-received messages (before the publisher is accepted RTMP_ASSEMBLY_EARLY_MAX),
 * RTMP_OUTPUT_MAX unsent bytes. One thread at a time. */
#ifndef MEDIA_RTMP_RTMP_H
#define MEDIA_RTMP_RTMP_H

#include "base/bytes.h"
#include "base/error.h"

#define RTMP_MESSAGE_MAX  (16u << 20)
#define RTMP_ASSEMBLY_MAX (32u << 20)
/* Before a key was accepted: commands are much shorter. */
#define RTMP_ASSEMBLY_EARLY_MAX (16u << 10)
#define RTMP_CHUNK_STREAMS_MAX  64
#define RTMP_URL_MAX            512
#define RTMP_NAME_MAX           4096 /* of the application and the stream key, with parameters */
#define RTMP_OUTPUT_MAX         (64u << 10)
#define RTMP_INPUT_MAX          (1u << 20)

struct pool;
struct rtmp;

enum rtmp_media { RTMP_AUDIO = 8, RTMP_VIDEO = 9 };

/* Values of onMetaData; 0: absent. A hint, never trusted. */
struct rtmp_metadata {
    double width, height, fps, video_kbps;
};

/* Called from inside rtmp_receive and rtmp_publish_accept. They may call
 * rtmp_publish_accept/reject, not rtmp_free. */
struct rtmp_events {
    void *data;
    /* The client asks to publish `name` (the stream key, with its ?a=b if any) to `app`, both as
     * sent, "" when absent and cut at RTMP_NAME_MAX - 1. Answer exactly once, now or later. */
    void (*publish)(void *data, const char *app, const char *name);
    /* One media message of an accepted publisher: an FLV tag body. The timestamp is the wire's, 32
     * bits. Valid during the call. */
    void (*media)(void *data, enum rtmp_media type, uint32_t timestamp_ms, const uint8_t *body,
                  size_t len);
    void (*metadata)(void *data, const struct rtmp_metadata *metadata);
    /* The publisher ended its stream properly (FCUnpublish, deleteStream, closeStream); once.
     * Closing the connection alone does not count. */
    void (*unpublish)(void *data);
    /* A message of an accepted publisher was skipped; `what` names its kind, a constant. May be
     * NULL. */
    void (*skipped)(void *data, const char *what);
};

/* The encoder's name in `connect` (flashVer): printable ASCII, "" before. */
const char *rtmp_encoder(const struct rtmp *rtmp);

/* `events` is copied. WEIR_ENOMEM. */
int rtmp_new(const struct rtmp_events *events, struct rtmp **ret_rtmp);
void rtmp_free(struct rtmp *rtmp); /* may be NULL */

/* From now on, the messages of vod_track.h become audio. Otherwise they are ignored. */
void rtmp_take_vod_track(struct rtmp *rtmp);

/* Video messages are put together in this pool from now on. It is borrowed, and may be NULL. */
void rtmp_set_pool(struct rtmp *rtmp, struct pool *pool);

/* Bytes from the peer, in any slicing. A negative result ends the session: send the content of
 * rtmp_output, then close the connection. WEIR_EPROTO (with a text), WEIR_ETOOBIG, WEIR_ENOMEM,
 * WEIR_ECLOSED after a refusal. */
int rtmp_receive(struct rtmp *rtmp, const uint8_t *data, size_t n, struct error *err);
/* False while a publish waits for its answer: leave the socket unread. Up to RTMP_INPUT_MAX more
 * bytes are safe. */
bool rtmp_wants_input(const struct rtmp *rtmp);
/* Bytes for the peer: send a prefix, then bytes_consume it. Owned by the session. */
struct bytes *rtmp_output(struct rtmp *rtmp);

/* Sends NetStream.Publish.Start, then parses the input received since: same results as
 * rtmp_receive. */
int rtmp_publish_accept(struct rtmp *rtmp, struct error *err);
/* Sends NetStream.Publish.BadName with a text for the encoder's user. The caller sends the output
 * and closes: OBS waits forever if the connection stays open. */
void rtmp_publish_reject(struct rtmp *rtmp, const char *description);
/* After acceptance: sends an error status (level "error") with the reason for the encoder's user.
 * Then close. */
void rtmp_publish_abort(struct rtmp *rtmp, const char *description);

/* The server's URL in `connect` (tcUrl); "": none, or a very long one. */
const char *rtmp_url(const struct rtmp *rtmp);
/* Sends a publisher the reconnect request of Enhanced RTMP, and keeps taking its media. `url` NULL:
 * it uses the same URL again. True: it has declared that it follows such requests. */
bool rtmp_request_reconnect(struct rtmp *rtmp, const char *url, const char *description);

#endif
