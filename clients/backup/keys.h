/* The key pair of backups (X25519), and its files. A file is one line:
 *
 *   weir-backup-public-1:HEX      weir-backup-private-1:HEX
 *
 * HEX is the key's 32 bytes and their CRC-32C, little endian. */
#ifndef CLIENTS_BACKUP_KEYS_H
#define CLIENTS_BACKUP_KEYS_H

#include "base/bytes.h"
#include "base/env.h"

#define BACKUP_KEY_BYTES    32
#define BACKUP_KEY_TEXT_MAX 128

struct backup_key {
    uint8_t public_key[BACKUP_KEY_BYTES], private_key[BACKUP_KEY_BYTES];
};
enum backup_key_half { BACKUP_KEY_PUBLIC, BACKUP_KEY_PRIVATE };

void backup_key_make(struct env *env, struct backup_key *ret_key);
/* With its line end. */
void backup_key_text(const struct backup_key *key, enum backup_key_half half,
                     char ret_text[BACKUP_KEY_TEXT_MAX]);
/* The private half gives both. White space around the line is ignored. WEIR_EINVAL, also for the
 * other half; `name` stands for the file in errors. */
int backup_key_parse(const char *name, const void *text, size_t len, enum backup_key_half half,
                     struct backup_key *ret_key, struct error *err);
/* The same from a file. WEIR_ENOTFOUND: it does not exist. */
int backup_key_load(const char *path, enum backup_key_half half, struct backup_key *ret_key,
                    struct error *err);

#endif
