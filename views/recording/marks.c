/* The pictures of a recording. */
#include "views/recording/priv.h"

int recording_add_picture(struct lifecycle_fold *f, const struct lifecycle_thumbnail *t)
{
    const uint64_t id = f->channel->broadcast.id;
    const struct recording_actor actor = recording_actor(id, &recording_pictures);
    const struct effect e = {f->name, actor.name, "", (int64_t)t->msn, f->record->offset};
    struct bytes b;
    bytes_init(&b, LIFECYCLE_VALUE_MAX);
    bytes_put_be64(&b, t->msn);
    bytes_put_be32(&b, t->width);
    bytes_put_be32(&b, t->height);
    bytes_put_u8(&b, fold_rules(f->txn) < VIEW_RULES_7);
    lifecycle_encode_object(&b, &t->object);
    int rc = view_put_bytes(f->txn, KEY(recording_pictures, f->name, id, t->msn), &b);
    return rc == 0 ? effects_create(f->txn, &e) : rc;
}

int recording_decode_picture(const uint8_t *value, size_t len, struct lifecycle_thumbnail *ret,
                             bool *ret_optional)
{
    struct cursor c;
    cursor_init(&c, value, len);
    ret->msn = cursor_be64(&c);
    ret->width = cursor_be32(&c);
    ret->height = cursor_be32(&c);
    *ret_optional = cursor_u8(&c) != 0;
    size_t left = cursor_left(&c);
    return cursor_ok(&c) ? lifecycle_decode_object(value + len - left, left, &ret->object)
                         : WEIR_ECORRUPT;
}

static int take_picture(void *data, const struct stored_key *kv)
{
    bool optional;
    int rc = recording_decode_picture(kv->value, kv->value_len, data, &optional);
    return rc == 0 ? 1 : rc;
}

/* The last one up to `last`; NULL: the first one. */
static int find_picture(const struct recording *r, const struct table_key *last,
                        struct lifecycle_thumbnail *ret)
{
    const struct view_range range = {KEY(recording_pictures, r->channel, r->id), last,
                                     .reverse = last != NULL};
    *ret = (struct lifecycle_thumbnail){0};
    int rc = view_scan_range(r->txn, range, take_picture, ret);
    ret->object.n_nodes = r->moved ? 0 : ret->object.n_nodes;
    return rc < 0 ? rc : 0;
}

int recording_last_picture(const struct recording *r, int64_t msn, struct lifecycle_thumbnail *ret)
{
    return find_picture(r, KEY(recording_pictures, r->channel, r->id, msn), ret);
}

int recording_picture(struct recording *r, int64_t position_ms, struct lifecycle_object *ret_object)
{
    struct recording_row row;
    struct lifecycle_thumbnail t = {0};
    int rc = recording_seek(r, RECORDING_POSITION, position_ms * 1000, &row);
    if (rc == 0 && !recording_is_cut(r, position_ms)) {
        rc = recording_last_picture(r, row.span.from.msn, &t);
        if (rc == 0 && t.object.size == 0) {
            rc = find_picture(r, NULL, &t); /* after a division or a cut, it starts between two */
        }
    }
    *ret_object = t.object;
    return rc == 0 && t.object.size == 0 ? WEIR_ENOTFOUND : rc;
}

static int drop_picture(void *data, const struct effect *e)
{
    const struct recording *r = data;
    return view_delete(r->txn, KEY(recording_pictures, r->channel, r->id, e->ms));
}

int recording_drop_pictures(struct recording *r, int64_t from_msn, int64_t to_msn)
{
    const struct recording_actor actor = recording_actor(r->id, &recording_pictures);
    const struct effect_range range = {r->channel, actor.name, from_msn, to_msn, 0};
    return effects_invalidate(r->txn, &range, drop_picture, r);
}
