#include "clients/backup/keys.h"

#include <ctype.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/crc32c.h"

#define CHECKED_BYTES (BACKUP_KEY_BYTES + 4)
#define FILE_MAX      1024

static const struct {
    const char *name, *prefix;
} halves[] = {
    [BACKUP_KEY_PUBLIC] = {"public", "weir-backup-public-1:"},
    [BACKUP_KEY_PRIVATE] = {"private", "weir-backup-private-1:"},
};

void backup_key_make(struct env *env, struct backup_key *ret_key)
{
    env_random(env, ret_key->private_key, BACKUP_KEY_BYTES);
    (void)crypto_scalarmult_base(ret_key->public_key, ret_key->private_key);
}

void backup_key_text(const struct backup_key *key, enum backup_key_half half,
                     char ret_text[BACKUP_KEY_TEXT_MAX])
{
    uint8_t bytes[CHECKED_BYTES];
    char hex[2 * CHECKED_BYTES + 1];
    memcpy(bytes, half == BACKUP_KEY_PUBLIC ? key->public_key : key->private_key, BACKUP_KEY_BYTES);
    store_le32(bytes + BACKUP_KEY_BYTES, crc32c(0, bytes, BACKUP_KEY_BYTES));
    sodium_bin2hex(hex, sizeof(hex), bytes, sizeof(bytes));
    (void)snprintf(ret_text, BACKUP_KEY_TEXT_MAX, "%s%s\n", halves[half].prefix, hex);
    sodium_memzero(bytes, sizeof(bytes));
    sodium_memzero(hex, sizeof(hex));
}

static bool has_prefix(const char *text, size_t len, enum backup_key_half half)
{
    size_t n = strlen(halves[half].prefix);
    return len >= n && memcmp(text, halves[half].prefix, n) == 0;
}

int backup_key_parse(const char *name, const void *text, size_t len, enum backup_key_half half,
                     struct backup_key *ret_key, struct error *err)
{
    enum backup_key_half other = half == BACKUP_KEY_PUBLIC ? BACKUP_KEY_PRIVATE : BACKUP_KEY_PUBLIC;
    const char *at = text;
    uint8_t bytes[CHECKED_BYTES];
    size_t n = 0, skipped = strlen(halves[half].prefix);
    while (len > 0 && isspace((unsigned char)*at)) {
        at++;
        len--;
    }
    if (has_prefix(at, len, other)) {
        return error_set(err, WEIR_EINVAL, "%s is the %s key; the %s one is needed here", name,
                         halves[other].name, halves[half].name);
    }
    if (!has_prefix(at, len, half)) {
        return error_set(err, WEIR_EINVAL, "%s is no %s key of `weir backup keygen`", name,
                         halves[half].name);
    }
    if (sodium_hex2bin(bytes, sizeof(bytes), at + skipped, len - skipped, " \t\r\n", &n, NULL) !=
            0 ||
        n != sizeof(bytes) ||
        load_le32(bytes + BACKUP_KEY_BYTES) != crc32c(0, bytes, BACKUP_KEY_BYTES)) {
        return error_set(err, WEIR_EINVAL, "%s: the key is incomplete or mistyped", name);
    }
    *ret_key = (struct backup_key){0};
    if (half == BACKUP_KEY_PUBLIC) {
        memcpy(ret_key->public_key, bytes, BACKUP_KEY_BYTES);
    } else {
        memcpy(ret_key->private_key, bytes, BACKUP_KEY_BYTES);
        (void)crypto_scalarmult_base(ret_key->public_key, ret_key->private_key);
    }
    sodium_memzero(bytes, sizeof(bytes));
    return 0;
}

/* Uses stdio, so that the key can come from a pipe. */
int backup_key_load(const char *path, enum backup_key_half half, struct backup_key *ret_key,
                    struct error *err)
{
    char text[FILE_MAX];
    FILE *file = fopen(path, "re");
    if (file == NULL && errno == ENOENT) {
        return error_set(err, WEIR_ENOTFOUND, "%s: there is no such key file", path);
    }
    if (file == NULL) {
        return error_errno(err, "%s", path);
    }
    size_t len = fread(text, 1, sizeof(text), file);
    int rc = ferror(file) != 0 ? error_errno(err, "%s", path) : 0;
    (void)fclose(file);
    if (rc == 0) {
        rc = backup_key_parse(path, text, len, half, ret_key, err);
    }
    sodium_memzero(text, sizeof(text));
    return rc;
}
