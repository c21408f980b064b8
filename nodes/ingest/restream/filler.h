/* Silence for restream targets while the encoder sends pictures without sound. Some platforms show
 * nothing of a stream that has no audio track. Times are the encoder's. Pure. */
#ifndef NODES_INGEST_RESTREAM_FILLER_H
#define NODES_INGEST_RESTREAM_FILLER_H

#include "media/codec/codec.h"
#include "nodes/ingest/recent.h"

#define FILLER_MISSING_MS 2000 /* sound this late counts as missing */

/* A configuration in the classic form: AAC-LC, 48 kHz, stereo. */
extern const uint8_t filler_aac[4];

/* Starts zeroed. */
struct filler {
    struct codec_audio codec; /* sample_rate 0: unknown */
    bool announced;           /* by the encoder */
    bool started, filling;
    bool has_new_sound; /* since the last picture */
    bool was_heard;
    uint32_t heard_ms; /* of the first picture after the last sound */
    uint32_t from_ms;  /* of the last sound, else of the first picture */
    uint64_t n_frames; /* since then */
};

/* For a configuration of sound that came before the first filler_put. */
void filler_announce(struct filler *f, const struct rtmp_message *m);
/* Call it for every packet, before that is sent. cb gets the silence that is due. False: drop the
 * packet, because silence has taken its time. */
bool filler_put(struct filler *f, const struct rtmp_message *m, enum packet_kind kind, recent_cb cb,
                void *data);
/* For a new connection: cb gets the configuration of the silence, unless the encoder has one. */
void filler_config(const struct filler *f, uint32_t timestamp_ms, recent_cb cb, void *data);

#endif
