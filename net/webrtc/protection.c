#include "net/webrtc/protection.h"

#include <dlfcn.h>
#include <srtp2/srtp.h>
#include <stdlib.h>

#include "base/bytes.h"

#define REPLAY_WINDOW 2048 /* packets: repeated ones come late */
#define SOURCES_MAX   16   /* libsrtp2 allocates memory for each */
#define HEADER_SIZE   12

_Static_assert(PROTECTION_TRAILER_MAX >= SRTP_MAX_TRAILER_LEN + 4, "room for SRTCP");

/* clang-format off */
#define FUNCTIONS(X) \
    X(srtp_init) X(srtp_create) X(srtp_dealloc) X(srtp_unprotect) X(srtp_unprotect_rtcp) \
    X(srtp_protect_rtcp) X(srtp_crypto_policy_set_from_profile_for_rtp) \
    X(srtp_crypto_policy_set_from_profile_for_rtcp)
/* clang-format on */

static struct {
#define X(name) __typeof__(name) *(name);
    FUNCTIONS(X)
#undef X
    /* NSS unloads its modules with the last session, and can't load them in a sandbox. */
    struct protection *kept;
} library;

struct protection {
    srtp_t in, out;
    uint32_t sources[SOURCES_MAX];
    unsigned n_sources;
};

int protection_load(struct error *err)
{
    bool is_complete = true;
    void *file = dlopen("libsrtp2.so.1", RTLD_NOW);
    if (file == NULL) {
        return error_set(err, WEIR_ENOTFOUND, "%s; install that library", dlerror());
    }
#define X(name) is_complete &= (library.name = dlsym(file, #name)) != NULL;
    FUNCTIONS(X)
#undef X
    if (is_complete && library.srtp_init() == srtp_err_status_ok) {
        library.kept = protection_new(&(struct protection_keys){.is_gcm = true});
    }
    if (library.kept == NULL) {
        return error_set(err, WEIR_ENOTFOUND, "libsrtp2 does not start, or lacks AES-GCM");
    }
    return 0;
}

static srtp_t create(struct protection_keys keys, srtp_ssrc_type_t direction)
{
    srtp_profile_t profile =
        keys.is_gcm ? srtp_profile_aead_aes_128_gcm : srtp_profile_aes128_cm_sha1_80;
    srtp_policy_t policy = {.ssrc.type = direction,
                            .key = direction == ssrc_any_inbound ? keys.peer : keys.own,
                            .window_size = REPLAY_WINDOW};
    srtp_t session = NULL;
    if (library.srtp_crypto_policy_set_from_profile_for_rtp(&policy.rtp, profile) != 0 ||
        library.srtp_crypto_policy_set_from_profile_for_rtcp(&policy.rtcp, profile) != 0 ||
        library.srtp_create(&session, &policy) != 0) {
        return NULL;
    }
    return session;
}

struct protection *protection_new(const struct protection_keys *keys)
{
    struct protection *p = calloc(1, sizeof(*p));
    if (p == NULL) {
        return NULL;
    }
    p->in = create(*keys, ssrc_any_inbound);
    p->out = create(*keys, ssrc_any_outbound);
    if (p->in == NULL || p->out == NULL) {
        protection_free(p);
        return NULL;
    }
    return p;
}

void protection_free(struct protection *p)
{
    if (p != NULL && p->in != NULL) {
        (void)library.srtp_dealloc(p->in);
    }
    if (p != NULL && p->out != NULL) {
        (void)library.srtp_dealloc(p->out);
    }
    free(p);
}

size_t protection_open(struct protection *p, bool is_rtcp, uint8_t *packet, size_t len)
{
    int n = (int)len;
    unsigned i = 0;
    if (len < HEADER_SIZE) {
        return 0;
    }
    uint32_t source = load_be32(packet + (is_rtcp ? 4 : 8));
    while (i < p->n_sources && p->sources[i] != source) {
        i++;
    }
    if (i == SOURCES_MAX ||
        (is_rtcp ? library.srtp_unprotect_rtcp : library.srtp_unprotect)(p->in, packet, &n) != 0) {
        return 0;
    }
    if (i == p->n_sources) {
        p->sources[p->n_sources++] = source;
    }
    return (size_t)n;
}

size_t protection_seal_rtcp(struct protection *p, uint8_t *packet, size_t len)
{
    int n = (int)len;
    return library.srtp_protect_rtcp(p->out, packet, &n) == 0 ? (size_t)n : 0;
}
