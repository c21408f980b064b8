/* The disk's side of one object (store.h). It is in a file of its own, or else in its pack. Every
 * function waits for the disk: call them on an io thread, one at a time for each object.
 *
 * Calls begin on the object's own queue. One that needs the pack changes nothing, sets `uses_pack`
 * and returns STORE_FILE_USES_PACK. While that is set, all calls must have store_pack_key. */
#ifndef STORE_FILE_H
#define STORE_FILE_H

#include "store/inner.h"
#include "store/pieces.h"

#define STORE_FILE_USES_PACK 1

struct store_file {
    struct env *env;
    const char *dir;         /* of the store */
    struct env_file *handle; /* of its own file; NULL: closed */
    bool entry_synced;       /* a write only counts once the folder's entry is durable, too */
    bool uses_pack;
    char name[STORE_OBJECT_NAME_MAX + 1];
};

/* What a change needs to know, and what it has done. */
struct store_change {
    uint64_t free_bytes_min;
    bool folder_ready; /* in and out: the broadcast's folders exist, durably */
    bool created;      /* out: a file may be new */
    bool pack_failed;  /* out: a removal may have left bytes in the pack */
};

struct store_write {
    uint64_t position;
    struct store_pieces bytes;
    const struct store_write *next; /* NULL: the last one */
};
/* Durable, with one sync for all. A failure, or a gap before a write, leaves the object suspect. */
int store_file_write(struct store_file *f, struct store_change *change,
                     const struct store_write *writes);
/* WEIR_ENOTFOUND: the object is absent, or shorter. */
int store_file_read(struct store_file *f, uint64_t position, void *buf, size_t n);
int store_file_size(struct store_file *f, uint64_t *ret_size);
int store_file_suspect(struct store_file *f, struct store_change *change);
int store_file_trust(struct store_file *f);
/* Also removes the suspect mark of an absent object. Its own file goes even if its pack fails.
 * WEIR_ENOTFOUND. */
int store_file_remove(struct store_file *f, struct store_change *change);
/* As store_pack. */
int store_file_pack(struct store_file *f, struct store_change *change, uint64_t *ret_bytes);
void store_file_close(struct store_file *f);

#endif
