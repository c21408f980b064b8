/* Reads SubRip and WebVTT files. A node does that only in `weir captions:CODE_PAGE`, which is
 * sandboxed. */
#ifndef MEDIA_TEXT_CAPTION_FILE_H
#define MEDIA_TEXT_CAPTION_FILE_H

#include "media/text/encoding.h"

/* Appends a valid list (base/text/cues.h) with at least one cue. Changes `text`, which is a result
 * of encoding_decode. WEIR_EINVAL names the line; WEIR_ENOMEM. */
int caption_file_parse(char *text, struct bytes *list, struct error *err);

/* Fills `out` with the file's encoding, a NUL, and the list. For a bad file, it has the reason and
 * a NUL. WEIR_ENOMEM. */
int caption_file_convert(const struct code_page *page, struct cursor file, struct bytes *out);
/* The same as a process, like media_picture_main. */
int caption_file_main(unsigned long memory_bytes, const char *code_page);

#endif
