#include "nodes/ingest/browser/refusals.h"

#include <string.h>

const char *browser_code_of(const char *text)
{
    static const struct {
        const char *beginning, *code;
    } codes[] = {
        {"An operator has ended", "held"},
        {"The broadcast was ended", "stopped"},
        {"The broadcast is already over", "cut_short"},
        {"Another encoder took over", "replaced"},
        {"Too many encoders", "busy"},
        {"This channel ", "suspended"},
    };
    for (size_t i = 0; i < sizeof(codes) / sizeof(codes[0]); i++) {
        if (strncmp(text, codes[i].beginning, strlen(codes[i].beginning)) == 0) {
            return codes[i].code;
        }
    }
    return PAGE_UNAVAILABLE;
}
