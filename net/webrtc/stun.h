/* The STUN of an ICE-lite agent, which only answers binding requests (RFC 8489; RFC 8445, 7.3).
 * Pure. */
#ifndef NET_WEBRTC_STUN_H
#define NET_WEBRTC_STUN_H

#include "net/webrtc/datagrams.h"

#define STUN_RESPONSE_MAX 76

/* Points into the datagram. */
struct stun_request {
    const uint8_t *data;
    size_t signed_len;       /* the bytes before MESSAGE-INTEGRITY */
    const uint8_t *username; /* "RECEIVER:SENDER" */
    size_t username_len;
    bool nominates;
};

/* False: it is no binding request with a user name and a signature. */
bool stun_parse(const uint8_t *data, size_t len, struct stun_request *ret_request);
bool stun_is_authentic(const struct stun_request *request, const char *ufrag, const char *password);
/* Returns the length of the success response; 0: out of memory. */
size_t stun_respond(const struct stun_request *request, const struct datagram_path *from,
                    const char *password, uint8_t ret_response[STUN_RESPONSE_MAX]);

#endif
