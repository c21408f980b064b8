/* A front node's copy of the homes, and the messages in it. */
#include <stdint.h>
#include <stdlib.h>

#include "base/crc32c.h"
#include "nodes/homes/wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct home_table *table;
    struct bytes file;
    uint64_t id = 0;
    if (table == NULL && (table = home_table_new()) == NULL) {
        abort();
    }
    (void)home_file_decode(table, data, size, &id, NULL);
    bytes_init(&file, HOME_TABLE_BYTES_MAX);
    home_file_encode(NULL, 0, &file); /* a valid header */
    bytes_put(&file, data, size);
    store_le32(file.data, crc32c(0, file.data + 4, file.len - 4));
    if (home_file_decode(table, file.data, file.len, &id, NULL) == 0) {
        bytes_reset(&file);
        home_file_encode(table, id, &file);
        if (home_file_decode(table, file.data, file.len, &id, NULL) != 0) {
            abort();
        }
    }
    bytes_close(&file);
    return 0;
}
