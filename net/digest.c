#include "net/digest.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>

bool digest_md5(const void *data, size_t len, uint8_t ret_hash[DIGEST_MD5_SIZE])
{
    return EVP_Digest(data, len, ret_hash, NULL, EVP_md5(), NULL) == 1;
}

bool digest_sha1(const void *data, size_t len, uint8_t ret_hash[DIGEST_SHA1_SIZE])
{
    return EVP_Digest(data, len, ret_hash, NULL, EVP_sha1(), NULL) == 1;
}

bool digest_sha256(const void *data, size_t len, uint8_t ret_hash[DIGEST_SHA256_SIZE])
{
    return EVP_Digest(data, len, ret_hash, NULL, EVP_sha256(), NULL) == 1;
}

bool digest_hmac_sha1(const char *key, const void *data, size_t len,
                      uint8_t ret_mac[DIGEST_SHA1_SIZE])
{
    return HMAC(EVP_sha1(), key, (int)strlen(key), data, len, ret_mac, NULL) != NULL;
}
