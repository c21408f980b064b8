#include "net/http/budget.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/bytes.h"
#include "base/text/strbuf.h"

#define HOST_BYTES 64

uint64_t http_budget_address(const char *peer)
{
    char host[HOST_BYTES];
    uint8_t ip[16];
    const char *colon = strrchr(peer, ':');
    size_t n = colon != NULL ? (size_t)(colon - peer) : strlen(peer);
    bool brackets = n >= 2 && peer[0] == '[' && peer[n - 1] == ']';
    if (!str_copy_n(host, sizeof(host), peer + brackets, brackets ? n - 2 : n)) {
        return 1;
    }
    if (inet_pton(AF_INET, host, ip) == 1) {
        return (uint64_t)1 << 32 | load_be32(ip);
    }
    if (inet_pton(AF_INET6, host, ip) != 1) {
        return 1;
    }
    bool mapped = load_be64(ip) == 0 && load_be32(ip + 8) == 0xffff; /* ::ffff:1.2.3.4 */
    uint64_t customer = load_be64(ip);
    return mapped ? (uint64_t)1 << 32 | load_be32(ip + 12) : customer != 0 ? customer : 2;
}

static struct http_debt *set_of(const struct http_budget *b, uint64_t address)
{
    uint64_t h = address * 0x9e3779b97f4a7c15u;
    return (struct http_debt *)(uintptr_t)b->debts[(h >> 32) % HTTP_BUDGET_SETS];
}

bool http_budget_left(const struct http_budget *b, uint64_t address, uint64_t now_ns)
{
    const struct http_debt *set = set_of(b, address);
    for (unsigned i = 0; i < HTTP_BUDGET_WAYS && b->ms_per_s > 0; i++) {
        if (set[i].address == address) {
            return token_bucket_used(&set[i].bucket, now_ns) <= HTTP_BUDGET_BURST_S * 1000000000ULL;
        }
    }
    return true;
}

void http_budget_charge(struct http_budget *b, uint64_t address, uint64_t took_ns, uint64_t now_ns)
{
    struct http_debt *set = set_of(b, address), *d = &set[0];
    if (b->ms_per_s == 0) {
        return;
    }
    for (unsigned i = 0; i < HTTP_BUDGET_WAYS && d->address != address; i++) {
        if (set[i].address == address || set[i].bucket.full_at < d->bucket.full_at) {
            d = &set[i];
        }
    }
    if (d->address != address) {
        *d = (struct http_debt){.address = address};
    }
    token_bucket_charge(&d->bucket, took_ns * 1000 / b->ms_per_s, now_ns);
}
