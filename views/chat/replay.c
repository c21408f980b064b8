#include "views/chat/replay.h"

#include "views/chat/fold.h"

#define KEPT_BITS 8 /* a step's value: messages << KEPT_BITS | those that are kept */

/* In chat_replay_times, items in blocks share the key of the first one in their second: a run. */
#define RUN_VERSION 1
#define RUN_HEAD    1
#define RUN_ROW     10
#define RUN_MS      1000

struct counting {
    int64_t kept_max;
    bool is_kept;
};

static int64_t count_message(void *data, int64_t counts)
{
    struct counting *c = data;
    counts = counts < 0 ? 0 : counts;
    c->is_kept = counts % (1 << KEPT_BITS) < c->kept_max;
    return counts + (1 << KEPT_BITS) + c->is_kept;
}

int chat_replay_add(struct chat_fold *f, const Weir__ChatRecord *r, uint8_t *flags)
{
    struct counting c = {.kept_max = (f->now_ms % CHAT_STEP_MS / 1000 + 1) * CHAT_REPLAY_PER_S};
    bool message = r->body_case == CHAT_BODY(MESSAGE);
    if (fold_rules(f->txn) < VIEW_RULES_7 || (!message && r->body_case != CHAT_BODY(NOTICE))) {
        return 0;
    }
    int rc = view_update_number(f->txn, KEY(chat_replay_steps, f->room, f->now_ms / CHAT_STEP_MS),
                                count_message, &c);
    *flags |= c.is_kept ? CHAT_REPLAYED : 0;
    return rc;
}

static int index_by_time(struct chat_fold *f, struct chat_room *room, bool is_in_block)
{
    uint8_t run[RUN_HEAD + RUN_ROW] = {RUN_VERSION};
    int64_t ms = room->blocks.run_ms, offset = room->blocks.run_offset;
    bool continues =
        is_in_block && offset != 0 && f->now_ms >= ms && f->now_ms / RUN_MS == ms / RUN_MS;
    if (!continues) {
        room->blocks.run_ms = ms = f->now_ms;
        offset = f->record->offset;
        room->blocks.run_offset = is_in_block ? offset : 0;
    }
    const struct table_key *key = KEY(chat_replay_times, f->room, ms, offset);
    store_be16(run + RUN_HEAD, (uint16_t)(f->now_ms - ms));
    store_be64(run + RUN_HEAD + 2, (uint64_t)f->record->offset);
    if (!continues) {
        return view_write(f->txn, key, run, is_in_block ? sizeof(run) : 0);
    }
    int len = view_append(f->txn, key, run + RUN_HEAD, RUN_ROW);
    if (len == RUN_ROW) { /* the run has just been dropped */
        return view_write(f->txn, key, run, sizeof(run));
    }
    return len < 0 ? len : 0;
}

int chat_replay_index(struct chat_fold *f, struct chat_room *room, const struct chat_item *item,
                      bool is_in_block)
{
    int rc = index_by_time(f, room, is_in_block);
    return rc == 0 ? chat_author_index(f, item, true) : rc;
}

int chat_run_each(const struct stored_key *kv, bool reverse, chat_run_cb cb, void *data)
{
    int64_t ms = stored_number(kv, "ms");
    size_t n = kv->value_len / RUN_ROW;
    if (kv->value_len == 0) {
        return cb(data, ms, stored_number(kv, "offset"));
    }
    int rc = kv->value_len % RUN_ROW == RUN_HEAD && kv->value[0] == RUN_VERSION ? 0 : WEIR_ECORRUPT;
    for (size_t i = 0; rc == 0 && i < n; i++) {
        const uint8_t *row = kv->value + RUN_HEAD + (reverse ? n - 1 - i : i) * RUN_ROW;
        rc = cb(data, ms + load_be16(row), (int64_t)load_be64(row + 2));
    }
    return rc;
}

int chat_step_count(struct chat_fold *f, int64_t ms, int64_t *ret_count)
{
    int64_t counts = 0;
    int rc = view_get_number(f->txn, KEY(chat_replay_steps, f->room, ms / CHAT_STEP_MS), &counts);
    *ret_count = counts < 0 ? 0 : counts >> KEPT_BITS;
    return rc;
}

struct walk {
    struct fold_txn *txn;
    bool reverse;
    const char *room;
    int64_t from_ms, to_ms;
    chat_item_cb item;
    chat_step_cb step;
    void *data;
    int rc;
};

static int visit_item(void *data, int64_t ms, int64_t offset)
{
    struct walk *w = data;
    struct chat_item item;
    if (ms < w->from_ms || ms >= w->to_ms) { /* the first run may begin outside */
        return w->reverse ? ms < w->from_ms : ms >= w->to_ms;
    }
    w->rc = chat_item_get(w->txn, w->room, offset, &item);
    return w->rc = w->rc == 0 && item.record != NULL ? w->item(w->data, &item) : w->rc;
}

static int visit_run(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    w->txn = kv->txn;
    return chat_run_each(kv, w->reverse, visit_item, w);
}

static int visit_step(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    int64_t ms = stored_number(kv, "step") * CHAT_STEP_MS;
    return w->rc = kv->value_len != 8
                       ? WEIR_ECORRUPT
                       : w->step(w->data, ms, (uint32_t)(load_be64(kv->value) >> KEPT_BITS));
}

static int walk(struct views *views, struct walk w, const struct table_key *from)
{
    if (!name_valid(w.room)) {
        return WEIR_ENOTFOUND;
    }
    const struct view_range range = {
        .prefix = KEY_PREFIX(from, 1), .from = from, .reverse = w.reverse};
    int rc = views_scan_range(views, VIEW_CHAT, chat_partition(views, w.room), range,
                              w.item != NULL ? visit_run : visit_step, &w);
    return rc < 0 ? rc : w.rc;
}

int chat_replay(struct views *views, const char *room, int64_t from_ms, int64_t to_ms, bool reverse,
                chat_item_cb cb, void *data)
{
    const struct walk w = {.room = room,
                           .from_ms = from_ms,
                           .to_ms = to_ms,
                           .reverse = reverse,
                           .item = cb,
                           .data = data};
    int64_t start_ms = reverse ? to_ms : from_ms - from_ms % RUN_MS;
    return walk(views, w, KEY(chat_replay_times, room, start_ms));
}

int chat_steps(struct views *views, const char *room, int64_t from_ms, chat_step_cb cb, void *data)
{
    return walk(views, (struct walk){.room = room, .step = cb, .data = data},
                KEY(chat_replay_steps, room, from_ms / CHAT_STEP_MS));
}
