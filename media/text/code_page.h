/* Decodes text that is not Unicode, and guesses its code page. One thread per struct. */
#ifndef MEDIA_TEXT_CODE_PAGE_H
#define MEDIA_TEXT_CODE_PAGE_H

#include <iconv.h>

#include "base/bytes.h"

#define CODE_PAGES_MAX 32
#define TEXT_DAMAGE    0xff /* replaces what can't be decoded; it is never valid in UTF-8 */

struct code_pages {
    struct code_page {
        const char *name; /* borrowed */
        iconv_t decoder;
    } all[CODE_PAGES_MAX];
    unsigned n;
};
/* Opens the named one, or with NULL all that can be guessed. It loads libraries, so call it before
 * the sandbox. False: the system does not know the name. */
bool code_pages_open(const char *name, struct code_pages *ret_pages);
void code_pages_close(struct code_pages *pages);

/* Appends the file as UTF-8, and returns the name of the code page that fits the language and the
 * text best. Errors stick in `out`. */
const char *code_pages_decode(const struct code_pages *pages, const char *language,
                              struct cursor file, struct bytes *out);

#endif
