/* Any text as the times of a weekly event: it is written as it was read, and its starts ascend. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/site/schedule/event.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check(const struct schedule_event *e, const char *text)
{
    static const struct zone utc;
    char again[EVENT_TIMES_SIZE];
    event_times_format(e, again);
    assert(strcmp(again, text) == 0);
    int64_t last_ms = 0;
    for (int i = 0; i < 2 * EVENT_EXCEPTIONS_MAX; i++) {
        int64_t start_ms = event_start_after_ms(e, &utc, last_ms);
        assert(start_ms != EVENT_NEVER && start_ms - last_ms >= (int64_t)ZONE_DAY_S * 1000);
        last_ms = start_ms;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct schedule_event e = {.weekly = true};
    char *text = calloc(1, size + 1);
    if (text == NULL) {
        return 0;
    }
    memcpy(text, data, size);
    if (event_times_parse(&e, text)) {
        check(&e, text);
    }
    free(text);
    return 0;
}
