/* The unit of encryption. A file of records is a sequence of blocks, so the writer can join and
 * split files without the private key. Little endian:
 *
 *   at size field
 *    0  4   "WBLK"
 *    4  2   version: 1, or 2 if an entry has client times (log/records/entry.h)
 *    6  2   kind
 *    8  8   id of the backup
 *   16  8   subject: a hash of the partition's or the object's name
 *   24  8   from: the first offset that the block stands for
 *   32  8   to: the offset behind the last one
 *   40  4   length of the contents, n
 *   44 80   a random key, sealed to the public key (crypto_box_seal)
 *  124  n   the contents, in ChaCha20-Poly1305 (RFC 8439) under that key, with a nonce of zeros
 *    . 16   its tag, which also covers bytes 0 to 43
 *
 * Any thread; no state. */
#ifndef CLIENTS_BACKUP_BLOCK_H
#define CLIENTS_BACKUP_BLOCK_H

#include "clients/backup/keys.h"

#define BLOCK_OVERHEAD 140

enum block_kind {
    BLOCK_BATCHES = 1, /* whole entries of a partition (log/records/entry.h) */
    BLOCK_FILES = 2,   /* the configuration and its key files (settings.h) */
    BLOCK_MEDIA = 3,   /* one object of the store */
};

struct block {
    enum block_kind kind;
    uint64_t backup_id, subject;
    int64_t from, to;
    bool has_client_times;
    /* Set by block_next. */
    const uint8_t *bytes;
    size_t size;
};

uint64_t block_subject(const char *name, uint32_t number);
/* Appends the block; errors stick in `out`. */
void block_seal(struct env *env, const uint8_t public_key[BACKUP_KEY_BYTES],
                const struct block *block, const void *contents, size_t len, struct bytes *out);
/* Reads the next header. WEIR_ECORRUPT, WEIR_EVERSION. */
int block_next(struct cursor *c, struct block *ret_block);
/* Replaces the contents of `out`. WEIR_ECORRUPT, or the error of `out`. */
int block_open(const struct block *block, const struct backup_key *key, struct bytes *out);

#endif
