/* The check of RocksDB's table files. The input is a file. It is also the index of a file whose
 * checksums and footer are right, once as it is and once as a compressed one. */
#include <stdint.h>
#include <stdlib.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "views/store/table.h"

#define INDEX_MAX 16383 /* its size is a varint of two bytes */
#define LZ4       4

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void put_block(struct bytes *file, const void *content, size_t len, uint8_t compression)
{
    uint32_t crc = crc32c(crc32c(0, content, len), &compression, 1);
    bytes_put(file, content, len);
    bytes_put_u8(file, compression);
    bytes_put_le32(file, (crc >> 15 | crc << 17) + 0xa282ead8U);
}

static void check(const struct bytes *content)
{
    FILE *file = fmemopen(content->data, content->len, "r");
    if (file == NULL) {
        abort();
    }
    (void)table_is_intact(file);
    (void)fclose(file);
}

static void check_as_index(const uint8_t *data, size_t size, uint8_t compression)
{
    struct bytes file;
    bytes_init(&file, 2 * INDEX_MAX);
    put_block(&file, "first", 5, 0);
    put_block(&file, "second", 6, 0);
    const uint8_t handles[40] = {0, 0, (uint8_t)file.len, (uint8_t)(size | 0x80),
                                 (uint8_t)(size >> 7)};
    put_block(&file, data, size, compression);
    bytes_put_u8(&file, TABLE_CRC32C);
    bytes_put(&file, handles, sizeof(handles));
    bytes_put_le32(&file, TABLE_FORMAT);
    bytes_put_le64(&file, 0x88e241b785f4cff7ULL);
    check(&file);
    bytes_close(&file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes file;
    if (size == 0 || size > INDEX_MAX) {
        return 0;
    }
    bytes_init(&file, size);
    bytes_put(&file, data, size);
    check(&file);
    bytes_close(&file);
    check_as_index(data, size, 0);
    check_as_index(data, size, LZ4);
    return 0;
}
