/* The budget of an address: limits the loop's time that its requests use. It counts time instead of
 * requests, so that cheap ones may come thousands of times a second: behind a reverse proxy all
 * viewers share one address. An address is an IPv4 address or an IPv6 /64, the network of one
 * customer.
 *
 * The table has a fixed size. When it is full, the entries that owe least are dropped. */
#ifndef NET_HTTP_BUDGET_H
#define NET_HTTP_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits/token_bucket.h"

#define HTTP_BUDGET_SETS    1024
#define HTTP_BUDGET_WAYS    4
#define HTTP_BUDGET_BURST_S 2 /* seconds' worth of time usable at once */

struct http_budget {
    uint32_t ms_per_s; /* 0: no limit */
    struct http_debt {
        uint64_t address;
        struct token_bucket bucket;
    } debts[HTTP_BUDGET_SETS][HTTP_BUDGET_WAYS];
};

/* For "1.2.3.4:5" or "[2001:db8::1]:5"; never 0. */
uint64_t http_budget_address(const char *peer);
/* False: the address must wait. */
bool http_budget_left(const struct http_budget *budget, uint64_t address, uint64_t now_ns);
void http_budget_charge(struct http_budget *budget, uint64_t address, uint64_t took_ns,
                        uint64_t now_ns);

/* Like http_charge, for work that can outlast its client. Otherwise an address could avoid its
 * budget by closing each connection. It is valid until the server is closed. Zeroed: nobody. */
struct http_payer {
    struct http_server *server;
    uint64_t address;
};
struct http_exchange;
/* `ex` may be NULL. */
struct http_payer http_payer_of(const struct http_exchange *ex);
void http_payer_charge(struct http_payer payer, uint64_t took_ns);

#endif
