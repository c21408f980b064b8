#include "net/join_wire.h"

#include <assert.h>
#include <ctype.h>
#include <sodium.h>
#include <string.h>

#include "base/crc32c.h"

#define PREFIX          "w1"
#define PREFIX_LEN      2
#define CHECKED_SIZE    (JOIN_TOKEN_SIZE + 4)
#define SIGNED_SIZE     (1 + JOIN_KEY_SIZE)
#define PARCEL_OVERHEAD (crypto_secretbox_NONCEBYTES + crypto_secretbox_MACBYTES)
#define REPLY_OVERHEAD  (1 + crypto_box_SEALBYTES)

static_assert(JOIN_REQUEST_SIZE == SIGNED_SIZE + crypto_auth_BYTES, "the layout of a request");
static_assert(JOIN_CONTENT_MAX + PARCEL_OVERHEAD + REPLY_OVERHEAD <= JOIN_REPLY_MAX, "it fits");

/* --- The token --- */

void join_token_write(const struct join_token *token, char ret_text[JOIN_TOKEN_TEXT_SIZE])
{
    uint8_t checked[CHECKED_SIZE];
    memcpy(checked, token->bytes, JOIN_TOKEN_SIZE);
    store_be32(checked + JOIN_TOKEN_SIZE, crc32c(0, checked, JOIN_TOKEN_SIZE));
    memcpy(ret_text, PREFIX, sizeof(PREFIX));
    sodium_bin2hex(ret_text + PREFIX_LEN, JOIN_TOKEN_TEXT_SIZE - PREFIX_LEN, checked,
                   sizeof(checked));
}

int join_token_parse(const char *text, struct join_token *ret_token, struct error *err)
{
    uint8_t checked[CHECKED_SIZE];
    size_t n = 0;
    bool has_prefix = tolower((unsigned char)text[0]) == PREFIX[0] && text[1] != '\0';
    if (has_prefix && text[1] > PREFIX[1] && text[1] <= '9') {
        return error_set(err, WEIR_EVERSION, "the token is from a newer version of Weir");
    }
    if (!has_prefix || text[1] != PREFIX[1] ||
        sodium_hex2bin(checked, sizeof(checked), text + PREFIX_LEN, strlen(text + PREFIX_LEN),
                       " \t\r\n", &n, NULL) != 0 ||
        n != sizeof(checked) ||
        load_be32(checked + JOIN_TOKEN_SIZE) != crc32c(0, checked, JOIN_TOKEN_SIZE)) {
        return error_set(err, WEIR_EINVAL,
                         "the token is mistyped or incomplete; copy the whole line that `weir "
                         "cluster invite` has printed");
    }
    memcpy(ret_token->bytes, checked, JOIN_TOKEN_SIZE);
    return 0;
}

static struct join_key derive(const struct join_token *token, const char *purpose)
{
    struct join_key key;
    crypto_generichash(key.bytes, sizeof(key.bytes), (const uint8_t *)purpose, strlen(purpose),
                       token->bytes, sizeof(token->bytes));
    return key;
}

struct join_key join_proof_key(const struct join_token *token)
{
    return derive(token, "weir join proof");
}

static struct join_key content_key(const struct join_token *token)
{
    return derive(token, "weir join content");
}

/* --- The parcel --- */

void join_parcel_make(const struct join_token *token, const void *content, size_t len,
                      struct bytes *out)
{
    const struct join_key key = content_key(token);
    uint8_t *nonce = bytes_reserve(out, PARCEL_OVERHEAD + len);
    if (nonce != NULL) {
        randombytes_buf(nonce, crypto_secretbox_NONCEBYTES);
        (void)crypto_secretbox_easy(nonce + crypto_secretbox_NONCEBYTES, content, len, nonce,
                                    key.bytes);
        out->len += PARCEL_OVERHEAD + len;
    }
}

static int parcel_open(const struct join_token *token, const uint8_t *parcel, size_t len,
                       struct bytes *out)
{
    const struct join_key key = content_key(token);
    uint8_t *content = bytes_reserve(out, len - PARCEL_OVERHEAD);
    if (content == NULL) {
        return bytes_error(out);
    }
    if (crypto_secretbox_open_easy(content, parcel + crypto_secretbox_NONCEBYTES,
                                   len - crypto_secretbox_NONCEBYTES, parcel, key.bytes) != 0) {
        return WEIR_EAUTH;
    }
    out->len += len - PARCEL_OVERHEAD;
    return 0;
}

/* --- Request and reply --- */

void join_request_make(const struct join_token *token, const struct join_key *own,
                       uint8_t ret_request[JOIN_REQUEST_SIZE])
{
    const struct join_key proof = join_proof_key(token);
    ret_request[0] = JOIN_VERSION;
    (void)crypto_scalarmult_base(ret_request + 1, own->bytes);
    (void)crypto_auth(ret_request + SIGNED_SIZE, ret_request, SIGNED_SIZE, proof.bytes);
}

bool join_request_check(const struct join_key *proof, const uint8_t *request, size_t len,
                        struct join_key *ret_public)
{
    if (len != JOIN_REQUEST_SIZE || request[0] != JOIN_VERSION ||
        crypto_auth_verify(request + SIGNED_SIZE, request, SIGNED_SIZE, proof->bytes) != 0) {
        return false;
    }
    memcpy(ret_public->bytes, request + 1, JOIN_KEY_SIZE);
    return true;
}

void join_reply_make(const struct join_key *public_key, const uint8_t *parcel, size_t len,
                     struct bytes *out)
{
    uint8_t *reply = bytes_reserve(out, REPLY_OVERHEAD + len);
    if (reply == NULL) {
        return;
    }
    reply[0] = JOIN_VERSION;
    if (crypto_box_seal(reply + 1, parcel, len, public_key->bytes) != 0) {
        out->error = WEIR_EINVAL;
        return;
    }
    out->len += REPLY_OVERHEAD + len;
}

int join_reply_open(const struct join_token *token, const struct join_key *own,
                    const uint8_t *reply, size_t len, struct bytes *out)
{
    struct join_key public_key;
    struct bytes buffer;
    if (len <= REPLY_OVERHEAD + PARCEL_OVERHEAD || reply[0] != JOIN_VERSION) {
        return WEIR_EAUTH;
    }
    (void)crypto_scalarmult_base(public_key.bytes, own->bytes);
    bytes_init(&buffer, JOIN_REPLY_MAX);
    uint8_t *parcel = bytes_reserve(&buffer, len - REPLY_OVERHEAD);
    int rc = WEIR_EAUTH;
    if (parcel == NULL) {
        rc = bytes_error(&buffer);
    } else if (crypto_box_seal_open(parcel, reply + 1, len - 1, public_key.bytes, own->bytes) ==
               0) {
        rc = parcel_open(token, parcel, len - REPLY_OVERHEAD, out);
    }
    bytes_close(&buffer);
    return rc;
}
