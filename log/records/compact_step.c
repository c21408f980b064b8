#include "log/records/compact_step.h"

#include <stdlib.h>
#include <string.h>

#include "base/metrics.h"
#include "log/batch.h"
#include "log/records/entry.h"

METRIC_STATIC(counter, compacted_total, "weir_log_compacted_records_total",
              "Records that compaction removed.");

#define BUFFER_MAX     (64U << 20)
#define OFF_LOOP_BYTES (4U << 20) /* the limit of a step there */
#define CHEAP_KEYS_MAX 32768U     /* a larger map takes milliseconds to grow */

/* --- The map --- */

/* Records without a readable key stay. Only a lack of memory is an error, because it differs
 * between replicas. 1: `it` is ready; 0: unreadable, or a marker. */
static int open_batch(struct compact_step *s, const uint8_t *payload, uint32_t len,
                      struct batch_iter *it)
{
    if ((batch_attributes(payload) & BATCH_ATTRIBUTE_CONTROL) != 0) {
        return 0;
    }
    int rc = batch_iter_expand(it, payload, len, &s->plain, NULL);
    if (rc == 0 && it->info.size > len) {
        s->bytes += it->info.size - len;
    }
    return rc == WEIR_ENOMEM ? rc : rc == 0;
}

int compact_map_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    if (f->type != LOG_ENTRY_BATCH) {
        return 0;
    }
    struct batch_iter it;
    struct batch_record r;
    int opened = open_batch(s, payload, f->len, &it);
    if (opened != 1) {
        return opened;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (r.offset.v >= s->clean.upto) {
            return 1;
        }
        if (r.offset.v < s->dirty_from || r.key == NULL) {
            continue;
        }
        int rc = keymap_put(&s->map, r.key, (size_t)r.key_len, r.offset.v);
        if (rc == WEIR_ETOOBIG) {
            s->clean.upto = r.offset.v; /* the rest in another round */
            return 1;
        }
        if (rc != 0) {
            return rc;
        }
    }
    return 0;
}

/* --- Which records stay --- */

struct choice {
    const struct compact_step *s;
    int64_t time_ms; /* append time of the batch */
};

static bool stays(void *data, const struct batch_record *r)
{
    const struct choice *choice = data;
    const struct compact_step *s = choice->s;
    if (r->offset.v >= s->clean.upto || r->key == NULL) {
        return true;
    }
    if (keymap_get(&s->map, r->key, (size_t)r->key_len) > r->offset.v) {
        return false;
    }
    return r->value != NULL || choice->time_ms >= s->clean.tombstones_ms;
}

static int loses_records(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    if (f->type != LOG_ENTRY_BATCH || f->base_offset.v >= s->clean.upto) {
        return 0;
    }
    struct choice choice = {s, entry_append_ms(payload, f->len)};
    struct batch_iter it;
    struct batch_record r;
    int opened = open_batch(s, payload, f->len, &it);
    if (opened != 1) {
        return opened;
    }
    while (batch_iter_next(&it, &r, NULL) == 1) {
        if (!stays(&choice, &r)) {
            return 1;
        }
    }
    return 0;
}

/* --- Packs --- */

struct packing *packing_new(const struct producers *producers, uint64_t index)
{
    struct packing *packing = malloc(sizeof(*packing));
    if (packing == NULL) {
        return NULL;
    }
    packing->index = index;
    producers_init(&packing->producers);
    pack_init(&packing->pack);
    if (producers_copy(&packing->producers, producers) != 0) {
        packing_free(packing);
        return NULL;
    }
    return packing;
}

void packing_free(struct packing *packing)
{
    if (packing != NULL) {
        producers_close(&packing->producers);
        pack_close(&packing->pack);
        free(packing);
    }
}

static bool is_packable(const struct packing *packing, const struct frame *f,
                        const uint8_t *payload)
{
    if (pack_is_decision(f, payload)) {
        return pack_has_room(&packing->pack, f, payload);
    }
    if (f->type != LOG_ENTRY_BATCH || !entry_is_empty(payload) || frame_last(f) > packing->index) {
        return false;
    }
    struct batch_producer producer = batch_producer_of(payload);
    return !producers_need(&packing->producers, &producer, f->base_offset,
                           entry_append_ms(payload, f->len));
}

/* --- Checking and copying --- */

int compact_check_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    if (s->packing == NULL) {
        return loses_records(s, f, payload);
    }
    struct pack *pack = &s->packing->pack;
    if (!is_packable(s->packing, f, payload)) {
        pack_clear(pack);
        return loses_records(s, f, payload);
    }
    if (pack->entries > 0 && pack_has_room(pack, f, payload)) {
        return 1;
    }
    pack_clear(pack);
    pack_add(pack, f, payload);
    return 0;
}

