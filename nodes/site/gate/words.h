/* What a message contains, for room modes and filters. Texts are valid UTF-8. Pure. */
#ifndef NODES_SITE_GATE_WORDS_H
#define NODES_SITE_GATE_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The text as it is compared: NFKC, case folded, without invisible characters, with single spaces
 * between words. The caller frees it. NULL: out of memory. */
char *words_normal(const char *text);
/* The text in the forms NFC or NFD, otherwise the same. */
char *words_composed(const char *text, bool composed);
/* `normal` is a result of words_normal. */
/* The text as it reads, where its spelling hides that: without marks that decorate letters, and
 * with letters of another script replaced by those that they resemble. The caller frees it. NULL:
 * it reads as it is spelled, or out of memory. */
char *words_unmasked(const char *normal);
/* The same, and in the order in which the direction controls of `text` show it. */
char *words_as_read(const char *text, const char *normal);
uint64_t words_digest(const char *normal);
bool words_have_link(const char *text, const char *normal);
/* True when a word may start or end at this byte. That is everywhere in scripts without spaces. */
bool words_boundary(const char *normal, size_t at);

/* Removes blanks and invisible characters from the end. */
void words_trim_end(char *text);
/* True for a character that takes space and shows nothing, though Unicode calls it no space. */
bool words_is_filler(int32_t c);
/* A filler, a space of any width, or a separator of lines or paragraphs. */
bool words_is_blank(int32_t c);
/* The length of ":name:" at the start of `text`; 0: it is no such code. */
size_t words_emote_len(const char *text);
/* The length of a space or a part of an emoji at the start of `text`; 0: it is neither. */
size_t words_emoji_len(const char *text);

#endif
