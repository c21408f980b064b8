/* The small files of a partition.
 *
 * `meta`: term, vote and metadata snapshot, in two slots of 4096 bytes that are written
 * alternately. The good slot with the higher counter is valid. A slot, little endian:
 *
 *   at size field
 *    0  8  magic "WEIRMETA"
 *    8  4  crc32c of bytes 12..71+n
 *   12  4  version: 1; 2 when a flag is set, so that older programs refuse it
 *   16  8  counter, from 1
 *   24  8  term
 *   32  8  vote, 0: none
 *   40  8  snapshot index, 0: none
 *   48  8  snapshot term
 *   56  8  index of the snapshot's configuration
 *   64  4  length of the configuration, n
 *   68  4  flags; bit 0: recovering; 1: term and vote are in the vote log; 2 and 3: target role
 *   72  n  configuration
 * 4048  8  while recovering, why the log is rejected: 0 it is not; 1 an old copy; 2 outvoted. Only
 *          if n leaves room for it.
 * 4056  4  crc32c of bytes 4048..4055
 * 4064  8  the start offset that `begin` had reached; 0: unknown. Only if n leaves room for it.
 * 4072  4  crc32c of bytes 4064..4071
 * 4080  8  the log was empty when its group had committed up to this entry; 0: unknown
 * 4088  4  crc32c of bytes 4080..4087
 *
 * Older programs ignore the last six fields and write zeros there.
 *
 * With bit 1, term and vote are only a lower bound; the current ones are in consensus/vote_log.h.
 *
 * Recovering: the replica is amnesiac. It lost its votes or the end of its log, and takes no part
 * until it has recovered (consensus/bootstrap.h). The target role is the role it asks to get back:
 * 0 unknown or none; 1 no member; 2 learner; 3 voter.
 *
 * `mark`: how far the log and the meta file are known to be durable. It is written in place at
 * intervals, mostly without a sync of its own. It may lag but never runs ahead, and a damaged one
 * counts as absent. Before entries are removed it is lowered durably.
 *
 *    0  8  magic "WEIRMARK"
 *    8  4  crc32c of bytes 12..39
 *   12  4  version: 1
 *   16  8  synced index
 *   24  8  counter of the meta slot
 *   32  8  end of the last segment's frames when it was closed in order, else 0
 *
 * A bad frame at or below the mark's index, or a meta file with a lower counter, is damage and not
 * a torn write. */
#ifndef LOG_META_H
#define LOG_META_H

#include <stdbool.h>

#include "log/types.h"

#define META_SLOT_SIZE       4096
#define META_FILE_SIZE       (2 * META_SLOT_SIZE)
#define META_HEADER_SIZE     72
#define META_REJECTION_AT    4048
#define META_START_OFFSET_AT 4064
#define META_STARTED_AT      4080
#define META_CONFIG_MAX      (META_STARTED_AT - META_HEADER_SIZE)
#define MARK_SIZE            40
#define META_TARGET_ROLE_MAX 3
#define META_REJECTION_MAX   2

struct meta {
    uint64_t counter;
    struct log_term term;
    uint64_t vote;
    struct log_index snapshot_index;
    struct log_term snapshot_term;
    struct log_index snapshot_config_index;
    bool recovering, votes_shared;
    uint8_t target_role; /* 0..META_TARGET_ROLE_MAX */
    uint8_t rejection;   /* 0..META_REJECTION_MAX: enum log_rejection of log/damage.h */
    struct log_index started_index;
    struct log_offset start_offset;
    uint32_t config_len;
    uint8_t config[META_CONFIG_MAX];
};

struct mark {
    struct log_index synced;
    uint64_t meta_counter;
    uint64_t clean_end;
};

/* Fills a whole slot. */
void meta_encode(const struct meta *meta, uint8_t slot[META_SLOT_SIZE]);
bool meta_decode(const uint8_t slot[META_SLOT_SIZE], struct meta *ret_meta);
/* Byte position in the file of the slot for counter `counter`. */
uint64_t meta_position(uint64_t counter);

void mark_encode(const struct mark *mark, uint8_t out[MARK_SIZE]);
bool mark_decode(const uint8_t in[MARK_SIZE], struct mark *ret_mark);

#endif
