/* Hashes of large bodies, with the processor's instructions for them. Pure.
 * False: OpenSSL has no memory, or its configuration forbids the hash. */
#ifndef NET_DIGEST_H
#define NET_DIGEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define DIGEST_MD5_SIZE    16
#define DIGEST_SHA1_SIZE   20
#define DIGEST_SHA256_SIZE 32

/* These two are only checksums, for protocols that demand them. */
bool digest_md5(const void *data, size_t len, uint8_t ret_hash[DIGEST_MD5_SIZE]);
bool digest_sha1(const void *data, size_t len, uint8_t ret_hash[DIGEST_SHA1_SIZE]);
bool digest_sha256(const void *data, size_t len, uint8_t ret_hash[DIGEST_SHA256_SIZE]);
/* The signature of STUN and TURN. */
bool digest_hmac_sha1(const char *key, const void *data, size_t len,
                      uint8_t ret_mac[DIGEST_SHA1_SIZE]);

#endif
