#include "views/effects.h"

#include "proto/chat.pb-c.h"
#include "views/text.h"

#define UNDOABLE KEPT("the acts of moderators belong to the room, which can undo them")

TABLE(effect_actors, "\377actor\0", "The valid effects of a moderator or of a broadcast, in order.",
      .key = {CHANNEL_PART, PART("actor", TEXT), PART("ms", U64), PART("offset", U64),
              PART("target", TEXT)},
      .with_user = UNDOABLE, .with_channel = ERASED_BY("ChatErase, BroadcastDelete, ClipDelete"));
TABLE(effect_values, "\377effect\0",
      "A target's value after a record; offset 0 has its initial value.",
      .key = {CHANNEL_PART, PART("target", TEXT), PART("offset", U64)},
      .value = AS_MESSAGE(chat_action), .with_user = UNDOABLE,
      .with_channel = ERASED_BY("ChatErase"));

static void target_key(struct view_key *k, const struct effect *e)
{
    view_key_begin(k, '\xff', "effect");
    view_key_text(k, e->scope);
    view_key_text(k, e->target);
}

static void actor_key(struct view_key *k, const char *scope, const char *actor)
{
    view_key_begin(k, '\xff', "actor");
    view_key_text(k, scope);
    view_key_text(k, actor);
}

int effects_note(struct fold_txn *txn, const struct effect *e, const ProtobufCMessage *before,
                 const ProtobufCMessage *value)
{
    struct view_key k;
    const uint8_t *data = NULL;
    size_t len = 0;
    target_key(&k, e);
    view_key_number(&k, 0);
    int rc = fold_read(txn, k.data, k.len, &data, &len);
    rc = rc == WEIR_ENOTFOUND ? value_put(txn, &k, before) : rc;
    target_key(&k, e);
    view_key_number(&k, e->offset);
    rc = rc == 0 ? value_put(txn, &k, value) : rc;
    return rc == 0 ? effects_create(txn, e) : rc;
}

int effects_create(struct fold_txn *txn, const struct effect *e)
{
    struct view_key k;
    actor_key(&k, e->scope, e->actor);
    view_key_number(&k, e->ms);
    view_key_number(&k, e->offset);
    view_key_text(&k, e->target);
    return fold_put(txn, k.data, k.len, "", 0);
}

int effects_of(struct fold_txn *txn, const struct effect *e, fold_iter_cb cb, void *data)
{
    struct view_key k;
    target_key(&k, e);
    return fold_scan(txn, k.data, k.len, true, cb, data);
}

struct walk {
    struct fold_txn *txn;
    const struct effect_range *range;
    effect_cb cb;
    void *data;
    bool reads, enough;
    int result;
};

static int visit(void *data, const struct stored_key *kv)
{
    struct walk *w = data;
    char target[EFFECT_TARGET_SIZE];
    struct effect e = {.scope = w->range->scope, .actor = w->range->actor, .target = target};
    struct view_key k;
    struct cursor c = stored_key_rest(kv);
    e.ms = (int64_t)cursor_be64(&c);
    e.offset = (int64_t)cursor_be64(&c);
    text_take(&c, target, sizeof(target));
    if (!cursor_ok(&c)) {
        return WEIR_ECORRUPT;
    }
    bool inside = e.ms >= w->range->from_ms && e.offset >= w->range->offset;
    if (!inside || w->enough) {
        w->result = inside;
        return 1;
    }
    if (w->reads) {
        return w->result = w->cb(w->data, &e);
    }
    target_key(&k, &e);
    view_key_number(&k, e.offset);
    int rc = fold_delete(w->txn, kv->key, kv->key_len);
    rc = rc == 0 ? fold_delete(w->txn, k.data, k.len) : rc;
    rc = rc == 0 ? w->cb(w->data, &e) : rc;
    w->enough = rc > 0;
    return rc < 0 ? rc : 0;
}

static int walk(struct walk w)
{
    struct view_key k;
    actor_key(&k, w.range->scope, w.range->actor);
    size_t prefix_len = k.len;
    view_key_number(&k, w.range->to_ms);
    view_key_number(&k, w.range->offset == 0 ? INT64_MAX : w.range->offset + 1);
    int rc = fold_scan_from(w.txn, k.data, prefix_len, k.data, k.len, true, visit, &w);
    return rc < 0 ? rc : w.result;
}

int effects_invalidate(struct fold_txn *txn, const struct effect_range *range, effect_cb cb,
                       void *data)
{
    return walk((struct walk){.txn = txn, .range = range, .cb = cb, .data = data});
}

int effects_each(struct fold_txn *txn, const struct effect_range *range, effect_cb cb, void *data)
{
    return walk((struct walk){.txn = txn, .range = range, .cb = cb, .data = data, .reads = true});
}

int effects_scan_scope(struct fold_txn *txn, const char *scope, fold_iter_cb cb, void *data)
{
    static const char *const kinds[] = {"actor", "effect"};
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct view_key k;
        view_key_begin(&k, '\xff', kinds[i]);
        view_key_text(&k, scope);
        rc = fold_scan(txn, k.data, k.len, false, cb, data);
    }
    return rc;
}
