#include "net/webrtc/dtls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define MTU          1200
#define DAY_S        86400L
#define RETRY_US     100000U
#define RETRY_US_MAX 1000000U
#define PROFILES     "SRTP_AEAD_AES_128_GCM:SRTP_AES128_CM_SHA1_80"
#define KEY_SIZE     ((size_t)16)

struct dtls_identity {
    SSL_CTX *context;
    BIO_METHOD *method;
    uint8_t fingerprint[DIGEST_SHA256_SIZE];
};

struct dtls {
    SSL *ssl;
    struct dtls_options options;
    enum dtls_state state;
    const uint8_t *input;
    size_t input_len;
};

/* --- A BIO that keeps the bounds of datagrams --- */

static int on_write(BIO *bio, const char *data, int len)
{
    const struct dtls *d = BIO_get_data(bio);
    d->options.send(d->options.data, data, (size_t)len);
    return len;
}

static int on_read(BIO *bio, char *out, int size)
{
    struct dtls *d = BIO_get_data(bio);
    size_t n = MIN(d->input_len, (size_t)size);
    BIO_clear_retry_flags(bio);
    if (n == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    memcpy(out, d->input, n);
    d->input_len = 0;
    return (int)n;
}

static long on_control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

/* --- Certificates --- */

static int verify(X509_STORE_CTX *store, void *data)
{
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct dtls *d = SSL_get_app_data(ssl);
    uint8_t found[DIGEST_SHA256_SIZE];
    (void)data;
    return X509_digest(X509_STORE_CTX_get0_cert(store), EVP_sha256(), found, NULL) == 1 &&
           memcmp(found, d->options.fingerprint, sizeof(found)) == 0;
}

static bool self_sign(X509 *cert, EVP_PKEY *key)
{
    static const unsigned char subject[] = "Weir";
    X509_NAME *name = X509_get_subject_name(cert);
    return X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, subject, -1, -1, 0) == 1 &&
           X509_set_issuer_name(cert, name) == 1 && X509_set_pubkey(cert, key) == 1 &&
           ASN1_INTEGER_set(X509_get_serialNumber(cert), 1) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(cert), -DAY_S) != NULL &&
           X509_gmtime_adj(X509_getm_notAfter(cert), 3650 * DAY_S) != NULL &&
           X509_sign(cert, key, EVP_sha256()) > 0;
}

static bool add_certificate(struct dtls_identity *identity)
{
    EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    X509 *cert = X509_new();
    bool good = key != NULL && cert != NULL && self_sign(cert, key) &&
                X509_digest(cert, EVP_sha256(), identity->fingerprint, NULL) == 1 &&
                SSL_CTX_use_certificate(identity->context, cert) == 1 &&
                SSL_CTX_use_PrivateKey(identity->context, key) == 1;
    X509_free(cert);
    EVP_PKEY_free(key);
    return good;
}

struct dtls_identity *dtls_identity_new(void)
{
    struct dtls_identity *identity = calloc(1, sizeof(*identity));
    if (identity == NULL) {
        return NULL;
    }
    SSL_CTX *context = SSL_CTX_new(DTLS_method());
    identity->context = context;
    identity->method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "datagrams");
    if (context == NULL || identity->method == NULL || !add_certificate(identity) ||
        SSL_CTX_set_min_proto_version(context, DTLS1_2_VERSION) != 1 ||
        SSL_CTX_set_tlsext_use_srtp(context, PROFILES) != 0) {
        dtls_identity_free(identity);
        return NULL;
    }
    BIO_meth_set_write(identity->method, on_write);
    BIO_meth_set_read(identity->method, on_read);
    BIO_meth_set_ctrl(identity->method, on_control);
    /* A resumed session would skip the check of the fingerprint. */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_QUERY_MTU);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    SSL_CTX_set_cert_verify_callback(context, verify, NULL);
    return identity;
}

void dtls_identity_free(struct dtls_identity *identity)
{
    if (identity != NULL) {
        SSL_CTX_free(identity->context);
        BIO_meth_free(identity->method);
        free(identity);
    }
}

const uint8_t *dtls_identity_fingerprint(const struct dtls_identity *identity)
{
    return identity->fingerprint;
}

/* --- Connections --- */

static unsigned next_retry_us(SSL *ssl, unsigned last_us)
{
    (void)ssl;
    return last_us == 0 ? RETRY_US : MIN(2 * last_us, RETRY_US_MAX);
}

struct dtls *dtls_new(const struct dtls_identity *identity, const struct dtls_options *options)
{
    struct dtls *d = malloc(sizeof(*d));
    SSL *ssl = SSL_new(identity->context);
    BIO *bio = BIO_new(identity->method);
    if (d == NULL || ssl == NULL || bio == NULL || SSL_set_app_data(ssl, d) != 1) {
        BIO_free(bio);
        SSL_free(ssl);
        free(d);
        return NULL;
    }
    *d = (struct dtls){.ssl = ssl, .options = *options};
    BIO_set_data(bio, d);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    SSL_set_mtu(ssl, MTU);
    DTLS_set_timer_cb(ssl, next_retry_us);
    if (options->is_client) {
        SSL_set_connect_state(ssl);
    } else {
        SSL_set_accept_state(ssl);
    }
    return d;
}

void dtls_free(struct dtls *d)
{
    if (d == NULL) {
        return;
    }
    if (d->state == DTLS_CONNECTED || d->state == DTLS_CLOSED) {
        (void)SSL_shutdown(d->ssl);
    }
    SSL_free(d->ssl);
    free(d);
}

enum dtls_state dtls_advance(struct dtls *d, const uint8_t *datagram, size_t len)
{
    uint8_t ignored[MTU];
    int rc = 1;
    if (d->state == DTLS_CLOSED || d->state == DTLS_FAILED) {
        return d->state;
    }
    d->input = datagram;
    d->input_len = len;
    ERR_clear_error();
    while (rc > 0) {
        rc = SSL_read(d->ssl, ignored, sizeof(ignored)); /* also runs the timer */
    }
    int why = SSL_get_error(d->ssl, rc);
    d->input_len = 0;
    if (why != SSL_ERROR_WANT_READ) {
        d->state = why == SSL_ERROR_ZERO_RETURN ? DTLS_CLOSED : DTLS_FAILED;
    } else if (SSL_is_init_finished(d->ssl)) {
        d->state = DTLS_CONNECTED;
    }
    return d->state;
}

/* The material is the client's key, the server's key, and their salts in that order. */
bool dtls_keys(struct dtls *d, struct protection_keys *ret_keys)
{
    static const char label[] = "EXTRACTOR-dtls_srtp";
    const SRTP_PROTECTION_PROFILE *profile = SSL_get_selected_srtp_profile(d->ssl);
    uint8_t material[2 * PROTECTION_KEY_MAX];
    if (profile == NULL) {
        return false;
    }
    bool is_gcm = profile->id == SRTP_AEAD_AES_128_GCM;
    size_t salt_size = is_gcm ? 12 : 14;
    if (SSL_export_keying_material(d->ssl, material, 2 * (KEY_SIZE + salt_size), label,
                                   strlen(label), NULL, 0, 0) != 1) {
        return false;
    }
    ret_keys->is_gcm = is_gcm;
    for (size_t i = 0; i < 2; i++) {
        uint8_t *key = (i == 0) == d->options.is_client ? ret_keys->own : ret_keys->peer;
        memcpy(key, material + i * KEY_SIZE, KEY_SIZE);
        memcpy(key + KEY_SIZE, material + 2 * KEY_SIZE + i * salt_size, salt_size);
    }
    return true;
}
