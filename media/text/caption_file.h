/* Reads SubRip and WebVTT files. A node does that only in a sandboxed process. */
#ifndef MEDIA_TEXT_CAPTION_FILE_H
#define MEDIA_TEXT_CAPTION_FILE_H

#include "media/text/caption_report.h"
#include "media/text/encoding.h"

/* Appends a valid list (base/text/cues.h) with at least one cue, and skips invalid cues. Changes
 * `text`, which is a result of encoding_decode. WEIR_EINVAL names the line; WEIR_ENOMEM. */
int caption_file_parse(char *text, struct bytes *list, struct caption_faults *ret_faults,
                       struct error *err);

/* Appends a report (caption_report.h), also for a refused file. WEIR_ENOMEM. */
int caption_file_convert(const struct code_pages *pages, const char *language, struct cursor file,
                         struct bytes *out);
/* The same as a process, like media_picture_main. The argument is LANGUAGE or =CODE_PAGE. */
int caption_file_main(unsigned long memory_bytes, const char *argument);

#endif
