/* What a message contains, for room modes and filters. Texts are valid UTF-8. Pure. */
#ifndef NODES_COMMON_GATE_WORDS_H
#define NODES_COMMON_GATE_WORDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The text as it is compared: NFKC, case folded, without invisible characters, with single spaces
 * between words. The caller frees it. NULL: out of memory. */
char *words_normal(const char *text);
/* These take normal text. */
uint64_t words_digest(const char *normal);
bool words_have_link(const char *normal);
/* True when a word may start or end at this byte. That is everywhere in scripts without spaces. */
bool words_boundary(const char *normal, size_t at);

/* The length of ":name:" at the start of `text`; 0: it is no such code. */
size_t words_emote_len(const char *text);
/* The length of a space or a part of an emoji at the start of `text`; 0: it is neither. */
size_t words_emoji_len(const char *text);

#endif
