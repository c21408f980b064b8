/* Reads a whole file without decoding it, and decides how it is converted. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_SURVEY_H
#define MEDIA_INPUT_FILE_SURVEY_H

#include "media/input/file/demux.h"

/* Times are ticks. */
struct file_survey {
    bool has_video, has_sound;
    bool lacks_disabled; /* the missing one of the two is in a disabled track */
    bool copies;         /* its video is not encoded */
    int64_t origin;      /* the file's time at the start of the recording */
    int64_t duration;
    int64_t segment_max;
    uint32_t width, height; /* of the source rendition, before it is turned */
    struct codec_matrix turn;
    AVRational rate;
    /* For encoding. */
    int64_t segment_frames;
    int64_t last_picture; /* in the file's time */
    int64_t keyless_max;
    int64_t video_bytes;
    uint32_t delay; /* of the first frame, for B-frames */
};

/* FILE_REFUSED, WEIR_ENOMEM. */
int file_survey(const struct file_source *source, int64_t segment_ticks,
                struct file_survey *ret_survey, struct error *err);
/* For video that is encoded: makes room for B-frames, and gives stills long segments. */
void file_survey_adapt_timing(struct file_survey *s);
uint32_t file_survey_frame_ticks(const struct file_survey *s);
bool file_survey_is_turned(const struct file_survey *s);

#endif
