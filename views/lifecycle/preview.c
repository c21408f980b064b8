/* A preview folds entries into a copy of the channel, in a scratch txn. */
#include "views/lifecycle/preview.h"

#include <stdlib.h>

#include "views/lifecycle/priv.h"
#include "views/scratch.h"

#define OWN_VERSIONS (UINT64_C(1) << 63)

struct lifecycle_preview {
    struct lifecycle_state *state;
    struct fold_txn *txn;
    uint64_t recorded_version;
    int error; /* it has left the channel half changed */
    struct lifecycle_channel channel;
    /* Cuts change these copies. Their parts and extents are those of the log's state. */
    unsigned n_borrowed;
    struct lifecycle_segment borrowed[];
};

/* NULL: out of memory. */
static struct lifecycle_segment *copy_open_segment(const struct lifecycle_segment *from)
{
    struct lifecycle_segment *s = lifecycle_segment_new();
    if (s == NULL) {
        return NULL;
    }
    *s = *from;
    s->duration_us = s->size = 0;
    s->n_parts = s->n_extents = 0;
    s->parts = NULL;
    s->extents = NULL;
    for (unsigned i = 0; i < from->n_parts; i++) {
        const struct lifecycle_extent *e = &from->extents[from->parts[i].extent];
        if (lifecycle_segment_add(s, &from->parts[i], e->object, e->nodes, e->n_nodes) != 0) {
            lifecycle_segment_free(s);
            return NULL;
        }
    }
    return s;
}

static int copy_rendition(struct lifecycle_preview *p, const struct lifecycle_rendition *from)
{
    struct lifecycle_rendition *r = lifecycle_rendition_new(&p->channel, from->id);
    if (r == NULL) {
        return WEIR_ENOMEM;
    }
    *r = *from;
    for (unsigned i = 0; i < r->n_segments; i++) {
        r->segments[i] = &p->borrowed[p->n_borrowed++];
        *r->segments[i] = *from->segments[i];
        r->segments[i]->is_borrowed = true;
    }
    const struct lifecycle_segment *open = lifecycle_open_segment(from);
    if (open == NULL) {
        return 0;
    }
    r->segments[r->n_segments - 1] = copy_open_segment(open);
    return lifecycle_newest(r) != NULL ? 0 : WEIR_ENOMEM;
}

static void renew_version(struct lifecycle_preview *p)
{
    p->channel.version = OWN_VERSIONS | scratch_serial(p->txn);
}

int lifecycle_preview_new(struct views *views, const struct lifecycle_channel *recorded,
                          struct lifecycle_preview **ret_preview)
{
    size_t n_segments = 0;
    for (unsigned i = 0; i < recorded->n_renditions; i++) {
        n_segments += recorded->renditions[i]->n_segments;
    }
    struct lifecycle_preview *p = malloc(sizeof(*p) + (n_segments * sizeof(p->borrowed[0])));
    if (p == NULL) {
        return WEIR_ENOMEM;
    }
    *p = (struct lifecycle_preview){.state = views_state(views, VIEW_LIFECYCLE),
                                    .recorded_version = recorded->version,
                                    .channel = *recorded};
    p->channel.n_renditions = 0;
    p->channel.link = (struct map_link){0};
    int rc = scratch_new(views, VIEW_LIFECYCLE, recorded->partition, &p->txn);
    for (unsigned i = 0; rc == 0 && i < recorded->n_renditions; i++) {
        rc = copy_rendition(p, recorded->renditions[i]);
    }
    if (rc != 0) {
        lifecycle_preview_free(p);
        return rc;
    }
    renew_version(p);
    *ret_preview = p;
    return 0;
}

void lifecycle_preview_free(struct lifecycle_preview *p)
{
    if (p == NULL) {
        return;
    }
    lifecycle_channel_close(&p->channel);
    scratch_free(p->txn);
    free(p);
}

bool lifecycle_preview_is_of(const struct lifecycle_preview *p,
                             const struct lifecycle_channel *recorded)
{
    /* Each stream counts its versions from the start. */
    return recorded != NULL && p->error == 0 && recorded->version == p->recorded_version &&
           recorded->session_epoch == p->channel.session_epoch &&
           recorded->partition == p->channel.partition;
}

static int apply_start(struct lifecycle_fold *f, const Weir__RenditionStart *m)
{
    const struct lifecycle_rendition *r = lifecycle_rendition_by_id(f->channel, m->rendition);
    int rc = lifecycle_journal_check(f, m->worker_epoch, r, m->step);
    if (rc != VERDICT_OK) {
        return rc;
    }
    const bool follows_division = strtoull(m->init_object, NULL, 16) != f->channel->broadcast.id;
    return follows_division ? VERDICT_ORDER : lifecycle_fold_start(f, m);
}

static int apply_entry(struct lifecycle_fold *f, const Weir__LifecycleRecord *entry)
{
    switch (entry->body_case) {
    case WEIR__LIFECYCLE_RECORD__BODY_RENDITION_START:
        return apply_start(f, entry->rendition_start);
    case WEIR__LIFECYCLE_RECORD__BODY_PART_COMMITTED:
        return lifecycle_fold_part(f, entry->part_committed);
    default:
        return VERDICT_MALFORMED;
    }
}

int lifecycle_preview_apply(struct lifecycle_preview *p, const Weir__LifecycleRecord *entry,
                            int64_t published_ms)
{
    if (p->error != 0) {
        return p->error;
    }
    if (p->channel.journal.version == 0) {
        return VERDICT_ORDER;
    }
    int rc = scratch_begin(p->txn);
    if (rc != 0) {
        return rc;
    }
    const struct fold_record record = {.partition = p->channel.partition,
                                       .offset = fold_offset(p->txn),
                                       .append_ms = published_ms};
    struct lifecycle_outcome outcome = {0};
    struct lifecycle_fold f = {.state = p->state,
                               .txn = p->txn,
                               .record = &record,
                               .name = p->channel.name,
                               .channel = &p->channel,
                               .outcome = &outcome};
    rc = apply_entry(&f, entry);
    scratch_end(p->txn);
    if (rc == VERDICT_OK) {
        renew_version(p);
    } else if (rc < 0) {
        p->error = rc;
    }
    return rc;
}

const struct lifecycle_channel *lifecycle_preview_channel(const struct lifecycle_preview *p)
{
    return &p->channel;
}

int lifecycle_preview_init(const struct lifecycle_preview *p, uint32_t rendition, uint32_t init,
                           struct lifecycle_object *ret_object)
{
    const struct lifecycle_channel *c = &p->channel;
    int rc = rendition <= LIFECYCLE_ID_MAX ? scratch_begin(p->txn) : WEIR_ENOTFOUND;
    if (rc != 0) {
        return rc;
    }
    const struct table_key *key = KEY(broadcast_inits, c->name, c->broadcast.id, rendition, init);
    rc = lifecycle_read_object(p->txn, key, ret_object);
    scratch_end(p->txn);
    return rc;
}
