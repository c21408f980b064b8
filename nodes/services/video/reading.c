#include "nodes/services/video/reading.h"

#include <stdlib.h>
#include <string.h>

#include "base/crc32c.h"
#include "store/priority.h"

struct reading {
    struct reader reader;
    unsigned n, n_missing;
    int status; /* the first failure */
    struct piece {
        struct reading *reading;
        struct http_body *body;
    } pieces[];
};

static struct reading *reading_new(const struct reader *reader, unsigned n)
{
    struct reading *r = calloc(1, sizeof(*r) + n * sizeof(r->pieces[0]));
    if (r != NULL) {
        r->reader = *reader;
    }
    return r;
}

/* NULL: out of memory. */
static struct http_body *join(const struct reading *r)
{
    size_t len = 0, at = 0;
    if (r->n == 1) {
        return http_body_ref(r->pieces[0].body);
    }
    for (unsigned i = 0; i < r->n; i++) {
        len += r->pieces[i].body->len;
    }
    uint8_t *data = malloc(len + 1); /* not 0 */
    for (unsigned i = 0; data != NULL && i < r->n; i++) {
        memcpy(data + at, r->pieces[i].body->data, r->pieces[i].body->len);
        at += r->pieces[i].body->len;
    }
    return data != NULL ? http_body_new(data, len) : NULL;
}

static void on_piece(void *data, int status, struct http_body *body)
{
    struct piece *p = data;
    struct reading *r = p->reading;
    if (status == 0) {
        p->body = http_body_ref(body);
    } else if (r->status == 0) {
        r->status = status == WEIR_ENOTFOUND ? WEIR_EUNAVAILABLE : status;
    }
    if (--r->n_missing > 0) {
        return;
    }
    struct http_body *all = r->status == 0 ? join(r) : NULL;
    r->reader.cb(r->reader.data, r->status == 0 && all == NULL ? WEIR_ENOMEM : r->status, all);
    http_body_unref(all);
    for (unsigned i = 0; i < r->n; i++) {
        http_body_unref(r->pieces[i].body);
    }
    free(r);
}

static void fetch(struct reading *r, const struct lifecycle_object *o)
{
    const char *nodes[LIFECYCLE_NODES_MAX];
    for (unsigned i = 0; i < o->n_nodes; i++) {
        nodes[i] = o->nodes[i];
    }
    struct bucket *bucket = r->reader.is_unrecorded ? NULL : r->reader.node->bucket;
    const struct store_range range = {.channel = r->reader.channel,
                                      .object = o->name,
                                      .position = o->position,
                                      .size = o->size,
                                      .has_crc = o->has_crc,
                                      .crc32c = o->crc32c,
                                      .nodes = nodes,
                                      .n_nodes = o->n_nodes,
                                      .bucket = bucket,
                                      .once = r->reader.once};
    struct piece *p = &r->pieces[r->n++];
    p->reading = r;
    struct store_cluster *cluster = r->reader.node->store_cluster;
    r->status = r->reader.is_live ? store_fetch_live(cluster, &range, on_piece, p, NULL)
                                  : store_fetch(cluster, &range, on_piece, p, NULL);
    r->n_missing += r->status == 0;
}

static int started(struct reading *r)
{
    int rc = r == NULL ? WEIR_ENOMEM : r->n_missing > 0 ? 0 : r->n > 0 ? r->status : WEIR_ENOTFOUND;
    if (rc != 0) {
        free(r);
    }
    return rc;
}

int reading_object(const struct reader *reader, const struct lifecycle_object *object)
{
    struct reading *r = reading_new(reader, 1);
    if (r != NULL) {
        fetch(r, object);
    }
    return started(r);
}

unsigned reading_range(const struct lifecycle_segment *s, unsigned part,
                       struct lifecycle_object *ret_range)
{
    uint32_t extent = s->parts[part].extent;
    lifecycle_part_object(s, part, ret_range);
    while (++part < s->n_parts && s->parts[part].extent == extent &&
           s->parts[part].position == ret_range->position + ret_range->size) {
        const struct lifecycle_part *p = &s->parts[part];
        ret_range->crc32c = crc32c_combine(ret_range->crc32c, p->crc32c, p->size);
        ret_range->size += p->size;
    }
    return part;
}

int reading_segment(const struct reader *reader, const struct lifecycle_segment *s,
                    const char *object)
{
    struct reading *r = reading_new(reader, s->n_parts);
    for (unsigned i = 0; r != NULL && r->status == 0 && !s->removed && i < s->n_parts;) {
        struct lifecycle_object range;
        i = reading_range(s, i, &range);
        if (object == NULL || strcmp(object, range.name) == 0) {
            fetch(r, &range);
        }
    }
    return started(r);
}
