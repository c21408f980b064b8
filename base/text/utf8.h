/* UTF-8 as in RFC 3629: no surrogates, nothing overlong, up to U+10FFFF. Pure; any thread. */
#ifndef BASE_TEXT_UTF8_H
#define BASE_TEXT_UTF8_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes of the character at `text`, of which `left` (at least 1) may be read. 0: it is invalid. */
size_t utf8_length(const char *text, size_t left);
/* UTF-8 without NUL. */
bool utf8_valid(const char *text, size_t len);
/* `len` without a last character that is incomplete. */
size_t utf8_whole(const char *text, size_t len);
/* Decodes a valid character, whose utf8_length is `len`. */
uint32_t utf8_code_point(const char *character, size_t len);
/* C0, DEL, C1, the separators of lines and paragraphs, and the controls of writing direction. */
bool utf8_is_control(uint32_t code);
/* Copies as many whole characters as fit, and a NUL. Invalid bytes and control characters become
 * '?', so the copy is safe in JSON and in a terminal. Returns `out`. */
char *utf8_printable(char *out, size_t size, const char *text, size_t len);

#endif
