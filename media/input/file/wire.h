/* Messages between a node and its `weir convert`. They are frames of media/worker_wire.h, which
 * have the version and the checksum. The process also sends RENDITION, PART, THUMBNAIL, WARNING
 * and END.
 *
 *   type          from     payload, little endian
 *   64 JOB        node     8 length of the file, 4 segment in ms, then for each of 16 renditions
 *                          8 number and 8 start in ticks of its next segment, then the ladder
 *   65 READ       process  8 offset in the file
 *   66 PIECE      node     8 offset, then bytes of the file that include the requested one
 *   67 PLAN       process  8 duration in ticks, then 16 names of 16 bytes, filled with NULs
 *   68 REFUSAL    process  a word for programs, a space, a sentence for people
 *
 * Pure. Errors of `put` stick in `out`; `get` returns 0 or WEIR_EPROTO. */
#ifndef MEDIA_INPUT_FILE_WIRE_H
#define MEDIA_INPUT_FILE_WIRE_H

#include "media/intake/plan.h"

#define FILE_LADDER_SIZE    256
#define FILE_SEGMENT_MS_MAX 10000
#define FILE_HOURS_MAX      24
#define FILE_HZ             INT64_C(90000)
#define FILE_TICKS_MAX      (FILE_HZ * 3600 * FILE_HOURS_MAX)

#define FILE_EXIT_UNFIT 2 /* the status of a process that lacks its libraries or its sandbox */

enum file_wire_type { FILE_JOB = 64, FILE_READ, FILE_PIECE, FILE_PLAN, FILE_REFUSAL };

struct file_position {
    uint64_t msn;
    int64_t ticks;
};

struct file_job {
    uint64_t length;
    uint32_t segment_ms;
    struct file_position next[WIRE_RENDITIONS];
    char ladder[FILE_LADDER_SIZE];
};

struct file_plan {
    int64_t ticks;
    struct plan renditions;
};

struct file_range {
    uint64_t offset;
    const uint8_t *data;
    size_t len;
};

void file_put_job(struct bytes *out, const struct file_job *m);
void file_put_plan(struct bytes *out, const struct file_plan *m);
/* READ, which has no bytes, or PIECE. */
void file_put_range(struct bytes *out, enum file_wire_type type, const struct file_range *m);
void file_put_refusal(struct bytes *out, const char *text);

int file_get_job(const struct wire_frame *f, struct file_job *ret);
int file_get_plan(const struct wire_frame *f, struct file_plan *ret);
int file_get_range(const struct wire_frame *f, struct file_range *ret);

#endif
