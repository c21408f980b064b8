/* Chooses the messages that viewers of a busy room get. Pure. */
#ifndef NODES_CHAT_SAMPLE_H
#define NODES_CHAT_SAMPLE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits/token_bucket.h"

/* Zeroed at first. */
struct sample {
    struct token_bucket bucket;
    int64_t told_ms;
    uint32_t skipped;
};
/* False: skip the message. A burst of two seconds passes. */
bool sample_admit(struct sample *s, uint32_t per_s, int64_t now_ms);
/* The number of skipped messages to report now; not 0 at most once a second. */
uint32_t sample_report(struct sample *s, int64_t now_ms);

#endif
