/* What the streams of a file really contain. Headers omit streams that begin late, and list empty
 * ones. Inside the sandbox. */
#ifndef MEDIA_INPUT_FILE_INVENTORY_H
#define MEDIA_INPUT_FILE_INVENTORY_H

#include "media/input/file/container.h"

/* It begins zeroed. A chunk is a run of packets with one offset, such as a PES packet. */
struct file_inventory {
    struct file_stream_count {
        int64_t n_packets, n_chunks;
        int64_t first_offset, last_offset;
        int64_t last_turn; /* the number of its last chunk among all */
        bool has_times;
        int64_t start, end; /* ticks, as in the file */
        int program;        /* of MPEG-TS */
    } streams[FILE_STREAMS_MAX];
    int64_t n_chunks;
    /* How often the second stream had a chunk between two of the first. */
    uint32_t interruptions[FILE_STREAMS_MAX][FILE_STREAMS_MAX];
    struct file_joins video_changes;
    bool has_video;
    int last_video;
};

/* Counts c->packet, which still has the file's timestamps. */
void file_inventory_add(struct file_inventory *v, const struct file_container *c);
/* False: they follow each other, as in joined MPEG-TS files with different PIDs. */
bool file_inventory_overlaps(const struct file_inventory *v, unsigned a, unsigned b);
/* After the last packet: the ticks by which the streams end too early. */
int64_t file_inventory_shortfall(const struct file_inventory *v, const struct file_container *c);

#endif
