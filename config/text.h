/* The text of configuration files: encodings, quotes, comments and units. */
#ifndef CONFIG_TEXT_H
#define CONFIG_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define CONFIG_LINE_MAX 8192

/* Converts `n` bytes of a file, followed by a zero byte, to UTF-8 lines that end in \n. Decodes
 * UTF-16, skips a byte-order mark, turns lone carriage returns into line ends, and removes the marks of newer_options.h. The caller frees the
 * text. WEIR_ECONFIG: not a text. */
int config_text_decode(const char *file, const char *data, size_t n, char **ret_text,
                       struct error *err);

/* Reads a file of up to 1 MiB, and decodes it. */
int config_text_read(const char *path, char **ret_text, struct error *err);

/* Cuts white space off both ends, no-break and zero-width spaces too when `wide`. */
char *config_text_trim(char *text, bool wide);

/* Cuts a line at its comment: a # at the start of the line or after white space. Returns the
 * comment without its #, or NULL. */
char *config_text_comment(char *line);

/* Returns the text between quotes if `text`, up to a comment, is quoted; else NULL. Quotes may be
 * straight or typographic. `text` is cut. */
char *config_text_unquote(char *text);

/* True when it has invisible characters, or some that only look like a space. */
bool config_text_hides(const char *text);

/* Replaces such characters by spaces. */
void config_text_show(char *text);

/* Unit of a number, from the end of the option's name: retain_ms, segment_mib, ring_kib. */
enum config_unit {
    CONFIG_UNIT_NONE,
    CONFIG_UNIT_MS,
    CONFIG_UNIT_DAYS,
    CONFIG_UNIT_KIB,
    CONFIG_UNIT_MIB,
    CONFIG_UNIT_GIB,
};
enum config_unit config_unit_of(const char *option);

/* A whole number in [min, max], or one with a unit: "2s" of milliseconds is 2000, "1.5G" of MiB is
 * 1536. Sizes are powers of 1024. */
int config_text_number(const char *text, enum config_unit unit, uint64_t min, uint64_t max,
                       uint64_t *ret_value, struct error *err);

#endif
