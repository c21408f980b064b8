/* Shared by the files of statistics, and the lifecycle fold that calls them.
 *
 * Sums are be64 live ms, be64 watch ms, be32 most viewers. That is version 1. Sums with reports of
 * players have version 2, and continue: be64 viewing ms, be64 stalled ms, be64 starts for each
 * class, u8 qualities, and for each of these be32 lines, be64 ms. */
#ifndef VIEWS_STATISTICS_PRIV_H
#define VIEWS_STATISTICS_PRIV_H

#include "proto/lifecycle.pb-c.h"
#include "views/lifecycle/priv.h"
#include "views/migrate.h"
#include "views/statistics/statistics.h"
#include "views/statistics/tables.h"

/* --- fold.c: 0, or an error of the store. The hooks do nothing below rules level 10 --- */
/* Each runs after its record is accepted and stored; the last one before the keys are deleted. */
int statistics_on_begin(struct lifecycle_fold *f);
int statistics_on_info(struct lifecycle_fold *f, const Weir__BroadcastInfo *m);
int statistics_on_end(struct lifecycle_fold *f);
int statistics_on_delete(struct lifecycle_fold *f, const struct lifecycle_broadcast *b);
int statistics_fold_playback(struct lifecycle_fold *f, const Weir__BroadcastPlayback *m);
int statistics_fold_erase(struct lifecycle_fold *f, const Weir__StatisticsErase *m);
extern const struct view_migration statistics_migration;

/* --- state.c --- */
/* Adds a time in which the number of viewers was constant. */
void statistics_sums_add(struct statistics_sums *sums, int64_t from_ms, int64_t until_ms,
                         uint32_t viewers);
/* As lifecycle_active_ms, but only from what is stored: a restart does not change it. */
int64_t statistics_active_ms(const struct lifecycle_channel *c);
int statistics_broadcast_decode(int64_t start_offset, const uint8_t *value, size_t len,
                                struct statistics_broadcast *ret_broadcast);
/* WEIR_ENOTFOUND. */
int statistics_broadcast_get(struct fold_txn *txn, const char *channel, int64_t start_offset,
                             struct statistics_broadcast *ret_broadcast);
int statistics_broadcast_put(struct fold_txn *txn, const char *channel,
                             const struct statistics_broadcast *broadcast);
/* An absent one is all zero. */
int statistics_month_get(struct fold_txn *txn, const char *channel, uint32_t month,
                         struct statistics_month *ret_month);
/* Adds to the stored one, and keeps the higher peak. */
int statistics_month_add(struct fold_txn *txn, const char *channel, uint32_t month,
                         const struct statistics_month *more);

#endif
