/* SRTP and SRTCP for a receiver of media (RFC 3711, RFC 7714). libsrtp2 is loaded at run time:
 * linking it would add NSS to every node, worker and command. One thread. */
#ifndef NET_WEBRTC_PROTECTION_H
#define NET_WEBRTC_PROTECTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/error.h"

#define PROTECTION_KEY_MAX     30  /* with its salt */
#define PROTECTION_TRAILER_MAX 148 /* the room that libsrtp2 requires behind a packet */

struct protection_keys {
    bool is_gcm; /* else AES in counter mode, with 80 bits of HMAC-SHA1 */
    uint8_t own[PROTECTION_KEY_MAX], peer[PROTECTION_KEY_MAX];
};

/* Once, while the process can open files. WEIR_ENOTFOUND names what is missing. */
int protection_load(struct error *err);

/* NULL: out of memory. */
struct protection;
struct protection *protection_new(const struct protection_keys *keys);
void protection_free(struct protection *p); /* may be NULL */

/* Both work in place on aligned memory, and return the new length. 0: the packet is refused. */
size_t protection_open(struct protection *p, bool is_rtcp, uint8_t *packet, size_t len);
size_t protection_seal_rtcp(struct protection *p, uint8_t *packet, size_t len);

#endif
