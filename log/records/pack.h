/* A pack: one frame (log/frame.h, version 2) for consecutive batch entries of one term that have no
 * records. Each entry keeps its index, term and offsets. So a pack only concerns the file that has
 * it: Raft reads its entries one by one, and other replicas may pack them differently, or not.
 *
 * Behind its first entry, it also takes decisions of compaction (CONTROL_COMPACT). They are read
 * unchanged.
 *
 * A batch of a pack is read as a blank: a batch without records and producer (log/batch.h).
 *
 *   attributes     log-append time
 *   maxTimestamp   append time of the pack's last batch
 *   baseTimestamp  producers were forgotten up to this time (log/producers.h); maxTimestamp: none
 *
 * The payload of the frame:
 *
 *   at size field
 *    0 61  a blank with the offsets of all entries
 *   61  .  zigzag varints. n > 0: a batch with n offsets; n < 0: -n more like the batch before;
 *          0: a decision, then its offset and its time, each minus that of the pack's decision
 *          before, if there is one
 *
 * Any thread; no state. */
#ifndef LOG_RECORDS_PACK_H
#define LOG_RECORDS_PACK_H

#include "log/batch.h"
#include "log/control.h"
#include "log/frame.h"

#define PACK_BYTES_MAX 4096U /* of a payload */

/* Copies a batch without records, but only its offsets in [from, end). It has at least one of
 * them. `out` may be `batch`. */
void blank_clip(const uint8_t *batch, int64_t from, int64_t end, uint8_t out[BATCH_HEADER_SIZE]);
/* Of any batch that has passed batch_parse. INT64_MIN: it says nothing about producers. */
int64_t blank_forgotten_ms(const uint8_t *batch);

bool pack_is_valid(const struct frame *f, const uint8_t *payload);
bool pack_is_decision(const struct frame *f, const uint8_t *payload);

/* Reads the entries of a valid pack. All zeros: it has none left. */
struct pack_reader {
    const uint8_t *payload; /* borrowed */
    struct cursor sizes;
    struct frame next;
    uint32_t left;          /* entries */
    uint32_t size, repeats; /* the next `repeats` entries have `size` offsets each */
    bool is_decision;       /* instead, it is one entry: `decision` */
    struct control decision;
    uint8_t entry[BATCH_HEADER_SIZE];
};
/* Starts at entry `index`, which is in the pack. */
void pack_reader_init(struct pack_reader *r, const struct frame *f, const uint8_t *payload,
                      uint64_t index);
/* Needs r->left > 0. Returns the entry's payload, valid until the next call. */
const uint8_t *pack_reader_next(struct pack_reader *r, struct frame *ret_frame);

/* A pack that is being built. */
struct pack {
    struct frame frame; /* of its first entry */
    uint32_t entries, offsets;
    uint32_t size, repeats;  /* of the last batch; those repeats that are not in `payload` yet */
    struct control decision; /* the last one */
    int64_t append_ms, forgotten_ms;
    struct bytes payload;
};
void pack_init(struct pack *p);
void pack_close(struct pack *p);
void pack_clear(struct pack *p);
/* Both take the next frame: a batch without records, a valid pack, or a decision. All but a
 * decision fit an empty pack. */
bool pack_has_room(const struct pack *p, const struct frame *f, const uint8_t *payload);
void pack_add(struct pack *p, const struct frame *f, const uint8_t *payload);
/* Completes p->frame and p->payload. A single entry becomes a plain blank. WEIR_ENOMEM. */
int pack_finish(struct pack *p, int64_t forgotten_ms);

#endif
