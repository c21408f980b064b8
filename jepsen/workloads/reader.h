/* Reads one edge: its live playlists, one channel and rendition after another, sometimes with a
 * blocking reload, and every part that they list.
 *
 *   :playlist {:edge "n1", :channel 0, :rendition "source"}
 *     -> :broadcast, :first 4 (media sequence), :parts [[msn part crc session size] ..], :hash of
 *     the text and :offset, the number of the part in its preload hint; :ended true;
 *     :last, its newest complete segment; :malformed "why"; :brief true in that channel;
 *     :frames [[msn session first last] ..] of the parts that it has fetched this time
 *
 * sampler.h has its other operations. */
#ifndef JEPSEN_WORKLOADS_READER_H
#define JEPSEN_WORKLOADS_READER_H

#include "jepsen/workloads/stage.h"

#define READER_KNOWN (2 * HLS_PARTS_MAX)
#define READER_TEXT  (64u << 10)
#define PART_BITS    12 /* number of a part: msn << PART_BITS | part */

struct reader_part {
    uint64_t number;
    uint32_t crc, size;
    unsigned session; /* 0: no mark */
};

/* The parts known of a rendition. */
struct reader_view {
    char broadcast[17];
    bool known; /* it has been read, and is live */
    struct hls_part next;
    struct reader_part parts[READER_KNOWN]; /* a ring, newest at n - 1 */
    unsigned n;
};

struct reader {
    struct stage *stage;
    struct process *p;
    unsigned edge, at;
    struct reader_view views[STAGE_CHANNELS][STAGE_RENDITIONS];
    unsigned channel, rendition; /* of the open operation */
    struct hls_playlist playlist;
    uint32_t hash;
    unsigned fetched;  /* of the playlist's parts */
    bool may_sample;   /* the last operation has read `playlist` */
    char sample[160];  /* the fields of an open sample */
    int64_t stored_ms; /* of a sampled recording: up to here, no video is pending */
    char text[READER_TEXT];
    struct strbuf frames; /* over frames_text */
    char frames_text[READER_TEXT];
};

void reader_next(struct reader *r);

#endif
