/* The texts that a viewer may send (docs/reference/instant.md), and the limits on them. Pure. */
#ifndef NODES_EDGE_INSTANT_COMMAND_H
#define NODES_EDGE_INSTANT_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits/token_bucket.h"
#include "media/package/path.h"

#define INSTANT_COMMAND_MAX     128 /* bytes */
#define INSTANT_PATIENCE_MS     1000
#define INSTANT_PATIENCE_MS_MAX 10000
#define INSTANT_PROBE_BYTES_MAX (512u << 10)
#define INSTANT_FILL_BYTES      4096u

enum instant_verb {
    INSTANT_UNKNOWN,
    INSTANT_PATIENCE,
    INSTANT_SWITCH,
    INSTANT_PROBE,
    INSTANT_CUES
};

struct instant_command {
    enum instant_verb verb;
    uint32_t amount;                        /* PATIENCE: ms; PROBE: bytes; CUES: 0 or 1 */
    char rendition[EDGE_RENDITION_MAX + 1]; /* SWITCH */
    bool is_urgent;                         /* SWITCH: with "now" */
};

/* Of one viewer. Starts as zero. */
struct instant_budget {
    struct token_bucket commands, fills;
};

/* A malformed command is INSTANT_UNKNOWN. */
struct instant_command instant_command_parse(const uint8_t *text, size_t n);
/* Charges a command. Returns the ms for which the viewer's next ones must not be read. */
int64_t instant_budget_charge(struct instant_budget *b, enum instant_verb verb, int64_t now_ms);
/* Returns the number of fills that a probe of this size gets, and charges them. */
uint32_t instant_budget_take_fills(struct instant_budget *b, uint32_t bytes, int64_t now_ms);

#endif
