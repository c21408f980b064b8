#include "nodes/chat/sample.h"

#define BURST_US 2000000

bool sample_admit(struct sample *s, uint32_t per_s, int64_t now_ms)
{
    int64_t now_us = now_ms * 1000;
    if (s->due_us - BURST_US >= now_us) {
        s->skipped++;
        return false;
    }
    s->due_us = (s->due_us > now_us ? s->due_us : now_us) + 1000000 / per_s;
    return true;
}

uint32_t sample_report(struct sample *s, int64_t now_ms)
{
    uint32_t n = s->skipped;
    if (n == 0 || now_ms - s->told_ms < 1000) {
        return 0;
    }
    s->skipped = 0;
    s->told_ms = now_ms;
    return n;
}
