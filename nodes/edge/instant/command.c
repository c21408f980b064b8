#include "nodes/edge/instant/command.h"

#include <string.h>
#include <sys/param.h>

#include "base/text/strbuf.h"

#define COMMAND_COST_MS 50
/* A switch may open a link upstream, or repeat the pictures since a key frame. */
#define SWITCH_COST_MS   1000
#define COMMAND_BURST_MS 16000
#define FILL_COST_MS     16 /* 2 Mbit/s */
#define FILL_BURST_MS    ((int64_t)(INSTANT_PROBE_BYTES_MAX / INSTANT_FILL_BYTES) * FILL_COST_MS)

static const struct instant_command unknown = {.verb = INSTANT_UNKNOWN};

static struct instant_command parse_amount(enum instant_verb verb, const char *text, uint32_t max)
{
    uint64_t amount = 0;
    if (!edge_number_parse(text, UINT64_MAX, &amount)) {
        return unknown;
    }
    return (struct instant_command){.verb = verb, .amount = (uint32_t)MIN(amount, max)};
}

static struct instant_command parse_switch(const char *text)
{
    size_t n = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789");
    struct instant_command c = {.verb = INSTANT_SWITCH, .is_urgent = strcmp(text + n, " now") == 0};
    if (n == 0 || (text[n] != '\0' && !c.is_urgent) ||
        !str_copy_n(c.rendition, sizeof(c.rendition), text, n)) {
        return unknown;
    }
    return c;
}

struct instant_command instant_command_parse(const uint8_t *text, size_t n)
{
    char verb[INSTANT_COMMAND_MAX + 1];
    if (n == 0 || memchr(text, '\0', n) != NULL ||
        !str_copy_n(verb, sizeof(verb), (const char *)text, n)) {
        return unknown;
    }
    char *space = strchr(verb, ' ');
    if (space == NULL) {
        return unknown;
    }
    *space = '\0';
    if (strcmp(verb, "patience") == 0) {
        return parse_amount(INSTANT_PATIENCE, space + 1, INSTANT_PATIENCE_MS_MAX);
    }
    if (strcmp(verb, "probe") == 0) {
        return parse_amount(INSTANT_PROBE, space + 1, INSTANT_PROBE_BYTES_MAX);
    }
    if (strcmp(verb, "cues") == 0) {
        return parse_amount(INSTANT_CUES, space + 1, 1);
    }
    return strcmp(verb, "switch") == 0 ? parse_switch(space + 1) : unknown;
}

int64_t instant_budget_charge(struct instant_budget *b, enum instant_verb verb, int64_t now_ms)
{
    uint64_t cost_ms = verb == INSTANT_SWITCH ? SWITCH_COST_MS : COMMAND_COST_MS;
    token_bucket_charge(&b->commands, cost_ms, (uint64_t)now_ms);
    return (int64_t)token_bucket_debt(&b->commands, COMMAND_BURST_MS, (uint64_t)now_ms);
}

uint32_t instant_budget_take_fills(struct instant_budget *b, uint32_t bytes, int64_t now_ms)
{
    int64_t used_ms = (int64_t)token_bucket_used(&b->fills, (uint64_t)now_ms);
    int64_t wanted = (bytes + INSTANT_FILL_BYTES - 1) / INSTANT_FILL_BYTES;
    int64_t granted = MIN(wanted, (FILL_BURST_MS - used_ms) / FILL_COST_MS);
    token_bucket_charge(&b->fills, (uint64_t)granted * FILL_COST_MS, (uint64_t)now_ms);
    return (uint32_t)granted;
}
