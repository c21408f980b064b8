/* Scans in pages, which continue at a lifecycle_place. */
#include "views/lifecycle/priv.h"

static int visit_entry(void *data, const struct stored_key *kv)
{
    struct lifecycle_page *page = data;
    struct lifecycle_place *place = page->place;
    if (page->left == 0) {
        return PAGE_FULL;
    }
    int rc = name_valid(stored_text(kv, "channel")) ? page->visit(page->data, kv) : WEIR_ECORRUPT;
    if (rc != 0 && rc != PAGE_NEXT_BROADCAST) {
        return rc;
    }
    const struct table_key *done = rc == 0 ? kv->parts : KEY_PREFIX(kv->parts, 2);
    place->key_len = (unsigned)key_position(done, place->key, sizeof(place->key));
    page->left--;
    return place->key_len > 0 ? rc : WEIR_ETOOBIG;
}

int lifecycle_page_scan(struct views *views, const struct table_key *prefix,
                        struct lifecycle_page *page)
{
    const struct lifecycle_place *place = page->place;
    struct fold_txn *txn = NULL;
    int rc = views_read_begin(views, VIEW_LIFECYCLE, place->partition, &txn);
    if (rc != 0) {
        return rc;
    }
    do {
        rc = view_scan_behind(txn, prefix, place->key, place->key_len, visit_entry, page);
    } while (rc == PAGE_NEXT_BROADCAST);
    views_read_end(txn);
    return rc;
}

int lifecycle_page_scan_all(struct views *views, const struct table_key *prefix,
                            struct lifecycle_page *page)
{
    while (page->place->partition < views_partitions(views, VIEW_LIFECYCLE)) {
        int rc = lifecycle_page_scan(views, prefix, page);
        if (rc != 0) {
            return rc;
        }
        *page->place = (struct lifecycle_place){.partition = page->place->partition + 1};
    }
    return 0;
}
