/* Hashes passwords with argon2id in a process of its own, so that log-ins never delay the loop:
 * their memory is mapped and unmapped all the time, which blocks all threads of a process. Loop
 * thread. */
#ifndef NODES_API_ACCOUNTS_HASHER_H
#define NODES_API_ACCOUNTS_HASHER_H

#include "base/env.h"

#define PASSWORD_MIN       8                   /* characters */
#define PASSWORD_BYTES_MAX (12 * PASSWORD_MAX) /* also as letters with separate accents */
#define PASSWORD_MAX       256
#define PASSWORD_HASH_SIZE 128 /* crypto_pwhash_STRBYTES */
#define HASHER_WAITING_MAX 64

struct hasher;
struct hasher_job;
/* 0; WEIR_EAUTH: the password is wrong; WEIR_EUNAVAILABLE: hashing keeps failing; WEIR_ECLOSED. */
typedef void (*hasher_cb)(struct hasher_job *job, int status);
struct hasher_job {
    void *data;
    char password[PASSWORD_BYTES_MAX + 1]; /* cleared before the callback */
    char hash[PASSWORD_HASH_SIZE];         /* in to verify, out to make */
    bool verifies;
    hasher_cb cb;
    struct list link;
};

int hasher_new(struct env *env, struct hasher **ret_hasher, struct error *err);
/* Ends the process; open jobs complete with WEIR_ECLOSED during the call. May be NULL. */
void hasher_free(struct hasher *hasher);
/* Makes a hash. WEIR_EBUSY: HASHER_WAITING_MAX jobs are waiting. */
int hasher_make(struct hasher *hasher, struct hasher_job *job, hasher_cb cb);
/* Compares with job->hash. An empty hash, of an unknown user, takes the same time and fails. */
int hasher_verify(struct hasher *hasher, struct hasher_job *job, hasher_cb cb);

/* `weir hasher`: the process. Does not return. */
int hasher_main(unsigned long memory_bytes);

/* Between the two; both are the same program. */
struct hasher_request {
    uint8_t verify;
    char password[PASSWORD_BYTES_MAX + 1], hash[PASSWORD_HASH_SIZE];
};
struct hasher_reply {
    int32_t status;
    char hash[PASSWORD_HASH_SIZE];
};

#endif
