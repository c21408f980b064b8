/* Interface between the fold engine and its views (accounts.c, lifecycle.c, chat.c, ledger.c). Only
 * for views/.
 *
 * The engine prefixes keys of a view with topic and partition, so a fold only sees its own
 * partition's state. Reads include earlier writes of the same batch. Iteration is in byte order. */
#ifndef VIEWS_FOLD_H
#define VIEWS_FOLD_H

#include "base/bytes.h"
#include "views/schema/key.h"
#include "views/schema/record_type.h"
#include "views/views.h"

struct fold_txn; /* one partition's state with the batch's changes so far */

#define FOLD_VALUE_MAX (4u << 20)

/* Changes of keys so far. Only the difference within one record is the same on all nodes. */
uint64_t fold_writes(const struct fold_txn *txn);
/* The level of rules for this record (views/rules.h); in a read, the newest. */
uint32_t fold_rules(const struct fold_txn *txn);
enum view_topic fold_topic(const struct fold_txn *txn);
uint32_t fold_partition(const struct fold_txn *txn);
/* Of the record that is being folded. */
int64_t fold_offset(const struct fold_txn *txn);
/* The view's state in memory (struct view_ops). */
void *fold_state(const struct fold_txn *txn);
/* An entry that a scan has found (views/schema/entry.h). It is valid during the callback. */
struct stored_key {
    struct fold_txn *txn;
    const struct table_key *parts;
    const uint8_t *value;
    size_t value_len;
    int64_t now_ms; /* only in a migration: append time of the step's record */
};
typedef int (*fold_iter_cb)(void *data, const struct stored_key *kv);

/* Memory for decoded records and outcomes: zeroed, freed by the engine after the record's listeners
 * have run (in a read: by views_read_end). NULL: out of memory. */
void *fold_alloc(struct fold_txn *txn, size_t size);
/* The same memory as protobuf-c's allocator for weir__x__unpack; its results need no free. */
struct ProtobufCAllocator *fold_allocator(struct fold_txn *txn);
/* Call it when weir__x__unpack returns NULL. 0: the bytes are malformed, and the record is
 * rejected; WEIR_ENOMEM: out of memory. */
int fold_unpack_failed(const struct fold_txn *txn);

struct fold_record {
    uint32_t partition;
    int64_t offset;
    int64_t append_ms;
    const uint8_t *value;
    size_t len;
    const void *message;            /* decoded */
    const struct record_type *type; /* NULL: malformed */
    const void *body;
    void *outcome; /* zeroed, of outcome_size */
};

struct view_ops {
    enum view_topic topic;
    /* Frozen: another number drops the topic's state, which a trimmed log can't restore. Layouts
     * change by `migrations`. */
    uint32_t version;
    const struct ProtobufCMessageDescriptor *message; /* of its records */
    size_t bytes_max;                                 /* longer records are malformed */
    size_t outcome_size;
    const struct record_type *types;
    unsigned n_types;
    /* In-memory state of the view (caches, indexes over the stored state); all three may be NULL.
     * `load` rebuilds it from the store, with a read-only txn, once per partition before its first
     * record. It runs again after a failed batch (a store error), and then replaces the changes
     * that `fold` made in memory for that partition. */
    int (*open)(struct views *views, void **ret_state, struct error *err);
    int (*load)(void *state, uint32_t partition, struct fold_txn *txn, struct error *err);
    void (*close)(void *state);
    /* A batch has failed, so none of its changes is stored. May be NULL. */
    void (*discard)(void *state);
    /* Folds one decoded record: changes go into txn, the verdict into the event. A negative return
     * stops the partition (views/stop/stop.h): only for errors, never for bad records. */
    int (*fold)(void *state, struct fold_txn *txn, const struct fold_record *record,
                struct view_event *ret_event, struct error *err);
    /* Its own tables, ending with NULL. Erasure visits them in this order, which is a fold rule. */
    const struct view_table *const *tables;
    /* Changes of the layout (views/migrate.h), ending with NULL. May be NULL. */
    const struct view_migration *const *migrations;
};
extern const struct view_ops accounts_view, lifecycle_view, chat_view, ledger_view, private_view;

/* For queries outside a fold: a read-only txn on the newest committed state. WEIR_EUNAVAILABLE:
 * partitions still unknown; WEIR_ENOMEM. */
int views_read_begin(struct views *views, enum view_topic topic, uint32_t partition,
                     struct fold_txn **ret_txn);
/* The same for the partition of a record's key. */
int views_read_key(struct views *views, enum view_topic topic, const char *key,
                   struct fold_txn **ret_txn);
/* The same for a user or a channel. WEIR_ENOTFOUND: it is no name. */
int views_read_name(struct views *views, enum view_topic topic, const char *name,
                    struct fold_txn **ret_txn);
void views_read_end(struct fold_txn *txn);
void *views_state(struct views *views, enum view_topic topic);

#endif
