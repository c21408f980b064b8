/* The chat view: its records and its memory. */
#include <stdlib.h>

#include "base/system/memory.h"
#include "views/chat/fold.h"
#include "views/chat/memory.h"
#include "views/receipts/receipts.h"

#define FILTER_BYTES (32U << 20)

#define RECORD_BODY(name) WEIR__CHAT_RECORD__BODY_##name
#define RECORDS(X)                                                                                 \
    X(MESSAGE, 1, chat_fold_message, RESTORE_UNDO, EVENT_SHOWN)                                    \
    X(BAN, 1, chat_fold_ban, RESTORE_KEEP, EVENT_SHOWN)                                            \
    X(UNBAN, 1, chat_fold_unban, RESTORE_SPECIAL, EVENT_SHOWN)                                     \
    X(DELETE, 1, chat_fold_delete, RESTORE_KEEP, EVENT_SHOWN)                                      \
    /* A restore keeps it, or a deleted tip would be announced again. */                           \
    X(NOTICE, 1, chat_fold_notice, RESTORE_KEEP, EVENT_SHOWN)                                      \
    X(SLOW, 1, chat_fold_slow, RESTORE_UNDO, EVENT_SHOWN)                                          \
    X(RESTORE, 2, chat_fold_restore, RESTORE_SPECIAL, EVENT_SHOWN)                                 \
    X(SET, 2, chat_fold_set, RESTORE_UNDO, EVENT_SHOWN)                                            \
    X(PIN, 6, chat_fold_pin, RESTORE_UNDO, EVENT_SHOWN)                                            \
    X(PURGE, 6, chat_fold_purge, RESTORE_KEEP, EVENT_SHOWN)                                        \
    X(REVIEW, 6, chat_fold_review, RESTORE_SPECIAL, EVENT_INDIRECT)                                \
    /* These two are only for moderators. */                                                       \
    X(FILTER, 6, chat_fold_filter, RESTORE_UNDO, EVENT_NONE)                                       \
    X(BAN_LIST, 6, chat_fold_ban_list, RESTORE_SPECIAL, EVENT_NONE)                                \
    X(EMOTE, 6, chat_fold_emote, RESTORE_SPECIAL, EVENT_SHOWN)                                     \
    /* A restore keeps it, or the bans that it took back would return. */                          \
    X(UNDO, 6, chat_fold_undo, RESTORE_KEEP, EVENT_SHOWN)                                          \
    X(CONTEST, 6, chat_fold_contest, RESTORE_UNDO, EVENT_SHOWN)                                    \
    /* No event tells how a user has voted, or who watches. */                                     \
    X(VOTE, 6, chat_fold_vote, RESTORE_UNDO, EVENT_NONE)                                           \
    X(DECIDE, 6, chat_fold_decide, RESTORE_UNDO, EVENT_INDIRECT)                                   \
    X(TALLY, 6, chat_fold_tally, RESTORE_UNDO, EVENT_INDIRECT)                                     \
    X(WATCH, 6, chat_fold_watch, RESTORE_UNDO, EVENT_NONE)                                         \
    X(RAID, 6, chat_fold_raid, RESTORE_UNDO, EVENT_SHOWN)                                          \
    /* After a restore, the bridge copies the events that remain. */                               \
    X(COPY, 6, chat_fold_copy, RESTORE_UNDO, EVENT_SHOWN)                                          \
    X(ERASE, 8, chat_fold_erase, RESTORE_SPECIAL, EVENT_OWN)                                       \
    X(ERASE_USER, 9, chat_fold_erase_user, RESTORE_SPECIAL, EVENT_OWN)                             \
    X(EXPIRE, 9, chat_fold_expire, RESTORE_KEEP, EVENT_NONE)                                       \
    /* Restored nodes drop the replays again. */                                                   \
    X(DROP_REPLAY, 9, chat_fold_drop_replay, RESTORE_UNDO, EVENT_NONE)                             \
    X(COMBINED, 9, chat_fold_combined, RESTORE_UNDO, EVENT_NONE)                                   \
    /* Only for moderators. A restore keeps it, like the removal that it notes. */                 \
    X(STAGE_ACTION, 16, chat_fold_stage_action, RESTORE_KEEP, EVENT_NONE)

RECORDS(RECORD_FOLD)
static const struct record_type types[] = {RECORDS(RECORD_TYPE)};

static int fold_once(struct chat_fold *f, const Weir__RequestMark *mark)
{
    int rc = receipt_judge(f->txn, f->room, mark, f->now_ms, &f->detail);
    if (rc != 0) {
        return rc;
    }
    rc = f->record->type->fold(f, f->record->body);
    if (rc != 0 || f->detail != 0) { /* an undo that needs more records has not acted yet */
        return rc;
    }
    return receipt_put(f->txn, f->room, mark, f->record->offset, f->now_ms);
}

static int chat_fold(void *state, struct fold_txn *txn, const struct fold_record *record,
                     struct view_event *ret_event, struct error *err)
{
    const Weir__ChatRecord *m = record->message;
    struct chat_fold f = {.txn = txn,
                          .record = record,
                          .room = m->room,
                          .now_ms = record->append_ms,
                          .outcome = record->outcome};
    (void)state;
    (void)err;
    f.outcome->room = m->room;
    int rc = record->type == NULL || !name_valid(m->room) ? VERDICT_MALFORMED
                                                          : fold_once(&f, m->request);
    ret_event->verdict = rc > 0 ? (enum verdict)rc : VERDICT_OK;
    ret_event->detail = f.detail;
    return rc < 0 ? rc : 0;
}

static int memory_open(struct views *views, void **ret_state, struct error *err)
{
    struct chat_memory *memory = calloc(1, sizeof(*memory));
    (void)views;
    if (memory == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: chat");
    }
    tag_filters_init(&memory->filters, memory_fit(FILTER_BYTES));
    bytes_init(&memory->value, FOLD_VALUE_MAX);
    bytes_init(&memory->page, FOLD_VALUE_MAX);
    *ret_state = memory;
    return 0;
}

/* A filter lacks the tags that were dropped before it was built. Those may be back now. */
static void memory_discard(void *state)
{
    struct chat_memory *memory = state;
    lru_clear(&memory->filters);
}

static int memory_load(void *state, uint32_t partition, struct fold_txn *txn, struct error *err)
{
    (void)partition;
    (void)txn;
    (void)err;
    memory_discard(state);
    return 0;
}

static void memory_close(void *state)
{
    struct chat_memory *memory = state;
    lru_clear(&memory->filters);
    bytes_close(&memory->value);
    bytes_close(&memory->page);
    free(memory);
}

const struct view_ops chat_view = {
    .topic = VIEW_CHAT,
    .version = 3,
    .message = &weir__chat_record__descriptor,
    .bytes_max = 8192,
    .outcome_size = sizeof(struct chat_outcome),
    .types = types,
    .n_types = sizeof(types) / sizeof(types[0]),
    .open = memory_open,
    .load = memory_load,
    .close = memory_close,
    .discard = memory_discard,
    .fold = chat_fold,
    .tables = chat_tables,
    .migrations = chat_migrations,
};
