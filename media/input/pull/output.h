/* Collects the messages of `weir pull` for its node (wire.h). Frames begin with the first key
 * frame, so that sound alone does not start the broadcast. Pure. */
#ifndef MEDIA_INPUT_PULL_OUTPUT_H
#define MEDIA_INPUT_PULL_OUTPUT_H

#include "media/input/pull/wire.h"
#include "media/input/tags.h"

#define PULL_SILENT_MS 10000 /* without a frame: the source has failed */

struct pull_output {
    struct bytes wire;
    struct tags_stream stream; /* for the tracks */
    bool is_over;              /* it has its last message */
    bool has_video;            /* set it if that is known before the first picture */

    char note[ERROR_TEXT_MAX]; /* the last one */
    bool flows, has_sound;
    uint32_t first_sound_ms;
    struct bytes configs[2]; /* until it flows: of sound, and of video */
};

/* It must not move afterwards. */
void pull_output_init(struct pull_output *o);
void pull_output_close(struct pull_output *o);
void pull_output_put(struct pull_output *o, const struct input_message *m);
/* Tells the owner what is not played, while the connection continues. "": all is played. */
void pull_note(struct pull_output *o, const char *text);
/* The first failure counts. The detail must not repeat an address. */
void pull_fail(struct pull_output *o, enum pull_problem problem, const char *detail);
/* For an answer of RTSP or HTTP. */
void pull_fail_status(struct pull_output *o, unsigned status);
void pull_fail_codec(struct pull_output *o, const char *video_codec);

#endif
