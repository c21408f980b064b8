/* A segment file: NNNNNNNNNNNNNNNNNNNN.log, named by its first raft index (20 digits).
 * Preallocated; little endian:
 *
 *   at    size field
 *      0   8   magic "WEIRSEG1"
 *      8   4   crc32c of bytes 12..39
 *     12   4   version: 1
 *     16   8   first index
 *     24   8   first offset: base offset of the first entry
 *     32   8   salt: random, plus 1 for each compaction; mixed into every frame's checksum
 *    512   8   magic "WEIRCLOS": the close record, written when the segment is rolled; zeros before
 *    520   4   crc32c of bytes 524..571, continuing that of the salt
 *    524   4   zero
 *    528   8   last index
 *    536   8   next offset
 *    544   8   end of the frames, bytes
 *    552   8   newest append time, ms
 *    560   8   highest index of a configuration entry in the log so far, 0: none
 *    568   4   no record here has a timestamp after this second; 2^32 - 1: no limit; 0: all
 *              timestamps are append times
 *   1024   8   magic "WEIRCMPT": how far it is compacted (log/compact.c); zeros: not at all
 *   1032   4   crc32c of bytes 1036..1055, continuing that of the salt
 *   1036   4   1: its empty entries are packed (log/records/pack.h); else 0
 *   1040   8   no record here has a newer one of its key below this offset
 *   1048   8   tombstones appended before this time are gone, ms
 *   2048  40   copy of the first 40 bytes, in a sector of its own; zeros in older files
 *   4096   .   frames (log/frame.h), then zeros
 *
 * A segment gets its name only when its header and first frames are durable. A frame goes to the
 * next segment only when all frames before it are durable. So all but the last segment are
 * complete. The close record saves reading them at start; if it is absent or does not fit the
 * successor, they are read.
 *
 * Compaction merges small segments into a file with the name of the first one. A crash can leave
 * the others: files between a segment and the successor that its close record names are ignored.
 * Loop thread only. */
#ifndef LOG_SEGMENT_H
#define LOG_SEGMENT_H

#include "base/env.h"
#include "log/frame.h"

#define SEGMENT_HEADER_SIZE 4096
#define SEGMENT_NAME_SIZE   25 /* with the terminating zero */
#define SEGMENT_SUFFIX      ".log"
#define SEGMENT_CLOSE_AT    512
#define SEGMENT_COPY_AT     2048
#define SEGMENT_CLOSE_SIZE  60
#define SEGMENT_CLEAN_AT    1024
#define SEGMENT_CLEAN_SIZE  32

struct segment_header {
    struct log_index first_index;
    struct log_offset first_offset;
    uint64_t salt;
};

struct segment_close {
    struct log_index last_index;
    struct log_offset next_offset;
    uint64_t end;
    int64_t last_time_ms;
    struct log_index config_index;
    int64_t record_ms; /* at least index_record_ms; set when the index leaves the memory */
};

/* How far a segment is compacted. */
struct segment_clean {
    int64_t upto;
    int64_t tombstones_ms;
    bool packed;
};

void segment_name(uint64_t first_index, char out[SEGMENT_NAME_SIZE]);
/* The first index in a name of that form with this suffix; 0 for any other name. */
uint64_t segment_name_parse(const char *name, const char *suffix);

void segment_header_encode(const struct segment_header *h, uint8_t out[SEGMENT_HEADER_SIZE]);
/* Decodes the good one of the two copies. *ret_first_good (may be NULL): it was the first. */
bool segment_header_decode(const uint8_t in[SEGMENT_HEADER_SIZE], struct segment_header *ret_header,
                           bool *ret_first_good);
void segment_close_encode(const struct segment_close *c, uint64_t salt,
                          uint8_t out[SEGMENT_CLOSE_SIZE]);
bool segment_close_decode(const uint8_t in[SEGMENT_CLOSE_SIZE], uint64_t salt,
                          struct segment_close *ret_close);

void segment_clean_encode(const struct segment_clean *c, uint64_t salt,
                          uint8_t out[SEGMENT_CLEAN_SIZE]);
bool segment_clean_decode(const uint8_t in[SEGMENT_CLEAN_SIZE], uint64_t salt,
                          struct segment_clean *ret_clean);

/* Reads frames one after the other. */
struct segment_reader {
    struct env_file *file;
    uint32_t seed;
    uint64_t at;   /* byte position of the next frame */
    uint64_t end;  /* no frame begins at or after it */
    uint64_t next; /* index the next frame must have */
    uint8_t *buf;
    size_t cap, len; /* buf[0 .. len) is the file from buf_at */
    uint64_t buf_at;
};
/* Allocates its buffer at the first read. */
void segment_reader_init(struct segment_reader *r, struct env_file *file, uint64_t salt,
                         uint64_t at, uint64_t end, uint64_t next);
void segment_reader_close(struct segment_reader *r);
/* 1: *ret_frame and its payload (valid until the next call); r->at moves behind it. 0: the end.
 * WEIR_ECORRUPT: no complete frame with index r->next at r->at; the text names the position. Also
 * read errors, WEIR_ENOMEM. */
int segment_reader_next(struct segment_reader *r, struct frame *ret_frame,
                        const uint8_t **ret_payload, struct error *err);
/* Moves to the frame with entry `index`, reading only headers. Same results; 1: r->at is its position. */
int segment_reader_skip_to(struct segment_reader *r, uint64_t index, struct error *err);

/* Result of a search behind a bad frame. */
struct segment_found {
    uint64_t synced;    /* highest synced index in the headers seen; 0: none */
    uint64_t at;        /* byte position of the first good header; 0: none */
    struct frame frame; /* that header */
};
/* Searches every multiple of 8 in [at, end) for good frame headers with an index from `index` to
 * `index_max`. Ends at the file's end, after 8 MiB of zeros, or (first_only) at the first header.
 * Skips unreadable parts. */
int segment_search(struct env_file *file, uint64_t salt, uint64_t at, uint64_t end, uint64_t index,
                   uint64_t index_max, bool first_only, struct segment_found *ret_found,
                   struct error *err);

#endif
