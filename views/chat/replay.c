#include "views/chat/replay.h"

#include "views/chat/fold.h"

#define KEPT_BITS 8 /* a step's value: messages << KEPT_BITS | those that are kept */

int chat_replay_add(struct chat_fold *f, const Weir__ChatRecord *r, uint8_t *flags)
{
    struct view_key k;
    int64_t counts = 0;
    bool message = r->body_case == CHAT_BODY(MESSAGE);
    if (fold_rules(f->txn) < VIEW_RULES_7 || (!message && r->body_case != CHAT_BODY(NOTICE))) {
        return 0;
    }
    chat_key_numbered(&k, 'v', f->room, f->now_ms / CHAT_STEP_MS);
    int rc = value_get_number(f->txn, &k, &counts);
    counts = counts < 0 ? 0 : counts;
    bool kept =
        counts % (1 << KEPT_BITS) < (f->now_ms % CHAT_STEP_MS / 1000 + 1) * CHAT_REPLAY_PER_S;
    rc = rc == 0 ? value_put_number(f->txn, &k, counts + (1 << KEPT_BITS) + kept) : rc;
    if (rc != 0 || !kept) {
        return rc;
    }
    *flags |= CHAT_REPLAYED;
    chat_key_numbered(&k, 't', f->room, f->now_ms);
    view_key_number(&k, f->record->offset);
    rc = fold_put(f->txn, k.data, k.len, "", 0);
    chat_key_named(&k, 'y', f->room, chat_field(r, "user"));
    view_key_number(&k, f->record->offset);
    return rc == 0 ? value_put_number(f->txn, &k, f->record->offset) : rc;
}

struct walk {
    const char *room;
    int64_t from_ms, to_ms;
    chat_item_cb item;
    chat_step_cb step;
    void *data;
    int rc;
};

static int visit_item(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    struct chat_item item;
    int64_t ms = (int64_t)load_be64(kv->key + kv->key_len - 16);
    if (ms < w->from_ms || ms >= w->to_ms) {
        return 1;
    }
    w->rc = chat_item_get(kv->txn, w->room, stored_key_number(kv), &item);
    return w->rc = w->rc == 0 && item.record != NULL ? w->item(w->data, &item) : w->rc;
}

static int visit_step(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    int64_t ms = stored_key_number(kv) * CHAT_STEP_MS;
    return w->rc = kv->value_len != 8
                       ? WEIR_ECORRUPT
                       : w->step(w->data, ms, (uint32_t)(load_be64(kv->value) >> KEPT_BITS));
}

static int walk(struct views *views, struct walk w, char kind, int64_t from, bool reverse)
{
    struct view_key k;
    if (!name_valid(w.room)) {
        return WEIR_ENOTFOUND;
    }
    chat_key_numbered(&k, kind, w.room, from);
    int rc = views_scan(views, VIEW_CHAT, chat_partition(views, w.room), &k, k.len - 8, reverse,
                        w.item != NULL ? visit_item : visit_step, &w);
    return rc < 0 ? rc : w.rc;
}

int chat_replay(struct views *views, const char *room, int64_t from_ms, int64_t to_ms, bool reverse,
                chat_item_cb cb, void *data)
{
    const struct walk w = {
        .room = room, .from_ms = from_ms, .to_ms = to_ms, .item = cb, .data = data};
    return walk(views, w, 't', reverse ? to_ms : from_ms, reverse);
}

int chat_steps(struct views *views, const char *room, int64_t from_ms, chat_step_cb cb, void *data)
{
    return walk(views, (struct walk){.room = room, .step = cb, .data = data}, 'v',
                from_ms / CHAT_STEP_MS, false);
}
