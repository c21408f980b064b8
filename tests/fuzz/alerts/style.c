/* Any text as the style and as the text of an alert. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/site/alerts/style.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    struct error err = {0};
    json_t *style = NULL;
    if (text == NULL) {
        return 0;
    }
    if ((alert_style_parse(text, &style, &err) == 0) != json_is_object(style)) {
        abort();
    }
    (void)alert_text_check(text, "{name} {viewers}", &err);
    json_decref(style);
    free(text);
    return 0;
}
