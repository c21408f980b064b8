/* How `weir join` fetches a site's secrets from a node, over plain HTTP. Pure; any thread.
 *
 * `weir cluster invite` makes a random token, and derives two keys from it. It encrypts the secrets
 * with the content key. The node gets this *parcel* and the proof key, and can't open the parcel.
 *
 * - The newcomer proves that it has the token: its request is signed with the proof key.
 * - The site proves it too: only a holder of the token can have made a parcel that opens.
 * - The reply is encrypted again, to a key pair that the newcomer deletes after the join. So a
 *   recording is useless also to somebody who finds the token later.
 *
 *   token    "w1", then in hex: 20 random bytes, and their crc32c (big endian)
 *   keys     crypto_generichash of "weir join proof" or "weir join content", keyed with those bytes
 *   parcel   24 nonce | crypto_secretbox of the content
 *   request  1 version | 32 public key (X25519) | 32 crypto_auth of both
 *   reply    1 version | crypto_box_seal of the parcel
 *
 * The authenticators are also the checksums. */
#ifndef NET_JOIN_WIRE_H
#define NET_JOIN_WIRE_H

#include "base/bytes.h"
#include "base/error.h"

#define JOIN_PATH             "/.well-known/weir-join"
#define JOIN_INVITATIONS_PATH "/internal/invitations"

#define JOIN_VERSION         1
#define JOIN_KEY_SIZE        32
#define JOIN_TOKEN_SIZE      20
#define JOIN_TOKEN_TEXT_SIZE (2 + 2 * (JOIN_TOKEN_SIZE + 4) + 1)
#define JOIN_REQUEST_SIZE    (1 + 2 * JOIN_KEY_SIZE)
#define JOIN_CONTENT_MAX     (2U << 20)
#define JOIN_REPLY_MAX       (JOIN_CONTENT_MAX + 128)
#define JOIN_SECONDS_MAX     86400 /* of an invitation */

struct join_token {
    uint8_t bytes[JOIN_TOKEN_SIZE];
};
struct join_key {
    uint8_t bytes[JOIN_KEY_SIZE];
};

void join_token_write(const struct join_token *token, char ret_text[JOIN_TOKEN_TEXT_SIZE]);
/* In any letter case. WEIR_EINVAL: mistyped or cut; WEIR_EVERSION. */
int join_token_parse(const char *text, struct join_token *ret_token, struct error *err);
struct join_key join_proof_key(const struct join_token *token);

/* The inviter. Appends; errors stick in `out`. */
void join_parcel_make(const struct join_token *token, const void *content, size_t len,
                      struct bytes *out);

/* The newcomer. `own` is its secret key: any random bytes. */
void join_request_make(const struct join_token *token, const struct join_key *own,
                       uint8_t ret_request[JOIN_REQUEST_SIZE]);
/* Appends the content. WEIR_EAUTH: the reply is not from a holder of the token, or was changed. */
int join_reply_open(const struct join_token *token, const struct join_key *own,
                    const uint8_t *reply, size_t len, struct bytes *out);

/* The node. False: the request was not made with this key's token. */
bool join_request_check(const struct join_key *proof, const uint8_t *request, size_t len,
                        struct join_key *ret_public);
/* Appends; errors stick in `out`. */
void join_reply_make(const struct join_key *public_key, const uint8_t *parcel, size_t len,
                     struct bytes *out);

#endif
