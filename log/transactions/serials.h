/* A serial for each of some producers. Any thread; no state. */
#ifndef LOG_TRANSACTIONS_SERIALS_H
#define LOG_TRANSACTIONS_SERIALS_H

#include <stddef.h>
#include <stdint.h>

struct producer_serial {
    int64_t producer_id;
    uint64_t serial; /* from 1 */
};

/* All zero: empty. */
struct serials {
    struct producer_serial *at; /* by producer id */
    size_t n, cap;
};

void serials_close(struct serials *list);
/* 0: it has none. */
uint64_t serials_get(const struct serials *list, int64_t producer_id);
/* Adds or replaces it. WEIR_ENOMEM. */
int serials_put(struct serials *list, int64_t producer_id, uint64_t serial);

#endif
