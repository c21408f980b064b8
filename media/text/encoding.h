/* Turns a text file into UTF-8 with line feeds. Any thread. */
#ifndef MEDIA_TEXT_ENCODING_H
#define MEDIA_TEXT_ENCODING_H

#include <iconv.h>

#include "base/bytes.h"
#include "base/error.h"

#define ENCODING_NAME_MAX 24

/* The code page in which Windows saves this language. */
const char *encoding_of_language(const char *tag);
bool encoding_name_valid(const char *name);

/* The encoding of files that are not Unicode. */
struct code_page {
    const char *name; /* borrowed */
    iconv_t decoder;
};
/* It loads a library, so call it before the sandbox. False: the system does not know the name. */
bool code_page_open(const char *name, struct code_page *ret_page);
void code_page_close(struct code_page *page);

/* Fills `out`, which then ends with its only NUL. WEIR_EINVAL names the line; WEIR_ENOMEM. */
int encoding_decode(const struct code_page *page, struct cursor file, struct bytes *out,
                    const char **ret_encoding, struct error *err);
/* Appends a valid code point. */
void encoding_put_utf8(struct bytes *out, uint32_t code);

#endif
