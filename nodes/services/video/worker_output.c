#include "nodes/services/video/worker_output.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "base/crc32c.h"

#define INIT_HASH_BYTES 16

static int64_t ticks_us(int64_t ticks)
{
    return ticks * 100 / 9;
}

Weir__RenditionStart worker_output_start(struct worker_output *o, struct wire_rendition *m,
                                         char *name)
{
    /* Named by its content: the next worker writes the same object again. */
    uint8_t hash[INIT_HASH_BYTES];
    char hex[2 * INIT_HASH_BYTES + 1];
    crypto_generichash(hash, sizeof(hash), m->init, m->init_len, NULL, 0);
    sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash));
    (void)snprintf(o->object, sizeof(o->object), "%016" PRIx64 "/init-%s.mp4", o->broadcast, hex);
    Weir__RenditionStart start = WEIR__RENDITION_START__INIT;
    start.worker_epoch = o->epoch;
    start.rendition = m->rendition;
    start.name = name;
    start.codecs = m->codecs;
    start.width = m->width;
    start.height = m->height;
    start.frame_rate_milli = m->frame_rate_milli;
    start.bandwidth = m->bandwidth;
    start.traits = m->traits;
    start.init_object = o->object;
    start.init_size = (uint32_t)m->init_len;
    start.init_crc32c = crc32c(0, m->init, m->init_len);
    start.first_msn = m->first_msn;
    start.target_duration_ms = m->target_duration_ms;
    return start;
}

Weir__PartCommitted worker_output_part(struct worker_output *o, const struct wire_part *m,
                                       const char *name, const uint8_t *bytes)
{
    /* With the epoch in its name it has only this worker as a writer. */
    (void)snprintf(o->object, sizeof(o->object), "%016" PRIx64 "/%s-%" PRId64 "-%" PRIu64 ".m4s",
                   o->broadcast, name, o->epoch, m->msn);
    size_t size = (size_t)wire_part_size(m);
    Weir__PartCommitted part = WEIR__PART_COMMITTED__INIT;
    part.worker_epoch = o->epoch;
    part.rendition = m->rendition;
    part.msn = m->msn;
    part.part = m->part;
    part.start_us = ticks_us(m->start);
    part.duration_us = (uint32_t)(ticks_us(m->start + m->duration) - part.start_us);
    part.size = (uint32_t)size;
    part.crc32c = crc32c(0, bytes, size);
    part.independent = m->independent;
    part.last = m->last;
    part.object = o->object;
    return part;
}

Weir__Thumbnail worker_output_thumbnail(struct worker_output *o, const struct wire_thumbnail *m)
{
    (void)snprintf(o->object, sizeof(o->object), "%016" PRIx64 "/thumb-%" PRId64 "-%" PRIu64 ".jpg",
                   o->broadcast, o->epoch, m->msn);
    Weir__Thumbnail thumbnail = WEIR__THUMBNAIL__INIT;
    thumbnail.worker_epoch = o->epoch;
    thumbnail.object = o->object;
    thumbnail.size = (uint32_t)m->len;
    thumbnail.crc32c = crc32c(0, m->data, m->len);
    thumbnail.width = m->width;
    thumbnail.height = m->height;
    thumbnail.msn = m->msn;
    return thumbnail;
}
