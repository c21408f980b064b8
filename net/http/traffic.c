#include "net/http/traffic.h"

#include <string.h>

#include "base/address.h"
#include "base/map.h"
#include "net/http/budget.h"

#define WORD_BITS 64
#define WORDS     1024

static _Thread_local struct {
    uint64_t sent_bytes;
    uint64_t period_ns;                       /* when the present one began */
    uint64_t troubled[WORDS], earlier[WORDS]; /* a bit for each hash of an address */
} traffic;

void traffic_count_sent(size_t bytes)
{
    traffic.sent_bytes += bytes;
}

uint64_t traffic_sent_bytes(void)
{
    return traffic.sent_bytes;
}

void traffic_note_trouble(const char *peer)
{
    if (strcmp(peer, ENV_PEER_UNIX) == 0) {
        return;
    }
    const uint64_t address = http_budget_address(peer);
    const uint32_t bit = map_hash(&address, sizeof(address)) % (WORDS * WORD_BITS);
    traffic.troubled[bit / WORD_BITS] |= UINT64_C(1) << bit % WORD_BITS;
}

unsigned traffic_count_troubled(uint64_t now_ns)
{
    if (now_ns - traffic.period_ns >= TRAFFIC_PERIOD_NS) {
        traffic.period_ns = now_ns;
        memcpy(traffic.earlier, traffic.troubled, sizeof(traffic.earlier));
        memset(traffic.troubled, 0, sizeof(traffic.troubled));
    }
    unsigned n = 0;
    for (unsigned i = 0; i < WORDS; i++) {
        n += (unsigned)__builtin_popcountll(traffic.troubled[i] | traffic.earlier[i]);
    }
    return n;
}
