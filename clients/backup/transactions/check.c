#include "clients/backup/transactions/check.h"

#include <inttypes.h>

#include "clients/backup/reader_priv.h"

bool backup_is_late(const struct backup *b, int64_t producer_id, uint64_t serial)
{
    uint64_t first = serials_get(&b->late, producer_id);
    return first != 0 && serial >= first;
}

struct reading {
    struct transaction_scan *scan;
    struct error *err;
};

static int scan_entry(void *data, const uint8_t *entry, const struct entry_info *info)
{
    const struct reading *r = data;
    return transaction_scan_add(r->scan, entry, info->size, r->err);
}

int backup_scan_transactions(struct backup *b, const struct backup_partition *p, int64_t from,
                             struct transaction_scan *scan, struct error *err)
{
    return backup_batches(b, p, from, scan_entry, &(struct reading){scan, err}, err);
}

static int check_partition(struct backup *b, const struct backup_partition *p, struct error *err)
{
    struct transaction_scan scan = {0};
    int rc = backup_scan_transactions(b, p, p->whole_from, &scan, err);
    if (rc == 0 && scan.n_orphans > 0) {
        rc = error_set(err, WEIR_ECORRUPT,
                       "%.80s-%u: the transaction at offset %" PRId64
                       " lacks its marker; start a backup to an empty target",
                       p->topic, p->partition, scan.orphans[0].first);
    }
    transaction_scan_close(&scan);
    return rc;
}

int backup_check_transactions(struct backup *b, struct error *err)
{
    if (b->info.cut_ms == 0) {
        return error_set(err, WEIR_ECORRUPT,
                         "no pass has got a cut, so the backup lacks " BACKUP_CUT_SUBJECTS
                         "; let `weir backup run` continue it");
    }
    int rc = 0;
    for (unsigned i = 0; rc == 0 && i < b->info.n_partitions; i++) {
        rc = b->partitions[i].has_transactions ? check_partition(b, &b->partitions[i], err) : 0;
    }
    return rc;
}