static int put_frame(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    uint64_t size = frame_size(f->len);
    uint8_t *at = bytes_reserve(&s->out, size);
    if (at == NULL) {
        return WEIR_ENOMEM;
    }
    frame_write(at, f, payload);
    frame_seal(at, frame_seed(s->salt), LOG_INDEX(f->index.v - 1));
    s->out.len += size;
    s->bytes += size;
    return 0;
}

static int end_pack(struct compact_step *s)
{
    struct pack *pack = &s->packing->pack;
    if (pack->entries == 0) {
        return 0;
    }
    int rc = pack_finish(pack, s->packing->producers.forgotten_ms);
    if (rc == 0) {
        rc = put_frame(s, &pack->frame, pack->payload.data);
    }
    pack_clear(pack);
    return rc;
}

static int put_or_pack(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    struct pack *pack = &s->packing->pack;
    bool packable = is_packable(s->packing, f, payload);
    int rc = packable && pack_has_room(pack, f, payload) ? 0 : end_pack(s);
    if (rc != 0) {
        return rc;
    }
    if (!packable) {
        return put_frame(s, f, payload);
    }
    pack_add(pack, f, payload);
    return frame_last(f) == s->last ? end_pack(s) : 0;
}

int compact_copy_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    struct frame copy = *f;
    int loses = loses_records(s, f, payload);
    if (loses < 0) {
        return loses;
    }
    if (loses == 1) {
        struct choice choice = {s, entry_append_ms(payload, f->len)};
        struct entry_filter filter = {stays, &choice, &s->plain, s->keeps_codecs};
        uint32_t removed;
        s->thinned.len = 0;
        int rc = entry_thin(payload, f->len, &filter, &s->thinned, &removed, NULL);
        if (rc != 0) {
            return rc;
        }
        payload = s->thinned.data;
        copy.len = (uint32_t)s->thinned.len;
        metric_add(compacted_total, removed);
    }
    return s->packing != NULL ? put_or_pack(s, &copy, payload) : put_frame(s, &copy, payload);
}

/* --- Steps --- */

void compact_step_init(struct compact_step *s, compact_entry_fn visit)
{
    *s = (struct compact_step){.visit = visit};
    bytes_init(&s->postponed, BUFFER_MAX);
    bytes_init(&s->plain, BATCH_PLAIN_MAX);
    bytes_init(&s->thinned, BUFFER_MAX);
    bytes_init(&s->settled, BUFFER_MAX);
}

static void free_scratch(struct compact_step *s)
{
    bytes_close(&s->postponed);
    bytes_close(&s->plain);
    bytes_close(&s->thinned);
    bytes_close(&s->settled);
}

void compact_step_close(struct compact_step *s)
{
    free_scratch(s);
    keymap_close(&s->map);
    packing_free(s->packing);
    bytes_close(&s->out);
}

static int visit_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    s->next = frame_last(f) + 1;
    return s->visit(s, f, payload);
}

static bool is_costly(const struct compact_step *s, const struct batch_info *info)
{
    return batch_codec_of(info) != BATCH_CODEC_NONE || info->size > COMPACT_STEP_BYTES ||
           info->record_count > COMPACT_STEP_RECORDS || s->map.n > CHEAP_KEYS_MAX;
}

int compact_step_take(struct compact_step *s, const struct frame *f, const uint8_t *payload)
{
    struct batch_info info;
    bool is_batch = f->type == LOG_ENTRY_BATCH && batch_parse(payload, f->len, &info, NULL) == 0;
    s->bytes += frame_size(f->len);
    if (s->postponed.len > 0 || (is_batch && is_costly(s, &info))) {
        bytes_put(&s->postponed, f, sizeof(*f));
        bytes_put(&s->postponed, payload, f->len);
        return bytes_error(&s->postponed);
    }
    s->records += is_batch ? info.record_count : 0;
    return visit_entry(s, f, payload);
}

int compact_step_run_postponed(struct compact_step *s)
{
    uint64_t bytes_max = s->bytes + OFF_LOOP_BYTES;
    int rc = 0;
    for (size_t at = 0; rc == 0 && at < s->postponed.len && s->bytes < bytes_max;) {
        struct frame f;
        memcpy(&f, s->postponed.data + at, sizeof(f));
        rc = visit_entry(s, &f, s->postponed.data + at + sizeof(f));
        at += sizeof(f) + f.len;
    }
    free_scratch(s);
    return rc;
}
