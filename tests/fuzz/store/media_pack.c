/* Any bytes are the tables of a media pack, and the name of an object. The checksums are then made
 * valid, so that the fuzzer reaches the fields. */
#include <assert.h>
#include <string.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/crc32c.h"
#include "store/pack_format.h"

#define OBJECT     "00000000000000ab/source-7-256.m4s"
#define FILE_BYTES (1u << 24)
#define SLOT_BYTES ((size_t)16)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_name(const uint8_t *data, size_t size)
{
    char object[STORE_OBJECT_NAME_MAX + 1] = "", again[STORE_OBJECT_NAME_MAX + 1];
    struct media_pack_name name, last;
    unsigned slot = 0;
    memcpy(object, data, MIN(size, STORE_OBJECT_NAME_MAX));
    if (!store_object_valid(object) || !media_pack_name_of(object, &name, &slot)) {
        return;
    }
    media_pack_name_object(&name, slot, again);
    assert(strcmp(again, object) == 0);
    media_pack_name_object(&name, PACK_SLOTS - 1, again);
    bool has_pack = store_object_valid(again) && media_pack_name_of(again, &last, &slot);
    assert(has_pack && slot == PACK_SLOTS - 1 && strcmp(last.first, name.first) == 0);
}

static void check_tables(const struct media_pack_name *name, const uint8_t *head)
{
    static struct media_pack_table table, again;
    static uint8_t written[PACK_TABLES_BYTES];
    if (media_pack_table_decode(name, head, FILE_BYTES, &table) != 0) {
        return;
    }
    media_pack_table_encode(name, &table, written);
    int rc = media_pack_table_decode(name, written, FILE_BYTES, &again);
    assert(rc == 0 && again.n_lost == table.n_lost);
    for (unsigned i = 0; i < PACK_SLOTS; i++) {
        const struct media_pack_slot *a = &table.slots[i], *b = &again.slots[i];
        assert(a->state == b->state && a->offset == b->offset && a->size == b->size);
        assert(media_pack_slot_has_object(a) == (a->size > 0));
        assert(a->size == 0 || (a->offset >= PACK_HEAD_BYTES && a->offset + a->size <= FILE_BYTES));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t head[PACK_TABLES_BYTES];
    struct media_pack_name name;
    unsigned slot = 0;
    if (size == 0 || !media_pack_name_of(OBJECT, &name, &slot)) {
        return 0;
    }
    check_name(data, size);
    memset(head, 0, sizeof(head));
    memcpy(head, data, MIN(size, sizeof(head)));
    check_tables(&name, head);
    for (size_t at = 0; at < sizeof(head); at += SLOT_BYTES) {
        const uint8_t number = (uint8_t)(at / SLOT_BYTES);
        uint32_t crc = crc32c(crc32c(0, OBJECT, strlen(OBJECT)), &number, 1);
        store_le32(head + at + 12, crc32c(crc, head + at, 12));
    }
    check_tables(&name, head);
    return 0;
}
