/* The file `summary`. The writers of a divided backup learn each other's state from it, because
 * manifests are too large to be read in each pass. A restore needs none.
 *
 *   summary             of the records; the shares take their id and their retention from it
 *   shares/N/summary    of a share, after its last finished pass
 *
 * It is not encrypted. Its bytes are:
 *
 *   "WEIRBSUM", le32 version (1), n_shares, share, le64 id, cluster, newest_ms, oldest_ms,
 *   checkpoint_ms, media_ms, bytes, files, missing_files, 32 public key, 16 BLAKE2b of all this
 *
 * Calls block. */
#ifndef CLIENTS_BACKUP_SHARES_SUMMARY_H
#define CLIENTS_BACKUP_SHARES_SUMMARY_H

#include "clients/backup/keys.h"
#include "clients/backup/target.h"

#define SUMMARY_NAME "summary"
#define SUMMARY_SIZE 140
#define SHARE_NONE   UINT32_MAX /* as a share: the records */

struct summary {
    uint32_t n_shares, share;
    uint64_t id, cluster_id;
    uint8_t public_key[BACKUP_KEY_BYTES];
    /* Of the records */
    int64_t oldest_ms, checkpoint_ms;
    /* Of a share */
    int64_t newest_ms; /* its last pass; 0: none is known */
    int64_t media_ms;
    uint64_t bytes, files, missing_files;
};

/* Appends; errors stick in `out`. */
void summary_encode(const struct summary *s, struct bytes *out);
/* WEIR_ECORRUPT, WEIR_EVERSION. */
int summary_decode(const void *data, size_t len, struct summary *ret_summary);

/* `t` is the writer's own target. */
int summary_store(struct target *t, const struct summary *s, struct error *err);
/* In these two, `t` is the target of the whole backup. */
int summary_load(struct target *t, uint32_t share, struct summary *ret_summary, struct error *err);
/* Replaces shares[from] to shares[to - 1]. A missing, damaged or foreign one is zeroed. */
int summary_load_shares(struct target *t, uint64_t id, uint32_t from, uint32_t to,
                        struct summary *shares, struct error *err);
/* The sums of the counts, and the earliest media_ms. */
struct summary summary_total(const struct summary *shares, uint32_t n);

#endif
