#include "net/tls_tickets.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>
#include <stdbool.h>
#include <string.h>

#define KEYS_BYTES 80 /* OpenSSL's name, MAC key and cipher key */

static uint8_t shared_secret[TLS_TICKETS_SECRET_BYTES];
static bool has_secret;

void tls_tickets_share(const uint8_t secret[TLS_TICKETS_SECRET_BYTES])
{
    memcpy(shared_secret, secret, sizeof(shared_secret));
    has_secret = true;
}

void tls_tickets_set_keys(SSL_CTX *ctx)
{
    struct {
        char purpose[sizeof("tls tickets")];
        uint8_t certificate[SHA256_DIGEST_LENGTH];
        uint8_t block;
    } input = {.purpose = "tls tickets"};
    uint8_t keys[2][SHA512_DIGEST_LENGTH];
    bool good = has_secret && X509_digest(SSL_CTX_get0_certificate(ctx), EVP_sha256(),
                                          input.certificate, NULL) == 1;
    for (; good && input.block < 2; input.block++) {
        good = HMAC(EVP_sha512(), shared_secret, sizeof(shared_secret), (const uint8_t *)&input,
                    sizeof(input), keys[input.block], NULL) != NULL;
    }
    if (good) {
        (void)SSL_CTX_set_tlsext_ticket_keys(ctx, keys, KEYS_BYTES);
    }
    explicit_bzero(keys, sizeof(keys));
}
