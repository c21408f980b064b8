#include "views/effects.h"

#include "proto/chat.pb-c.h"

#define UNDOABLE KEPT("the acts of moderators belong to the room, which can undo them")

TABLE(effect_actors, "\377actor\0", "The valid effects of a moderator or of a broadcast, in order.",
      .key = {CHANNEL_PART, PART("actor", TEXT), PART("ms", U64), PART("offset", U64),
              PART("target", TEXT)},
      .with_user = UNDOABLE, .with_channel = ERASED_FROM(VIEW_RULES_8));
TABLE(effect_values, "\377effect\0",
      "A target's value after a record; offset 0 has its initial value.",
      .key = {CHANNEL_PART, PART("target", TEXT), PART("offset", U64)},
      .value = AS_MESSAGE(chat_action), .is_secret = true, .with_user = UNDOABLE,
      .with_channel = ERASED_FROM(VIEW_RULES_8));

int effects_note(struct fold_txn *txn, const struct effect *e, const ProtobufCMessage *before,
                 const ProtobufCMessage *value)
{
    const struct table_key *initial = KEY(effect_values, e->scope, e->target, 0);
    int rc = view_find(txn, initial);
    if (rc == WEIR_ENOTFOUND) {
        rc = view_put(txn, initial, before);
    }
    if (rc == 0) {
        rc = view_put(txn, KEY(effect_values, e->scope, e->target, e->offset), value);
    }
    return rc == 0 ? effects_create(txn, e) : rc;
}

int effects_create(struct fold_txn *txn, const struct effect *e)
{
    return view_set(txn, KEY(effect_actors, e->scope, e->actor, e->ms, e->offset, e->target), true);
}

int effects_of(struct fold_txn *txn, const struct effect *e, fold_iter_cb cb, void *data)
{
    const struct view_range values = {.prefix = KEY(effect_values, e->scope, e->target),
                                      .reverse = true};
    return view_scan_range(txn, values, cb, data);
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
    const struct effect e = {.scope = w->range->scope,
                             .actor = w->range->actor,
                             .target = stored_text(kv, "target"),
                             .ms = stored_number(kv, "ms"),
                             .offset = stored_number(kv, "offset")};
    bool inside = e.ms >= w->range->from_ms && e.offset >= w->range->offset;
    if (!inside || w->enough) {
        w->result = inside;
        return 1;
    }
    if (w->reads) {
        return w->result = w->cb(w->data, &e);
    }
    int rc = view_delete(w->txn, kv->parts);
    rc = rc == 0 ? view_delete(w->txn, KEY(effect_values, e.scope, e.target, e.offset)) : rc;
    rc = rc == 0 ? w->cb(w->data, &e) : rc;
    w->enough = rc > 0;
    return rc < 0 ? rc : 0;
}

static int walk(struct walk w)
{
    const struct effect_range *r = w.range;
    int64_t end = r->offset == 0 ? INT64_MAX : r->offset + 1;
    const struct view_range range = {.prefix = KEY(effect_actors, r->scope, r->actor),
                                     .from = KEY(effect_actors, r->scope, r->actor, r->to_ms, end),
                                     .reverse = true};
    int rc = view_scan_range(w.txn, range, visit, &w);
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
