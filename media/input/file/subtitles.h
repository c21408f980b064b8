/* Collects a file's text subtitles while its video is read. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_SUBTITLES_H
#define MEDIA_INPUT_FILE_SUBTITLES_H

#include "media/input/file/survey.h"

struct file_subtitle_reader;

/* It becomes the observer of `demux`, which has just been opened. WEIR_ENOMEM. */
int file_subtitles_new(struct file_demux *demux, const struct file_survey *survey,
                       struct file_subtitle_reader **ret_reader);
void file_subtitles_free(struct file_subtitle_reader *r); /* may be NULL */
/* Reads the rest of the file, and appends SUBTITLES for the fullest track of each language. Returns
 * the number of tracks that are left out or incomplete; WEIR_ENOMEM. */
int file_subtitles_put(struct file_subtitle_reader *r, struct bytes *out);

#endif
