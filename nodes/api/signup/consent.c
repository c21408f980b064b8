#include "nodes/api/signup/consent.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "nodes/api/field_error.h"
#include "nodes/site/branding.h"

#define DIGEST_SIZE (2 * crypto_hash_sha256_BYTES + 1)

struct digests {
    char terms[DIGEST_SIZE], privacy[DIGEST_SIZE]; /* "": the site has no such page */
};

static void read_digest(struct api_request *req, const char *page, char ret_digest[DIGEST_SIZE])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char *text = NULL;
    int rc = site_page_get(req->node, page, &text);
    ret_digest[0] = '\0';
    if (rc == 0) {
        crypto_hash_sha256(hash, (const uint8_t *)text, strlen(text));
        sodium_bin2hex(ret_digest, DIGEST_SIZE, hash, sizeof(hash));
        free(text);
    } else if (rc != WEIR_ENOTFOUND) {
        (void)api_check(req, rc, page);
    }
}

/* False: the site has neither page. */
static bool read_digests(struct api_request *req, struct digests *ret_digests)
{
    read_digest(req, "terms", ret_digests->terms);
    read_digest(req, "privacy", ret_digests->privacy);
    return ret_digests->terms[0] != '\0' || ret_digests->privacy[0] != '\0';
}

bool consent_require(struct api_request *req)
{
    struct digests digests;
    if (!api_flag(req, "consent", false) && read_digests(req, &digests)) {
        api_field_error(req, "consent", 400, "consent",
                        "signing up needs consent to this site's terms and privacy page");
    }
    return !req->answered;
}

bool consent_store(struct api_request *req)
{
    struct digests digests;
    Weir__PrivateConsent m = WEIR__PRIVATE_CONSENT__INIT;
    if (!api_flag(req, "consent", false) || !read_digests(req, &digests)) {
        return !req->answered;
    }
    m.accepted_ms = api_now_ms(req);
    m.terms = digests.terms;
    m.privacy = digests.privacy;
    return api_put_personal(req, &m.base);
}
