/* Proof of knowledge of the cluster secret: HMAC-SHA-512-256 (libsodium crypto_auth) under a key
 * hashed from the secret, over the prover's side ("client", "broker") and both nonces, so a proof
 * can be neither replayed nor reflected. Any thread; no state. */
#ifndef PROTO_AUTH_H
#define PROTO_AUTH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define AUTH_NONCE_SIZE 32
#define AUTH_PROOF_SIZE 32

/* `side` is at most 16 characters. Both sides pass the nonces in the same order. */
void auth_prove(const char *secret, const char *side, const uint8_t nonce_a[AUTH_NONCE_SIZE],
                const uint8_t nonce_b[AUTH_NONCE_SIZE], uint8_t ret_proof[AUTH_PROOF_SIZE]);
/* Constant time. `proof_len` is the length that the peer sent. */
bool auth_check(const char *secret, const char *side, const uint8_t nonce_a[AUTH_NONCE_SIZE],
                const uint8_t nonce_b[AUTH_NONCE_SIZE], const void *proof, size_t proof_len);
/* The one of two secrets that the proof is for; NULL: neither. `other` may be NULL or "". */
const char *auth_match(const char *secret, const char *other, const char *side,
                       const uint8_t nonce_a[AUTH_NONCE_SIZE],
                       const uint8_t nonce_b[AUTH_NONCE_SIZE], const void *proof, size_t proof_len);

#endif
