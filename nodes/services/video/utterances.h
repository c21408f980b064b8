/* Runs a `weir utterances`, which finds the speech in a recording's segments or a stream's chunks.
 * media/input/speech/splitter.h says where pieces end. Loop thread.
 *
 *   start -> put a segment -> next ... next returns 0 -> put the next segment ...
 *
 * Put a break before a cut, a gap or a discontinuity, and at the end. */
#ifndef NODES_SERVICES_VIDEO_UTTERANCES_H
#define NODES_SERVICES_VIDEO_UTTERANCES_H

#include "base/fiber/signal.h"
#include "media/input/speech/splitter.h"
#include "nodes/runtime/children/child.h"

struct utterance {
    int64_t start_ms, end_ms;
    /* 16 kHz mono, with its header. It is valid until the next piece is taken, also over waits. */
    const uint8_t *wav;
    size_t wav_len;
};

struct utterances {
    /* All speech before it has been returned, and none after it. Another process continues with it
     * as `from_ms`. Its first segment should begin 500 ms earlier, because audio may lead video. */
    int64_t done_ms;
    /* For an owner that does not wait, who sets both after the start. utterances_take has news. */
    void (*changed)(void *data);
    void *data;

    /* Internals */
    struct child child;
    struct fiber_signal has_news;
    struct bytes wav;
    unsigned n_unfinished; /* segments and breaks */
    int error;
};

/* Audio before `from_ms` is ignored. */
int utterances_start(struct utterances *u, struct env *env, enum split_mode mode, int64_t from_ms);
/* Also after a failed start, and for a zeroed struct. */
void utterances_close(struct utterances *u);

/* These three copy, and never wait. The next piece's call returns their errors. */

/* Before the first segment, and whenever the init segment changes. A repetition is harmless. */
void utterances_put_init(struct utterances *u, const uint8_t *init, size_t len);
/* Whole fragments, with or without video. `offset_us` is added to their timestamps. Damaged audio
 * is skipped. */
void utterances_put_media(struct utterances *u, const uint8_t *data, size_t len, int64_t offset_us);
void utterances_put_break(struct utterances *u);

/* 1: a piece. 0: none has arrived. Errors are final: WEIR_ENOMEM; WEIR_EUNAVAILABLE, the process
 * was killed or stopped; WEIR_EPROTO, it has failed, which its input may cause each time. */
int utterances_take(struct utterances *u, struct utterance *ret_utterance);
/* The same on a fiber. It waits, so 0 means that the input so far has no further complete piece.
 * WEIR_ECLOSED: the fiber is cancelled. */
int utterances_next(struct utterances *u, struct utterance *ret_utterance);
/* Drops the audio of the newest piece after `end_ms`, which is later than its start. */
void utterances_shorten(struct utterances *u, struct utterance *piece, int64_t end_ms);

#endif
