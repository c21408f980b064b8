/* An encoder's connection, for any protocol.
 *
 * A protocol is one file. It implements publisher_ops, and reports the encoder's actions with the
 * functions below. The session (session.h) checks the key, claims the channel and decides when it
 * is over; it is independent of the protocol. Loop thread. */
#ifndef NODES_INGEST_PUBLISHER_H
#define NODES_INGEST_PUBLISHER_H

#include "media/intake/intake.h"
#include "nodes/ingest/progress/watchdog.h"
#include "nodes/ingest/session.h"

struct publisher;

struct publisher_ops {
    const char *protocol; /* "rtmp" */
    bool keeps_opus;      /* for restream targets, because the streamer could have chosen AAC */
    bool resends;         /* after a reconnect, the encoder sends again what is not stored */
    /* Tells the encoder to start. Negative: the connection must close. */
    int (*accept)(struct publisher *p, struct error *err);
    /* Sends the encoder the reason why it may not start or must stop. The connection stays until
     * hang_up. */
    void (*refuse)(struct publisher *p, const char *text);
    void (*abort)(struct publisher *p, const char *text);
    /* Asks an accepted encoder to reconnect, if possible to `other`, which may be NULL. True: it
     * will disconnect by itself. NULL: the protocol has no such request. */
    bool (*redirect)(struct publisher *p, const struct config_node *self,
                     const struct config_node *other, const char *text);
    const char *(*encoder)(struct publisher *p); /* its name and version; "" */
    const char *(*peer)(struct publisher *p);    /* its address; "": hung up */
    void (*hang_up)(struct publisher *p);
    void (*free)(struct publisher *p);
    /* Stops reading the encoder, or continues. NULL: the protocol can't slow its sender down. */
    void (*hold)(struct publisher *p, bool is_held);
    /* Sends the answers that it has kept back while the encoder was ahead. May be NULL. */
    void (*answer)(struct publisher *p);
};

/* Embedded in the protocol's own struct. */
struct publisher {
    const struct publisher_ops *ops;
    struct session *session;
    struct pool *pool;        /* the session's, once it has been live; may be NULL */
    struct watchdog watchdog; /* the session runs it */
    bool parsing;             /* input is being parsed: send no output now */
    bool is_held;
    /* Of an unattended rank: the wall time when a person set it up. Only a later end of a broadcast
     * pauses it; it is then refused with HOLD_PAUSE_TEXT (nodes/site/hold.h). */
    int64_t configured_ms;
    bool is_complete;                 /* its stream has ended properly, and all of it is stored */
    enum lifecycle_origin origin;     /* for its claims */
    struct Weir__RerunCue *first_cue; /* the same; may be NULL */
    /* It has sent its end in the session of that epoch, and has got no answer. If that broadcast is
     * over, it is refused; after a proper end, with `is_complete`. */
    bool is_ending;
    int64_t ending_epoch;
};

/* The role's way to give a publisher a session. On failure the publisher is freed. */
typedef int (*publisher_seat_cb)(void *data, struct publisher *publisher);

/* Owns the publisher from here on, also on failure. */
int session_new(struct node *node, const struct session_owner *owner, struct publisher *publisher,
                struct session **ret_session);

/* The encoder asks to publish. `key` "": no valid key was sent; `named`: some other text was. */
void session_publish(struct session *s, const char *key, bool named, enum rank rank);
/* Instead, for an input whose right to the channel the caller has checked. Suspensions, holds and
 * limits apply as with a key. A new stream key does not end the session. */
void session_publish_trusted(struct session *s, const char *channel, enum rank rank);
/* Instead, for the placeholder, which needs no key. */
void session_stand_in(struct session *s, const struct lifecycle_channel *channel);
/* n bytes were received. False: the session is over, and they are ignored. */
bool session_received(struct session *s, size_t n);
/* True while input may wait a moment, so that several frames travel together (pace.h). */
bool session_is_patient(const struct session *s);
/* True while a live session's encoder is some seconds ahead of real time. */
bool session_is_ahead(const struct session *s);
/* Calls `hold` if the encoder must now wait, or may continue. session_handled includes it. */
void session_throttle(struct session *s);
/* One FLV tag body of an accepted encoder. */
void session_media(struct session *s, enum rtmp_media type, uint32_t timestamp_ms,
                   const uint8_t *body, size_t len);
void session_rtp_sample(struct session *s, const struct sync_sample *sample);
/* True if the channel's owner has chosen that audio track for recordings or restreams. */
bool session_needs_audio_track(const struct session *s, uint8_t track);
/* The bit rate that is set in the encoder for video; 0: unknown. */
void session_declared(struct session *s, uint64_t video_bps);
/* The media is unusable: sends the encoder the text and disconnects it. */
void session_bad_media(struct session *s, const char *text);
void session_skipped(struct session *s, const char *what); /* `what` is a constant */
/* The encoder ended its stream properly. */
void session_unpublish(struct session *s);
/* All input so far is handled. `wrong`: why the connection must close; NULL: it stays. May free the
 * session and its publisher. */
void session_handled(struct session *s, const char *wrong);
/* The connection is lost. May free both, too. */
void session_line_down(struct session *s, const char *why);
/* Instead, for an encoder that sends again what is not stored. The open part is dropped, because
 * the length of its last picture would be a guess. Frees both. */
void session_abandon(struct session *s);

/* Times are on the broadcast's timeline. */
struct session_progress {
    bool is_live; /* media goes to the channel now */
    bool is_claiming;
    int64_t epoch, start_ms; /* of this session, and of its first frame */
    int64_t published_ms;
    /* The source is committed up to this time, lastly by this session; LIFECYCLE_NO_EPOCH: none. */
    int64_t stored_epoch, stored_ms;
};
struct session_progress session_progress(const struct session *s);
/* As intake_predict_ms. Only while it is live. */
int64_t session_timeline_ms(const struct session *s, enum rtmp_media type, uint32_t timestamp_ms);

#endif
