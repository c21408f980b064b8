#include "clients/log/linger.h"

#include "clients/log/client_priv.h"

void linger_enable(struct weir_client *client, const char *topic, uint32_t period_ms)
{
    struct client_topic *t = client_topic_get(client, topic);
    if (t != NULL) {
        t->linger_ms = period_ms;
    }
}

uint32_t linger_count(struct linger_counts *linger, uint32_t period_ms, int64_t wall_ms)
{
    uint64_t period = (uint64_t)wall_ms / period_ms;
    if (period != linger->period) {
        linger->n_before = period == linger->period + 1 ? linger->n_records : 0;
        linger->n_records = 0;
        linger->period = period;
    }
    linger->n_records++;
    if (linger->n_before < LINGER_BUSY_RECORDS) {
        return 0;
    }
    return period_ms - (uint32_t)((uint64_t)wall_ms % period_ms);
}
