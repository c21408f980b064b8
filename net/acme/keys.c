#include "net/acme/keys.h"

#include <arpa/inet.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <sodium.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "base/text/strbuf.h"

#define KEY_BITS      2048
#define KEY_BYTES_MAX 1024

/* --- Names --- */

bool acme_names_have(const struct acme_names *names, const char *name)
{
    for (unsigned i = 0; i < names->n; i++) {
        if (strcasecmp(names->at[i], name) == 0) {
            return true;
        }
    }
    return false;
}

bool acme_names_add(struct acme_names *names, const char *name)
{
    if (acme_names_have(names, name)) {
        return true;
    }
    if (names->n == ACME_NAMES_MAX || !str_copy(names->at[names->n], ACME_NAME_SIZE, name)) {
        return false;
    }
    names->n++;
    return true;
}

bool acme_name_is_numeric(const char *name)
{
    struct in6_addr address;
    return inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1;
}

/* --- Keys --- */

char *acme_base64url(const void *data, size_t len)
{
    const int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
    size_t size = sodium_base64_encoded_len(len, variant);
    char *text = malloc(size);
    return text != NULL ? sodium_bin2base64(text, size, data, len, variant) : NULL;
}

static EVP_PKEY *read_key(const char *text)
{
    char no_password[] = ""; /* OpenSSL would ask for one */
    BIO *in = BIO_new_mem_buf(text, -1);
    EVP_PKEY *key = in != NULL ? PEM_read_bio_PrivateKey(in, NULL, NULL, no_password) : NULL;
    BIO_free(in);
    ERR_clear_error();
    return key;
}

char *acme_key_new(void)
{
    EVP_PKEY *key = EVP_RSA_gen(KEY_BITS);
    BIO *out = BIO_new(BIO_s_mem());
    char *text = NULL;
    if (key != NULL && out != NULL &&
        PEM_write_bio_PrivateKey(out, key, NULL, NULL, 0, NULL, NULL) == 1) {
        char *written = NULL;
        long len = BIO_get_mem_data(out, &written);
        text = strndup(written, (size_t)len);
    }
    BIO_free(out);
    EVP_PKEY_free(key);
    return text;
}

static char *encode_parameter(const EVP_PKEY *key, const char *name)
{
    uint8_t bytes[KEY_BYTES_MAX];
    BIGNUM *number = NULL;
    char *text = NULL;
    if (key != NULL && EVP_PKEY_get_bn_param(key, name, &number) == 1 &&
        BN_num_bytes(number) <= KEY_BYTES_MAX) {
        text = acme_base64url(bytes, (size_t)BN_bn2bin(number, bytes));
    }
    BN_free(number);
    return text;
}

char *acme_key_jwk(const char *key)
{
    EVP_PKEY *parsed = read_key(key);
    char *exponent = encode_parameter(parsed, OSSL_PKEY_PARAM_RSA_E);
    char *modulus = encode_parameter(parsed, OSSL_PKEY_PARAM_RSA_N);
    char *jwk = NULL;
    bool is_made =
        exponent != NULL && modulus != NULL &&
        asprintf(&jwk, "{\"e\":\"%s\",\"kty\":\"RSA\",\"n\":\"%s\"}", exponent, modulus) > 0;
    free(exponent);
    free(modulus);
    EVP_PKEY_free(parsed);
    return is_made ? jwk : NULL;
}

char *acme_key_thumbprint(const char *key)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char *jwk = acme_key_jwk(key);
    if (jwk == NULL) {
        return NULL;
    }
    (void)crypto_hash_sha256(hash, (const uint8_t *)jwk, strlen(jwk));
    free(jwk);
    return acme_base64url(hash, sizeof(hash));
}

char *acme_key_sign(const char *key, const char *text)
{
    uint8_t signature[KEY_BYTES_MAX];
    size_t len = sizeof(signature);
    EVP_PKEY *parsed = read_key(key);
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_signed =
        parsed != NULL && context != NULL &&
        EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, parsed) == 1 &&
        EVP_DigestSign(context, signature, &len, (const uint8_t *)text, strlen(text)) == 1;
    EVP_MD_CTX_free(context);
    EVP_PKEY_free(parsed);
    return is_signed ? acme_base64url(signature, len) : NULL;
}

/* --- Requests for certificates --- */

