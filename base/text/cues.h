/* Timed text: languages, cues, and lists of cues. Pure; any thread.
 *
 * A list has these entries, by ascending start. It is a part of records and of stored values, which
 * have the version and the checksum.
 *
 *   0  8  start, ms, big endian
 *   8  2  duration, ms, big endian
 *  10     the text, and a NUL */
#ifndef BASE_TEXT_CUES_H
#define BASE_TEXT_CUES_H

#include "base/bytes.h"

#define CUE_LANGUAGE_MAX     11
#define CUE_TEXT_MAX         1000 /* bytes */
#define CUE_DURATION_MS_MAX  60000
#define CUE_START_MS_MAX     (1ll << 40)
#define CUE_MINUTE_MS        60000
#define CUE_MINUTE_BYTES_MAX (32u << 10) /* of the entries that start in one minute */
#define CUE_FILE_BYTES_MAX   1000000     /* of the list that a file gives */

struct cue {
    int64_t start_ms, end_ms;
    const char *text; /* plain; borrowed */
};

/* A tag of BCP 47 in lower case, such as "de" or "pt-br". */
bool cue_language_valid(const char *tag);
/* Also takes capitals and '_'. False: it is no tag. */
bool cue_language_parse(const char *given, char ret_tag[CUE_LANGUAGE_MAX + 1]);

/* Copies UTF-8 without control characters, empty lines and repeated blanks. False: it is invalid or
 * too long. */
bool cue_text_clean(const char *given, char ret_text[CUE_TEXT_MAX + 1]);
/* True for a result of cue_text_clean, which may be empty. */
bool cue_text_valid(const char *text);

size_t cue_size(const struct cue *cue);
void cue_put(struct bytes *list, const struct cue *cue);
/* False at the end. After a broken entry, the cursor has failed too. */
bool cue_take(struct cursor *list, struct cue *ret_cue);
/* Checks the order, the texts and the limits. */
bool cue_list_valid(const uint8_t *list, size_t len);

#endif
