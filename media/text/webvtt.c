#include "media/text/webvtt.h"

#include <inttypes.h>

static void put_time(struct bytes *out, int64_t ms, const char *after)
{
    bytes_printf(out, "%02" PRId64 ":%02d:%02d.%03d%s", ms / 3600000, (int)(ms / 60000 % 60),
                 (int)(ms / 1000 % 60), (int)(ms % 1000), after);
}

void webvtt_put_cue(struct bytes *out, const struct cue *cue)
{
    put_time(out, cue->start_ms, " --> ");
    put_time(out, cue->end_ms, "\n");
    for (const char *c = cue->text; *c != '\0'; c++) {
        if (*c == '&') {
            bytes_put(out, "&amp;", 5);
        } else if (*c == '<' || *c == '>') {
            bytes_put(out, *c == '<' ? "&lt;" : "&gt;", 4);
        } else {
            bytes_put_u8(out, (uint8_t)*c);
        }
    }
    bytes_put(out, "\n\n", 2);
}
