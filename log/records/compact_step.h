/* The work of one step of compaction (log/compact.c) on the records of its entries. A step owns all
 * that it uses, so it can run on any thread, and outlive its partition. */
#ifndef LOG_RECORDS_COMPACT_STEP_H
#define LOG_RECORDS_COMPACT_STEP_H

#include "base/bytes.h"
#include "log/frame.h"
#include "log/keymap.h"
#include "log/producers.h"
#include "log/records/pack.h"
#include "log/segment.h"

/* The limits of a step on the loop. */
#define COMPACT_STEP_BYTES   (128U << 10)
#define COMPACT_STEP_RECORDS 4096U

/* What a round needs to pack entries. */
struct packing {
    struct producers producers; /* the batches that they need are not packed */
    uint64_t index;             /* nor are entries behind this one, which they do not cover */
    struct pack pack;           /* the last entries that were visited */
};
/* Copies the producers. NULL: out of memory. */
struct packing *packing_new(const struct producers *producers, uint64_t index);
void packing_free(struct packing *packing); /* NULL is allowed */

struct compact_step;
/* 0: continue; 1: the phase needs no more entries; negative: out of memory. */
typedef int (*compact_entry_fn)(struct compact_step *s, const struct frame *f,
                                const uint8_t *payload);

struct compact_step {
    compact_entry_fn visit;
    /* As in struct compaction. */
    struct segment_clean clean;
    int64_t dirty_from;
    struct keymap map;
    struct packing *packing;
    bool keeps_codecs;
    uint64_t next, last;
    /* Frames for the new file, and its salt. */
    struct bytes out;
    uint64_t salt;
    struct bytes postponed; /* for each entry a struct frame, then the payload */
    struct bytes plain, thinned, settled;
    uint64_t bytes; /* read, gained by decompression, and copied */
    uint64_t records;
};

/* Puts the entry's keys into the map. 1: it is full or complete. */
int compact_map_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload);
/* 1: the entry loses records, or can share a pack with the one before. */
int compact_check_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload);
/* Appends a frame with the records that stay to `out`. A pack follows when it is complete, at the
 * latest with entry `last`. */
int compact_copy_entry(struct compact_step *s, const struct frame *f, const uint8_t *payload);

void compact_step_init(struct compact_step *s, compact_entry_fn visit);
void compact_step_close(struct compact_step *s);
/* Visits the entry, or postpones it if it or an earlier one may take milliseconds. */
int compact_step_take(struct compact_step *s, const struct frame *f, const uint8_t *payload);
/* Off the loop. Visits at least one postponed entry; `next` is the first that it has left out. */
int compact_step_run_postponed(struct compact_step *s);

#endif
