/* Minimum ages of records that hold whatever the clocks say: "all records below this offset were
 * committed when this replica had run for so long". Append times can't provide them after a wrong
 * clock stamped records in the future, or while it is unknown which clock is right. Retention and
 * searches by time then use these marks.
 *
 * Marks count the time that the replica was open, which never exceeds the time that has passed. So
 * no record is taken for older than it is; after a restart it may be taken for younger. The newest
 * marks are close together, older ones further apart.
 *
 * The file `ages` beside the log, little endian (lost or damaged: records count as new):
 *
 *    at  size  field
 *     0     8  "WEIRAGES"
 *     8     4  crc32c of all that follows
 *    12     4  version, 1
 *    16     8  time that the replica had been open, ms
 *    24     4  number of marks
 *    28    16  each mark: offset, time that the replica had been open, ms */
#ifndef CONSENSUS_AGES_H
#define CONSENSUS_AGES_H

#include "base/bytes.h"
#include "base/env.h"

#define AGES_MAX      256
#define AGES_SIZE_MAX (28 + 16 * AGES_MAX)

struct ages {
    uint64_t open_ms;   /* in earlier runs */
    uint64_t opened_ns; /* start of this run; 0: not open yet */
    unsigned n;
    struct age_mark {
        int64_t offset;
        uint64_t at_ms;
    } *marks; /* NULL: none needed so far */
};

void ages_open(struct ages *a, uint64_t now_ns);
void ages_close(struct ages *a);
/* All records below `offset` are committed; those below `start` are deleted. Without memory the
 * mark is skipped. */
void ages_note(struct ages *a, int64_t offset, int64_t start, uint64_t now_ns);
/* Records below the returned offset are at least this old; 0: none known. */
int64_t ages_older(const struct ages *a, uint64_t age_ms, uint64_t now_ns);

void ages_encode(const struct ages *a, uint64_t now_ns, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_ENOMEM: *a is unchanged. */
int ages_decode(struct ages *a, const uint8_t *data, size_t n);
/* Not synced. */
int ages_save(const struct ages *a, struct env *env, const char *dir, uint64_t now_ns,
              struct error *err);
/* Returns 0 as well when there is no file. */
int ages_load(struct ages *a, struct env *env, const char *dir, struct error *err);

#endif
