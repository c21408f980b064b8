/* Any bytes as the file `backlog/video`. A node loads them, and what it then saves loads whole. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "../../unit/nodes/services/journal/restarted.h"
#include "base/logging.h"
#include "journal_checksum.h"
#include "store/held.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void mend_checksums(uint8_t *file, size_t size)
{
    struct journal_reader reader = {0};
    struct cursor input;
    cursor_init(&input, file, size);
    do {
        mend_checksum(file + input.pos, cursor_left(&input));
    } while (journal_reader_next(&reader, &input) == 1);
    journal_reader_close(&reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct restarted r;
    uint8_t *file = malloc(size + 1);
    assert(file != NULL);
    memcpy(file, data, size);
    mend_checksums(file, size);
    log_set_level(LOG_ERROR);
    restarted_open(&r);
    restarted_put_file(&r, file, size);
    free(file);

    journal_kept_load(&r.journals);
    const size_t n_tails = r.journals.kept.n;
    const uint64_t held_bytes = store_held_bytes(r.node.store);
    restarted_stop(&r);
    assert(store_held_bytes(r.node.store) == 0);

    journal_kept_load(&r.journals);
    assert(r.journals.kept.n == n_tails && store_held_bytes(r.node.store) == held_bytes);
    restarted_close(&r);
    return 0;
}
