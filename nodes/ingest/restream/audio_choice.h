/* Makes the chosen audio track of a stream its only one, as targets expect. The first track stands
 * in until the encoder announces the chosen one. Pure. */
#ifndef NODES_INGEST_RESTREAM_AUDIO_CHOICE_H
#define NODES_INGEST_RESTREAM_AUDIO_CHOICE_H

#include "media/rtmp/chunk.h"

struct audio_choice {
    uint8_t chosen, current; /* tracks, counted from 0 */
    struct bytes body;
};

void audio_choice_init(struct audio_choice *c, uint8_t track);
void audio_choice_close(struct audio_choice *c);
/* Takes any message, and may give it a body that is valid until the next call. False: it has only
 * other audio. Track 0 changes no message. */
bool audio_choice_apply(struct audio_choice *c, struct rtmp_message *m);

#endif
