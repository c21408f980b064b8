#include "views/store/table.h"

#include <stdlib.h>
#include <sys/param.h>

#include <lz4.h>

#include "base/bytes.h"
#include "base/crc32c.h"

#define FOOTER_SIZE     53
#define HANDLES_SIZE    40
#define TRAILER_SIZE    5
#define MAGIC           0x88e241b785f4cff7ULL
#define CRC_MASK        0xa282ead8U
#define INDEX_BYTES_MAX (64U << 20)
#define PIECE_BYTES     16384

enum compression { UNCOMPRESSED = 0, COMPRESSED_LZ4 = 4 };

struct handle {
    uint64_t offset, size;
};

/* Unlike cursor_varint, it has no sign. */
static uint64_t read_number(struct cursor *c)
{
    uint64_t number = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
        uint8_t byte = cursor_u8(c);
        number |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            break;
        }
    }
    return number;
}

static struct handle read_handle(struct cursor *c)
{
    uint64_t offset = read_number(c);
    return (struct handle){offset, read_number(c)};
}

static bool read_all(FILE *file, void *ret_data, size_t n)
{
    return fread(ret_data, 1, n, file) == n;
}

/* `crc` is that of the block's content. */
static bool trailer_matches(const uint8_t trailer[TRAILER_SIZE], uint32_t crc)
{
    crc = crc32c(crc, trailer, 1);
    return load_le32(trailer + 1) == (uint32_t)((crc >> 15 | crc << 17) + CRC_MASK);
}

/* --- The data blocks --- */

static bool next_block_is_intact(FILE *file, uint64_t size)
{
    uint8_t piece[PIECE_BYTES];
    uint32_t crc = 0;
    while (size > 0) {
        size_t n = (size_t)MIN(size, sizeof(piece));
        if (!read_all(file, piece, n)) {
            return false;
        }
        crc = crc32c(crc, piece, n);
        size -= n;
    }
    return read_all(file, piece, TRAILER_SIZE) && trailer_matches(piece, crc);
}

/* The blocks must follow each other from the file's start, so a misread index can't pass. */
static bool blocks_are_intact(FILE *file, const uint8_t *index, size_t len)
{
    uint64_t offset = 0, n_blocks = 0;
    struct cursor entries;
    if (len < sizeof(uint32_t) || fseeko(file, 0, SEEK_SET) != 0) {
        return false;
    }
    uint64_t n_offsets = load_le32(index + len - sizeof(uint32_t));
    uint64_t tail = (n_offsets + 1) * sizeof(uint32_t);
    if (tail > len) {
        return false;
    }
    cursor_init(&entries, index, len - (size_t)tail);
    for (; cursor_left(&entries) > 0; n_blocks++) {
        uint64_t shared = read_number(&entries);
        (void)cursor_take(&entries, (size_t)read_number(&entries));
        struct handle block = read_handle(&entries);
        if (!cursor_ok(&entries) || shared != 0 || block.offset != offset ||
            !next_block_is_intact(file, block.size)) {
            return false;
        }
        offset += block.size + TRAILER_SIZE;
    }
    return MAX(n_blocks, 1) == n_offsets; /* an empty index has one too */
}

/* --- The index --- */

/* It begins with its size as a varint. */
static bool check_by_packed_index(FILE *file, const uint8_t *packed, size_t packed_len)
{
    struct cursor c;
    cursor_init(&c, packed, packed_len);
    uint64_t len = read_number(&c);
    size_t n = cursor_left(&c);
    if (!cursor_ok(&c) || len == 0 || len > INDEX_BYTES_MAX) {
        return false;
    }
    char *index = malloc((size_t)len);
    bool is_intact = index != NULL &&
                     LZ4_decompress_safe((const char *)cursor_take(&c, n), index, (int)n,
                                         (int)len) == (int)len &&
                     blocks_are_intact(file, (const uint8_t *)index, (size_t)len);
    free(index);
    return is_intact;
}

/* `len` bytes of content, and the trailer. */
static bool check_by_index(FILE *file, const uint8_t *block, size_t len)
{
    if (!trailer_matches(block + len, crc32c(0, block, len))) {
        return false;
    }
    if (block[len] == COMPRESSED_LZ4) {
        return check_by_packed_index(file, block, len);
    }
    return block[len] == UNCOMPRESSED && blocks_are_intact(file, block, len);
}

static bool find_index(FILE *file, struct handle *ret_index)
{
    uint8_t footer[FOOTER_SIZE];
    const uint8_t *end = footer + 1 + HANDLES_SIZE;
    struct cursor handles;
    if (fseeko(file, -FOOTER_SIZE, SEEK_END) != 0 || !read_all(file, footer, sizeof(footer)) ||
        footer[0] != TABLE_CRC32C || load_le32(end) != TABLE_FORMAT ||
        load_le64(end + sizeof(uint32_t)) != MAGIC) {
        return false;
    }
    cursor_init(&handles, footer + 1, HANDLES_SIZE);
    (void)read_handle(&handles);
    *ret_index = read_handle(&handles);
    return ret_index->offset <= INT64_MAX && ret_index->size <= INDEX_BYTES_MAX;
}

bool table_is_intact(FILE *file)
{
    struct handle index;
    if (!find_index(file, &index) || fseeko(file, (off_t)index.offset, SEEK_SET) != 0) {
        return false;
    }
    size_t len = (size_t)index.size;
    uint8_t *block = malloc(len + TRAILER_SIZE);
    bool is_intact = block != NULL && read_all(file, block, len + TRAILER_SIZE) &&
                     check_by_index(file, block, len);
    free(block);
    return is_intact;
}
