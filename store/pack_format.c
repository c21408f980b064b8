#include "store/pack_format.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/crc32c.h"

#define MAGIC      0x5750 /* "WP" */
#define VERSION    1
#define SLOT_BYTES ((size_t)16)
#define CRC_AT     12
#define DIGITS_MAX 15

static_assert(PACK_SLOTS * SLOT_BYTES == PACK_BLOCK_BYTES, "a table is one block");

/* --- Names --- */

bool media_pack_name_of(const char *object, struct media_pack_name *ret_name, unsigned *ret_slot)
{
    const char *dash = strrchr(object, '-');
    if (dash == NULL) {
        return false;
    }
    const char *digits = dash + 1;
    size_t n_digits = strspn(digits, "0123456789");
    const char *type = digits + n_digits;
    /* With leading zeros, two names would share a slot. */
    if (n_digits == 0 || n_digits > DIGITS_MAX || (n_digits > 1 && *digits == '0') ||
        *type != '.') {
        return false;
    }
    /* The names of all slots must fit. */
    if (strlen(object) - n_digits + DIGITS_MAX + 1 > STORE_OBJECT_NAME_MAX) {
        return false;
    }
    uint64_t number = strtoull(digits, NULL, 10);
    *ret_slot = (unsigned)(number % PACK_SLOTS);
    ret_name->number = number - *ret_slot;
    ret_name->number_at = (size_t)(digits - object);
    (void)snprintf(ret_name->first, sizeof(ret_name->first), "%.*s%" PRIu64 "%s",
                   (int)ret_name->number_at, object, ret_name->number, type);
    ret_name->type_at = strlen(ret_name->first) - strlen(type);
    return true;
}

void media_pack_name_object(const struct media_pack_name *name, unsigned slot,
                            char ret_object[STORE_OBJECT_NAME_MAX + 1])
{
    (void)snprintf(ret_object, STORE_OBJECT_NAME_MAX + 1, "%.*s%" PRIu64 "%s", (int)name->number_at,
                   name->first, name->number + slot, name->first + name->type_at);
}

bool media_pack_is_file_name(const char *name)
{
    const char *type = strrchr(name, '.');
    return type != NULL && strcmp(type, PACK_SUFFIX) == 0;
}

/* --- Tables --- */

static uint32_t slot_crc(uint32_t name_crc, unsigned number, const uint8_t *bytes)
{
    const uint8_t number_byte = (uint8_t)number;
    return crc32c(crc32c(name_crc, &number_byte, 1), bytes, CRC_AT);
}

void media_pack_table_encode(const struct media_pack_name *name,
                             const struct media_pack_table *table,
                             uint8_t ret_head[PACK_TABLES_BYTES])
{
    uint32_t name_crc = crc32c(0, name->first, strlen(name->first));
    for (unsigned i = 0; i < PACK_SLOTS; i++) {
        const struct media_pack_slot *slot = &table->slots[i];
        uint8_t *bytes = ret_head + i * SLOT_BYTES;
        assert(slot->offset % PACK_BLOCK_BYTES == 0);
        store_be16(bytes, MAGIC);
        bytes[2] = VERSION;
        bytes[3] = (uint8_t)slot->state;
        store_le32(bytes + 4, (uint32_t)(slot->offset / PACK_BLOCK_BYTES));
        store_le32(bytes + 8, slot->size);
        store_le32(bytes + CRC_AT, slot_crc(name_crc, i, bytes));
    }
    memcpy(ret_head + PACK_BLOCK_BYTES, ret_head, PACK_BLOCK_BYTES);
}

/* WEIR_ECORRUPT, WEIR_EVERSION. */
static int slot_decode(uint32_t name_crc, unsigned number, const uint8_t *table,
                       struct media_pack_slot *ret_slot)
{
    const uint8_t *bytes = table + number * SLOT_BYTES;
    if (load_be16(bytes) != MAGIC ||
        load_le32(bytes + CRC_AT) != slot_crc(name_crc, number, bytes)) {
        return WEIR_ECORRUPT;
    }
    if (bytes[2] != VERSION) {
        return WEIR_EVERSION;
    }
    if (bytes[3] > PACK_LOST) {
        return WEIR_ECORRUPT;
    }
    const struct media_pack_slot slot = {.state = (enum media_pack_state)bytes[3],
                                         .offset =
                                             (uint64_t)load_le32(bytes + 4) * PACK_BLOCK_BYTES,
                                         .size = load_le32(bytes + 8)};
    bool is_valid = slot.offset == 0 && slot.size == 0;
    if (media_pack_slot_has_object(&slot)) {
        is_valid = slot.offset >= PACK_HEAD_BYTES && slot.size > 0 && slot.size <= STORE_OBJECT_MAX;
    }
    if (!is_valid) {
        return WEIR_ECORRUPT;
    }
    *ret_slot = slot;
    return 0;
}

/* When a truncated file grows again, the missing bytes must not come back as zeros. */
static void slot_clip(struct media_pack_slot *slot, uint64_t file_bytes)
{
    if (slot->state == PACK_LOST && file_bytes <= PACK_HEAD_BYTES) {
        slot->state = PACK_REMOVED; /* there are no bytes to keep */
    }
    if (!media_pack_slot_has_object(slot)) {
        return;
    }
    if (slot->offset >= file_bytes) {
        *slot = (struct media_pack_slot){.state = PACK_REMOVED};
    } else {
        slot->size = (uint32_t)MIN(slot->size, file_bytes - slot->offset);
    }
}

int media_pack_table_decode(const struct media_pack_name *name,
                            const uint8_t head[PACK_TABLES_BYTES], uint64_t file_bytes,
                            struct media_pack_table *ret_table)
{
    uint32_t name_crc = crc32c(0, name->first, strlen(name->first));
    struct media_pack_table table = {0};
    for (unsigned i = 0; i < PACK_SLOTS; i++) {
        struct media_pack_slot *slot = &table.slots[i];
        int rc = slot_decode(name_crc, i, head, slot);
        if (rc == WEIR_ECORRUPT) {
            rc = slot_decode(name_crc, i, head + PACK_BLOCK_BYTES, slot);
        }
        if (rc == WEIR_EVERSION) {
            return rc;
        }
        if (rc != 0) {
            slot->state = PACK_LOST;
        }
        slot_clip(slot, file_bytes);
        table.n_lost += slot->state == PACK_LOST;
    }
    *ret_table = table;
    return 0;
}
