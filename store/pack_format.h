/* A media pack: one file for up to 256 objects of a broadcast, whose names differ only in their
 * last number. An object's name gives its pack and its slot, so there is no index of packs:
 *
 *   source-7-300.m4s    is in slot 44 of    source-7-256.m4s.pack
 *
 *   offset  bytes
 *        0   4096  table: 256 slots
 *     4096         a hole, so that one fault of the disk does not hit both tables
 *   131072   4096  a second copy of the table
 *   135168         objects in any order, each at a multiple of 4096; zeros or holes between them
 *
 * A slot, little endian:
 *
 *        0      2  "WP"
 *        2      1  version: 1
 *        3      1  enum media_pack_state
 *        4      4  offset of the object, in blocks of 4096 bytes; 0 without an object
 *        8      4  its size; 0 without an object
 *       12      4  CRC-32C of: the name of the pack's first object with its broadcast, the slot's
 *                  number as one byte, and bytes 0 to 11
 *
 * Each slot has its own checksum, so a torn write of a table harms no slot that it does not change.
 * The checksums of the objects' bytes are in the log, as for files. Pure; any thread. */
#ifndef STORE_PACK_FORMAT_H
#define STORE_PACK_FORMAT_H

#include "store/store.h"

#define PACK_SUFFIX          ".pack"
#define PACK_SLOTS           256
#define PACK_BLOCK_BYTES     4096u /* also of one table */
#define PACK_TABLES_BYTES    8192u /* both tables, joined in memory */
#define PACK_SECOND_TABLE_AT (128u << 10)
#define PACK_HEAD_BYTES      (PACK_SECOND_TABLE_AT + PACK_BLOCK_BYTES) /* before the first object */

struct media_pack_name {
    char first[STORE_OBJECT_NAME_MAX + 1]; /* the object of slot 0 */
    uint64_t number;                       /* its last number */
    size_t number_at, type_at;             /* where that begins and ends in `first` */
};
/* For a valid object. False: its name does not end like "-300.m4s", so it has no pack. */
bool media_pack_name_of(const char *object, struct media_pack_name *ret_name, unsigned *ret_slot);
void media_pack_name_object(const struct media_pack_name *name, unsigned slot,
                            char ret_object[STORE_OBJECT_NAME_MAX + 1]);
bool media_pack_is_file_name(const char *name);

enum media_pack_state {
    PACK_EMPTY,
    PACK_PRESENT,
    PACK_REPLACED, /* present, and the file may still have an earlier copy */
    PACK_REMOVED,  /* absent, but the file may still have its bytes */
    PACK_LOST,     /* was damaged in both tables: any bytes that no slot covers may be its object */
};
struct media_pack_slot {
    enum media_pack_state state;
    uint32_t size;
    uint64_t offset;
};
struct media_pack_table {
    struct media_pack_slot slots[PACK_SLOTS];
    unsigned n_lost; /* slots that are PACK_LOST */
};

static inline bool media_pack_slot_has_object(const struct media_pack_slot *slot)
{
    return slot->state == PACK_PRESENT || slot->state == PACK_REPLACED;
}

void media_pack_table_encode(const struct media_pack_name *name,
                             const struct media_pack_table *table,
                             uint8_t ret_head[PACK_TABLES_BYTES]);
/* Takes each slot from the first copy in which it is intact. Objects end with the file at the
 * latest. WEIR_EVERSION. */
int media_pack_table_decode(const struct media_pack_name *name,
                            const uint8_t head[PACK_TABLES_BYTES], uint64_t file_bytes,
                            struct media_pack_table *ret_table);

#endif
