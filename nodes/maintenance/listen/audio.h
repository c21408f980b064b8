/* The utterances of a live stream. They come from instant mode's rendition `audio`, which every
 * worker makes whatever its ladder and its budget are. Times are on the timeline. Loop thread. */
#ifndef NODES_MAINTENANCE_LISTEN_AUDIO_H
#define NODES_MAINTENANCE_LISTEN_AUDIO_H

#include "nodes/services/video/chunk_link.h"
#include "nodes/services/video/utterances.h"

struct live_audio {
    struct chunk_link link;
    struct fiber_signal *has_news;
    struct bytes init; /* the newest init segment */

    int64_t first_end_ms, end_ms; /* of the published video, at the first and the last poll */
    int64_t chunk_ms;             /* of the newest chunk; -1: none */
    int64_t chunk_epoch;          /* its worker */
    uint64_t chunk_ns;            /* its arrival */
    uint64_t caption_ns; /* the arrival of the newest chunk with the encoder's caption; 0: none */

    bool is_held;            /* no audio is passed on */
    int64_t allowed_from_ms; /* earlier audio is cut, or has arrived while it was held */

    struct utterances utterances;
    bool is_splitting;      /* its process is started */
    bool has_open_piece;    /* it has got audio since the last break */
    int64_t silent_from_ms; /* it has got all audio since then, and has returned no speech */
};

/* The signal is borrowed. It is raised when live_audio_take may have something. */
void live_audio_init(struct live_audio *a, const struct node *node, struct fiber_signal *has_news);
void live_audio_close(struct live_audio *a);

/* Call it several times a second, and before live_audio_allows. With `is_paused`, the audio of
 * this time is never returned. */
void live_audio_poll(struct live_audio *a, const struct lifecycle_channel *channel, bool is_paused);
/* False: a cut or a pause has come since the utterance was taken, and may include it. */
bool live_audio_allows(const struct live_audio *a, const struct utterance *utterance);

struct live_utterance {
    struct utterance speech; /* valid until the next live_audio_take */
    int64_t silent_from_ms;  /* there is no other speech between this time and its start */
};
/* Results as utterances_take. After an error, the next call starts another process. */
int live_audio_take(struct live_audio *a, struct live_utterance *ret_utterance);

/* True once the present process has worked on some audio. */
bool live_audio_is_splitting(const struct live_audio *a);
/* True while the stream goes on, but its chunks don't arrive. */
bool live_audio_is_lost(const struct live_audio *a);
/* How long ago the stream has passed that time. */
int64_t live_audio_age_ms(const struct live_audio *a, int64_t ms);
/* True if the encoder has sent CEA-608 captions within CAPTION_AUTHOR_IDLE_MS. */
bool live_audio_has_captions(const struct live_audio *a);

#endif
