/* Finds speech in mono audio, and splits it at pauses into pieces for a recogniser.
 *
 * A frame of 10 ms is active if it is clearly louder than the background. The background is the
 * highest level that the audio keeps for 1.5 s around that frame. So steady hum is never active,
 * however loud it is and whenever it begins, and quiet speech is. Pure. */
#ifndef MEDIA_INPUT_SPEECH_SPLITTER_H
#define MEDIA_INPUT_SPEECH_SPLITTER_H

#include <stddef.h>
#include <stdint.h>

#define SPLIT_SAMPLES_PER_MS 16
#define SPLIT_HZ             (SPLIT_SAMPLES_PER_MS * 1000)
#define SPLIT_PIECE_MS_MAX   30000

enum split_mode {
    SPLIT_RECORDING, /* a piece ends after 2 s of silence, or at the quietest point within 30 s */
    SPLIT_LIVE,      /* after 400 ms of silence, or at the quietest point within 5 s */
    SPLIT_MODES
};

struct split_audio {
    int64_t start_ms;
    const int16_t *samples;
    size_t n_samples;
};
/* Pieces come in order, don't overlap, and have a whole number of ms. They are borrowed. */
typedef void (*split_cb)(void *data, const struct split_audio *piece);

struct splitter;

/* Audio before `from_ms` is ignored. NULL: no memory. */
struct splitter *splitter_new(enum split_mode mode, int64_t from_ms, split_cb cb, void *data);
void splitter_free(struct splitter *s); /* may be NULL */

/* A jump forwards in time is a break. Audio for a time that has passed is ignored. */
void splitter_put(struct splitter *s, struct split_audio audio);
/* Ends the piece, because the next audio does not continue this one. */
void splitter_break(struct splitter *s);
/* All speech before this time has been returned, and none after it. It never goes back. */
int64_t splitter_done_ms(const struct splitter *s);

#endif
