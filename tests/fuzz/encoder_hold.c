/* The two stored values of a hold on encoders, one in each line. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/site/hold.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const char *text, const char *attempts)
{
    static const struct account_channel channel;
    struct setting_value value;
    struct hold hold, again;
    if (!hold_decode(text, attempts, &hold)) {
        return;
    }
    hold_encode(&hold, &value);
    if (!hold_decode(value.text, attempts, &again) ||
        hold_applies(&hold, &channel, HOLD_MS_MIN) != hold_applies(&again, &channel, HOLD_MS_MIN)) {
        abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = size > 0 ? strndup((const char *)data, size) : NULL;
    const char *line_end = text != NULL ? strchr(text, '\n') : NULL;
    if (line_end != NULL) {
        check(text, line_end + 1);
    }
    free(text);
    return 0;
}
