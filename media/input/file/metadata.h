/* A file's date, title, description, cover, audio tracks and chapters, as frames of wire.h. Errors
 * stick in `out`. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_METADATA_H
#define MEDIA_INPUT_FILE_METADATA_H

#include "media/input/file/survey.h"

/* For titles that are not UTF-8, which are otherwise dropped. Call it once, before the sandbox. */
void file_metadata_load_code_pages(void);
/* TAGS, any DESCRIPTION, and each AUDIO. `d` has read the whole file. */
void file_metadata_put(struct bytes *out, const struct file_demux *d);
/* COVER, if the file has one that can be read. */
void file_cover_put(struct bytes *out, const struct file_demux *d);
/* Each CHAPTER. Returns how many are left out. */
uint32_t file_chapters_put(struct bytes *out, const AVFormatContext *format,
                           const struct file_survey *survey);
/* False: the file names none. */
bool file_language_of(const AVStream *stream, char ret_tag[CUE_LANGUAGE_MAX + 1]);

#endif
