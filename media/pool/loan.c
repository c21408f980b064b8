#include "media/pool/loan.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"

struct picture {
    struct list link;
    const uint8_t *data;
    struct wire_range range;
    int64_t next_key_dts; /* INT64_MAX: that key frame has not come */
};

struct loan {
    unsigned refs, n_pictures;
    struct pool *pool;
    struct list used, unused; /* pictures up to the last one in a part; those behind it */
};

struct loan *loan_new(struct pool *pool)
{
    struct loan *l = pool != NULL ? malloc(sizeof(*l)) : NULL;
    if (l != NULL) {
        *l = (struct loan){.refs = 1, .pool = pool_ref(pool)};
        list_init(&l->used);
        list_init(&l->unused);
    }
    return l;
}

struct loan *loan_ref(struct loan *l)
{
    l->refs++;
    return l;
}

/* Releases the pictures whose group has ended at or before that time. */
static void release_until(struct loan *l, struct list *pictures, int64_t dts)
{
    LIST_FOREACH_SAFE(it, next, pictures)
    {
        struct picture *p = list_entry(it, struct picture, link);
        if (p->next_key_dts > dts) {
            return;
        }
        list_remove(it);
        l->n_pictures--;
        pool_release(l->pool, p->data, p->range.len);
        free(p);
    }
}

void loan_unref(struct loan *l)
{
    if (l != NULL && --l->refs == 0) {
        release_until(l, &l->used, INT64_MAX);
        release_until(l, &l->unused, INT64_MAX);
        pool_unref(l->pool);
        free(l);
    }
}

struct pool *loan_pool(const struct loan *l)
{
    return l->pool;
}

static void end_group(struct list *pictures, int64_t key_dts)
{
    for (struct list *it = pictures->prev; it != pictures; it = it->prev) {
        struct picture *p = list_entry(it, struct picture, link);
        if (p->next_key_dts != INT64_MAX) {
            return;
        }
        p->next_key_dts = key_dts;
    }
}

bool loan_lend(struct loan *l, const struct wire_video *picture, struct bytes *out)
{
    if (l == NULL) {
        return false;
    }
    if (picture->key) {
        end_group(&l->used, picture->dts);
        end_group(&l->unused, picture->dts);
    }
    struct picture *p = l->n_pictures < LOAN_PICTURES_MAX ? malloc(sizeof(*p)) : NULL;
    const uint8_t *data = p != NULL ? pool_hold(l->pool, picture->data, picture->len) : NULL;
    if (data == NULL) {
        free(p);
        return false;
    }
    *p = (struct picture){.data = data,
                          .range.offset = (uint32_t)(data - pool_view_of(l->pool).base),
                          .range.len = (uint32_t)picture->len,
                          .next_key_dts = INT64_MAX};
    list_push_back(&l->unused, &p->link);
    l->n_pictures++;
    wire_put_lent(out, picture, p->range.offset);
    return true;
}

/* Skips the pictures before it: an earlier worker has committed their parts. NULL: none. */
static const uint8_t *use(struct loan *l, const struct wire_range *range)
{
    while (l != NULL && !list_empty(&l->unused)) {
        struct picture *p = list_entry(list_pop(&l->unused), struct picture, link);
        list_push_back(&l->used, &p->link);
        if (p->range.offset == range->offset && p->range.len == range->len) {
            return p->data;
        }
    }
    return NULL;
}

int loan_gather(struct loan *l, const struct wire_part *part, uint8_t *to)
{
    size_t at = 0;
    for (unsigned i = 0; i < part->n_ranges; i++) {
        const struct wire_range range = wire_part_range(part, i);
        const uint8_t *picture = use(l, &range);
        if (picture == NULL || range.at < at || range.at > part->len) {
            return WEIR_EPROTO;
        }
        to = mempcpy(to, part->data + at, range.at - at);
        to = mempcpy(to, picture, range.len);
        at = range.at;
    }
    memcpy(to, part->data + at, part->len - at);
    if (l != NULL && part->rendition == 0) {
        release_until(l, &l->used, part->start);
        release_until(l, &l->unused, part->start);
    }
    return 0;
}
