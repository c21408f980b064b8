/* Reads a whole file without decoding it, and decides how it is converted. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_SURVEY_H
#define MEDIA_INPUT_FILE_SURVEY_H

#include "media/input/file/demux.h"

/* Times are ticks. */
struct file_survey {
    struct file_selection selection;
    struct file_extent {
        int64_t n, first, last, end; /* packets, and their times in the file */
    } tracks[FILE_TRACKS];
    int64_t shortfall; /* the file states a duration that is longer by this */
    bool is_stream;    /* file_container_is_stream */
    bool has_subtitles;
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
    bool has_ascending_pts; /* in the order of decoding; with B-frames, they are really dts */
    int64_t keyless_max;
    int64_t video_bytes;
    uint32_t delay; /* of the first frame, for B-frames */
};

/* Appends TAGS and AUDIO to `metadata`, which may be NULL. FILE_REFUSED, WEIR_ENOMEM. */
int file_survey(const struct file_source *source, const struct file_job *job,
                struct bytes *metadata, struct file_survey *ret_survey, struct error *err);
/* For video that is encoded: makes room for B-frames, and gives stills long segments. */
void file_survey_adapt_timing(struct file_survey *s);
uint32_t file_survey_frame_ticks(const struct file_survey *s);
bool file_survey_is_turned(const struct file_survey *s);

#endif
