/* The lines and attribute lists that RTSP, SDP and HLS have in common. Pure. */
#ifndef MEDIA_INPUT_PULL_TEXT_H
#define MEDIA_INPUT_PULL_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Cuts the next line off `*rest`, without blanks around it. NULL: there is none. */
char *line_next(char **rest);
/* The text behind the prefix, which may have any case, and behind blanks. NULL: another start. */
const char *line_after(const char *line, const char *prefix);
/* The next separator outside quotes, or the end of the text. */
const char *line_item_end(const char *item, char separator);
/* Finds NAME=VALUE or NAME="VALUE" in a list. False: absent or too long; the value is then "". */
bool line_attribute(const char *list, char separator, const char *name, char *ret_value,
                    size_t size);
uint32_t line_number(const char *list, char separator, const char *name, uint32_t otherwise);
/* Reads pairs of hexadecimal digits, and returns their number. */
size_t line_hex(const char *text, uint8_t *ret_bytes, size_t size);

#endif
