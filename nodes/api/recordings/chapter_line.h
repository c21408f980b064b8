/* A chapter as people write it: "2:03 Title", "[1:02:03.5] - Title". Pure. */
#ifndef NODES_API_RECORDINGS_CHAPTER_LINE_H
#define NODES_API_RECORDINGS_CHAPTER_LINE_H

#include <stdint.h>

/* The title within `line`, which may be empty. NULL: the line is malformed. Callers first replace
 * tabs and line breaks with blanks. */
const char *chapter_line_parse(const char *line, int64_t *ret_ms);

#endif
