/* Turns a text file into UTF-8 with line feeds. Any thread. */
#ifndef MEDIA_TEXT_ENCODING_H
#define MEDIA_TEXT_ENCODING_H

#include "base/error.h"
#include "media/text/code_page.h"

#define ENCODING_NAME_MAX 24

bool encoding_name_valid(const char *name);

/* Fills `out`, which then ends with its only NUL. Invalid characters become TEXT_DAMAGE. `pages`
 * and `language` apply if the file is not Unicode. WEIR_EINVAL names the line; WEIR_ENOMEM. */
int encoding_decode(const struct code_pages *pages, const char *language, struct cursor file,
                    struct bytes *out, const char **ret_encoding, struct error *err);
/* Appends a valid code point. */
void encoding_put_utf8(struct bytes *out, uint32_t code);

#endif
