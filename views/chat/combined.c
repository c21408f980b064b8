/* The fold of ChatCombined: each entry counts like a record of its own at this offset. */
#include "views/chat/fold.h"

static int fold_entry(struct chat_fold *f, const Weir__ChatEntry *entry)
{
    if (!name_valid(entry->room) || (entry->vote == NULL) == (entry->watch == NULL)) {
        return VERDICT_MALFORMED;
    }
    return entry->vote != NULL ? chat_fold_vote(f, entry->vote) : chat_fold_watch(f, entry->watch);
}

int chat_fold_combined(struct chat_fold *f, const Weir__ChatCombined *m)
{
    uint64_t refused = 0;
    if (m->n_entries == 0 || m->n_entries > CHAT_COMBINED_MAX) {
        return VERDICT_MALFORMED;
    }
    struct chat_entry_result *results = fold_alloc(f->txn, m->n_entries * sizeof(*results));
    if (results == NULL) {
        return WEIR_ENOMEM;
    }
    for (size_t i = 0; i < m->n_entries; i++) {
        struct chat_fold own = *f;
        own.room = m->entries[i]->room;
        int rc = fold_entry(&own, m->entries[i]);
        if (rc < 0) {
            return rc;
        }
        results[i] = (struct chat_entry_result){(enum verdict)rc, own.detail};
        refused |= (uint64_t)(rc != 0) << i;
    }
    f->outcome->entries = results;
    f->detail = (int64_t)refused;
    return 0;
}
