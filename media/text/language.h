/* The language codes of media files. Pure; any thread. */
#ifndef MEDIA_TEXT_LANGUAGE_H
#define MEDIA_TEXT_LANGUAGE_H

#include "base/text/cues.h"

/* As cue_language_parse, but with the two-letter code that BCP 47 requires where there is one:
 * "ger" and "deu" become "de", and "por_BR" becomes "pt-br". */
bool language_canonical(const char *given, char ret_tag[CUE_LANGUAGE_MAX + 1]);

#endif
