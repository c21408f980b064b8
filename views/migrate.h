/* Migrations change the layout of a view's state without a rebuild.
 *
 * A migration belongs to a level of fold rules. The record that raises a partition to that level
 * begins it and runs the first step. Each Migrate record runs another step: a rules record with
 * `migrate`, which nodes/maintenance/migrator.c writes. A step reads at most MIGRATE_KEYS_MAX
 * keys in order, and changes at most as many. It is part of the fold, so all nodes do the same.
 *
 * From its level on, the fold writes only the new layout. Readers accept both until the migration
 * is done. The migrations of a view run one after the other, in the order of its list. */
#ifndef VIEWS_MIGRATE_H
#define VIEWS_MIGRATE_H

#include "views/fold.h"

#define MIGRATE_KEYS_MAX       1000
#define MIGRATE_WRITES_PER_KEY 8

/* Stored: never renumber. */
enum migration_id {
    MIGRATION_CHANNELS,
    MIGRATION_ROLES,
    MIGRATION_BANS,
    MIGRATION_CLIPS,
    MIGRATION_PAYMENTS,
    MIGRATION_FOLLOWERS,
    MIGRATION_PIN,
    MIGRATION_ITEMS,
    MIGRATION_REPLAYS,
    MIGRATION_HELD,
    MIGRATION_LOG,
    MIGRATION_EFFECTS,
    MIGRATION_STATISTICS,
    MIGRATION_ERASURE_INDEX,
    MIGRATION_INVITES,
    MIGRATION_ADMISSIONS,
};

struct view_migration {
    enum migration_id id;
    uint32_t level;
    const struct view_table *table; /* that it reads; NULL: those of views/erasure/index.h */
    /* Changes at most MIGRATE_WRITES_PER_KEY keys, and no other one of the table. The key may
     * have the new layout already. */
    int (*rewrite)(const struct view_migration *migration, const struct stored_key *stored);
};

/* For the engine. The partition has just left `old_level`. */
int migrations_begin(const struct view_ops *ops, struct fold_txn *txn, uint32_t old_level,
                     int64_t now_ms);
/* WEIR_ENOTFOUND: none is pending. */
int migrations_step(const struct view_ops *ops, struct fold_txn *txn, int64_t now_ms);

/* 0: it has begun and is not done; WEIR_ENOTFOUND; or an error of the store. */
int migration_pending(struct fold_txn *txn, const struct view_migration *migration);

/* True while the partition needs a Migrate record. */
bool views_migrating(struct views *views, enum view_topic topic, uint32_t partition);
/* True when all partitions have this level, and those that this node holds have finished the
 * migrations up to it. */
bool views_migrated(struct views *views, enum view_topic topic, uint32_t level);
/* Grows with each step that this process folds. */
uint64_t views_migration_steps(const struct views *views);

#endif
