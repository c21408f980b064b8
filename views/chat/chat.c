/* The chat view: its records and its memory. */
#include <stdlib.h>

#include "base/system/resources.h"
#include "views/chat/fold.h"
#include "views/chat/memory.h"

#define FILTER_BYTES        (32U << 20)
#define FILTER_MEMORY_SHARE 64 /* at most this part of a memory limit */

#define X(body, name, message, level) RECORD_ROW(chat_fold_##name)
CHAT_RECORD_MAP(X)
#undef X

#define X(body, name, message, level) {CHAT_BODY(body), level, chat_fold_##name##_row},
static const struct record_type types[] = {CHAT_RECORD_MAP(X)};
#undef X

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
                                                          : record->type->fold(&f, record->body);
    ret_event->verdict = rc > 0 ? (enum verdict)rc : VERDICT_OK;
    ret_event->detail = f.detail;
    return rc < 0 ? rc : 0;
}

static int memory_open(struct views *views, void **ret_state, struct error *err)
{
    struct resources resources;
    struct chat_memory *memory = calloc(1, sizeof(*memory));
    (void)views;
    if (memory == NULL) {
        return error_set(err, WEIR_ENOMEM, "views: chat");
    }
    resources_read(&resources);
    uint64_t share = resources.memory_bytes / FILTER_MEMORY_SHARE;
    tag_filters_init(&memory->filters, share > 0 && share < FILTER_BYTES ? share : FILTER_BYTES);
    bytes_init(&memory->value, FOLD_VALUE_MAX);
    bytes_init(&memory->page, FOLD_VALUE_MAX);
    *ret_state = memory;
    return 0;
}

/* A filter lacks the tags that were dropped before it was built. Those may be back now. */
static void memory_discard(void *state)
{
    struct chat_memory *memory = state;
    tag_filters_clear(&memory->filters);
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
    tag_filters_clear(&memory->filters);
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