static bool add_alternative_names(X509_REQ *request, const struct acme_names *names)
{
    char list[ACME_NAMES_MAX * (ACME_NAME_SIZE + sizeof(",DNS:"))];
    struct strbuf b = strbuf_over(list, sizeof(list));
    for (unsigned i = 0; i < names->n; i++) {
        const char *kind = acme_name_is_numeric(names->at[i]) ? "IP" : "DNS";
        strbuf_printf(&b, "%s%s:%s", i > 0 ? "," : "", kind, names->at[i]);
    }
    X509_EXTENSIONS *extensions = NULL;
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, list);
    bool is_added = extension != NULL && X509v3_add_ext(&extensions, extension, -1) != NULL &&
                    X509_REQ_add_extensions(request, extensions) == 1;
    X509_EXTENSION_free(extension);
    sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
    return is_added;
}

/* It is optional, and can't hold every name. */
static bool add_common_name(X509_REQ *request, const char *name)
{
    return strlen(name) > ub_common_name || acme_name_is_numeric(name) ||
           X509_NAME_add_entry_by_txt(X509_REQ_get_subject_name(request), "CN", MBSTRING_ASC,
                                      (const uint8_t *)name, -1, -1, 0) == 1;
}

char *acme_key_request(const char *key, const struct acme_names *names)
{
    EVP_PKEY *parsed = read_key(key);
    X509_REQ *request = X509_REQ_new();
    uint8_t *der = NULL;
    bool is_signed =
        parsed != NULL && request != NULL && X509_REQ_set_pubkey(request, parsed) == 1 &&
        add_common_name(request, names->at[0]) && add_alternative_names(request, names) &&
        X509_REQ_sign(request, parsed, EVP_sha256()) > 0;
    int len = is_signed ? i2d_X509_REQ(request, &der) : 0;
    char *text = len > 0 ? acme_base64url(der, (size_t)len) : NULL;
    OPENSSL_free(der);
    X509_REQ_free(request);
    EVP_PKEY_free(parsed);
    return text;
}

/* --- Certificates --- */

static bool name_to_text(const GENERAL_NAME *name, char ret_text[ACME_NAME_SIZE])
{
    if (name->type != GEN_DNS && name->type != GEN_IPADD) {
        return false;
    }
    const ASN1_STRING *value = GENERAL_NAME_get0_value(name, NULL);
    const void *bytes = ASN1_STRING_get0_data(value);
    size_t len = (size_t)ASN1_STRING_length(value);
    if (name->type == GEN_DNS) {
        return str_copy_n(ret_text, ACME_NAME_SIZE, bytes, len);
    }
    if (len == sizeof(struct in_addr)) {
        return inet_ntop(AF_INET, bytes, ret_text, ACME_NAME_SIZE) != NULL;
    }
    return len == sizeof(struct in6_addr) &&
           inet_ntop(AF_INET6, bytes, ret_text, ACME_NAME_SIZE) != NULL;
}

static int64_t unix_time_s(const ASN1_TIME *at)
{
    struct tm parts = {0};
    return ASN1_TIME_to_tm(at, &parts) == 1 ? timegm(&parts) : 0;
}

static void describe(const X509 *cert, struct acme_certificate *ret_certificate)
{
    char text[ACME_NAME_SIZE] = "";
    (void)X509_NAME_oneline(X509_get_issuer_name(cert), text, sizeof(text));
    *ret_certificate = (struct acme_certificate){
        .begins_s = unix_time_s(X509_get0_notBefore(cert)),
        .ends_s = unix_time_s(X509_get0_notAfter(cert)),
        .is_staging = strcasestr(text, "staging") != NULL,
    };
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        if (name_to_text(sk_GENERAL_NAME_value(names, i), text)) {
            (void)acme_names_add(&ret_certificate->names, text);
        }
    }
    GENERAL_NAMES_free(names);
}

bool acme_certificate_read(const char *chain, const char *key,
                           struct acme_certificate *ret_certificate)
{
    BIO *in = BIO_new_mem_buf(chain, -1);
    X509 *cert = in != NULL ? PEM_read_bio_X509(in, NULL, NULL, NULL) : NULL;
    EVP_PKEY *parsed = read_key(key);
    bool is_pair = cert != NULL && parsed != NULL && X509_check_private_key(cert, parsed) == 1;
    if (is_pair) {
        describe(cert, ret_certificate);
    }
    EVP_PKEY_free(parsed);
    X509_free(cert);
    BIO_free(in);
    ERR_clear_error();
    return is_pair;
}
