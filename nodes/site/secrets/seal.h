/* Encrypts personal data with a key that is not in the log: accounts.key, or one derived from
 * cluster.secret. Pure; any thread. */
#ifndef NODES_SITE_SECRETS_SEAL_H
#define NODES_SITE_SECRETS_SEAL_H

#include "base/bytes.h"
#include <jansson.h>

#include "config/config.h"

#define SEAL_KEY_SIZE 32

#define SEAL_OTHERS_MAX 4

struct seal {
    uint8_t key[SEAL_KEY_SIZE]; /* encrypts and signs */
    /* Permanent, because hashes in records can't be computed again without their texts. */
    uint8_t hash_key[SEAL_KEY_SIZE];
    uint8_t others[SEAL_OTHERS_MAX][SEAL_KEY_SIZE]; /* also decrypt and verify, during a change */
    unsigned n_others;
};
/* The key that an option's text stands for. */
void seal_derive(const char *text, uint8_t ret_key[SEAL_KEY_SIZE]);
/* From the configuration alone; nodes use keyring_load (keyring.h). */
void seal_init(struct seal *seal, const struct config *config);
/* Appends the sealed text; errors stick in `out`. */
void seal_put(const struct seal *seal, const void *text, size_t n, struct bytes *out);
/* Appends the text and a NUL that is not counted. False: it was sealed with another key, or
 * damaged. */
bool seal_open(const struct seal *seal, const uint8_t *data, size_t n, struct bytes *out);
/* The key that opens it: seal->key or one of the others. NULL: none, or no memory. */
const uint8_t *seal_key_of(const struct seal *seal, const uint8_t *data, size_t n);
/* seal_put and seal_open for JSON. seal_put_json releases `json`, which may be NULL; seal_open_json
 * returns NULL for false. */
void seal_put_json(const struct seal *seal, json_t *json, struct bytes *out);
json_t *seal_open_json(const struct seal *seal, const uint8_t *data, size_t n);
/* The same in base64url, for cookies and addresses. False: it does not fit. */
#define SEAL_TEXT_MAX 4096
bool seal_to_text(const struct seal *seal, json_t *json, char ret_text[SEAL_TEXT_MAX]);
json_t *seal_from_text(const struct seal *seal, const char *text);
/* The same as seal_code in 20 hexadecimal digits, for names in records. */
#define SEAL_HASH_SIZE 21
void seal_hash(const struct seal *seal, const char *purpose, const char *text,
               char ret_hash[SEAL_HASH_SIZE]);
/* A code for `text` that only this cluster can make: 32 characters of base64url. */
#define SEAL_CODE_SIZE 33
void seal_code(const struct seal *seal, const char *purpose, const char *text,
               char ret_code[SEAL_CODE_SIZE]);
/* The same under the key in use, for codes that give rights and are not stored. */
void seal_sign(const struct seal *seal, const char *purpose, const char *text,
               char ret_code[SEAL_CODE_SIZE]);
/* In constant time; with any of the keys. */
bool seal_is_signed(const struct seal *seal, const char *purpose, const char *text,
                    const char *code);

#endif
