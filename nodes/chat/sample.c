#include "nodes/chat/sample.h"

#define BURST_US 2000000

bool sample_admit(struct sample *s, uint32_t per_s, int64_t now_ms)
{
    uint64_t now_us = (uint64_t)now_ms * 1000;
    if (token_bucket_used(&s->bucket, now_us) >= BURST_US) {
        s->skipped++;
        return false;
    }
    token_bucket_charge(&s->bucket, 1000000 / per_s, now_us);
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
