/* The disk's side of a media pack (pack_format.h). A pack is changed in place: objects are
 * appended, and removed ones become holes. So no change needs space for a second pack.
 *
 * A slot never names bytes that are not durable, and bytes are cleared only after both tables have
 * durably given them up. So a crash can only leave bytes that no slot covers. Their object is then
 * listed (media_pack_may_have), and its removal clears them.
 *
 * A pack with lost slots is set aside: such bytes may be the only copy of an object, so they stay.
 * It takes no new objects until media_pack_reclaim succeeds.
 *
 * Every function waits for the disk: call them on an io thread, one at a time for each pack. */
#ifndef STORE_PACK_H
#define STORE_PACK_H

#include "store/inner.h"
#include "store/pack_format.h"

/* The longest name of a store's folder with which the path of any pack fits. */
#define STORE_DIR_MAX (STORE_PATH_MAX - STORE_OBJECT_NAME_MAX - sizeof("/00/" PACK_SUFFIX))

/* A pack, open for one of its objects. */
struct media_pack {
    struct env *env;
    struct env_file *handle;
    struct media_pack_name name;
    unsigned slot; /* of the object */
    uint64_t file_bytes;
    struct media_pack_table table;
    uint8_t head[PACK_TABLES_BYTES]; /* as it was last read or written */
    char folder[STORE_PATH_MAX], path[STORE_PATH_MAX];
};

/* `dir` is the store's. False: the object can't have a pack. */
bool media_pack_path(const char *dir, const char *object, char ret_path[STORE_PATH_MAX]);
/* False only if the object certainly has no pack. It may run beside the pack's other calls. */
bool media_pack_may_exist(struct env *env, const char *dir, const char *object);

/* WEIR_ENOTFOUND: there is no such pack. WEIR_ECORRUPT: the state of a slot
 * is unknown, because a table is unreadable. WEIR_EVERSION. */
enum media_pack_mode { PACK_EXISTING, PACK_CREATE };
int media_pack_open(struct env *env, const char *dir, const char *object, enum media_pack_mode mode,
                    struct media_pack *ret_pack);
void media_pack_close(struct media_pack *p);

/* The file may have bytes of that slot's object. */
bool media_pack_may_have(const struct media_pack *p, unsigned slot);
/* Of the object; 0: it is absent. */
uint32_t media_pack_object_size(const struct media_pack *p);
/* WEIR_ENOTFOUND: the object is absent, or shorter. */
int media_pack_read(const struct media_pack *p, uint64_t position, void *buf, size_t n);
/* Changes an object that is present. Durable. */
int media_pack_write(struct media_pack *p, uint64_t position, const void *buf, size_t n);
/* Copies the first `size` bytes of `source` as the object. Durable. WEIR_ECORRUPT: the pack is set
 * aside. */
int media_pack_add(struct media_pack *p, struct env_file *source, uint32_t size);
/* Clears the object's bytes; the last object takes the file with it. After a power failure, the
 * object is whole or absent. WEIR_ENOTFOUND: it was absent. WEIR_ECORRUPT: its bytes may be left,
 * because the pack is set aside. */
int media_pack_remove(struct media_pack *p);
/* Writes the tables again if one of them is damaged or outdated. */
int media_pack_mend(struct media_pack *p);

/* --- pack_lost.c --- */

/* Gives up the lost slots, in memory, if all their objects are in files of their own again. */
void media_pack_reclaim(struct media_pack *p);

#endif
