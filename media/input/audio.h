/* Checks and converts the sound of MPEG-TS and RTSP. Inside the sandbox; one thread at a time.
 *
 * Every frame is decoded, because one damaged frame stops a browser. Silence replaces those that
 * fail. AAC with a numbered layout and Opus with up to two channels pass unchanged. Everything else
 * becomes AAC in stereo (media/worker/downmix.h), which restream targets accept too. */
#ifndef MEDIA_INPUT_AUDIO_H
#define MEDIA_INPUT_AUDIO_H

#include <libavcodec/codec_par.h>

#include "media/input/tags.h"

#define AUDIO_FAILURES_MAX 100 /* frames in a row, before the first good one */

struct input_audio;

bool input_audio_supports(enum AVCodecID codec);
/* `stream` is borrowed. WEIR_ENOMEM. */
int input_audio_new(enum AVCodecID codec, struct tags_stream *stream,
                    struct input_audio **ret_audio);
void input_audio_free(struct input_audio *a); /* may be NULL */
/* Before the first frame, if frames do not name their format. False: it can't be decoded. */
bool input_audio_describe(struct input_audio *a, const AVCodecParameters *parameters);
/* `damaged`: bytes of it may be missing. WEIR_EPROTO and WEIR_EVERSION have a text for the
 * streamer. WEIR_ENOMEM. */
int input_audio_put(struct input_audio *a, const struct tags_frame *frame, bool damaged,
                    struct error *err);
/* False: the last frame could not be decoded. */
bool input_audio_was_valid(const struct input_audio *a);

#endif
