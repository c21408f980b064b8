/* The markup of SubRip and WebVTT. Pure; any thread. */
#ifndef MEDIA_TEXT_MARKUP_H
#define MEDIA_TEXT_MARKUP_H

#include "base/bytes.h"

/* Appends a line without its styles, and with character references resolved. Anything else in
 * brackets stays, such as "<laughs>". Errors stick in `out`. */
void markup_strip(const char *line, struct bytes *out);

#endif
