/* The state folded from a partition's entries. Every replica updates it on append, so a new leader
 * has it at once. It is rebuilt when entries are removed (log/partition_state.c). It is kept in
 * files NNNNNNNNNNNNNNNNNNNN.state, named by the index of the entry behind it (20 digits), little
 * endian:
 *
 *   at size field
 *    0  8  magic "WEIRSTAT"
 *    8  4  crc32c of bytes 12..end
 *   12  4  version: 1
 *   16  8  index of the last entry that is folded in
 *   24  8  its term; both together identify all entries up to there (Raft's log matching)
 *   32  4  number of sections
 *   36  4  zero
 *   40  .  sections: kind 4, length n 4, n bytes
 *
 * Sections: 1 producers (log/producers.h); 2 open transactions (log/transactions/open.h), only if
 * the log has had one. A file only saves time: without a usable one, more of the log is read. Loop
 * thread only. */
#ifndef LOG_STATE_H
#define LOG_STATE_H

#include "log/frame.h"
#include "log/producers.h"
#include "log/transactions/open.h"

#define STATE_SUFFIX    ".state"
#define STATE_BYTES_MAX (4U << 20)

struct log_state {
    struct log_index index; /* of the last entry that is folded in */
    struct log_term term;
    struct producers producers;
    struct open_table transactions;
};

void log_state_init(struct log_state *s);
void log_state_close(struct log_state *s);
/* Reserves memory for folding the next entry. *need (0 at first) sums up what several entries need.
 * WEIR_ENOMEM. */
int log_state_reserve(struct log_state *s, enum log_entry_type type, const void *payload,
                      size_t len, uint32_t *need);
/* Folds the next entry, whose payload has passed frame_meaning. Skips entries at or below s->index.
 * Can't fail after log_state_reserve. */
void log_state_fold(struct log_state *s, struct log_index index, struct log_term term,
                    enum log_entry_type type, const void *payload, size_t len);

/* The file's bytes; errors stick in `out`. WEIR_ECORRUPT: the transactions are incomplete. */
void log_state_encode(const struct log_state *s, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_EVERSION, WEIR_ENOMEM: `s` is unchanged. */
int log_state_decode(struct log_state *s, const void *data, size_t n, struct error *err);

#endif
