/* The client of the speech server: it takes a piece of audio, and gives cues. Front loop.
 *
 *   queue.h -> request.h -> transcript.h -> words.h -> mask.h -> layout.h
 *
 * The last four are in nodes/site/transcript/. */
#ifndef NODES_SERVICES_SPEECH_SPEECH_H
#define NODES_SERVICES_SPEECH_SPEECH_H

#include "nodes/runtime/role.h"
#include "nodes/site/transcript/transcript.h"

struct problems;

/* Sets node->speech, if there is a speech.url. It stops after the fibers that use it. */
int speech_start(struct node *node, void **ret_state, struct error *err);
void speech_stop(void *state);

/* Its pointers stay valid while it is recognised. */
struct speech_piece {
    const char *channel, *language;
    const char *title; /* helps with names; may be "" */
    const uint8_t *wav;
    size_t wav_len;
    uint32_t duration_ms;
    uint32_t linger_ms; /* how long the last cue may stay after the piece, so that it can be read */
    bool is_live;
    uint32_t waited_ms; /* of a live piece, before this call */
    /* Asked just before the audio leaves. It must not wait, and may be NULL. */
    bool (*may_send)(void *data);
    void *data;
    struct speech_memory *memory; /* may be NULL */
};

/* Waits on the current fiber, at a home of the channel. It tries once, and logs a failure itself.
 *
 * The result is a list of base/text/cues.h, which may be empty, and which the caller closes. Its
 * times count from the piece's start, and its cues don't overlap.
 *
 *   WEIR_EBUSY     a live piece has waited for TIMING_SPEECH_LIVE_QUEUE, and was not sent
 *   WEIR_EAUTH     `may_send` has refused
 *   WEIR_ECLOSED   the fiber is cancelled
 *   other errors   as speech_response_read; editors may see their text */
int speech_recognise(const struct node *node, const struct speech_piece *piece,
                     struct bytes *ret_cues, struct error *err);

/* Adds the fault of the last request, if that has failed recently. */
void speech_add_problem(const struct node *node, struct problems *list);

#endif
