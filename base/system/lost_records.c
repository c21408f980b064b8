#include "base/system/lost_records.h"

#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/logging.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct entry {
    const void *owner;
    struct lost_records lost;
} entries[LOST_RECORDS_MAX];
static atomic_uint n_entries; /* a healthy node reads only this */

/* n_entries: it has none. */
static unsigned index_of(const void *owner)
{
    unsigned i = 0;
    while (i < n_entries && entries[i].owner != owner) {
        i++;
    }
    return i;
}

void lost_records_put_remedy(struct strbuf *b, const char *topic, uint32_t partition)
{
    strbuf_printf(b,
                  "stop the node and run `weir cluster recover --partition %s-%u`, with "
                  "`--key FILE` to restore from the backup",
                  topic, partition);
}

void lost_records_put(const void *owner, const struct lost_records *lost)
{
    bool is_new = false;
    pthread_mutex_lock(&lock);
    const unsigned i = index_of(owner);
    if (i < LOST_RECORDS_MAX) {
        is_new = i == n_entries || strcmp(entries[i].lost.text, lost->text) != 0;
        entries[i] = (struct entry){owner, *lost};
        n_entries += i == n_entries;
    }
    pthread_mutex_unlock(&lock);
    if (is_new) {
        log_error("records_lost", "topic=%s partition=%u what=" LOG_Q, lost->topic, lost->partition,
                  lost->text);
    }
}

void lost_records_drop(const void *owner)
{
    if (n_entries == 0) {
        return;
    }
    pthread_mutex_lock(&lock);
    const unsigned i = index_of(owner);
    if (i < n_entries) {
        n_entries--;
        memmove(&entries[i], &entries[i + 1], (n_entries - i) * sizeof(entries[0]));
    }
    pthread_mutex_unlock(&lock);
}

bool lost_records_get(unsigned i, struct lost_records *ret_lost)
{
    pthread_mutex_lock(&lock);
    const bool exists = i < n_entries;
    if (exists) {
        *ret_lost = entries[i].lost;
    }
    pthread_mutex_unlock(&lock);
    return exists;
}

int64_t lost_records_end(const char *topic, uint32_t partition)
{
    int64_t end = 0;
    if (n_entries == 0) {
        return 0;
    }
    pthread_mutex_lock(&lock);
    for (unsigned i = 0; i < n_entries; i++) {
        const struct lost_records *lost = &entries[i].lost;
        if (lost->partition == partition && strcmp(lost->topic, topic) == 0) {
            end = lost->end > end ? lost->end : end;
        }
    }
    pthread_mutex_unlock(&lock);
    return end;
}
