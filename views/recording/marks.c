/* The pictures of a recording. */
#include "views/recording/details.h"
#include "views/recording/priv.h"

/* Stored with each picture. */
enum picture_use {
    USE_PREVIEW = 0,
    USE_OPTIONAL = 1,  /* only the newest picture was repaired, so this one may be lost */
    USE_THUMBNAIL = 2, /* a preview that can also be the default thumbnail */
};

static enum picture_use use_at_level(uint32_t rules)
{
    if (rules < VIEW_RULES_7) {
        return USE_OPTIONAL;
    }
    return rules < DETAILS_RULES ? USE_PREVIEW : USE_THUMBNAIL;
}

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
    bytes_put_u8(&b, (uint8_t)use_at_level(fold_rules(f->txn)));
    lifecycle_encode_object(&b, &t->object);
    int rc = view_put_bytes(f->txn, KEY(recording_pictures, f->name, id, t->msn), &b);
    return rc == 0 ? effects_create(f->txn, &e) : rc;
}

static int decode(const uint8_t *value, size_t len, struct lifecycle_thumbnail *ret,
                  enum picture_use *ret_use)
{
    struct cursor c;
    cursor_init(&c, value, len);
    ret->msn = cursor_be64(&c);
    ret->width = cursor_be32(&c);
    ret->height = cursor_be32(&c);
    *ret_use = (enum picture_use)cursor_u8(&c);
    size_t left = cursor_left(&c);
    return cursor_ok(&c) ? lifecycle_decode_object(value + len - left, left, &ret->object)
                         : WEIR_ECORRUPT;
}

int recording_decode_picture(const uint8_t *value, size_t len, struct lifecycle_thumbnail *ret,
                             bool *ret_optional)
{
    enum picture_use use = USE_PREVIEW;
    int rc = decode(value, len, ret, &use);
    *ret_optional = use == USE_OPTIONAL;
    return rc;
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

static int picture_at(struct recording *r, int64_t position_ms, struct lifecycle_thumbnail *ret)
{
    struct recording_row row;
    *ret = (struct lifecycle_thumbnail){0};
    int rc = recording_seek(r, RECORDING_POSITION, position_ms * 1000, &row);
    if (rc == 0 && !recording_is_cut(r, position_ms)) {
        rc = recording_last_picture(r, row.span.from.msn, ret);
        if (rc == 0 && ret->object.size == 0) {
            rc = find_picture(r, NULL, ret); /* after a division or a cut, it starts between two */
        }
    }
    return rc == 0 && ret->object.size == 0 ? WEIR_ENOTFOUND : rc;
}

int recording_picture(struct recording *r, int64_t position_ms, struct lifecycle_object *ret_object)
{
    struct lifecycle_thumbnail t;
    int rc = picture_at(r, position_ms, &t);
    *ret_object = t.object;
    return rc;
}

/* An upgrade does not change the thumbnails of earlier recordings. */
static int require_thumbnail_use(const struct recording *r, uint64_t msn)
{
    struct lifecycle_thumbnail t;
    struct cursor value;
    enum picture_use use = USE_PREVIEW;
    int rc = view_read(r->txn, KEY(recording_pictures, r->channel, r->id, msn), &value);
    if (rc == 0) {
        rc = decode(value.data, value.len, &t, &use);
    }
    return rc == 0 && use != USE_THUMBNAIL ? WEIR_ENOTFOUND : rc;
}

/* Videos begin with titles or a waiting screen, and end with credits. */
static int picture_after_third(struct recording *r, struct lifecycle_thumbnail *ret)
{
    struct recording_span rest, kept;
    int rc = recording_whole(r, &rest);
    if (rc != 0) {
        return rc;
    }
    int64_t left_us = recording_kept(r, rest).position_us / 3;
    while (recording_next_kept(r, &rest, &kept)) {
        const int64_t at_us = kept.from.position_us + left_us;
        if (at_us < kept.to.position_us) {
            rc = picture_at(r, at_us / 1000, ret);
            return rc == 0 ? require_thumbnail_use(r, ret->msn) : rc;
        }
        left_us = at_us - kept.to.position_us;
    }
    return WEIR_ENOTFOUND;
}

int recording_thumbnail(struct recording *r, struct lifecycle_thumbnail *ret)
{
    Weir__RecordingDetails *details = NULL;
    int rc = recording_details_get(r, &details);
    if (rc != 0) {
        return rc;
    }
    rc = details->has_frame ? picture_at(r, details->frame_ms, ret) : WEIR_ENOTFOUND;
    if (rc == WEIR_ENOTFOUND && r->broadcast.ended_ms != 0) {
        rc = picture_after_third(r, ret);
    }
    if (rc != WEIR_ENOTFOUND) {
        return rc;
    }
    *ret = r->broadcast.thumbnail;
    ret->object.n_nodes = r->moved ? 0 : ret->object.n_nodes;
    return ret->object.size > 0 ? 0 : WEIR_ENOTFOUND;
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
