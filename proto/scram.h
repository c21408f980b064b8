/* SCRAM (RFC 5802) with SHA-256 and SHA-512, without channel binding. Both sides prove that they
 * know a password's keys, and neither sends them. Names and passwords are bytes: as in Kafka, they
 * are not normalised.
 *
 *   client  first   n,,n=USER,r=NONCE
 *   server  first   r=NONCE+MORE,s=SALT,i=ITERATIONS
 *   client  final   c=biws,r=NONCE+MORE,p=PROOF
 *   server  final   v=SIGNATURE
 *
 * Any thread; no allocation. */
#ifndef PROTO_SCRAM_H
#define PROTO_SCRAM_H

#include <sodium.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SCRAM_KEY_MAX        64
#define SCRAM_SALT_SIZE      24 /* of the salts that Weir chooses */
#define SCRAM_SALT_MAX       64
#define SCRAM_ITERATIONS_MIN 4096
#define SCRAM_ITERATIONS_MAX 16384
#define SCRAM_USER_SIZE      128
#define SCRAM_PASSWORD_MAX   1024
#define SCRAM_RANDOM_SIZE    18
#define SCRAM_MESSAGE_MAX    1024

/* Kafka's numbers; they are stored. */
enum scram_hash { SCRAM_SHA256 = 1, SCRAM_SHA512 = 2 };
#define SCRAM_HASHES 2

size_t scram_key_size(enum scram_hash hash);
/* "SCRAM-SHA-256" */
const char *scram_name(enum scram_hash hash);

struct scram_keys {
    uint32_t iterations; /* 0: there are none */
    uint32_t salt_len;
    uint8_t salt[SCRAM_SALT_MAX];
    uint8_t stored_key[SCRAM_KEY_MAX], server_key[SCRAM_KEY_MAX];
};

/* --- From a password to its keys --- */

union scram_hmac {
    crypto_auth_hmacsha256_state sha256;
    crypto_auth_hmacsha512_state sha512;
};

/* PBKDF2 in steps: all iterations together take several milliseconds. */
struct scram_derivation {
    enum scram_hash hash;
    union scram_hmac keyed;
    uint32_t left;
    uint8_t last[SCRAM_KEY_MAX];
    uint8_t salted[SCRAM_KEY_MAX]; /* the result */
};
/* Uses the salt and the iterations of `keys`. */
void scram_derive_begin(struct scram_derivation *d, enum scram_hash hash, const void *password,
                        size_t len, const struct scram_keys *keys);
/* True: it is complete. */
bool scram_derive_some(struct scram_derivation *d, uint32_t iterations);
/* Sets stored_key and server_key from a derivation's result. */
void scram_keys_from_salted(enum scram_hash hash, const uint8_t *salted, struct scram_keys *keys);
/* The same from a password, at once. */
void scram_keys_from_password(enum scram_hash hash, const char *password, struct scram_keys *keys);

/* The one message of SASL PLAIN (RFC 4616), whose password is checked against these keys. */
struct scram_plain {
    const char *user; /* shorter than SCRAM_USER_SIZE */
    const uint8_t *password;
    size_t password_len;
};
/* The result points into the message. WEIR_EPROTO, also if the user wants to act as another one. */
int scram_parse_plain(const uint8_t *message, size_t len, struct scram_plain *ret_plain);

/* --- The exchange --- */

struct scram_message {
    size_t len;
    char text[SCRAM_MESSAGE_MAX + 1];
};

/* One side's state. */
struct scram {
    enum scram_hash hash;
    char user[SCRAM_USER_SIZE];
    struct scram_message client_first, server_first;
    size_t header_len; /* in client_first: "n,," */
    struct scram_keys keys;
};

/* Reads the client's first message, and sets s->user. WEIR_EPROTO. */
int scram_server_begin(struct scram *s, enum scram_hash hash, const void *first, size_t len);
/* Sets s->server_first. */
void scram_server_challenge(struct scram *s, const struct scram_keys *keys,
                            const uint8_t random[SCRAM_RANDOM_SIZE]);
/* WEIR_EAUTH: the proof is wrong. WEIR_EPROTO. */
int scram_server_finish(const struct scram *s, const void *final, size_t len,
                        struct scram_message *ret_final);

/* A client's last derivation. Its next log-in needs none while the salt is the same. */
struct scram_cache {
    struct scram_keys keys;
    uint8_t salted[SCRAM_KEY_MAX];
};
/* Sets s->client_first. `user` is shorter than SCRAM_USER_SIZE. */
void scram_client_begin(struct scram *s, enum scram_hash hash, const char *user,
                        const uint8_t random[SCRAM_RANDOM_SIZE]);
/* Answers the server's first message, and gives the final one that the server must send.
 * WEIR_EPROTO. */
int scram_client_prove(struct scram *s, const char *password, struct scram_cache *cache,
                       const void *first, size_t len, struct scram_message *ret_final,
                       struct scram_message *ret_expected);

#endif
